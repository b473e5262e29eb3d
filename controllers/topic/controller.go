package topic

import (
	"context"
	"fmt"
	"net/http"
	"sync"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/openapi"
	toolscache "k8s.io/client-go/tools/cache"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/controllers/topic/reconcile"
	"github.com/sluice-kafka/sluice/internal/kube/deletionhold"
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
)

type key = types.NamespacedName

// Controller applies KafkaTopics to Kafka while this process is the leader. For each Kafka cluster whose topics it manages, it
// runs one reconcile loop with its own queue and connection.
type Controller struct {
	opts     Options
	cache    cache.Cache
	recorder events.Recorder
	// kafkaWatcher starts and stops loops for Kafka resources. It is nil if managing the topics of Kafka resources is disabled.
	kafkaWatcher    *kafkaWatcher
	connections     *connection.Pool
	reconcileConfig *reconcile.Config
	// externalClusters tells which Kafka resources the clusters in Options.Clusters lead to.
	externalClusters effective.ExternalClusters
	entryKafkas      map[string]*entryKafka

	// mu is held while a KafkaTopic moves from one loop to another, and while loops are added or removed.
	mu sync.Mutex
	// loopsByID has the loops of each cluster, oldest first. All but the last are closing.
	loopsByID map[string][]*loop
	// lastCluster has the ID of the cluster to which each KafkaTopic was last assigned. Only the loops of that cluster can have
	// the KafkaTopic.
	lastCluster map[key]string
	// loopsCreated counts all loops so far, including the loops that have ended.
	loopsCreated int
	// unassigned has the KafkaTopics that belong to no loop. They are kept because their cluster may get a loop later.
	unassigned map[key]*apiv1.KafkaTopic
	// unassignedByKafka has the keys of unassigned, grouped by kafkaOf.
	unassignedByKafka map[key]sets.Set[key]
	// protectors has the keys of the protected KafkaTopics, if there are external clusters.
	protectors sets.Set[key]
	// missingKafkaHandler handles the unassigned KafkaTopics whose Kafka resource does not exist, so that their deletion does not
	// hang.
	missingKafkaHandler *missingKafkaHandler
	// loopGroup has the context and wait group in which loops are started. It is nil until this process is the leader and has
	// listed the KafkaTopics.
	loopGroup *loopGroup
	// topicInformer is the KafkaTopic informer. It is nil until this process becomes the leader.
	topicInformer stoppableInformer
}

// Add adds the topic controller and its health check to a manager. dial creates the clients of a
// cluster; it should not connect.
func Add(mgr ctrl.Manager, opts Options, dial func(connection.Cluster) (connection.Clients, error)) error {
	if err := add(mgr, opts, dial); err != nil {
		return fmt.Errorf("setting up the topic controller: %w", err)
	}
	return nil
}

func add(mgr ctrl.Manager, opts Options, dial func(connection.Cluster) (connection.Clients, error)) error {
	openAPI, err := discovery.NewDiscoveryClientForConfigAndClient(mgr.GetConfig(), mgr.GetHTTPClient())
	if err != nil {
		return err
	}
	// TopicOnly is set for the standalone topic operator, which may write only KafkaTopics, and therefore logs its Events.
	var recorder events.Recorder = eventLog{mgr.GetLogger()}
	if !opts.TopicOnly {
		recorder = events.For(mgr, "sluice-topic")
	}
	c, err := newController(mgr.GetClient(), mgr.GetAPIReader(), recorder,
		openAPI.OpenAPIV3WithContext(context.Background()), opts, dial)
	if err != nil {
		return err
	}
	c.cache = mgr.GetCache()
	if opts.Kafkas { // managing the topics of Kafka resources is enabled
		c.kafkaWatcher = newKafkaWatcher(c, mgr.GetCache(), mgr.GetRESTMapper())
		if err := c.kafkaWatcher.registerInformer(); err != nil {
			return err
		}
	}
	// Register the informer now, because the manager only waits for informers that exist when it starts.
	if _, err := c.informer(context.Background()); err != nil {
		return err
	}
	if err := mgr.AddHealthzCheck("topic-controller", func(*http.Request) error { return c.Healthy() }); err != nil {
		return err
	}
	if opts.TopicOnly {
		// The standalone topic operator runs only this controller, so it is ready only while the reconcile loops run.
		if err := mgr.AddReadyzCheck("topic-controller", func(*http.Request) error { return c.Running() }); err != nil {
			return err
		}
	}
	if opts.Debug {
		if err := mgr.AddMetricsServerExtraHandler(pathResync, c.resyncHandler()); err != nil {
			return err
		}
	}
	return mgr.Add(c)
}

