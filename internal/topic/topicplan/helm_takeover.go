package topicplan

import (
	"slices"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Helm undoes a failed release by deleting the resources that it has created. If such a resource has taken over an existing
// topic, that must not delete the topic. Sluice cannot tell this deletion from an intended one, so it keeps the topic for a
// day after the takeover. A warning in the status is the record of the takeover, because the status survives when Helm
// replaces the resource, whereas an annotation would not.

// helmTakeoverPeriod is how long after the takeover the topic is kept.
const helmTakeoverPeriod = 24 * time.Hour

var helmTakeoverWarning = Problem{apiv1.ReasonTakenOverByRelease, "the topic had records before Helm created this resource, so Sluice keeps " +
	"the topic if the resource is deleted within a day, as in a rollback. To delete the topic with the resource, set the annotation " +
	apiv1.AnnotationDeletionPolicy + ": " + apiv1.DeletionPolicyDelete + ". This warning disappears after that day"}

// CreatedByHelm reports whether a resource is part of a Helm release, or a hook of one. The label
// app.kubernetes.io/managed-by would not do, because charts also put it into the output of `helm template`.
func CreatedByHelm(t *apiv1.KafkaTopic) bool {
	return t.Annotations["meta.helm.sh/release-name"] != "" || t.Annotations["helm.sh/hook"] != ""
}

func isRecentHelmTakeover(c apiv1.Condition, now time.Time) bool {
	since, err := time.Parse(time.RFC3339, c.LastTransitionTime)
	return c.Type == apiv1.ConditionWarning && c.Reason == apiv1.ReasonTakenOverByRelease && (err != nil || now.Sub(since) < helmTakeoverPeriod)
}

// mayUndoHelmRelease reports whether the deletion of a resource may undo the release in which it took its topic over.
func mayUndoHelmRelease(in ActionInput) bool {
	deletedAt := in.Now
	if in.Topic.DeletionTimestamp != nil {
		deletedAt = in.Topic.DeletionTimestamp.Time
	}
	return !ConfirmsDeletion(in.Topic) &&
		slices.ContainsFunc(in.Topic.Status.Conditions, func(c apiv1.Condition) bool { return isRecentHelmTakeover(c, deletedAt) })
}
