package kafkarebalance

import (
	"errors"
	"fmt"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// ReasonTrafficNotMeasured is the reason for when a plan should balance traffic, but no measurement of the traffic is
// available.
const ReasonTrafficNotMeasured = "TrafficNotMeasured"

// WithoutTraffic is the warning for a plan that had to be made without a measurement of the traffic.
const WithoutTraffic = "The traffic was not measured in time, so this plan balances only sizes and counts. A full rebalance can balance it afterwards."

// PlannedMode returns the mode in which the builtin engine plans a valid KafkaRebalance.
func PlannedMode(r *apiv1.KafkaRebalance) placement.Mode {
	if _, isSet := r.Annotations[apiv1.AnnotationRelieve]; isSet && mode(r) == apiv1.ModeFull {
		return placement.Relieve
	}
	if leaders, _ := LeadersOnly(r, false); leaders {
		return placement.Leaders
	}
	return placement.Mode(mode(r))
}

// BalancesTraffic reports whether the operator can take measured traffic into account when it plans in a mode.
func BalancesTraffic(mode placement.Mode) bool {
	return mode == placement.Full || mode == placement.Leaders || mode == placement.AddBrokers || mode == placement.RemoveBrokers
}

// WantsTraffic reports whether the plan for a KafkaRebalance should balance traffic. The annotation sluice.dev/traffic of the
// KafkaRebalance decides if it is set. Otherwise the annotations of the Kafka decide. k may be nil.
func WantsTraffic(r *apiv1.KafkaRebalance, k *apiv1.Kafka) bool {
	own := r.Annotations[apiv1.AnnotationTraffic]
	return BalancesTraffic(PlannedMode(r)) && (own == "true" || own != "false" && k.MeasuresTraffic())
}

// AsksForSamples reports whether the traffic of the cluster has to be measured for a KafkaRebalance. That stays true after
// the first proposal, until the rebalance has ended, because a refresh or a missed goal needs another proposal.
func AsksForSamples(r *apiv1.KafkaRebalance) bool {
	return WantsTraffic(r, nil) && !hasEnded(r) && !r.IsTemplate() && !apiv1.Paused(r) && r.DeletionTimestamp == nil
}

// LeadersOnly reports whether the annotation sluice.dev/leaders-only restricts a KafkaRebalance to changing leaders. It
// returns an error if the annotation is invalid or cannot be honored, and the caller must then not copy any replica.
func LeadersOnly(r *apiv1.KafkaRebalance, cruiseControl bool) (bool, error) {
	text, isSet := r.Annotations[apiv1.AnnotationLeadersOnly]
	_, relieves := r.Annotations[apiv1.AnnotationRelieve]
	switch {
	case !isSet || text == "false":
		return false, nil
	case text != "true":
		return false, errors.New(`must be "true" or "false"`)
	case mode(r) != apiv1.ModeFull:
		return false, fmt.Errorf("works only in mode full; remove the annotation, or spec.mode: %.20s", mode(r))
	case relieves:
		return false, fmt.Errorf("other leaders free no disk space; remove this annotation, or %s", apiv1.AnnotationRelieve)
	case cruiseControl:
		return false, errors.New("the Kafka uses Cruise Control, which would copy data; remove this annotation")
	}
	return true, nil
}

// trafficSummary returns the part of a proposal's status message that is about traffic, or "" if the proposal was made
// without traffic. It gives only the main figures, because the full proposal has a table with all of them.
func trafficSummary(p *proposal.Proposal) string {
	t := p.Traffic
	if t == nil {
		return ""
	}
	text := "; traffic was " + t.Period()
	var reasons []string
	for _, spot := range t.BlindSpots {
		reasons = append(reasons, spot.Reason)
	}
	if len(reasons) > 0 {
		text += " (blind spots: " + strings.Join(reasons, ", ") + ")"
	}
	if t.Before.Out > 0 && len(p.Steps) > 0 {
		text += fmt.Sprintf(", and the bytes out of the busiest broker go from %.2f to %.2f times the mean", t.Before.Out, t.After.Out)
	}
	return text
}
