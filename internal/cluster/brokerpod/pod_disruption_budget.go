package brokerpod

import (
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/rolling"
)

// DisruptionBudget returns the PodDisruptionBudget of a cluster with the given number of existing pods, which allows one
// eviction at a time. minAvailable is an absolute number. A percentage would refer to the desired replicas, which are fewer
// than the pods while a scale-down waits for brokers to be emptied. Any error wraps ErrInvalid.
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
		ObjectMeta: ClusterObject(kafka, BudgetName(kafka.Name)),
		Spec:       BudgetSpec(kafka.Name, existingPods, rolling.Evictions{Open: true}),
	}
	if t := kafka.Spec.Kafka.Template; t != nil && t.PodDisruptionBudget != nil {
		applyMetadataTemplate(&b.ObjectMeta, t.PodDisruptionBudget.Metadata, f.inTemplate(kafka, "podDisruptionBudget"))
	}
	return b
}

// BudgetName is the name of a cluster's PodDisruptionBudget, as in Strimzi.
func BudgetName(cluster string) string { return componentName(cluster) }

// BudgetSpec returns the spec of a PDB that allows the evictions in e:
//
//   - With e.Open, one pod may be evicted at a time. Otherwise minAvailable is the number of all pods, so that evictions stay
//     blocked even when every pod is ready.
//   - e.Exempt names a pod that may be evicted regardless. It is excluded from the selector, because a blocking PDB lets no
//     ready pod that it selects be evicted.
//   - With e.Unready, pods that are not ready may always be evicted.
func BudgetSpec(cluster string, existingPods int, e rolling.Evictions) policyv1.PodDisruptionBudgetSpec {
	needed := existingPods
	if e.Open {
		needed = max(0, existingPods-1)
	}
	spec := policyv1.PodDisruptionBudgetSpec{
		MinAvailable: ptr.To(intstr.FromInt(needed)),
		Selector:     &metav1.LabelSelector{MatchLabels: podLabels(cluster)},
	}
	if e.Exempt != "" {
		spec.Selector.MatchExpressions = []metav1.LabelSelectorRequirement{
			{Key: apiv1.LabelPodName, Operator: metav1.LabelSelectorOpNotIn, Values: []string{e.Exempt}},
		}
	}
	if e.Unready {
		spec.UnhealthyPodEvictionPolicy = ptr.To(policyv1.AlwaysAllow)
	}
	return spec
}
