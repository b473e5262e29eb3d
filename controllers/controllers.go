// Package controllers registers the enabled controllers with the manager.
package controllers

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	ctrlmetrics "sigs.k8s.io/controller-runtime/pkg/metrics"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster"
	clusterconnection "github.com/sluice-kafka/sluice/controllers/cluster/connection"
	rebalancer "github.com/sluice-kafka/sluice/controllers/rebalance"
	"github.com/sluice-kafka/sluice/controllers/standalone"
	"github.com/sluice-kafka/sluice/controllers/topic"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/controllers/volumes"
	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kube/brokerhosts"
	"github.com/sluice-kafka/sluice/internal/kube/deletionhold"
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/kube/reach"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/internal/operator/options"
	"github.com/sluice-kafka/sluice/internal/rebalance/ccexecutor"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// registrations maps each name that --controllers accepts to the function that adds the controller.
var registrations = map[string]func(ctrl.Manager, options.Operator, shared) error{
	options.ControllerTopic:     addTopicController,
	options.ControllerCluster:   addClusterController,
	options.ControllerRebalance: addRebalanceController,
	options.ControllerVolumes:   addVolumesController,
}

// shared is what the controllers of one process have in common.
type shared struct {
	// locks let only one controller at a time move the replicas of a cluster.
	locks  *moves.Locks
	finder *reach.Finder
}

// Add registers the controllers that opts name.
func Add(mgr ctrl.Manager, opts options.Operator) error {
	mgr = limit(mgr)
	// Only the rebalance controller's permissions include writing ConfigMaps beside a Kafka that Strimzi runs.
	mayStoreCAs := slices.Contains(opts.Controllers, options.ControllerRebalance)
	common := shared{locks: &moves.Locks{}, finder: reach.NewFinder(mgr.GetAPIReader(), mgr.GetClient(), mayStoreCAs)}
	names := opts.Controllers
	if slices.Contains(names, options.ControllerCluster) && !slices.Contains(names, options.ControllerRebalance) {
		// The rebalance controller also reports the health of clusters, so it runs even if it is disabled. In that case it
		// moves no replicas.
		names = append(slices.Clone(names), options.ControllerRebalance)
	}
	for _, name := range names {
		register, ok := registrations[name]
		if !ok {
			return fmt.Errorf("registering the controllers: %q is unknown", name)
		}
		if err := register(mgr, opts, common); err != nil {
			return fmt.Errorf("registering controller %q: %w", name, err)
		}
	}
	return nil
}

// Watched returns the namespaces that the operator watches, in the form that a controller-runtime cache takes. It returns nil
// if the operator watches all namespaces.
func Watched(opts options.Operator) map[string]cache.Config {
	if !opts.Namespaced() {
		return nil
	}
	watched := map[string]cache.Config{}
	for _, namespace := range opts.WatchNamespaces {
		watched[namespace] = cache.Config{}
	}
	return watched
}

func addTopicController(mgr ctrl.Manager, opts options.Operator, common shared) error {
	topicOpts, err := topicOptions(opts.Topics)
	if err != nil {
		return err
	}
	if topicOpts.Clusters, err = externalClusters(opts); err != nil {
		return err
	}
	topicOpts.Finder = common.finder
	topicOpts.Kafkas = true // also manage the topics of clusters that have a Kafka resource
	// RunsClusters permits the topic controller to read the operator's client certificates for the clusters that Sluice runs. It
	// needs two things: this process runs the cluster controller, and the operator may manage certificates.
	topicOpts.RunsClusters = slices.Contains(opts.Controllers, options.ControllerCluster) && opts.Clusters.Certificates
	topicOpts.Namespace, topicOpts.Namespaced = opts.Namespace, opts.Namespaced()
	topicOpts.Debug = opts.Serving.EnableDebug
	if opts.Webhooks.Enabled { // only the webhooks refuse deletions and enforce policies
		topicOpts.DeletionHoldLease = types.NamespacedName{Namespace: opts.Namespace, Name: deletionhold.LeaseName}
		topicOpts.HasPolicies = len(opts.Policies) > 0
	}
	engineOptions := func(c connection.Cluster) replicationfactor.Options {
		// In MoveRecord and MoveLimits, "move" is a noun that means a reassignment. MoveRecord returns the store in which ongoing
		// reassignments are saved.
		store := connection.MoveRecord(mgr.GetAPIReader(), mgr.GetClient(), opts.Namespace, c)
		options := replicationfactor.Options{Name: "Kafka cluster " + c.ID(), Locks: common.locks, Store: store}
		if c.Kafka != nil || c.Distinct {
			options.Locks = common.locks.For(c.ID())
		}
		if c.Kafka != nil {
			options.OnIncompleteCleanup = incompleteCleanupReporter(mgr, *c.Kafka)
			// MoveLimits returns a function that reads the cluster's limits on reassignments, such as brokers that must get no
			// replicas. The option ClusterSettings holds that function.
			options.ClusterSettings = connection.MoveLimits(mgr.GetAPIReader(), *c.Kafka)
			options.CruiseControl = func(location cruisecontrol.Location) ccexecutor.CruiseControl {
				client := brokerhosts.CruiseControl(mgr.GetAPIReader(), *c.Kafka, location)
				client.Observe = topicOpts.Metrics.CruiseControlObserver(c.ID())
				return client
			}
		}
		return options
	}
	return topic.Add(mgr, topicOpts, topicClientFactory(mgr, topicOpts.Metrics, "", engineOptions))
}