func newController(
	c client.Client, apiReader client.Reader, recorder events.Recorder, openAPI openapi.ClientWithContext,
	opts Options, dial func(connection.Cluster) (connection.Clients, error),
) (*Controller, error) {
	opts, err := opts.validateAndDefault()
	if err != nil {
		return nil, err
	}
	controller := &Controller{
		opts: opts, recorder: recorder, loopsByID: map[string][]*loop{}, lastCluster: map[key]string{},
		unassigned: map[key]*apiv1.KafkaTopic{}, unassignedByKafka: map[key]sets.Set[key]{}, protectors: sets.Set[key]{},
		connections: &connection.Pool{
			Dial: dial, Live: apiReader, Finder: opts.Finder, Recorder: recorder, Metrics: opts.Metrics, Clock: opts.Clock,
			// RunsClusters is set if this operator also deploys Kafka clusters, and so has client certificates for their
			// brokers.
			RunsClusters: opts.RunsClusters, UnreachableAfter: opts.UnreachableAfter,
		},
		reconcileConfig: &reconcile.Config{
			Client: c, Live: apiReader, Recorder: recorder, Metrics: opts.Metrics, Clock: opts.Clock,
			Schema:   reconcile.NewStatusSchema(openAPI, opts.Clock),
			Selector: opts.Selector, Alterable: opts.Alterable, UseFinalizers: opts.UseFinalizers, TopicOnly: opts.TopicOnly,
			ResyncInterval: opts.ResyncInterval, UnreachableAfter: opts.UnreachableAfter,
			OrphanUnreachable: opts.OrphanUnreachable, OrphanAfter: opts.OrphanAfter,
			// Namespaced means that the process has no cluster-wide permissions, so it must not try to read Namespace objects.
			Namespaced: opts.Namespaced || opts.TopicOnly,
			Holds:      deletionhold.New(apiReader, c, opts.DeletionHoldLease), HasPolicies: opts.HasPolicies,
		},
	}
	controller.missingKafkaHandler = newMissingKafkaHandler(controller)
	controller.entryKafkas, controller.reconcileConfig.KafkaOfEntry = map[string]*entryKafka{}, controller.kafkaOfEntry
	for _, cluster := range opts.Clusters {
		controller.externalClusters = append(controller.externalClusters,
			effective.ExternalCluster{Name: cluster.Name, Namespaces: cluster.Namespaces, Kafkas: cluster.LeadsTo})
		controller.entryKafkas[cluster.Name] = &entryKafka{connection: controller.manageCluster(cluster, nil).connection}
	}
	return controller, nil
}

// NeedLeaderElection implements manager.LeaderElectionRunnable: two controllers must not write to
// the same topics.
func (c *Controller) NeedLeaderElection() bool { return true }

// Start implements manager.Runnable. It returns after all of its work has ended.
func (c *Controller) Start(ctx context.Context) error {
	informer, err := c.informer(ctx)
	if err != nil {
		return err
	}
	c.mu.Lock()
	c.topicInformer = informer
	c.mu.Unlock()
	// The handler is added only after leader election, so a standby keeps no state. A new handler receives all existing
	// resources.
	registration, err := informer.AddEventHandler(c.topicEventHandler())
	if err != nil {
		return fmt.Errorf("watching KafkaTopics: %w", err)
	}
	defer func() {
		if err := informer.RemoveEventHandler(registration); err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "Failed to stop watching KafkaTopics")
		}
	}()
	if !toolscache.WaitForCacheSync(ctx.Done(), registration.HasSynced) {
		return nil // ctx ended before the KafkaTopics were listed
	}
	c.warnOfMissedDeletions(ctx)
	return c.run(ctx)
}

// warnOfMissedDeletions logs a warning if finalizers are disabled. Without finalizers, Sluice misses the deletion of a
// KafkaTopic that happens while no operator pod is the leader.
func (c *Controller) warnOfMissedDeletions(ctx context.Context) {
	if !c.opts.UseFinalizers {
		// The message means: if a KafkaTopic is deleted while there is no leader, its topic stays in Kafka.
		ctrl.LoggerFrom(ctx).Info("Finalizers are disabled: topics whose KafkaTopics are deleted while no operator leads stay in Kafka")
	}
}

// run starts the reconcile loops and the other background work, and returns after ctx and all of that work have ended.
func (c *Controller) run(ctx context.Context) error {
	// The schema of the installed KafkaTopic CRD says which optional status fields can be written. Read it before the loops
	// start, so that the first statuses have all fields. If that fails, the missing fields are written later.
	schemaRereadDelay := c.reconcileConfig.Schema.Read(ctx)
	var goroutines sync.WaitGroup
	defer goroutines.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	goroutines.Go(func() { c.reconcileConfig.Schema.Follow(ctx, schemaRereadDelay) })
	goroutines.Go(func() { c.missingKafkaHandler.run(ctx) })
	c.startLoops(ctx, &goroutines)
	if c.kafkaWatcher != nil {
		return c.kafkaWatcher.run(ctx)
	}
	<-ctx.Done()
	return nil
}

func (c *Controller) informer(ctx context.Context) (cache.Informer, error) {
	informer, err := c.cache.GetInformer(ctx, &apiv1.KafkaTopic{}, cache.BlockUntilSynced(false))
	if err != nil {
		return nil, fmt.Errorf("watching KafkaTopics: %w", err)
	}
	return informer, nil
}
