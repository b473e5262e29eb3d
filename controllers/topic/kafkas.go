package topic

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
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
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/internal/conditions"
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/kube/podsets"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

// kafkas watches Kafka resources. It starts a reconcile loop for the topics of each Kafka that is annotated for Sluice to
// manage them, for example with sluice.dev/topics: "true", and stops the loop when the annotation or the Kafka is removed.
type kafkas struct {
	c      *Controller
	cache  cache.Cache
	cached client.Reader
	mapper meta.RESTMapper
	// reported prevents repeated Events about Kafkas whose topics are managed elsewhere.
	reported events.Once[key]
}

func newKafkas(c *Controller, all cache.Cache, mapper meta.RESTMapper) *kafkas {
	return &kafkas{c: c, cache: all, cached: all, mapper: mapper}
}

// prepare makes the manager start the informer for Kafkas and wait for it.
func (r *kafkas) prepare() error {
	if _, err := r.cache.GetInformer(context.Background(), &apiv1.Kafka{}, cache.BlockUntilSynced(false)); err != nil {
		return fmt.Errorf("watching Kafkas: %w", err)
	}
	return nil
}

// run watches and reconciles Kafka resources until ctx ends.
func (r *kafkas) run(ctx context.Context) error {
	work, err := controller.NewTypedUnmanaged("topic-clusters", controller.TypedOptions[key]{
		Reconciler:              r,
		MaxConcurrentReconciles: 1,
		RateLimiter:             workqueue.NewTypedItemExponentialFailureRateLimiter[key](batch.MinBackoff, batch.MaxBackoff),
		ReconciliationTimeout:   connection.RequestTimeout,
		Logger:                  ctrl.LoggerFrom(ctx),
	})
	if err != nil {
		return fmt.Errorf("watching Kafkas: %w", err)
	}
	byName := handler.TypedEnqueueRequestsFromMapFunc(func(_ context.Context, k *apiv1.Kafka) []key {
		return []key{client.ObjectKeyFromObject(k)}
	})
	if err := work.Watch(source.TypedKind(r.cache, &apiv1.Kafka{}, byName, concernsTopics())); err != nil {
		return fmt.Errorf("watching Kafkas: %w", err)
	}
	return work.Start(ctx)
}

// concernsTopics selects the changes of a Kafka that affect its topics.
func concernsTopics() predicate.TypedPredicate[*apiv1.Kafka] {
	return predicate.TypedFuncs[*apiv1.Kafka]{UpdateFunc: func(e event.TypedUpdateEvent[*apiv1.Kafka]) bool {
		was, is := e.ObjectOld, e.ObjectNew
		return was.UID != is.UID ||
			was.Generation != is.Generation ||
			(was.DeletionTimestamp == nil) != (is.DeletionTimestamp == nil) ||
			!maps.Equal(was.Annotations, is.Annotations) ||
			!reflect.DeepEqual(was.Status.Listeners, is.Status.Listeners) ||
			conditions.Ready(was.Status.Conditions) != conditions.Ready(is.Status.Conditions)
	}}
}

// Reconcile adds, changes or removes the loop of a Kafka.
func (r *kafkas) Reconcile(ctx context.Context, k key) (ctrl.Result, error) {
	kafka, err := r.kafka(ctx, k)
	if err != nil {
		return ctrl.Result{}, err
	}
	podSets, err := r.podSets(ctx, k, kafka)
	if err != nil {
		return ctrl.Result{}, err
	}
	var again ctrl.Result
	if kafka.TopicsHandedOver() && wantsStrimzi(kafka) {
		again.RequeueAfter = strimziInterval
	}
	what, others := decideAction(kafka, r.c.isExternal(k), podSets)
	if what != leaveTopics {
		r.reported.End(k)
	}
	r.act(ctx, k, kafka, what, others)
	return again, nil
}

// podSets returns the names of the StrimziPodSets of a Kafka. If there are any, Strimzi runs the cluster, and its topic
// operator may manage the topics. podSets returns nil where the StrimziPodSets make no difference:
//
//   - The Kafka does not exist, or does not ask for Strimzi's topic operator.
//   - Sluice neither manages the topics now nor is asked to.
//   - The Kafka is annotated for Sluice to run it, and already has pods of Sluice. Strimzi cannot take over those pods, so it
//     never deploys its topic operator.
func (r *kafkas) podSets(ctx context.Context, k key, kafka *apiv1.Kafka) ([]string, error) {
	if kafka == nil || !wantsStrimzi(kafka) || !kafka.TopicsHandedOver() && r.c.serving(k.String()) == nil {
		return nil, nil
	}
	sets, err := podsets.Of(ctx, r.mapper, r.c.reconcile.Live, k)
	if err != nil || len(sets) == 0 || !kafka.HandedOver() {
		return sets, err
	}
	own, err := podsets.PodsOf(ctx, r.c.reconcile.Live, k, apiv1.FieldManager)
	if err != nil || len(own.Nodes) > 0 {
		return nil, err
	}
	return sets, nil
}

