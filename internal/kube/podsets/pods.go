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

// Strimzi is the value of the label app.kubernetes.io/managed-by on the objects that Strimzi's cluster operator writes.
const Strimzi = "strimzi-cluster-operator"

// Pods are the names of the pods that one operator created for a Kafka, sorted. They include terminating ones.
type Pods struct {
	Nodes, EntityOperator []string
}

// PodsOf returns the pods that an operator created for a Kafka. operator is the value of the label
// app.kubernetes.io/managed-by: the constant Strimzi, or apiv1.FieldManager for Sluice.
func PodsOf(ctx context.Context, live client.Reader, kafka types.NamespacedName, operator string) (Pods, error) {
	all := &metav1.PartialObjectMetadataList{}
	all.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("PodList"))
	err := live.List(ctx, all, client.InNamespace(kafka.Namespace), client.MatchingLabels{apiv1.LabelCluster: kafka.Name, apiv1.LabelManagedBy: operator})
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

// HadPods reports whether status.pods is above zero in any of a Kafka's StrimziPodSets. That means that Strimzi created or
// recognized all of that set's pods in its last reconciliation. Strimzi reports zero pods if the reconciliation fails, which
// happens when one of the pods was created by Sluice (reconcile in Strimzi's StrimziPodSetController).
func HadPods(ctx context.Context, mapper meta.RESTMapper, live client.Reader, kafka types.NamespacedName) (bool, error) {
	sets := &unstructured.UnstructuredList{}
	if err := list(ctx, mapper, live, kafka, sets); err != nil {
		return false, err
	}
	return slices.ContainsFunc(sets.Items, func(set unstructured.Unstructured) bool {
		pods, _, _ := unstructured.NestedInt64(set.Object, "status", "pods")
		return pods > 0
	}), nil
}
