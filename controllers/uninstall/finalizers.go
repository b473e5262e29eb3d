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

// This file decides which finalizers the uninstall removes from each kind of resource. Strimzi uses some of the same finalizer
// names as Sluice, and Strimzi's finalizers must stay.

// finalizerRemoval says which finalizers to remove from one resource.
type finalizerRemoval struct {
	// finalizers are the finalizers to remove.
	finalizers []string
	// warning tells the user which of the operator's work on the resource stays unfinished. It is printed after the resource's
	// name.
	warning string
	// keepsForeignFinalizer is true if the resource keeps a finalizer that has the same name as Sluice's, but belongs to
	// another operator.
	keepsForeignFinalizer bool
}

func hasFinalizer(o metav1.Object, finalizer string) bool {
	return slices.Contains(o.GetFinalizers(), finalizer)
}

// removalForPool returns the finalizers to remove from a KafkaNodePool.
func removalForPool(pool metav1.Object) (removal finalizerRemoval) {
	if hasFinalizer(pool, apiv1.FinalizerNodePool) {
		removal.finalizers = []string{apiv1.FinalizerNodePool}
	}
	if pool.GetDeletionTimestamp() != nil {
		removal.warning = "was being deleted: its pods and disks stay. To have its brokers emptied, install Sluice and apply the pool again"
	}
	return removal
}

// removalForRebalance returns the finalizers to remove from a KafkaRebalance.
func removalForRebalance(rebalance metav1.Object) (removal finalizerRemoval) {
	if hasFinalizer(rebalance, apiv1.FinalizerRebalance) {
		removal.finalizers = []string{apiv1.FinalizerRebalance}
		removal.warning = "was moving replicas: Kafka completes the moves that have begun, and their throttles stay until Sluice or `sluice rebalance` moves replicas again"
	}
	// Both operators put this finalizer on the KafkaRebalances that they create when a cluster is scaled. Sluice's
	// KafkaRebalances are owned by their Kafka, and lose the finalizer. Strimzi's have no owner, and keep the finalizer.
	if owner := metav1.GetControllerOf(rebalance); owner != nil && owner.Kind == apiv1.KindKafka && hasFinalizer(rebalance, apiv1.FinalizerAutoRebalance) {
		removal.finalizers = append(removal.finalizers, apiv1.FinalizerAutoRebalance)
	}
	return removal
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

// topicOwnership decides which operator owns the finalizer of a KafkaTopic. Sluice and Strimzi use the same finalizer name, and
// each keeps the existing finalizer when it takes over from the other.
type topicOwnership struct {
	selector labels.Selector
	// operatorByCluster has the operator that manages the topics of each Kafka cluster.
	operatorByCluster map[types.NamespacedName]effective.Operator
}

func (t topicOwnership) removalForTopic(topic metav1.Object) (removal finalizerRemoval) {
	if !hasFinalizer(topic, apiv1.FinalizerTopic) {
		return finalizerRemoval{}
	}
	if !t.wasManagedBySluice(topic) {
		return finalizerRemoval{keepsForeignFinalizer: true}
	}
	removal.finalizers = []string{apiv1.FinalizerTopic}
	if topic.GetDeletionTimestamp() != nil {
		removal.warning = "was being deleted: its topic may still exist in Kafka"
	}
	return removal
}

// wasManagedBySluice reports whether Sluice managed a KafkaTopic. The KafkaTopic must match Sluice's label selector, and Sluice
// must manage the topics of its cluster. If no operator manages that cluster's topics, the KafkaTopic's managedFields show who
// added the finalizer.
func (t topicOwnership) wasManagedBySluice(topic metav1.Object) bool {
	if !t.selector.Matches(labels.Set(topic.GetLabels())) {
		return false
	}
	if m := t.operatorByCluster[types.NamespacedName{Namespace: topic.GetNamespace(), Name: topic.GetLabels()[apiv1.LabelCluster]}]; m != effective.NoKnownOperator {
		return m == effective.Sluice
	}
	return topicplan.FinalizerAddedBySluice(&apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{ManagedFields: topic.GetManagedFields()}})
}
