package v1

import (
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// HandedOver reports whether Sluice runs the Kafka; false for nil.
func (k *Kafka) HandedOver() bool {
	return k != nil && k.Annotations[AnnotationSluiceManaged] == "true"
}

// TopicsHandedOver reports whether Sluice manages the topics of the Kafka; false for nil.
func (k *Kafka) TopicsHandedOver() bool {
	return k.HandedOver() || k != nil && k.Annotations[AnnotationSluiceTopics] == "true"
}

// Paused reports whether the reconciliation of a resource is paused. The value may be in any case, as
// for Strimzi (booleanAnnotation in its Annotations.java).
func Paused(o metav1.Object) bool {
	return strings.EqualFold(o.GetAnnotations()[AnnotationPauseReconciliation], "true")
}
