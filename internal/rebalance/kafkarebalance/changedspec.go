package kafkarebalance

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
)

// asksForOther reports whether the specification has changed since the proposal. Throttles and limits do not
// count: they apply to a run at once.
func asksForOther(r *apiv1.KafkaRebalance) bool {
	s := ParseSession(r.Status.SessionID)
	if s.Request == "" { // Sluice has made none: every edit counts, as in Strimzi
		return r.Status.ObservedGeneration > 0 && r.Generation > r.Status.ObservedGeneration
	}
	return s.Request != Digest(r, s.CruiseControl)
}

// engineChanged reports whether the Kafka selects another engine than the one that made the proposal, or
// found the specification invalid.
func engineChanged(in Input) bool {
	r := in.Rebalance
	open := r.State() == apiv1.RebalanceProposalReady || reasonOf(r) == apiv1.ReasonInvalidResource
	return open && ParseSession(r.Status.SessionID).CruiseControl != in.CruiseControl
}

// Digest identifies the request of a KafkaRebalance: it covers everything that needs a new proposal when it
// changes.
func Digest(r *apiv1.KafkaRebalance, at cruisecontrol.Location) string {
	spec := apiv1.KafkaRebalanceSpec{
		Mode: mode(r), Brokers: slices.Sorted(slices.Values(r.Spec.Brokers)), RebalanceDisk: r.Spec.RebalanceDisk,
		ExcludedTopics: r.Spec.ExcludedTopics, MoveReplicasOffVolumes: r.Spec.MoveReplicasOffVolumes,
	}
	if at.URL != "" {
		spec.Goals, spec.SkipHardGoalCheck = r.Spec.Goals, r.Spec.SkipHardGoalCheck
	}
	text, err := json.Marshal([]any{r.Labels[apiv1.LabelCluster], spec, r.Annotations[apiv1.AnnotationRelieve], r.Annotations[apiv1.AnnotationBalance]})
	if err != nil {
		panic(err) // numbers and strings can be written
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:8])
}
