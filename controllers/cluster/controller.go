// Package cluster runs Kafka clusters from a Kafka and its KafkaNodePools. It reads the state of Kubernetes (package
// objects) and of Kafka (package connection), decides what to change (package plan), makes the changes in a fixed order
// (steps.go), and writes the statuses. Every step is derived from the observed state, so an operator that is stopped between
// two steps continues where it left off.
package cluster

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/semaphore"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/controller"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/connection"
	"github.com/sluice-kafka/sluice/controllers/cluster/objects"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/kube/labelled"
	"github.com/sluice-kafka/sluice/internal/kube/perobject"
	"github.com/sluice-kafka/sluice/internal/kube/served"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/internal/operator/options"
)

const (
	// reconciliationTimeout bounds one reconciliation of one cluster: each call to Kafka has its own timeout, but a
	// reconciliation may make many calls in a row.
	reconciliationTimeout = 5 * time.Minute
	// minRetryDelay and maxRetryDelay bound the exponential backoff after a failed reconciliation.
	minRetryDelay = time.Second
	maxRetryDelay = 10 * time.Second
)

// Controller runs Kafka clusters while this replica of the operator is the leader.
type Controller struct {
	manager ctrl.Manager
	opts    Options
	dial    connection.Dial
}

// Add adds the cluster controller to a manager. dial creates the client of a cluster.
func Add(mgr ctrl.Manager, opts Options, dial connection.Dial) error {
	return mgr.Add(&Controller{manager: mgr, opts: opts.withDefaults(), dial: dial})
}

// NeedLeaderElection implements manager.LeaderElectionRunnable. Only the leader may run this controller, because two replicas
// could stop two brokers at once.
func (c *Controller) NeedLeaderElection() bool { return true }

// Start implements manager.Runnable. Nothing is watched or held in memory until this replica is the leader. It returns after
// all of its work has ended.
func (c *Controller) Start(ctx context.Context) error {
	if !served.Wait(ctx, ctrl.LoggerFrom(ctx), c.opts.Clock, c.discoverAPIs) {
		return nil // ctx ended while the CRDs were still missing
	}
	ownedCache, err := objects.NewCache(c.manager, c.opts.cachedNamespaces(), c.opts.Certificates)
	if err != nil {
		return fmt.Errorf("setting up the cache of the clusters' objects: %w", err)
	}
	writers, err := newWriters(c.manager)
	if err != nil {
		return err
	}
	admins := connection.NewClients(c.dial)
	defer admins.CloseAll()
	resourceCache, live, mapper := c.manager.GetCache(), c.manager.GetAPIReader(), c.manager.GetRESTMapper()
	namespaced, workers := c.opts.Watched != nil, semaphore.NewWeighted(int64(c.opts.Workers))
	clusterReconciler := &reconciler{
		opts: c.opts,
		// In a Reader, Resources reads custom resources such as Kafkas, and Objects reads the pods, PVCs and other objects
		// that the operator creates. To save memory, ownedCache holds little more than the names and versions of those
		// objects, and labelled.NewReader fetches their contents from the API server on demand.
		cached: objects.Reader{Resources: resourceCache, Objects: labelled.NewReader(ownedCache, live), Live: live, Mapper: mapper,
			Certificates: c.opts.Certificates, Namespaced: namespaced, Workers: workers},
		live: objects.Reader{Resources: live, Objects: live, Live: live, Mapper: mapper,
			Certificates: c.opts.Certificates, Namespaced: namespaced, Workers: workers},
		writers: writers, recorder: events.For(c.manager, "sluice-cluster"), admins: admins,
	}
	// The guard polls Kafka, and makes a cluster's PodDisruptionBudget (PDB) refuse evictions when a broker fails.
	stopPDBGuard := clusterReconciler.pdbGuard.start(ctx)
	defer stopPDBGuard()
	cacheStopped := make(chan error, 1)
	ctx, cancel := context.WithCancel(ctx)
	go func() { cacheStopped <- ownedCache.Start(ctx) }()
	err = perobject.Run(ctx, "cluster", controller.TypedOptions[clusterKey]{
		Reconciler:            clusterReconciler,
		RateLimiter:           workqueue.NewTypedItemExponentialFailureRateLimiter[clusterKey](minRetryDelay, maxRetryDelay),
		ReconciliationTimeout: reconciliationTimeout,
	}, c.eventSources(resourceCache, ownedCache))
	cancel()
	if cacheErr := <-cacheStopped; err == nil {
		err = cacheErr
	}
	return err
}

