package podsets

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// ManagedByStrimzi is the value of the label app.kubernetes.io/managed-by on the objects that Strimzi's cluster operator writes.
const ManagedByStrimzi = "strimzi-cluster-operator"

// Pods has the sorted names of the pods that Strimzi or Sluice created for a Kafka, including terminating pods.
type Pods struct {
	Nodes, EntityOperator []string
}

// PodsOf returns the pods that an operator created for a Kafka. operator is the value of the label
// app.kubernetes.io/managed-by: the constant ManagedByStrimzi, or apiv1.FieldManager for Sluice.
func PodsOf(ctx context.Context, apiReader client.Reader, kafka types.NamespacedName, operator string) (Pods, error) {
	all := &metav1.PartialObjectMetadataList{}
	all.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("PodList"))
	err := apiReader.List(ctx, all, client.InNamespace(kafka.Namespace),
		client.MatchingLabels{apiv1.LabelCluster: kafka.Name, apiv1.LabelManagedBy: operator})
	if err != nil {
		return Pods{}, fmt.Errorf("listing the pods that %s created for Kafka %s: %w", operator, kafka, err)
	}
	var pods Pods
	for i := range all.Items {
		switch pod := &all.Items[i]; pod.Labels[apiv1.LabelName] {
		case kafka.Name + "-kafka":
			pods.Nodes = append(pods.Nodes, pod.Name)
		case kafka.Name + "-entity-operator":
			pods.EntityOperator = append(pods.EntityOperator, pod.Name)
		}
	}
	slices.Sort(pods.Nodes)
	slices.Sort(pods.EntityOperator)
	return pods, nil
}

// StrimziControlledPods answers the question "did Strimzi control this Kafka's pods at its last reconciliation?" It returns
// true if status.pods is above zero in any of the Kafka's StrimziPodSets.
//
// Strimzi sets that count after it has created or recognized all pods of the set. If Sluice created one of the pods,
// Strimzi's reconciliation fails and reports zero pods (reconcile in Strimzi's StrimziPodSetController).
func StrimziControlledPods(ctx context.Context, mapper meta.RESTMapper, apiReader client.Reader, kafka types.NamespacedName) (bool, error) {
	sets := &unstructured.UnstructuredList{}
	if err := listPodSets(ctx, mapper, apiReader, kafka, sets); err != nil {
		return false, err
	}
	return slices.ContainsFunc(sets.Items, func(set unstructured.Unstructured) bool {
		pods, _, _ := unstructured.NestedInt64(set.Object, "status", "pods")
		return pods > 0
	}), nil
}