// incompleteCleanupReporter returns a function that records a warning Event on the Kafka. The function is called when a
// replication factor change could not clean up after itself, for example by removing its replication throttles.
func incompleteCleanupReporter(mgr ctrl.Manager, name types.NamespacedName) func(context.Context, string) {
	return func(ctx context.Context, message string) {
		resource := &apiv1.Kafka{}
		if mgr.GetAPIReader().Get(ctx, name, resource) == nil { // if the read fails, the message is still in the log
			events.For(mgr, "sluice-topic").Eventf(resource, nil, corev1.EventTypeWarning, "CleanupIncomplete", "Rebalance", "Changing replication factors: %s", message)
		}
	}
}

// topicOptions returns the topic controller's options that are the same for all Kafka clusters.
func topicOptions(opts options.Topics) (topic.Options, error) {
	selector, err := labels.Parse(opts.Selector)
	if err != nil {
		return topic.Options{}, fmt.Errorf("reading the selector of topics: %w", err)
	}
	alterable, err := topicplan.ParseAlterable(opts.AlterableConfig)
	if err != nil {
		return topic.Options{}, fmt.Errorf("reading which topic configs may be altered: %w", err)
	}
	return topic.Options{
		MaxBatchSize:     opts.MaxBatchSize,
		MaxBatchLinger:   opts.MaxBatchLinger,
		ResyncInterval:   opts.ResyncInterval,
		UnreachableAfter: opts.UnreachableAfter,
		Workers:          opts.Workers,
		Alterable:        alterable,
		UseFinalizers:    opts.UseFinalizers,
		Selector:         selector,

		OrphanUnreachable: opts.OnUnreachable == apiv1.OnUnreachableOrphan,
		OrphanAfter:       opts.OrphanAfter,

		SkipClusterConfigReview: opts.SkipClusterConfigReview,

		Metrics: metrics.NewTopic(ctrlmetrics.Registry),
	}, nil
}

// topicClientFactory returns a function that creates the topic controller's clients for one Kafka cluster: an admin client,
// and an "engine", which is the component that changes replication factors. engineOptions configures the engine. A cluster
// whose replication factors cannot be changed gets no engine, and its NoEngine field has the message that says why.
//
// An empty clientID selects the default client ID.
func topicClientFactory(mgr ctrl.Manager, topicMetrics *metrics.Topic, clientID string,
	engineOptions func(connection.Cluster) replicationfactor.Options,
) func(connection.Cluster) (connection.Clients, error) {
	return func(c connection.Cluster) (connection.Clients, error) {
		config := kafka.Config{
			BootstrapServers: c.BootstrapServers, Security: c.Security, ClientID: clientID, Observe: topicMetrics.AdminObserver(c.ID()),
			// Kafka 3 is accepted only for a cluster without a Kafka resource. A cluster with that resource is run by Sluice,
			// or by a Strimzi version that serves the v1 API, and neither of them runs Kafka 3.
			AllowKafka3: c.Kafka == nil,
		}
		if c.Kafka != nil {
			config.Hosts = brokerhosts.Of(mgr.GetAPIReader(), *c.Kafka)
		}
		client, err := kafka.New(config)
		if err != nil {
			return connection.Clients{}, err
		}
		clients := connection.Clients{Admin: client}
		// c.NoEngine is a message that says why the cluster gets no engine. Normally the message is empty.
		if hasEngine := c.NoEngine == ""; hasEngine {
			options := engineOptions(c)
			options.ReportStalledReplicas = topicMetrics.StalledObserver(c.ID())
			clients.Engine = replicationfactor.New(client, options)
		}
		return clients, nil
	}
}

