package uninstall

import (
	"slices"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// release says which finalizers to remove from one resource.
type release struct {
	// finalizers are the finalizers to remove.
	finalizers []string
	// warning says which work stays unfinished.
	warning string
	// foreign reports that the resource keeps a finalizer that has the same name as Sluice's, but belongs to another
	// operator.
	foreign bool
}

func hasFinalizer(o metav1.Object, finalizer string) bool {
	return slices.Contains(o.GetFinalizers(), finalizer)
}

// decidePool returns the finalizers to remove from a KafkaNodePool.
func decidePool(pool metav1.Object) (r release) {
	if hasFinalizer(pool, apiv1.FinalizerNodePool) {
		r.finalizers = []string{apiv1.FinalizerNodePool}
	}
	if pool.GetDeletionTimestamp() != nil {
		r.warning = "was being deleted: its pods and disks stay. To have its brokers emptied, install Sluice and apply the pool again"
	}
	return r
}

// decideRebalance returns the finalizers to remove from a KafkaRebalance.
func decideRebalance(rebalance metav1.Object) (r release) {
	if hasFinalizer(rebalance, apiv1.FinalizerRebalance) {
		r.finalizers = []string{apiv1.FinalizerRebalance}
		r.warning = "was moving replicas: Kafka completes the moves that have begun, and their throttles stay until Sluice or `sluice rebalance` moves replicas again"
	}
	// Strimzi's automatic KafkaRebalances have the same finalizer, but no owner. Sluice's are owned by their Kafka, and only
	// those lose the finalizer.
	if owner := metav1.GetControllerOf(rebalance); owner != nil && owner.Kind == apiv1.KindKafka && hasFinalizer(rebalance, apiv1.FinalizerAutoRebalance) {
		r.finalizers = append(r.finalizers, apiv1.FinalizerAutoRebalance)
	}
	return r
}

// managerOfTopics returns the operator that manages a Kafka's topics. It reads only the fields that it needs, so that it
// also works for a Kafka with an invalid spec.
func managerOfTopics(resource *unstructured.Unstructured) effective.Operator {
	kafka := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Annotations: resource.GetAnnotations()}}
	if topicOperator, _, _ := unstructured.NestedFieldNoCopy(resource.Object, "spec", "entityOperator", "topicOperator"); topicOperator != nil {
		kafka.Spec.EntityOperator = &apiv1.EntityOperatorSpec{TopicOperator: &apiextensionsv1.JSON{}}
	}
	return effective.AssumedOperator(kafka)
}

// topics decides which operator owns the finalizer of a KafkaTopic. Sluice and Strimzi use the same finalizer name, and each
// keeps the existing finalizer when it takes over from the other.
type topics struct {
	selector labels.Selector
	managers map[types.NamespacedName]effective.Operator
}

func (t topics) decide(topic metav1.Object) (r release) {
	if !hasFinalizer(topic, apiv1.FinalizerTopic) {
		return release{}
	}
	if !t.wasManaged(topic) {
		return release{foreign: true}
	}
	r.finalizers = []string{apiv1.FinalizerTopic}
	if topic.GetDeletionTimestamp() != nil {
		r.warning = "was being deleted: its topic may still exist in Kafka"
	}
	return r
}

// wasManaged reports whether Sluice managed a KafkaTopic. The KafkaTopic must match Sluice's label selector, and Sluice must
// manage the topics of its cluster. If no operator manages them, the KafkaTopic's managedFields show who added the finalizer.
func (t topics) wasManaged(topic metav1.Object) bool {
	if !t.selector.Matches(labels.Set(topic.GetLabels())) {
		return false
	}
	if m := t.managers[types.NamespacedName{Namespace: topic.GetNamespace(), Name: topic.GetLabels()[apiv1.LabelCluster]}]; m != effective.Nobody {
		return m == effective.Sluice
	}
	return topicplan.OwnsFinalizer(&apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{ManagedFields: topic.GetManagedFields()}})
}
