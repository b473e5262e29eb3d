package v1

import (
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// HandedOver reports whether the user has handed the cluster over to Sluice: AnnotationSluiceManaged is "true", so Sluice runs
// the Kafka nodes instead of Strimzi. It returns false for a nil Kafka.
func (k *Kafka) HandedOver() bool {
	return k != nil && k.Annotations[AnnotationSluiceManaged] == "true"
}

// TopicsHandedOver reports whether Sluice manages the topics of the Kafka, either because Sluice runs the cluster or because
// the Kafka has AnnotationSluiceTopics. It returns false for a nil Kafka.
func (k *Kafka) TopicsHandedOver() bool {
	return k.HandedOver() || k != nil && k.Annotations[AnnotationSluiceTopics] == "true"
}

// Paused reports whether the reconciliation of a resource is paused. The value of the annotation is case-insensitive, as it is
// for Strimzi (booleanAnnotation in its Annotations.java).
func Paused(o metav1.Object) bool {
	return strings.EqualFold(o.GetAnnotations()[AnnotationPauseReconciliation], "true")
}
