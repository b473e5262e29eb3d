package rebalance

import (
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/leaders"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/monitor"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/rebalances"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/sampler"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/strimzi"
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/kube/perobject"
	"github.com/sluice-kafka/sluice/internal/kube/served"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
)

const (
	// reconciliationTimeout bounds one reconciliation, which may make several calls to Kafka.
	reconciliationTimeout = 5 * time.Minute
	// minBackoff is the shortest pause after a failure.
	minBackoff = time.Second
)

// Controller executes KafkaRebalances while this operator pod holds the leader lease. It also runs the other reconcilers of
// this package.
type Controller struct {
	// env has the clients, the locks and the clock that all reconcilers share.
	env                  driver.Env
	cached               cache.Cache
	minImbalanceDuration time.Duration
	onlyHealth           bool
}

// Add adds the rebalance controller to a manager. dial creates the Kafka clients for clusters that Sluice runs, and
// dialStrimzi creates them for clusters that Strimzi runs.
func Add(mgr ctrl.Manager, opts Options, dial, dialStrimzi Dial) error {
	opts = opts.withDefaults()
	// opts.ImbalanceFor is how long the brokers' traffic must be uneven before partition leaders are changed.
	return mgr.Add(&Controller{cached: mgr.GetCache(), minImbalanceDuration: opts.ImbalanceFor, onlyHealth: opts.OnlyHealth, env: driver.Env{
		// Live and Cached are Kubernetes readers: Live asks the API server directly, and Cached uses the manager's cache.
		Live: mgr.GetAPIReader(), Cached: mgr.GetCache(),
		Writer: mgr.GetClient(), Mapper: mgr.GetRESTMapper(), Recorder: events.For(mgr, "sluice-rebalance"),
		Dial: dial, DialStrimzi: dialStrimzi, CruiseControl: opts.CruiseControl, Locks: opts.Locks, Metrics: opts.Metrics, Clock: opts.Clock,
	}})
}

// NeedLeaderElection implements manager.LeaderElectionRunnable: only one process may move replicas.
func (c *Controller) NeedLeaderElection() bool { return true }

// Start implements manager.Runnable. It is called once this operator pod is the leader, so nothing is watched before that. It
// returns after all reconcilers have stopped.
func (c *Controller) Start(ctx context.Context) error {
	// Wait until the API server serves the three kinds, which means that their CRDs are installed.
	checkCRDsInstalled := func() error {
		return served.Find(c.env.Mapper, apiv1.Group, apiv1.KindKafka, apiv1.KindKafkaNodePool, apiv1.KindKafkaRebalance)
	}
	if !served.Wait(ctx, ctrl.LoggerFrom(ctx), c.env.Clock, checkCRDsInstalled) {
		return nil // ctx ended before the CRDs were installed
	}
	measurements := sampler.NewMeasurements(c.env.Clock)
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error {
		includesStrimziClusters := !c.onlyHealth
		return c.runReconciler(ctx, "health", monitor.New(&c.env, includesStrimziClusters), c.healthSources())
	})
	if c.onlyHealth {
		return group.Wait()
	}
	group.Go(func() error {
		return c.runReconciler(ctx, "leaders", leaders.New(&c.env, measurements, c.minImbalanceDuration), c.scalingSources())
	})
	group.Go(func() error {
		return c.runReconciler(ctx, "rebalance", rebalances.New(&c.env, measurements), c.rebalanceSources())
	})
	group.Go(func() error {
		return c.runReconciler(ctx, "strimzi-scaling", strimzi.New(&c.env, measurements), c.scalingSources())
	})
	group.Go(func() error {
		return c.runReconciler(ctx, "traffic", sampler.New(&c.env, measurements), c.samplingSources())
	})
	return group.Wait()
}

type reconciler interface {
	reconcile.TypedReconciler[key]
	// Close is called after the last reconciliation.
	Close()
}

// runReconciler runs a reconciler as a controller with its own queue, fed by the given sources, until ctx ends.
func (c *Controller) runReconciler(ctx context.Context, name string, r reconciler, sources []source.TypedSource[key]) error {
	defer r.Close()
	return perobject.Run(ctx, name, controller.TypedOptions[key]{
		Reconciler:            r,
		RateLimiter:           workqueue.NewTypedItemExponentialFailureRateLimiter[key](minBackoff, driver.MaxBackoff),
		ReconciliationTimeout: reconciliationTimeout,
	}, sources)
}

// rebalanceSources returns the watches for reconciling KafkaRebalances. They ignore status changes, because this controller
// writes that status itself. All KafkaRebalances of a Kafka are also reconciled when a user creates, edits or deletes the
// Kafka, or hands it over between Strimzi and Sluice.
func (c *Controller) rebalanceSources() []source.TypedSource[key] {
	return []source.TypedSource[key]{
		source.TypedKind(c.cached, &apiv1.KafkaRebalance{}, handler.TypedEnqueueRequestsFromMapFunc(func(_ context.Context, r *apiv1.KafkaRebalance) []key {
			return []key{client.ObjectKeyFromObject(r)}
		}), onUserChange[*apiv1.KafkaRebalance]()),
		source.TypedKind(c.cached, &apiv1.Kafka{}, handler.TypedEnqueueRequestsFromMapFunc(c.rebalancesOf), onUserChange[*apiv1.Kafka]()),
	}
}

