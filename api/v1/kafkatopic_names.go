package v1

import "strings"

// EffectiveName returns the name that the topic should have in Kafka: spec.topicName, or else the name of the resource. An
// empty spec.topicName counts as missing, although the admission rules refuse it.
func (t *KafkaTopic) EffectiveName() string {
	if t.Spec.TopicName != nil && *t.Spec.TopicName != "" {
		return *t.Spec.TopicName
	}
	return t.Name
}

// ClaimedName returns the name of the Kafka topic that the resource manages (status.topicName), or EffectiveName if it manages
// no topic yet. A managed topic cannot be renamed. If a user edits spec.topicName anyway, ClaimedName still returns the old
// name. Otherwise, this resource could block or delete another topic that already has the new name.
func (t *KafkaTopic) ClaimedName() string {
	if t.Status.TopicName != "" {
		return t.Status.TopicName
	}
	return t.EffectiveName()
}

// Managed reports whether Sluice may change the topic, which is true unless AnnotationManaged is "false".
func (t *KafkaTopic) Managed() bool {
	return !strings.EqualFold(t.Annotations[AnnotationManaged], "false")
}

// Protected reports whether the deletion policy is DeletionPolicyProtect. It returns false for a nil KafkaTopic. The Helm chart
// repeats this check in the configuration of the deletion webhook, so change both checks together.
func (t *KafkaTopic) Protected() bool {
	return t != nil && strings.EqualFold(strings.TrimSpace(t.Annotations[AnnotationDeletionPolicy]), DeletionPolicyProtect)
}
