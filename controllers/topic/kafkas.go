package topic

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/source"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/internal/lookup"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/internal/conditions"
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/kube/podsets"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

// kafkaWatcher watches Kafka resources. It starts a reconcile loop for the topics of each Kafka that is annotated for Sluice to
// manage them, for example with sluice.dev/topics: "true", and stops the loop when the annotation or the Kafka is removed.
type kafkaWatcher struct {
	controller   *Controller
	cache        cache.Cache
	cachedReader client.Reader
	mapper       meta.RESTMapper
	// reportedEvents prevents repeated Events about Kafkas whose topics are managed elsewhere.
	reportedEvents events.Once[key]
}

func newKafkaWatcher(c *Controller, managerCache cache.Cache, mapper meta.RESTMapper) *kafkaWatcher {
	return &kafkaWatcher{controller: c, cache: managerCache, cachedReader: managerCache, mapper: mapper}
}

// registerInformer makes the manager start the informer for Kafkas and wait for it.
func (r *kafkaWatcher) registerInformer() error {
	if _, err := r.cache.GetInformer(context.Background(), &apiv1.Kafka{}, cache.BlockUntilSynced(false)); err != nil {
		return fmt.Errorf("watching Kafkas: %w", err)
	}
	return nil
}

// run watches and reconciles Kafka resources until ctx ends.
func (r *kafkaWatcher) run(ctx context.Context) error {
	kafkaController, err := controller.NewTypedUnmanaged("topic-clusters", controller.TypedOptions[key]{
		Reconciler:              r,
		MaxConcurrentReconciles: 1,
		RateLimiter:             workqueue.NewTypedItemExponentialFailureRateLimiter[key](batch.MinBackoff, batch.MaxBackoff),
		ReconciliationTimeout:   connection.RequestTimeout,
		Logger:                  ctrl.LoggerFrom(ctx),
		SkipNameValidation:      new(true), // a process may start several topic controllers, as simulations do
	})
	if err != nil {
		return fmt.Errorf("watching Kafkas: %w", err)
	}
	byName := handler.TypedEnqueueRequestsFromMapFunc(func(_ context.Context, k *apiv1.Kafka) []key {
		return []key{client.ObjectKeyFromObject(k)}
	})
	if err := kafkaController.Watch(source.TypedKind(r.cache, &apiv1.Kafka{}, byName, topicRelevantChanges())); err != nil {
		return fmt.Errorf("watching Kafkas: %w", err)
	}
	return kafkaController.Start(ctx)
}

// topicRelevantChanges selects the changes of a Kafka that affect its topics.
func topicRelevantChanges() predicate.TypedPredicate[*apiv1.Kafka] {
	return predicate.TypedFuncs[*apiv1.Kafka]{UpdateFunc: func(e event.TypedUpdateEvent[*apiv1.Kafka]) bool {
		before, after := e.ObjectOld, e.ObjectNew
		return before.UID != after.UID ||
			before.Generation != after.Generation ||
			(before.DeletionTimestamp == nil) != (after.DeletionTimestamp == nil) ||
			!maps.Equal(before.Annotations, after.Annotations) ||
			!reflect.DeepEqual(before.Status.Listeners, after.Status.Listeners) ||
			conditions.Ready(before.Status.Conditions) != conditions.Ready(after.Status.Conditions)
	}}
}

// Reconcile adds, changes or removes the loop of a Kafka.
func (r *kafkaWatcher) Reconcile(ctx context.Context, k key) (ctrl.Result, error) {
	kafka, err := r.getKafka(ctx, k)
	if err != nil {
		return ctrl.Result{}, err
	}
	podSets, err := r.strimziPodSetNames(ctx, k, kafka)
	if err != nil {
		return ctrl.Result{}, err
	}
	var result ctrl.Result
	// TopicsHandedOver is true if the Kafka is annotated for Sluice to manage its topics. If the Kafka also asks for Strimzi's
	// topic operator, check regularly whether Strimzi has started to run the cluster. Strimzi cannot do that while the pods
	// of a ready cluster are Sluice's, and a change of the Ready condition triggers the next check.
	if kafka.TopicsHandedOver() && wantsStrimziTopicOperator(kafka) && (len(podSets) > 0 || !r.isReadyUnderSluice(kafka)) {
		result.RequeueAfter = podSetPollInterval
	}
	decision, managedElsewhere := decideAction(kafka, r.controller.matchesExternalCluster(k), podSets)
	if decision != leaveToOtherManager {
		r.reportedEvents.Forget(k) // if another manager takes the topics again later, that gets a new Event
	}
	r.applyAction(ctx, k, kafka, decision, managedElsewhere)
	for _, entry := range r.controller.opts.Clusters {
		if kafka != nil && slices.Contains(entry.LeadsTo, k) {
			// The Kafka may be gone before the entry's next batch, which tries again after an error.
			_, _ = r.controller.kafkaOfEntry(ctx, entry, []*apiv1.Kafka{kafka})
		}
	}
	return result, nil
}

func (r *kafkaWatcher) isReadyUnderSluice(kafka *apiv1.Kafka) bool {
	return r.controller.opts.RunsClusters && kafka.HandedOver() && conditions.Ready(kafka.Status.Conditions)
}

