package kafkarebalance

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
)

// States of a Scaling. While there is no scaling, it has the state of its request, if any.
const (
	ScalingIdle          = "Idle"
	ScalingEmptying      = "EmptyingBrokers"
	ScalingFilling       = "FillingBrokers"
	ScalingWaiting       = "Waiting"
	ScalingPaused        = "Paused"
	ScalingCannotConnect = "CannotConnect"
)

var scalingStates = []string{ScalingIdle, ScalingEmptying, ScalingFilling, ScalingWaiting, ScalingPaused, ScalingCannotConnect}

// Keys of the ConfigMap that stores a Scaling.
const (
	keyScalingState   = "state"
	keyScalingMessage = "message"
	keyScalingBrokers = "brokers"
	keyScalingKnown   = "knownBrokers"
	keyScalingAmong   = "plannedForBrokers"
	keyScalingPlan    = "plan"
	keyRequest        = "request"
	keyRequestState   = "requestState"
	keyRequestMessage = "requestMessage"
	keyRequestAmong   = "proposalBrokers"
	keyRequestID      = "proposalId"
	keyRequestTable   = "proposal"
	// keyRequestPlan has the location of a proposal that must not run now. After a rollback, the release
	// db6c007b would execute one that keyScalingPlan names.
	keyRequestPlan = "waitingPlan"
)

// Scaling is the progress of moving replicas in a cluster that Strimzi runs.
type Scaling struct {
	// State is one of the states above, and Message says more.
	State, Message string
	// Operation that is running, or whose result is being checked; none in the other states.
	Operation autorebalance.Operation
	// Known are the brokers that have been filled before; nil if that is not known.
	Known []int32
	// Plan is the location of the current proposal; without a Count there is none.
	Plan Plan
	// Request is the rebalance that a user has asked for.
	Request Requested
}

// ScalingState is the state of a mode.
func ScalingState(mode string) string {
	if mode == apiv1.ModeRemoveBrokers {
		return ScalingEmptying
	}
	return ScalingFilling
}

// Running reports whether a proposal is being executed.
func (s Scaling) Running() bool {
	return s.Plan.Count > 0 && (!s.Request.HasPlan() || s.State == string(apiv1.RebalanceRebalancing))
}

// Next returns the location for the next proposal, without a Count.
func (p Plan) Next() Plan { return Plan{First: p.First + p.Count} }

// Data returns the ConfigMap's data, with the progress of the run. Keys that it does not know stay as before.
func (s Scaling) Data(before, progress map[string]string) map[string]string {
	data := map[string]string{}
	maps.Copy(data, before)
	r, plan, waiting := s.Request, s.Plan, ""
	if plan.Count > 0 && !s.Running() {
		plan, waiting = plan.Next(), plan.String()
	}
	for key, value := range map[string]string{
		keyScalingState: s.State, keyScalingMessage: s.Message, keyScalingPlan: plan.String(), keyRequestPlan: waiting, keyScalingKnown: "",
		keyScalingBrokers: autorebalance.JoinIDs(s.Operation.Brokers), keyScalingAmong: autorebalance.JoinIDs(s.Operation.Among),
		keyRequest: r.Text, keyRequestState: string(r.State), keyRequestMessage: r.Message,
		keyRequestID: r.ID, keyRequestTable: r.Table, keyRequestAmong: autorebalance.JoinIDs(r.Among),
		keyPercent: progress[keyPercent], keyMinutes: progress[keyMinutes], keyState: progress[keyState],
	} {
		if data[key] = value; value == "" {
			delete(data, key)
		}
	}
	if s.Known != nil {
		data[keyScalingKnown] = autorebalance.JoinIDs(s.Known)
	}
	return data
}

// ParseScaling reads what Data wrote. The error names a value that it cannot read, which a user or a later
// version may have written.
func ParseScaling(data map[string]string) (Scaling, error) {
	s := Scaling{State: data[keyScalingState], Message: data[keyScalingMessage], Plan: ParsePlan(cmp.Or(data[keyRequestPlan], data[keyScalingPlan]))}
	s.Request = Requested{
		Text: data[keyRequest], State: apiv1.RebalanceState(data[keyRequestState]), Message: data[keyRequestMessage],
		ID: data[keyRequestID], Table: data[keyRequestTable], Among: autorebalance.ParseIDs(data[keyRequestAmong]),
	}
	s.Known = autorebalance.ParseIDs(data[keyScalingKnown])
	if text, there := data[keyScalingKnown]; there && text == "" {
		s.Known = []int32{} // all brokers are being replaced
	}
	s.Operation = s.parseOperation(data)
	for _, v := range []struct {
		key  string
		read bool
	}{
		{keyScalingState, slices.Contains(scalingStates, s.State) || slices.Contains(requestStates, apiv1.RebalanceState(s.State))},
		{keyScalingPlan, wholePlan.MatchString(data[keyScalingPlan])},
		{keyRequestPlan, wholePlan.MatchString(data[keyRequestPlan])},
		{keyScalingKnown, s.Known != nil},
		{keyScalingBrokers, autorebalance.ParseIDs(data[keyScalingBrokers]) != nil},
		{keyRequestState, slices.Contains(requestStates, s.Request.State)},
	} {
		if data[v.key] != "" && !v.read {
			return Scaling{}, fmt.Errorf("data.%s has the unknown value %.80q", v.key, data[v.key])
		}
	}
	if s.Request.State == "" || s.Request.HasPlan() && s.Plan.Count == 0 {
		s.Request = Requested{} // it is proposed again
	}
	return s, nil
}

func (s Scaling) parseOperation(data map[string]string) (none autorebalance.Operation) {
	op := autorebalance.Operation{Brokers: autorebalance.ParseIDs(data[keyScalingBrokers]), Among: autorebalance.ParseIDs(data[keyScalingAmong])}
	if op.Among == nil {
		op.Among = s.Known
	}
	switch {
	case len(op.Brokers) == 0:
		return none
	case s.State == ScalingEmptying:
		op.Mode = apiv1.ModeRemoveBrokers
	case s.State == ScalingFilling:
		op.Mode, op.Among = apiv1.ModeAddBrokers, brokerids.Union(op.Among, op.Brokers)
	default:
		return none
	}
	return op
}
