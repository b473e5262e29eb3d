package sequences

import (
	"maps"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Exception is a way in which a topic can come to retain more data than its resource says, without Sluice being able to see that.
// Strimzi's Topic Operator then makes the topic match the resource. docs/explanation/guarantees.md lists these.
type Exception string

// The exceptions. None of them excuses a write by Sluice's own controller.
const (
	ChangedInKafka Exception = "a config was changed directly in Kafka"
	ProtectedLate  Exception = "the topic did not match its resource when the protection began"
	TakenOver      Exception = "Strimzi took the topic over for a resource that it had not applied last"
	DefaultRaised  Exception = "a default was raised above a value that was not yet set on the topic"
	Duplicates     Exception = "Strimzi started with two resources for the topic"
)

// blindSpots has the exceptions that apply to a topic until an operator has compared it with a resource.
type blindSpots struct {
	open []Exception
	// applied is the UID of the resource that was last seen to be ready.
	applied string
}

func (b *blindSpots) add(e Exception) {
	if !slices.Contains(b.open, e) {
		b.open = append(b.open, e)
	}
}

// afterEdit takes the resources that name the topic before and after a step.
func (b *blindSpots) afterEdit(before, after []*apiv1.KafkaTopic) {
	if !anyProtected(before) && anyProtected(after) {
		b.add(ProtectedLate)
	}
	appliedRemains := slices.ContainsFunc(after, func(t *apiv1.KafkaTopic) bool { return string(t.UID) == b.applied })
	for _, t := range after {
		wasManaged := slices.ContainsFunc(before, func(old *apiv1.KafkaTopic) bool { return old.UID == t.UID && managedByStrimzi(old) })
		if managedByStrimzi(t) && !wasManaged && !appliedRemains {
			b.add(TakenOver)
		}
	}
}

func (b *blindSpots) afterDefaults(resources []*apiv1.KafkaTopic, before, after TopicState) {
	for _, t := range resources {
		for config := range t.Spec.Config {
			if before.Effective[config] != after.Effective[config] {
				b.add(DefaultRaised)
			}
		}
	}
}

// conflict reports whether Strimzi manages two resources with different configs.
func conflict(resources []*apiv1.KafkaTopic) bool {
	return len(resources) == 2 && managedByStrimzi(resources[0]) && managedByStrimzi(resources[1]) &&
		!maps.Equal(textsOf(resources[0].Spec.Config), textsOf(resources[1].Spec.Config))
}

// afterReconciliation closes the blind spots once a status shows how the topic compares with a resource.
func (b *blindSpots) afterReconciliation(resources []*apiv1.KafkaTopic) {
	for _, t := range resources {
		if isReady(t) || mainCondition(t).Reason == apiv1.ReasonConfigHeldBack {
			b.open = nil
		}
		if isReady(t) {
			b.applied = string(t.UID)
		}
	}
}

// excuse returns the exception that explains a loss, if there is one. Only a deletion that was accepted before the
// protection began can delete the topic, and a default can reach the topic only if its own value is missing unexpectedly.
func (b *blindSpots) excuse(byStrimzi, byDefault, deleted bool) Exception {
	for _, e := range b.open {
		switch {
		case byStrimzi && (!deleted || e == ProtectedLate), byDefault && (e == ProtectedLate || e == ChangedInKafka || e == TakenOver):
			return e
		}
	}
	return ""
}

// anyProtected leaves out an unmanaged resource that is being deleted, because that deletion has lifted its protection.
func anyProtected(resources []*apiv1.KafkaTopic) bool {
	return slices.ContainsFunc(resources, func(t *apiv1.KafkaTopic) bool {
		return t.Annotations[protection] == "protect" && (t.DeletionTimestamp == nil || managedByStrimzi(t))
	})
}
