package topicplan

import (
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// DecideAction decides what to do with a KafkaTopic ("resource"). The first check that applies decides, so their order matters:
// a deletion is handled even if the resource is paused, and no conflict is reported for a paused resource.
func DecideAction(in ActionInput) ActionPlan {
	for _, check := range []func(ActionInput) (ActionPlan, bool){
		checkSelection,
		checkDeletion,
		checkUnmanaged,
		checkPause,
		checkRename,
		checkConflict,
	} {
		if v, ok := check(in); ok {
			return v
		}
	}
	return ActionPlan{Action: Reconcile, Reason: "it manages its topic"}
}

// Action is what a resource needs, before its topic in Kafka is checked.
type Action int

// Actions, in the order in which they are considered.
const (
	// Release removes Sluice's finalizer and keeps the topic.
	Release Action = iota
	// Delete deletes the topic, then removes Sluice's finalizer.
	Delete
	// Nothing means that no work is left, because the resource is being deleted and no longer has Sluice's finalizer.
	Nothing
	// Unmanaged leaves the topic alone, because the resource is annotated as not managed, and reports that in the status.
	Unmanaged
	// Pause leaves the topic alone, because the resource's reconciliation is paused, and reports that in the status.
	Pause
	// Refuse reports what is wrong with the resource.
	Refuse
	// Reconcile compares the topic with the resource and updates it.
	Reconcile
)

// Problem is the reason and message of a status condition: why a topic is not ready, or a warning.
type Problem struct {
	// Reason is the condition's reason.
	Reason string
	// Message is the condition's message.
	Message string
}

// ActionInput is a resource with what is known about it at one moment.
type ActionInput struct {
	Topic *apiv1.KafkaTopic
	// Selected reports whether the resource belongs to this Kafka cluster and matches the operator's selector.
	Selected bool
	// Gone reports whether the resource was deleted without waiting for Sluice's finalizer:
	// Topic is its last state, and nothing can be written to it.
	Gone bool
	// Moved reports whether the resource came from another Kafka cluster and has managed no topic in this cluster yet. Its
	// status and finalizer then refer to the other cluster.
	Moved bool
	// Claims has one entry for each KafkaTopic that claims the topic, that is, competes to manage it. These are all managed
	// resources that name the same Kafka topic, including Topic itself.
	Claims []Claim
	// ProtectedBy is the resource whose annotation sluice.dev/deletion-policy: protect guards the topic, or nil. It is Topic
	// itself if Topic has the annotation. Otherwise it can be any resource that names the same topic, even an unmanaged one.
	ProtectedBy *apiv1.KafkaTopic
	// Now stands in for the time of the deletion if the resource has no deletionTimestamp.
	Now time.Time
}

// ActionPlan is what a resource needs, and why.
type ActionPlan struct {
	Action Action
	// Reason is for the log.
	Reason string
	// KeptBecause tells the user why a deleted resource keeps its topic, and is empty if it does not.
	KeptBecause string
	// ReportTopicKept asks for an Event that tells the user that the topic was kept. It is set if Action is Release although the
	// user may expect the topic to be deleted: the topic is protected, internal to Kafka, or OlderThanRelease.
	ReportTopicKept bool
	// OlderThanRelease reports that the topic is kept because a Helm release has only just taken it over.
	OlderThanRelease bool
	// Successor is the resource that takes over the topic after a Release, if there is one.
	Successor types.NamespacedName
	// Problem is set if Action is Refuse.
	Problem Problem
}

func checkSelection(in ActionInput) (ActionPlan, bool) {
	if in.Selected {
		return ActionPlan{}, false
	}
	return ActionPlan{Action: Release, Reason: "it is no longer selected"}, true
}

func checkUnmanaged(in ActionInput) (ActionPlan, bool) {
	if in.Topic.Managed() {
		return ActionPlan{}, false
	}
	return ActionPlan{Action: Unmanaged, Reason: "it is annotated " + apiv1.AnnotationManaged + "=false"}, true
}

func checkPause(in ActionInput) (ActionPlan, bool) {
	if !apiv1.Paused(in.Topic) {
		return ActionPlan{}, false
	}
	return ActionPlan{Action: Pause, Reason: "it is annotated " + apiv1.AnnotationPauseReconciliation + "=true"}, true
}

func checkRename(in ActionInput) (ActionPlan, bool) {
	desired, current := in.Topic.EffectiveName(), in.Topic.Status.TopicName
	if current == "" || current == desired {
		return ActionPlan{}, false
	}
	return refuse(apiv1.ReasonNotSupported, fmt.Sprintf(
		"spec.topicName: a topic cannot be renamed: this resource manages %q. "+
			"Set spec.topicName back to %q, and create another KafkaTopic for %q", current, current, desired)), true
}

func refuse(reason, message string) ActionPlan {
	return ActionPlan{Action: Refuse, Reason: reason, Problem: Problem{Reason: reason, Message: message}}
}

func keyOf(t *apiv1.KafkaTopic) types.NamespacedName {
	return types.NamespacedName{Namespace: t.Namespace, Name: t.Name}
}
