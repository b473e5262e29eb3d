package brokerpod

import (
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/rolling"
)

// DisruptionBudget returns the PodDisruptionBudget of a cluster, which allows one eviction at a time. Its minAvailable is an
// absolute number, existingPods minus 1. A percentage would refer to the desired replicas, which are fewer than the pods
// while a scale-down waits for brokers to be emptied. Any error wraps ErrInvalid.
func DisruptionBudget(kafka *apiv1.Kafka, existingPods int) (*policyv1.PodDisruptionBudget, error) {
	f := &faultCollector{}
	pdb := disruptionBudget(kafka, existingPods, f)
	if err := f.err(); err != nil {
		return nil, err
	}
	return pdb, nil
}

func disruptionBudget(kafka *apiv1.Kafka, existingPods int, f *faultCollector) *policyv1.PodDisruptionBudget {
	pdb := &policyv1.PodDisruptionBudget{
		ObjectMeta: ObjectMetaForKafka(kafka, BudgetName(kafka.Name)),
		// Open means that any pod may be evicted, one at a time.
		Spec: BudgetSpec(kafka.Name, existingPods, rolling.Evictions{Open: true}),
	}
	if t := kafka.Spec.Kafka.Template; t != nil && t.PodDisruptionBudget != nil {
		applyMetadataTemplate(&pdb.ObjectMeta, t.PodDisruptionBudget.Metadata, f.kafkaTemplateField(kafka, "podDisruptionBudget"))
	}
	return pdb
}

// BudgetName is the name of a cluster's PodDisruptionBudget, as in Strimzi.
func BudgetName(cluster string) string { return componentName(cluster) }

// BudgetSpec returns the spec of a PDB that allows the given evictions:
//
//   - With evictions.Open, one pod may be evicted at a time. Otherwise minAvailable is the number of all pods, so that
//     evictions stay blocked even when every pod is ready.
//   - evictions.Exempt names a pod that may be evicted even while all others may not. That pod is left out of the selector,
//     because a PDB cannot make an exception for one of the ready pods that it selects.
//   - With evictions.Unready, pods that are not ready may always be evicted.
func BudgetSpec(cluster string, existingPods int, evictions rolling.Evictions) policyv1.PodDisruptionBudgetSpec {
	minAvailable := existingPods
	if evictions.Open {
		minAvailable = max(0, existingPods-1)
	}
	spec := policyv1.PodDisruptionBudgetSpec{
		MinAvailable: ptr.To(intstr.FromInt(minAvailable)),
		Selector:     &metav1.LabelSelector{MatchLabels: podLabels(cluster)},
	}
	if evictions.Exempt != "" {
		spec.Selector.MatchExpressions = []metav1.LabelSelectorRequirement{
			{Key: apiv1.LabelPodName, Operator: metav1.LabelSelectorOpNotIn, Values: []string{evictions.Exempt}},
		}
	}
	if evictions.Unready {
		spec.UnhealthyPodEvictionPolicy = ptr.To(policyv1.AlwaysAllow)
	}
	return spec
}