func addClusterController(mgr ctrl.Manager, opts options.Operator, _ shared) error {
	clusterMetrics := metrics.NewCluster(ctrlmetrics.Registry)
	dial := func(e clusterconnection.Endpoints) (clusterconnection.Admin, error) {
		config := reach.Route{BootstrapServers: e.Brokers}.Config(mgr.GetAPIReader(), types.NamespacedName{Namespace: e.Namespace, Name: e.Name})
		config.Controllers, config.Timeout, config.Observe = e.Controllers, reach.CallTimeout, clusterMetrics.AdminObserver(e.Namespace, e.Name)
		return kafka.New(config)
	}
	return cluster.Add(mgr, cluster.Options{
		Namespace:           opts.Namespace,
		Watched:             Watched(opts),
		Namespaces:          opts.ClusterNamespaces,
		AllowPrivilegedPods: opts.Clusters.AllowPrivilegedPods,
		Domain:              opts.ClusterDomain(),
		ExporterImage:       opts.Clusters.ExporterImage,
		NoNetworkPolicy:     !opts.Clusters.NetworkPolicy,
		Certificates:        opts.Clusters.Certificates,

		ResyncInterval: opts.Clusters.ResyncInterval,
		// EmptyFor is how long a cordoned broker must have had no replicas before a scale-down removes it, and
		// EmptyForUncordoned is that duration for a broker that cannot be cordoned. SettleTime is how long a new pod must have
		// had its IP address before the next pod is stopped.
		EmptyFor:           opts.Clusters.EmptyFor,
		EmptyForUncordoned: opts.Clusters.EmptyForUncordoned,
		SettleTime:         opts.Clusters.SettleTime,
		Workers:            opts.Clusters.Workers,
		// Without the rebalance controller, no controller moves replicas when a cluster is scaled.
		NobodyMoves: !slices.Contains(opts.Controllers, options.ControllerRebalance),
		Metrics:     clusterMetrics,
	}, dial)
}

func addRebalanceController(mgr ctrl.Manager, opts options.Operator, common shared) error {
	rebalanceMetrics := metrics.NewRebalance(ctrlmetrics.Registry)
	pool := &reach.Pool{Finder: common.finder, Cached: mgr.GetCache(), Observer: rebalanceMetrics.AdminObserver, Clock: clock.RealClock{}}
	dial := func(_ context.Context, kafkaName types.NamespacedName, brokers, controllers []string) (rebalancer.Kafka, error) {
		return pool.ThroughNodes(kafkaName, brokers, controllers)
	}
	dialStrimzi := func(ctx context.Context, kafkaName types.NamespacedName, _, _ []string) (rebalancer.Kafka, error) {
		borrowed, err := pool.ThroughListener(ctx, kafkaName)
		if blocked, isBlocked := errors.AsType[*reach.BlockedError](err); isBlocked && !blocked.Temporary {
			return nil, rebalancer.SettingsError{Err: err}
		}
		return borrowed, err
	}
	cruiseControl := func(kafkaName types.NamespacedName, location cruisecontrol.Location) ccexecutor.CruiseControl {
		return brokerhosts.CruiseControl(mgr.GetAPIReader(), kafkaName, location)
	}
	// ImbalanceFor is how long traffic must be uneven before partition leaders are moved to balance it.
	return rebalancer.Add(mgr, rebalancer.Options{
		CruiseControl: cruiseControl, Locks: common.locks, Metrics: rebalanceMetrics, ImbalanceFor: opts.Clusters.ImbalanceFor,
		OnlyHealth: !slices.Contains(opts.Controllers, options.ControllerRebalance),
	}, dial, dialStrimzi)
}

func addVolumesController(mgr ctrl.Manager, _ options.Operator, _ shared) error {
	return volumes.Add(mgr)
}

// AddTopicOnly registers the topic controller for topic-only mode, in which Sluice replaces Strimzi's standalone topic operator
// and manages the topics of a single Kafka cluster.
func AddTopicOnly(mgr ctrl.Manager, opts options.TopicOnly) error {
	readCredentials, err := standalone.Login(opts.Login, mgr.GetAPIReader())
	if err != nil {
		return err
	}
	topicOpts, err := topicOptions(opts.Topics)
	if err != nil {
		return err
	}
	topicOpts.TopicOnly = true
	topicOpts.Clusters = []connection.Cluster{{
		Name:             opts.ClusterName,
		Namespaces:       []string{opts.Namespace},
		BootstrapServers: opts.BootstrapServers,
		Unlabelled:       true, // KafkaTopics do not need the label strimzi.io/cluster
		Login:            readCredentials,
	}}
	if opts.CruiseControl.URL == "" {
		topicOpts.Clusters[0].NoEngine = connection.NoEngineTopicOnly
	}
	client, err := standalone.CruiseControl(opts.CruiseControl)
	if err != nil {
		return err
	}
	client.Observe = topicOpts.Metrics.CruiseControlObserver(opts.ClusterName)
	limits := replicationfactor.Limits{CruiseControl: cruisecontrol.Location{URL: client.URL}, RackAware: opts.CruiseControl.RackAware}
	// The engine, which changes replication factors, normally records its ongoing reassignments in a ConfigMap (Options.Store),
	// to clean up after a crash. Here it has no Store: this mode runs with the RBAC Role of Strimzi's topic operator, which
	// does not permit writing that ConfigMap.
	engineOptions := func(c connection.Cluster) replicationfactor.Options {
		return replicationfactor.Options{
			Name:            "Kafka cluster " + c.ID(),
			ClusterSettings: func(context.Context) (replicationfactor.Limits, error) { return limits, nil },
			CruiseControl:   func(cruisecontrol.Location) ccexecutor.CruiseControl { return client },
		}
	}
	return topic.Add(mgr, topicOpts, topicClientFactory(mgr, topicOpts.Metrics, opts.ClientID, engineOptions))
}