// act carries out the decision of decideAction. For leaveTopics, others says who manages the topics instead of Sluice.
func (r *kafkas) act(ctx context.Context, k key, kafka *apiv1.Kafka, what action, others *connection.BlockedError) {
	switch what {
	case serveTopics:
		r.serve(ctx, k, kafka)
	case leaveTopics:
		r.c.abandon(k.String(), false)
		r.report(ctx, k, kafka, others)
	case releaseTopics:
		if r.c.abandon(k.String(), true) {
			ctrl.LoggerFrom(ctx).Info("Releasing the topics of a Kafka whose annotation was removed", "kafka", k.String())
			r.c.recorder.Eventf(kafka, nil, corev1.EventTypeNormal, reasonTopicsReleased, "Reconcile",
				"The topics stay as they are in Kafka, and are no longer reconciled")
		}
	case returnTopics:
		if r.c.abandon(k.String(), false) {
			ctrl.LoggerFrom(ctx).Info("Returning the topics of a Kafka to Strimzi's topic operator", "kafka", k.String())
			r.c.recorder.Eventf(kafka, nil, corev1.EventTypeNormal, reasonTopicsLeftToStrimzi, "Reconcile",
				"Strimzi's topic operator manages the topics from now on. Their finalizers stay, so a KafkaTopic that is deleted waits for it")
		}
	case forgetTopics:
		if r.c.abandon(k.String(), false) {
			ctrl.LoggerFrom(ctx).Info("Forgetting the topics of a Kafka that was deleted", "kafka", k.String())
		}
	}
}

// serve starts the loop of a Kafka, or passes the Kafka's current connection settings to its running loop.
func (r *kafkas) serve(ctx context.Context, k key, kafka *apiv1.Kafka) {
	cluster, blocker := connection.ClusterOf(kafka)
	l := r.c.serving(k.String())
	if l != nil {
		if was, _ := l.connection.Cluster(); was.UID != kafka.UID {
			// The Kafka was recreated with the same name, so the state of the old loop no longer applies.
			r.c.abandon(k.String(), false)
			l = nil
		} else if blocker != nil && blocker.Temporary && len(was.BootstrapServers) > 0 {
			// The Kafka's status has no listener address at the moment. The loop keeps its previous addresses until there are
			// new ones.
			return
		}
	}
	if l == nil {
		ctrl.LoggerFrom(ctx).Info("Reconciling the topics of a Kafka", "kafka", k.String())
	}
	if l = r.c.serve(cluster, blocker); conditions.Ready(kafka.Status.Conditions) && !l.connection.Connected() {
		l.connection.Recheck() // Kafka may have just started
	}
}

// report records one Event when the topics of a Kafka are managed by Strimzi or through an external cluster.
func (r *kafkas) report(ctx context.Context, k key, kafka *apiv1.Kafka, others *connection.BlockedError) {
	if !r.reported.IsNew(k, others.Message) {
		return
	}
	ctrl.LoggerFrom(ctx).Info("Somebody else manages the topics of a Kafka", "kafka", k.String(), "reason", others.Reason, "message", others.Message)
	r.c.recorder.Eventf(kafka, nil, corev1.EventTypeWarning, others.Reason, "Reconcile", "%s", others.Message)
}

// kafka reads a Kafka; nil if it does not exist.
func (r *kafkas) kafka(ctx context.Context, k key) (*apiv1.Kafka, error) {
	kafka := &apiv1.Kafka{}
	switch err := r.cached.Get(ctx, k, kafka); {
	case err == nil:
		return kafka, nil
	case apierrors.IsNotFound(err):
		return nil, nil
	default:
		return nil, fmt.Errorf("reading Kafka %s: %w", k, err)
	}
}

// isExternal reports whether the KafkaTopics of a Kafka resource already belong to an external cluster, which is a cluster in
// Options.Clusters. That is the case if such a cluster has the Kafka's name and lists its namespace.
func (c *Controller) isExternal(k key) bool {
	return slices.ContainsFunc(c.opts.Clusters, func(cluster connection.Cluster) bool { return cluster.Serves(k.Namespace, k.Name) })
}
