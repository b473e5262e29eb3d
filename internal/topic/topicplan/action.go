package topicplan

import (
	"fmt"

	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// DecideAction decides what a KafkaTopic needs. The order of the checks matters: the deletion of a resource is handled even if
// the resource is paused, and no conflict is reported for a paused resource.
func DecideAction(s ActionInput) ActionPlan {
	for _, check := range []func(ActionInput) (ActionPlan, bool){
		checkSelection,
		checkDeletion,
		checkUnmanaged,
		checkPause,
		checkName,
		checkConflict,
	} {
		if v, ok := check(s); ok {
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
	// Unmanaged leaves the topic alone and reports that in the status.
	Unmanaged
	// Pause leaves the topic alone and reports that in the status.
	Pause
	// Refuse reports what is wrong with the resource.
	Refuse
	// Reconcile compares the topic with the resource and updates it.
	Reconcile
)

// Problem is a reason why a topic is not ready.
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
	// Claims describes all managed resources that name the same topic as Topic, including Topic itself.
	Claims []Claim
	// ProtectedBy is a resource with the same topic name that protects the topic with the annotation
	// sluice.dev/deletion-policy: protect, even if that resource is unmanaged. It is Topic itself if Topic is protected, and
	// nil if the topic is unprotected.
	ProtectedBy *apiv1.KafkaTopic
}

// ActionPlan is what a resource needs, and why.
type ActionPlan struct {
	Action Action
	// Reason is for the log.
	Reason string
	// Keeps reports whether a Release keeps a topic that the user may expect to be deleted, because it is protected or internal
	// to Kafka.
	Keeps bool
	// KeptFor is the resource that takes over the topic after a Release, if there is one.
	KeptFor types.NamespacedName
	// Problem is set if Action is Refuse.
	Problem Problem
}

func checkSelection(s ActionInput) (ActionPlan, bool) {
	if s.Selected {
		return ActionPlan{}, false
	}
	return ActionPlan{Action: Release, Reason: "it is no longer selected"}, true
}

func checkUnmanaged(s ActionInput) (ActionPlan, bool) {
	if s.Topic.Managed() {
		return ActionPlan{}, false
	}
	return ActionPlan{Action: Unmanaged, Reason: "it is annotated " + apiv1.AnnotationManaged + "=false"}, true
}

func checkPause(s ActionInput) (ActionPlan, bool) {
	if !apiv1.Paused(s.Topic) {
		return ActionPlan{}, false
	}
	return ActionPlan{Action: Pause, Reason: "it is annotated " + apiv1.AnnotationPauseReconciliation + "=true"}, true
}

func checkName(s ActionInput) (ActionPlan, bool) {
	desired, current := s.Topic.EffectiveName(), s.Topic.Status.TopicName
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
