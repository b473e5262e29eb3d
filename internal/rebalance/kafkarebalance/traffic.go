package kafkarebalance

import (
	"errors"
	"fmt"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// ReasonTrafficNotMeasured says that traffic was asked for, and is not known.
const ReasonTrafficNotMeasured = "TrafficNotMeasured"

// WithoutTraffic warns of a plan that had to do without the traffic.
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

// BalancesTraffic reports whether a mode of the operator can use traffic.
func BalancesTraffic(mode placement.Mode) bool {
	return mode == placement.Full || mode == placement.Leaders || mode == placement.AddBrokers || mode == placement.RemoveBrokers
}

// WantsTraffic reports whether a KafkaRebalance asks for a plan with traffic. Its annotation overrides those of its
// Kafka, which may be nil.
func WantsTraffic(r *apiv1.KafkaRebalance, k *apiv1.Kafka) bool {
	own := r.Annotations[apiv1.AnnotationTraffic]
	return BalancesTraffic(PlannedMode(r)) && (own == "true" || own != "false" && k.MeasuresTraffic())
}

// AsksForSamples reports whether a KafkaRebalance has its cluster sampled. It does until it has ended: it may be
// refreshed, or need a proposal for the rest.
func AsksForSamples(r *apiv1.KafkaRebalance) bool {
	return WantsTraffic(r, nil) && !hasEnded(r) && !r.IsTemplate() && !apiv1.Paused(r) && r.DeletionTimestamp == nil
}

// LeadersOnly reports whether a KafkaRebalance may only change leaders. The error says what is wrong with that
// annotation; nothing may be copied then.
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

// trafficSummary continues the message of a proposal with traffic. Its table has all figures.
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