// strimziPodSetNames returns the names of the StrimziPodSets of a Kafka. If there are any, Strimzi runs the cluster, and its
// topic operator may manage the topics. The result is nil in the cases where StrimziPodSets make no difference:
//
//   - The Kafka does not exist, or does not ask for Strimzi's topic operator.
//   - Sluice has nothing to do with the Kafka's topics: no annotation asks Sluice to manage them, and they have no reconcile
//     loop.
//   - The Kafka is annotated for Sluice to run it, and already has pods that Sluice created. Strimzi cannot take over those
//     pods, so it never deploys its topic operator.
func (r *kafkaWatcher) strimziPodSetNames(ctx context.Context, k key, kafka *apiv1.Kafka) ([]string, error) {
	if kafka == nil || !wantsStrimziTopicOperator(kafka) || !kafka.TopicsHandedOver() && r.controller.activeLoop(k.String()) == nil {
		return nil, nil
	}
	uncachedReader := r.controller.reconcileConfig.Live
	sets, err := podsets.Of(ctx, r.mapper, uncachedReader, k)
	// HandedOver is true if the Kafka is annotated for Sluice, instead of Strimzi, to run the whole cluster.
	if err != nil || len(sets) == 0 || !kafka.HandedOver() {
		return sets, err
	}
	sluicePods, err := podsets.PodsOf(ctx, uncachedReader, k, apiv1.FieldManager)
	if err != nil || len(sluicePods.Nodes) > 0 {
		return nil, err
	}
	return sets, nil
}

// applyAction carries out the decision of decideAction. For leaveToOtherManager, managedElsewhere says who manages the topics
// instead. The last argument of stopManagingCluster says whether the KafkaTopics lose their finalizers.
func (r *kafkaWatcher) applyAction(
	ctx context.Context, k key, kafka *apiv1.Kafka, decision action, managedElsewhere *connection.BlockedError,
) {
	switch decision {
	case manageTopics:
		r.startOrUpdateLoop(ctx, k, kafka)
	case leaveToOtherManager:
		r.controller.stopManagingCluster(k.String(), false)
		r.reportManagedElsewhere(ctx, k, kafka, managedElsewhere)
	case removeFinalizers:
		if r.controller.stopManagingCluster(k.String(), true) {
			ctrl.LoggerFrom(ctx).Info("Releasing the topics of a Kafka whose annotation was removed", "kafka", k.String())
			r.controller.recorder.Eventf(kafka, nil, corev1.EventTypeNormal, reasonTopicsReleased, "Reconcile",
				"The topics stay as they are in Kafka, and are no longer reconciled")
		}
	case returnToStrimzi:
		if r.controller.stopManagingCluster(k.String(), false) {
			ctrl.LoggerFrom(ctx).Info("Returning the topics of a Kafka to Strimzi's topic operator", "kafka", k.String())
			r.controller.recorder.Eventf(kafka, nil, corev1.EventTypeNormal, reasonTopicsLeftToStrimzi, "Reconcile",
				"Strimzi's topic operator manages the topics from now on. The KafkaTopics keep their finalizers, "+
					"so deleting a KafkaTopic finishes only when Strimzi's topic operator has handled the deletion")
		}
	case forgetDeletedKafka:
		if r.controller.stopManagingCluster(k.String(), false) {
			ctrl.LoggerFrom(ctx).Info("Forgetting the topics of a Kafka that was deleted", "kafka", k.String())
		}
	}
}

// startOrUpdateLoop starts the loop of a Kafka, or passes the Kafka's current connection settings to its running loop.
func (r *kafkaWatcher) startOrUpdateLoop(ctx context.Context, k key, kafka *apiv1.Kafka) {
	cluster, blocker := connection.ClusterOf(kafka)
	l := r.controller.activeLoop(k.String())
	if l != nil {
		if previous, _ := l.connection.Cluster(); previous.UID != kafka.UID {
			// The Kafka was recreated with the same name, so the state of the old loop no longer applies.
			r.controller.stopManagingCluster(k.String(), false)
			l = nil
		} else if blocker != nil && blocker.Temporary && len(previous.BootstrapServers) > 0 {
			// The Kafka's status has no listener address at the moment. The loop keeps its previous addresses until there are
			// new ones.
			return
		}
	}
	if l == nil {
		ctrl.LoggerFrom(ctx).Info("Reconciling the topics of a Kafka", "kafka", k.String())
	}
	if l = r.controller.manageCluster(cluster, blocker); conditions.Ready(kafka.Status.Conditions) && !l.connection.Connected() {
		l.connection.Recheck() // Kafka may have just started
	}
}

// reportManagedElsewhere records one Event when the topics of a Kafka are managed by Strimzi, or through an entry of the Helm
// chart's externalClusters.
func (r *kafkaWatcher) reportManagedElsewhere(
	ctx context.Context, k key, kafka *apiv1.Kafka, managedElsewhere *connection.BlockedError,
) {
	if !r.reportedEvents.IsNew(k, managedElsewhere.Message) {
		return
	}
	ctrl.LoggerFrom(ctx).Info("Somebody else manages the topics of a Kafka", "kafka", k.String(),
		"reason", managedElsewhere.Reason, "message", managedElsewhere.Message)
	r.controller.recorder.Eventf(kafka, nil, corev1.EventTypeWarning, managedElsewhere.Reason, "Reconcile",
		"%s", managedElsewhere.Message)
}

// getKafka reads a Kafka from the cache. It returns nil if the Kafka does not exist.
func (r *kafkaWatcher) getKafka(ctx context.Context, k key) (*apiv1.Kafka, error) {
	return lookup.Get[apiv1.Kafka](ctx, r.cachedReader, k)
}

// matchesExternalCluster reports whether the KafkaTopics of a Kafka resource already belong to an external cluster, which is a
// cluster in Options.Clusters. That is the case if such a cluster has the Kafka's name and lists its namespace.
func (c *Controller) matchesExternalCluster(k key) bool {
	return slices.ContainsFunc(c.opts.Clusters, func(cluster connection.Cluster) bool { return cluster.Serves(k.Namespace, k.Name) })
}
