package v1

import "strings"

// EffectiveName is the desired name in Kafka. An empty spec.topicName is the same as a missing
// one; admission refuses it.
func (t *KafkaTopic) EffectiveName() string {
	if t.Spec.TopicName != nil && *t.Spec.TopicName != "" {
		return *t.Spec.TopicName
	}
	return t.Name
}

// ClaimedName is the name of the topic that a resource manages, or else the desired name. The
// name of a managed topic cannot change: a new name in the spec is refused and not claimed, so
// it can neither block nor delete another topic.
func (t *KafkaTopic) ClaimedName() string {
	if t.Status.TopicName != "" {
		return t.Status.TopicName
	}
	return t.EffectiveName()
}

// Managed reports whether Sluice may change the topic.
func (t *KafkaTopic) Managed() bool {
	return !strings.EqualFold(t.Annotations[AnnotationManaged], "false")
}

// Protected reports whether the deletion policy is DeletionPolicyProtect; false for nil. The chart's webhook for
// deletions has the same condition.
func (t *KafkaTopic) Protected() bool {
	return t != nil && strings.EqualFold(strings.TrimSpace(t.Annotations[AnnotationDeletionPolicy]), DeletionPolicyProtect)
}