// scalingSources returns the watches of Kafkas and their KafkaNodePools, which show when brokers are added or removed. The
// reconcilers in the packages strimzi and leaders use them.
func (c *Controller) scalingSources() []source.TypedSource[key] {
	return []source.TypedSource[key]{
		source.TypedKind(c.cached, &apiv1.Kafka{}, handler.TypedEnqueueRequestsFromMapFunc(keyOfKafka),
			predicate.Or(onUserChange[*apiv1.Kafka](), onClusterStart())),
		source.TypedKind(c.cached, &apiv1.KafkaNodePool{}, handler.TypedEnqueueRequestsFromMapFunc(kafkaOfPool)),
	}
}

// healthSources returns the watches of the health monitor. Besides the changes by users, they include changes of a Kafka's
// conditions, because the health of its cluster has then probably changed, too.
func (c *Controller) healthSources() []source.TypedSource[key] {
	onConditionChange := predicate.TypedFuncs[*apiv1.Kafka]{UpdateFunc: func(e event.TypedUpdateEvent[*apiv1.Kafka]) bool {
		return !slices.EqualFunc(e.ObjectOld.Status.Conditions, e.ObjectNew.Status.Conditions, func(a, b apiv1.Condition) bool {
			return a.Type == b.Type && a.Status == b.Status && a.Reason == b.Reason
		})
	}}
	return []source.TypedSource[key]{
		source.TypedKind(c.cached, &apiv1.Kafka{}, handler.TypedEnqueueRequestsFromMapFunc(keyOfKafka),
			predicate.Or(onUserChange[*apiv1.Kafka](), onClusterStart(), onConditionChange)),
	}
}

func keyOfKafka(_ context.Context, k *apiv1.Kafka) []key {
	return []key{client.ObjectKeyFromObject(k)}
}

// onClusterStart accepts an update of status.clusterId, which is how a Kafka shows that its new cluster has started.
func onClusterStart() predicate.TypedPredicate[*apiv1.Kafka] {
	return predicate.TypedFuncs[*apiv1.Kafka]{UpdateFunc: func(e event.TypedUpdateEvent[*apiv1.Kafka]) bool {
		return e.ObjectOld.Status.ClusterID != e.ObjectNew.Status.ClusterID
	}}
}

// kafkaOfPool returns the Kafka that a pool names in its cluster label. It returns nothing for a pool without that label:
// reading a Kafka without a name would fail forever.
func kafkaOfPool(_ context.Context, p *apiv1.KafkaNodePool) []key {
	if p.Labels[apiv1.LabelCluster] == "" {
		return nil
	}
	return []key{{Namespace: p.Namespace, Name: p.Labels[apiv1.LabelCluster]}}
}

// onUserChange accepts updates of the spec, the labels or the annotations, but not updates of the status alone. It also
// accepts the setting of the deletion timestamp, because that increases the generation.
func onUserChange[T client.Object]() predicate.TypedPredicate[T] {
	return predicate.Or[T](predicate.TypedGenerationChangedPredicate[T]{}, predicate.TypedAnnotationChangedPredicate[T]{}, predicate.TypedLabelChangedPredicate[T]{})
}

func (c *Controller) rebalancesOf(ctx context.Context, kafka *apiv1.Kafka) []key {
	all, err := c.env.RebalancesOf(ctx, kafka)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to list the rebalances of a Kafka", "kafka", kafka.Namespace+"/"+kafka.Name)
		return nil
	}
	var keys []key
	for _, r := range all {
		keys = append(keys, client.ObjectKeyFromObject(r))
	}
	return keys
}

// samplingSources returns the watches of the traffic sampler. Unlike the other watches, they include status changes of
// KafkaRebalances, because the state of a KafkaRebalance decides whether it needs samples of its cluster's traffic.
func (c *Controller) samplingSources() []source.TypedSource[key] {
	return []source.TypedSource[key]{
		source.TypedKind(c.cached, &apiv1.Kafka{}, handler.TypedEnqueueRequestsFromMapFunc(keyOfKafka),
			predicate.Or(onUserChange[*apiv1.Kafka](), onClusterStart())),
		source.TypedKind(c.cached, &apiv1.KafkaRebalance{}, handler.TypedEnqueueRequestsFromMapFunc(func(_ context.Context, r *apiv1.KafkaRebalance) []key {
			if name := kafkarebalance.KafkaOf(r); name != "" && kafkarebalance.RequiresTrafficMeasurement(r) {
				return []key{{Namespace: r.Namespace, Name: name}}
			}
			return nil
		})),
	}
}
