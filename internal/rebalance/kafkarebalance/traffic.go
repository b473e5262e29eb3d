package kafkarebalance

import (
	"errors"
	"fmt"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// TrafficUse is what a plan does about traffic.
type TrafficUse int

// Values of TrafficUse.
const (
	// IgnoresTraffic plans by sizes and counts, even if there is a measurement.
	IgnoresTraffic TrafficUse = iota
	// TrafficAtHand uses a measurement if there is one, and never waits.
	TrafficAtHand
	// AwaitsTraffic waits for a measurement, for a limited time.
	AwaitsTraffic
)

// TrafficUseIn returns what a mode does if traffic was asked for, or not.
func TrafficUseIn(mode placement.Mode, asked bool) TrafficUse {
	switch {
	case !asked, mode == placement.Relieve, mode == placement.RemoveDisks:
		return IgnoresTraffic
	case mode == placement.RemoveBrokers: // a scale-down waits for it
		return TrafficAtHand
	}
	return AwaitsTraffic
}

// TrafficUseOf returns what the builtin engine does for a KafkaRebalance. Its annotation overrides those of its Kafka.
func TrafficUseOf(r *apiv1.KafkaRebalance, k *apiv1.Kafka) TrafficUse {
	planned, own := placement.Mode(mode(r)), r.Annotations[apiv1.AnnotationTraffic]
	if _, there := r.Annotations[apiv1.AnnotationRelieve]; there && planned == placement.Full {
		planned = placement.Relieve
	}
	return TrafficUseIn(planned, own == "true" || own != "false" && k.MeasuresTraffic())
}

// AsksForSamples reports whether a KafkaRebalance has its cluster sampled. It does until it has ended: it may be
// refreshed, or need a proposal for the rest.
func AsksForSamples(r *apiv1.KafkaRebalance) bool {
	return TrafficUseOf(r, nil) != IgnoresTraffic && !ended(r) && !r.IsTemplate() && !apiv1.Paused(r) && r.DeletionTimestamp == nil
}

// LeadersOnly reports whether a KafkaRebalance may only change leaders. The error says what is wrong with that
// annotation; nothing may be copied then.
func LeadersOnly(r *apiv1.KafkaRebalance, cruiseControl bool) (bool, error) {
	text, there := r.Annotations[apiv1.AnnotationLeadersOnly]
	_, relieves := r.Annotations[apiv1.AnnotationRelieve]
	switch {
	case !there || text == "false":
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