// discoverAPIs returns an error unless the API server serves all CRDs that this controller needs. It also detects OpenShift,
// and sets opts.platformAssignsUserIDs accordingly.
func (c *Controller) discoverAPIs() error {
	if err := served.Find(c.manager.GetRESTMapper(), apiv1.Group,
		apiv1.KindKafka, apiv1.KindKafkaNodePool, apiv1.KindKafkaRebalance, apiv1.KindKafkaTopic); err != nil {
		return err
	}
	// Only OpenShift serves SecurityContextConstraints, with which it assigns the user IDs of pods.
	constraints := schema.GroupKind{Group: "security.openshift.io", Kind: "SecurityContextConstraints"}
	_, err := c.manager.GetRESTMapper().RESTMapping(constraints)
	if err != nil && !meta.IsNoMatchError(err) {
		return fmt.Errorf("checking whether %s is served: %w", constraints.Kind, err)
	}
	c.opts.platformAssignsUserIDs = err == nil
	return nil
}

// Options configure the cluster controller. Zero values stand for the defaults of the command-line flags. A "node" is a Kafka
// broker or KRaft controller.
type Options struct {
	// Namespace is the operator's own namespace. The clusters' NetworkPolicies let the operator's pods connect to all nodes.
	Namespace string
	// Watched are the only namespaces in which the operator has permissions; nil means all namespaces.
	Watched map[string]cache.Config
	// Namespaces are the only namespaces in which the operator may run clusters; empty means all watched namespaces.
	Namespaces []string
	// AllowPrivilegedPods lets nodes have pods that do not meet the restricted Pod
	// Security Standard.
	AllowPrivilegedPods bool
	// Domain is the DNS domain of the Kubernetes cluster; empty for cluster.local.
	Domain string
	// NoNetworkPolicy turns off the creation of NetworkPolicies. The user then has to restrict who connects to the nodes.
	NoNetworkPolicy bool
	// ExporterImage is the image that contains the metrics exporter; empty if there is none.
	ExporterImage string
	// Certificates permits the operator to create certificates for the nodes with cert-manager, for which
	// it reads and writes Secrets.
	Certificates bool
	// ResyncInterval is how often a cluster is reconciled without any event.
	ResyncInterval time.Duration
	// EmptyFor is the minimum duration for which a broker must have had no replicas before a scale-down removes it. It applies
	// to a cordoned broker, which accepts no new replicas.
	EmptyFor time.Duration
	// EmptyForUncordoned is that minimum duration for a broker that cannot be cordoned.
	EmptyForUncordoned time.Duration
	// SettleTime is how long a new pod must have had its IP address before another pod is stopped, because clients may still
	// have the old address cached. Zero means no wait.
	SettleTime time.Duration
	// Workers is how many clusters are read from Kubernetes at a time. A cluster that waits for Kafka occupies no worker.
	Workers int
	// NobodyMoves is true if the operator moves no replicas between brokers, because its reconciler for KafkaRebalances is
	// disabled.
	NobodyMoves bool
	// Metrics receives the controller's metrics. If it is nil, no metrics are recorded.
	Metrics *metrics.Cluster
	// Clock is the source of the time. It defaults to the real clock.
	Clock clock.Clock

	// platformAssignsUserIDs is set if the platform chooses the Linux user IDs that containers run as, as OpenShift does.
	platformAssignsUserIDs bool
}

// withDefaults returns the options with defaults in place of zero values.
func (o Options) withDefaults() Options {
	defaults := options.Default().Clusters
	setDefault(&o.ResyncInterval, defaults.ResyncInterval)
	setDefault(&o.EmptyFor, defaults.EmptyFor)
	setDefault(&o.EmptyForUncordoned, defaults.EmptyForUncordoned)
	setDefault(&o.Workers, defaults.Workers)
	if o.Metrics == nil {
		o.Metrics = metrics.NewCluster(nil)
	}
	if o.Clock == nil {
		o.Clock = clock.RealClock{}
	}
	return o
}

func setDefault[T int | time.Duration](value *T, def T) {
	if *value <= 0 {
		*value = def
	}
}

// planOptions returns the options that package plan needs.
func (o Options) planOptions() plan.Options {
	return plan.Options{
		OperatorNamespace: o.Namespace, EmptyFor: o.EmptyFor, EmptyForUncordoned: o.EmptyForUncordoned, NobodyMoves: o.NobodyMoves,
		// AssignsUsers says that the platform, such as OpenShift, chooses the Linux UIDs of containers.
		AssignsUsers:    o.platformAssignsUserIDs,
		AllowPrivileged: o.AllowPrivilegedPods, Domain: o.Domain,
		NoNetworkPolicy: o.NoNetworkPolicy, ExporterImage: o.ExporterImage,
	}
}
