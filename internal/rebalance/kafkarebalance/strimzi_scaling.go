package kafkarebalance

import (
	"maps"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
)

// States of a Scaling.
const (
	ScalingIdle     = "Idle"
	ScalingEmptying = "EmptyingBrokers"
	ScalingFilling  = "FillingBrokers"
	ScalingWaiting  = "Waiting"
)

// Keys of the ConfigMap that stores a Scaling.
const (
	keyScalingState   = "state"
	keyScalingMessage = "message"
	keyScalingBrokers = "brokers"
	keyScalingKnown   = "knownBrokers"
	keyScalingAmong   = "plannedForBrokers"
	keyScalingPlan    = "plan"
)

// Scaling is the progress of emptying or filling brokers of a cluster that Strimzi runs.
type Scaling struct {
	// State is one of the states above, and Message says more.
	State, Message string
	// Operation that is running, or whose result is being checked; none in the other states.
	Operation autorebalance.Operation
	// Known are the brokers that have been filled before; nil if that is not known.
	Known []int32
	// Plan is the location of the current proposal; without a Count there is none.
	Plan Plan
}

// ScalingState is the state of a mode.
func ScalingState(mode string) string {
	if mode == apiv1.ModeRemoveBrokers {
		return ScalingEmptying
	}
	return ScalingFilling
}

// Running reports whether a proposal is being executed.
func (s Scaling) Running() bool { return s.Plan.Count > 0 }

// Next returns the location for the next proposal, without a Count.
func (p Plan) Next() Plan { return Plan{First: p.First + p.Count} }

// Data returns the ConfigMap's data, with the progress of the run.
func (s Scaling) Data(progress map[string]string) map[string]string {
	data := maps.Clone(progress)
	if data == nil {
		data = map[string]string{}
	}
	data[keyScalingState], data[keyScalingMessage], data[keyScalingPlan] = s.State, s.Message, s.Plan.String()
	if s.Operation.Mode != "" {
		data[keyScalingBrokers], data[keyScalingAmong] = autorebalance.JoinIDs(s.Operation.Brokers), autorebalance.JoinIDs(s.Operation.Among)
	}
	if s.Known != nil {
		data[keyScalingKnown] = autorebalance.JoinIDs(s.Known)
	}
	return data
}

// ParseScaling reads what Data wrote. Users may have changed it: invalid values count as not known.
func ParseScaling(data map[string]string) Scaling {
	s := Scaling{State: data[keyScalingState], Message: data[keyScalingMessage], Plan: ParsePlan(data[keyScalingPlan])}
	s.Known = autorebalance.ParseIDs(data[keyScalingKnown])
	if text, there := data[keyScalingKnown]; there && text == "" {
		s.Known = []int32{} // all brokers are being replaced
	}
	op := autorebalance.Operation{Brokers: autorebalance.ParseIDs(data[keyScalingBrokers]), Among: autorebalance.ParseIDs(data[keyScalingAmong])}
	if op.Among == nil {
		op.Among = s.Known
	}
	switch {
	case len(op.Brokers) == 0:
		return s
	case s.State == ScalingEmptying:
		op.Mode = apiv1.ModeRemoveBrokers
	case s.State == ScalingFilling:
		op.Mode, op.Among = apiv1.ModeAddBrokers, brokerids.Union(op.Among, op.Brokers)
	default:
		return s
	}
	s.Operation = op
	return s
}
