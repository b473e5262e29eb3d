package rebalance

import (
	"context"
	"fmt"
	"slices"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
)

// creationTime is how long Strimzi may take to create the pod sets of a new Kafka.
const creationTime = 5 * time.Minute

// hold is what keeps Sluice from moving replicas of a Kafka. A run that has begun is stopped.
type hold struct {
	// state and message are for the ConfigMap.
	state, message string
	// reason of the warning; empty if the hold is intended.
	reason reason
	// foreign reports that Sluice is not in charge, and creates no ConfigMap.
	foreign bool
}

// findHold returns the zero value if replicas may be moved.
func (s *scaling) findHold(hasPodSets bool) hold {
	if !s.enabled() {
		h := hold{state: kafkarebalance.ScalingIdle, foreign: true, message: fmt.Sprintf(`no replica is moved without the annotation %s: "true"`, apiv1.AnnotationSluiceRebalance)}
		if s.asked.Request != "" {
			h.reason = reasonRebalanceIgnored
			h.message += fmt.Sprintf(", so %s has no effect; for a cluster that Sluice runs, create a KafkaRebalance instead", apiv1.AnnotationRebalanceRequest)
		}
		return h
	}
	starting := s.kafka.Status.ClusterID == "" && (hasPodSets || s.opts.Clock.Since(s.kafka.CreationTimestamp.Time) < creationTime)
	if why := findBlocker(s.kafka, hasPodSets || starting); why != "" {
		return hold{state: kafkarebalance.ScalingPaused, message: why, reason: reasonRebalanceIgnored, foreign: true}
	}
	// Without a valid throttle, copies could take more bandwidth than the user wants to give them.
	if why := s.problemOf(apiv1.AnnotationReplicationThrottle, apiv1.AnnotationPauseRebalance); why != "" {
		return hold{state: kafkarebalance.ScalingPaused, message: why + "; no replica is moved until then", reason: reasonInvalidResource}
	}
	switch {
	case s.asked.Paused:
		return hold{state: kafkarebalance.ScalingPaused, message: "no replica is moved until you remove the annotation " + apiv1.AnnotationPauseRebalance}
	case starting:
		return hold{state: kafkarebalance.ScalingWaiting, message: "waiting for Strimzi to start the cluster: the Kafka has no status.clusterId yet"}
	}
	return hold{}
}

// findBlocker says why Sluice is not in charge of the replicas although it was asked to be; empty if it is.
func findBlocker(kafka *apiv1.Kafka, runByStrimzi bool) string {
	switch {
	case kafka.HandedOver():
		return fmt.Sprintf("%s is for clusters that Strimzi runs, and %s asks Sluice to run this one: remove one of the two annotations",
			apiv1.AnnotationSluiceRebalance, apiv1.AnnotationSluiceManaged)
	case kafka.Spec.CruiseControl != nil:
		return fmt.Sprintf("spec.cruiseControl is set, but only one of the two may move replicas: remove it, or the annotation %s", apiv1.AnnotationSluiceRebalance)
	case kafka.Annotations[apiv1.AnnotationCruiseControlURL] != "":
		return fmt.Sprintf("%s is set, but only one engine may move replicas: remove it, or the annotation %s", apiv1.AnnotationCruiseControlURL, apiv1.AnnotationSluiceRebalance)
	case apiv1.Paused(kafka):
		return fmt.Sprintf("no replica is moved while the Kafka is paused: remove the annotation %s to continue", apiv1.AnnotationPauseReconciliation)
	case !runByStrimzi:
		return fmt.Sprintf("Strimzi does not run this Kafka, which has no StrimziPodSet: for Sluice to run it, use the annotation %s instead of %s",
			apiv1.AnnotationSluiceManaged, apiv1.AnnotationSluiceRebalance)
	}
	return ""
}

// problemOf says what is wrong with the first invalid one of some annotations; empty if all are valid.
func (s *scaling) problemOf(annotations ...string) string {
	for _, p := range s.problems {
		if slices.Contains(annotations, p.Annotation) {
			return p.String()
		}
	}
	return ""
}

// reportHold warns once of a hold that the user has probably not intended.
func (s *scaling) reportHold() {
	for _, why := range []reason{reasonRebalanceIgnored, reasonInvalidResource} {
		if why == s.hold.reason {
			s.eventOnce(why, s.hold.message)
		} else {
			s.attempts.reported.End(why)
		}
	}
}

// stayHeld keeps the record of the brokers up to date, so that those added meanwhile are filled afterwards.
func (s *scaling) stayHeld(ctx context.Context) (after time.Duration, err error) {
	if s.enabled() {
		after = scalingInterval
	}
	if s.hold.foreign && !s.recorded {
		return after, nil
	}
	return after, s.rest(ctx, s.hold.state, s.hold.message)
}
