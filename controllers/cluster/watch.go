package cluster

import (
	"context"
	"maps"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/source"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// newEventSources returns the watches that trigger reconciliations. resourceCache holds the custom resources, and ownedCache
// holds the objects that the operator creates for clusters.
func newEventSources(resourceCache, ownedCache cache.Cache, watchSecrets bool) []source.TypedSource[clusterKey] {
	all := []source.TypedSource[clusterKey]{
		watch(resourceCache, &apiv1.Kafka{}, func(_ context.Context, o *apiv1.Kafka) []clusterKey {
			return []clusterKey{client.ObjectKeyFromObject(o)}
		}, specChanges[*apiv1.Kafka]()),
		watch(resourceCache, &apiv1.KafkaNodePool{}, clusterFromLabel[*apiv1.KafkaNodePool], specChanges[*apiv1.KafkaNodePool]()),
		watch(resourceCache, &apiv1.KafkaRebalance{}, clusterFromLabel[*apiv1.KafkaRebalance],
			predicate.Or(specChanges[*apiv1.KafkaRebalance](), rebalanceStateChanges())),
		source.TypedKind(resourceCache, &apiv1.KafkaTopic{}, topicChangeHandler()),
		watch(ownedCache, &corev1.Pod{}, clusterFromLabel[*corev1.Pod]),
		watch(ownedCache, &corev1.ConfigMap{}, clusterFromLabel[*corev1.ConfigMap]),
		watch(ownedCache, &corev1.PersistentVolumeClaim{}, clusterFromLabel[*corev1.PersistentVolumeClaim]),
		watch(ownedCache, &corev1.Service{}, clusterFromLabel[*corev1.Service]),
		watch(ownedCache, &policyv1.PodDisruptionBudget{}, clusterFromLabel[*policyv1.PodDisruptionBudget]),
		watch(ownedCache, &networkingv1.NetworkPolicy{}, clusterFromLabel[*networkingv1.NetworkPolicy]),
		watch(ownedCache, &appsv1.ControllerRevision{}, clusterFromLabel[*appsv1.ControllerRevision]),
	}
	if watchSecrets {
		all = append(all, watch(ownedCache, &corev1.Secret{}, clusterFromLabel[*corev1.Secret]))
	}
	return all
}

func watch[T client.Object](objectCache cache.Cache, obj T, clustersOf func(context.Context, T) []clusterKey,
	predicates ...predicate.TypedPredicate[T]) source.TypedSource[clusterKey] {
	return source.TypedKind(objectCache, obj, handler.TypedEnqueueRequestsFromMapFunc(clustersOf), predicates...)
}

// topicChangeDelay is how long after a change to a KafkaTopic its cluster is reconciled. The delay batches changes, because
// many topics often change at once.
const topicChangeDelay = 5 * time.Second

// topicChangeHandler triggers a reconciliation when a KafkaTopic's status shows that replicas were added or removed, or when a
// KafkaTopic is deleted. The reconciliation updates the ConfigMap that publishes the number of replicas on each broker. Create
// events are ignored, so the topics that exist when the operator starts trigger nothing.
func topicChangeHandler() handler.TypedEventHandler[*apiv1.KafkaTopic, clusterKey] {
	enqueue := func(ctx context.Context, t *apiv1.KafkaTopic, queue workqueue.TypedRateLimitingInterface[clusterKey]) {
		for _, k := range clusterFromLabel(ctx, t) {
			queue.AddAfter(k, topicChangeDelay)
		}
	}
	return handler.TypedFuncs[*apiv1.KafkaTopic, clusterKey]{
		UpdateFunc: func(ctx context.Context, e event.TypedUpdateEvent[*apiv1.KafkaTopic], queue workqueue.TypedRateLimitingInterface[clusterKey]) {
			before, after := e.ObjectOld.Status, e.ObjectNew.Status
			if before.TopicID != after.TopicID || before.TopicName != after.TopicName ||
				before.Partitions != after.Partitions || before.Replicas != after.Replicas {
				enqueue(ctx, e.ObjectNew, queue)
			}
		},
		DeleteFunc: func(ctx context.Context, e event.TypedDeleteEvent[*apiv1.KafkaTopic], queue workqueue.TypedRateLimitingInterface[clusterKey]) {
			enqueue(ctx, e.Object, queue)
		},
	}
}

// rebalanceStateChanges selects the updates in which a KafkaRebalance changes its state or its observed generation. Progress
// updates are far more frequent, and do not matter to this controller.
func rebalanceStateChanges() predicate.TypedPredicate[*apiv1.KafkaRebalance] {
	return predicate.TypedFuncs[*apiv1.KafkaRebalance]{UpdateFunc: func(e event.TypedUpdateEvent[*apiv1.KafkaRebalance]) bool {
		return e.ObjectOld.State() != e.ObjectNew.State() || e.ObjectOld.Status.ObservedGeneration != e.ObjectNew.Status.ObservedGeneration
	}}
}

// clusterFromLabel returns the key of the cluster that an object's cluster label names.
func clusterFromLabel[T client.Object](_ context.Context, o T) []clusterKey {
	name := o.GetLabels()[apiv1.LabelCluster]
	if name == "" {
		return nil
	}
	return []clusterKey{{Namespace: o.GetNamespace(), Name: name}}
}

// specChanges selects the changes that users make to a resource. It ignores changes of the status, which this controller writes
// itself.
func specChanges[T client.Object]() predicate.TypedPredicate[T] {
	return predicate.TypedFuncs[T]{UpdateFunc: func(e event.TypedUpdateEvent[T]) bool {
		before, after := e.ObjectOld, e.ObjectNew
		return before.GetUID() != after.GetUID() ||
			before.GetGeneration() != after.GetGeneration() ||
			(before.GetDeletionTimestamp() == nil) != (after.GetDeletionTimestamp() == nil) ||
			!maps.Equal(before.GetLabels(), after.GetLabels()) ||
			!maps.Equal(before.GetAnnotations(), after.GetAnnotations()) ||
			!slices.Equal(before.GetFinalizers(), after.GetFinalizers())
	}}
}
