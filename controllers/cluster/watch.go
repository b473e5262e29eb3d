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

// sources are the objects in Kubernetes whose changes cause a reconciliation.
func sources(resources, owned cache.Cache, certificates bool) []source.TypedSource[key] {
	all := []source.TypedSource[key]{
		watch(resources, &apiv1.Kafka{}, func(_ context.Context, o *apiv1.Kafka) []key {
			return []key{client.ObjectKeyFromObject(o)}
		}, specChanges[*apiv1.Kafka]()),
		watch(resources, &apiv1.KafkaNodePool{}, byLabel[*apiv1.KafkaNodePool], specChanges[*apiv1.KafkaNodePool]()),
		watch(resources, &apiv1.KafkaRebalance{}, byLabel[*apiv1.KafkaRebalance], predicate.Or(specChanges[*apiv1.KafkaRebalance](), stateChanges())),
		source.TypedKind(resources, &apiv1.KafkaTopic{}, topicChanges()),
		watch(owned, &corev1.Pod{}, byLabel[*corev1.Pod]),
		watch(owned, &corev1.ConfigMap{}, byLabel[*corev1.ConfigMap]),
		watch(owned, &corev1.PersistentVolumeClaim{}, byLabel[*corev1.PersistentVolumeClaim]),
		watch(owned, &corev1.Service{}, byLabel[*corev1.Service]),
		watch(owned, &policyv1.PodDisruptionBudget{}, byLabel[*policyv1.PodDisruptionBudget]),
		watch(owned, &networkingv1.NetworkPolicy{}, byLabel[*networkingv1.NetworkPolicy]),
		watch(owned, &appsv1.ControllerRevision{}, byLabel[*appsv1.ControllerRevision]),
	}
	if certificates {
		all = append(all, watch(owned, &corev1.Secret{}, byLabel[*corev1.Secret]))
	}
	return all
}

func watch[T client.Object](from cache.Cache, obj T, clusters func(context.Context, T) []key, only ...predicate.TypedPredicate[T]) source.TypedSource[key] {
	return source.TypedKind(from, obj, handler.TypedEnqueueRequestsFromMapFunc(clusters), only...)
}

// topicDelay is the delay between a change to a KafkaTopic and the reconciliation that updates the ConfigMap with the cluster's
// observed state, such as the replicas on each broker. It batches changes, because many topics often change at once.
const topicDelay = 5 * time.Second

// topicChanges causes a reconciliation when a KafkaTopic shows that the replicas on brokers changed. Topics that exist when
// the operator starts cause no reconciliation.
func topicChanges() handler.TypedEventHandler[*apiv1.KafkaTopic, key] {
	enqueue := func(ctx context.Context, t *apiv1.KafkaTopic, queue workqueue.TypedRateLimitingInterface[key]) {
		for _, k := range byLabel(ctx, t) {
			queue.AddAfter(k, topicDelay)
		}
	}
	return handler.TypedFuncs[*apiv1.KafkaTopic, key]{
		UpdateFunc: func(ctx context.Context, e event.TypedUpdateEvent[*apiv1.KafkaTopic], queue workqueue.TypedRateLimitingInterface[key]) {
			was, is := e.ObjectOld.Status, e.ObjectNew.Status
			if was.TopicID != is.TopicID || was.TopicName != is.TopicName || was.Partitions != is.Partitions || was.Replicas != is.Replicas {
				enqueue(ctx, e.ObjectNew, queue)
			}
		},
		DeleteFunc: func(ctx context.Context, e event.TypedDeleteEvent[*apiv1.KafkaTopic], queue workqueue.TypedRateLimitingInterface[key]) {
			enqueue(ctx, e.Object, queue)
		},
	}
}

// stateChanges selects the changes of a KafkaRebalance's state. Its progress changes more often, and
// does not matter here.
func stateChanges() predicate.TypedPredicate[*apiv1.KafkaRebalance] {
	return predicate.TypedFuncs[*apiv1.KafkaRebalance]{UpdateFunc: func(e event.TypedUpdateEvent[*apiv1.KafkaRebalance]) bool {
		return e.ObjectOld.State() != e.ObjectNew.State() || e.ObjectOld.Status.ObservedGeneration != e.ObjectNew.Status.ObservedGeneration
	}}
}

// byLabel returns the key of the cluster that an object's cluster label names.
func byLabel[T client.Object](_ context.Context, o T) []key {
	name := o.GetLabels()[apiv1.LabelCluster]
	if name == "" {
		return nil
	}
	return []key{{Namespace: o.GetNamespace(), Name: name}}
}

// specChanges selects the changes that users make to a resource. It ignores changes of the status, which this controller writes
// itself.
func specChanges[T client.Object]() predicate.TypedPredicate[T] {
	return predicate.TypedFuncs[T]{UpdateFunc: func(e event.TypedUpdateEvent[T]) bool {
		was, is := e.ObjectOld, e.ObjectNew
		return was.GetUID() != is.GetUID() ||
			was.GetGeneration() != is.GetGeneration() ||
			(was.GetDeletionTimestamp() == nil) != (is.GetDeletionTimestamp() == nil) ||
			!maps.Equal(was.GetLabels(), is.GetLabels()) ||
			!maps.Equal(was.GetAnnotations(), is.GetAnnotations()) ||
			!slices.Equal(was.GetFinalizers(), is.GetFinalizers())
	}}
}
