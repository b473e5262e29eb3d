package brokerpod

import (
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// DisruptionBudget returns the PodDisruptionBudget of a cluster with the given number of existing
// pods: one of them may be evicted at a time. It uses an absolute number, because a percentage would
// refer to the owner's replicas, which are fewer than the pods while a scale-down is held back. An
// error is ErrInvalid.
func DisruptionBudget(kafka *apiv1.Kafka, existingPods int) (*policyv1.PodDisruptionBudget, error) {
	f := &faults{}
	budget := disruptionBudget(kafka, existingPods, f)
	if err := f.err(); err != nil {
		return nil, err
	}
	return budget, nil
}

func disruptionBudget(kafka *apiv1.Kafka, existingPods int, f *faults) *policyv1.PodDisruptionBudget {
	b := &policyv1.PodDisruptionBudget{
		ObjectMeta: ClusterObject(kafka, componentName(kafka.Name)),
		Spec: policyv1.PodDisruptionBudgetSpec{
			MinAvailable: ptr.To(intstr.FromInt(max(0, existingPods-1))),
			Selector:     &metav1.LabelSelector{MatchLabels: podLabels(kafka.Name)},
		},
	}
	if t := kafka.Spec.Kafka.Template; t != nil && t.PodDisruptionBudget != nil {
		customise(&b.ObjectMeta, t.PodDisruptionBudget.Metadata, f.inTemplate(kafka, "podDisruptionBudget"))
	}
	return b
}
