// Package controllers registers the enabled controllers with the manager.
package controllers

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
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
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/kube/labelled"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/internal/operator/options"
	"github.com/sluice-kafka/sluice/internal/rebalance/ccexecutor"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// registrations maps each name that --controllers accepts to the function that adds the controller.
var registrations = map[string]func(ctrl.Manager, options.Operator, *moves.Locks) error{
	options.ControllerTopic:     addTopic,
	options.ControllerCluster:   addCluster,
	options.ControllerRebalance: addRebalance,
	options.ControllerVolumes:   addVolumes,
}

// Add registers the controllers that opts name.
func Add(mgr ctrl.Manager, opts options.Operator) error {
	// Only one controller moves the replicas of a Kafka cluster at a time.
	locks := &moves.Locks{}
	names := opts.Controllers
	if slices.Contains(names, options.ControllerCluster) && !slices.Contains(names, options.ControllerRebalance) {
		names = append(slices.Clone(names), options.ControllerRebalance) // it then moves no replicas, and only reports the clusters' health
	}
	for _, name := range names {
		register, ok := registrations[name]
		if !ok {
			return fmt.Errorf("registering the controllers: %q is unknown", name)
		}
		if err := register(limitedReads{mgr}, opts, locks); err != nil {
			return fmt.Errorf("registering controller %q: %w", name, err)
		}
	}
	return nil
}

// limitedReads is a manager whose API reader limits the size of lists that select by labels.
type limitedReads struct{ ctrl.Manager }

// GetAPIReader implements ctrl.Manager.
func (m limitedReads) GetAPIReader() client.Reader { return labelled.Limit(m.Manager.GetAPIReader()) }

// Watched returns the namespaces for a cache; nil for all.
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

func addTopic(mgr ctrl.Manager, opts options.Operator, locks *moves.Locks) error {
	topics, err := topicOptions(opts.Topics)
	if err != nil {
		return err
	}
	if topics.Clusters, err = externalClusters(opts); err != nil {
		return err
	}
	topics.Kafkas = true
	topics.RunsClusters = slices.Contains(opts.Controllers, options.ControllerCluster) && opts.Clusters.Certificates
	topics.Namespaced = opts.Namespaced()
	topics.Debug = opts.Serving.EnableDebug
	engine := func(c connection.Cluster) replicationfactor.Options {
		options := replicationfactor.Options{Name: "Kafka cluster " + c.ID(), Locks: locks, Store: connection.MoveRecord(mgr.GetAPIReader(), mgr.GetClient(), opts.Namespace, c)}
		if c.Kafka != nil {
			options.LeftBehind = warnOfLeftovers(mgr, *c.Kafka)
			options.Limits = connection.MoveLimits(mgr.GetAPIReader(), *c.Kafka)
			options.CruiseControl = func(at cruisecontrol.Location) ccexecutor.CruiseControl {
				client := brokerhosts.CruiseControl(mgr.GetAPIReader(), *c.Kafka, at)
				client.Observe = topics.Metrics.CruiseControlObserver(c.ID())
				return client
			}
		}
		return options
	}
	return topic.Add(mgr, topics, dialTopics(mgr, topics.Metrics, "", engine))
}

// warnOfLeftovers returns a function that records an Event on the Kafka when a replication factor change could not clean up
// after itself.
func warnOfLeftovers(mgr ctrl.Manager, name types.NamespacedName) func(context.Context, string) {
	return func(ctx context.Context, message string) {
		resource := &apiv1.Kafka{}
		if mgr.GetAPIReader().Get(ctx, name, resource) == nil { // if the read fails, the message is still in the log
			events.For(mgr, "sluice-topic").Eventf(resource, nil, corev1.EventTypeWarning, "CleanupIncomplete", "Rebalance", "Changing replication factors: %s", message)
		}
	}
}

// topicOptions returns the options that do not depend on the clusters.
func topicOptions(opts options.Topics) (topic.Options, error) {
	selector, err := labels.Parse(opts.Selector)
	if err != nil {
		return topic.Options{}, fmt.Errorf("reading the selector of topics: %w", err)
	}
	alterable, err := topicplan.ParseAlterable(opts.AlterableConfig)
	if err != nil {
		return topic.Options{}, fmt.Errorf("reading which options of topics may be altered: %w", err)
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

// dialTopics returns a function that creates the Kafka clients of the topic controller. An empty clientID selects the default.
// engine returns the options of the component that changes a cluster's replication factors. It is not called for a cluster
// whose NoEngine field says why that is not possible.
func dialTopics(mgr ctrl.Manager, topicMetrics *metrics.Topic, clientID string, engine func(connection.Cluster) replicationfactor.Options) func(connection.Cluster) (connection.Clients, error) {
	return func(c connection.Cluster) (connection.Clients, error) {
		config := kafka.Config{
			BootstrapServers: c.BootstrapServers, Security: c.Security, ClientID: clientID, Observe: topicMetrics.AdminObserver(c.ID()),
			// Only a cluster without a Kafka resource can run Kafka 3. Sluice does not run it, and neither do the Strimzi
			// versions that serve the v1 API.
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
		if c.NoEngine == "" {
			options := engine(c)
			options.Stalled = topicMetrics.StalledObserver(c.ID())
			clients.Engine = replicationfactor.New(client, options)
		}
		return clients, nil
	}
}

// brokerTimeout bounds a call to a broker. It is short because reading a cluster's state waits for every broker, including a
// broker that hangs.
const brokerTimeout = 10 * time.Second

func addCluster(mgr ctrl.Manager, opts options.Operator, _ *moves.Locks) error {
	clusterMetrics := metrics.NewCluster(ctrlmetrics.Registry)
	dial := func(e clusterconnection.Endpoints) (clusterconnection.Admin, error) {
		return kafka.New(kafka.Config{
			BootstrapServers: e.Brokers, Controllers: e.Controllers,
			Hosts:   brokerhosts.Of(mgr.GetAPIReader(), types.NamespacedName{Namespace: e.Namespace, Name: e.Name}),
			Timeout: brokerTimeout, Observe: clusterMetrics.AdminObserver(e.Namespace, e.Name),
		})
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

		ResyncInterval:     opts.Clusters.ResyncInterval,
		EmptyFor:           opts.Clusters.EmptyFor,
		EmptyForUncordoned: opts.Clusters.EmptyForUncordoned,
		SettleTime:         opts.Clusters.SettleTime,
		Workers:            opts.Clusters.Workers,
		NobodyMoves:        !slices.Contains(opts.Controllers, options.ControllerRebalance),
		Metrics:            clusterMetrics,
	}, dial)
}

func addRebalance(mgr ctrl.Manager, opts options.Operator, locks *moves.Locks) error {
	rebalanceMetrics := metrics.NewRebalance(ctrlmetrics.Registry)
	dial := func(_ context.Context, of types.NamespacedName, brokers, controllers []string) (rebalancer.Kafka, error) {
		return kafka.New(kafka.Config{
			BootstrapServers: brokers, Controllers: controllers, Hosts: brokerhosts.Of(mgr.GetAPIReader(), of), Timeout: brokerTimeout,
			Observe: rebalanceMetrics.AdminObserver(of.Namespace, of.Name),
		})
	}
	dialStrimzi := func(ctx context.Context, of types.NamespacedName, _, _ []string) (rebalancer.Kafka, error) {
		resource := &apiv1.Kafka{}
		if err := mgr.GetAPIReader().Get(ctx, of, resource); err != nil {
			return nil, fmt.Errorf("reading Kafka %s: %w", of, err)
		}
		config, err := connection.ConfigOf(ctx, mgr.GetAPIReader(), resource)
		if blocked, is := errors.AsType[*connection.BlockedError](err); is && !blocked.Temporary {
			return nil, rebalancer.SettingsError{Err: err}
		}
		if err != nil {
			return nil, err
		}
		config.Timeout, config.Observe = brokerTimeout, rebalanceMetrics.AdminObserver(of.Namespace, of.Name)
		return kafka.New(config)
	}
	cruiseControl := func(of types.NamespacedName, at cruisecontrol.Location) ccexecutor.CruiseControl {
		return brokerhosts.CruiseControl(mgr.GetAPIReader(), of, at)
	}
	return rebalancer.Add(mgr, rebalancer.Options{
		CruiseControl: cruiseControl, Locks: locks, Metrics: rebalanceMetrics, ImbalanceFor: opts.Clusters.ImbalanceFor,
		OnlyHealth: !slices.Contains(opts.Controllers, options.ControllerRebalance),
	}, dial, dialStrimzi)
}

func addVolumes(mgr ctrl.Manager, _ options.Operator, _ *moves.Locks) error {
	return volumes.Add(mgr)
}

// AddTopicOnly registers the topic controller for topic-only mode, in which Sluice replaces Strimzi's standalone topic operator
// and manages the topics of a single Kafka cluster.
func AddTopicOnly(mgr ctrl.Manager, opts options.TopicOnly) error {
	login, err := standalone.Login(opts.Login, mgr.GetAPIReader())
	if err != nil {
		return err
	}
	topics, err := topicOptions(opts.Topics)
	if err != nil {
		return err
	}
	topics.TopicOnly = true
	topics.Clusters = []connection.Cluster{{
		Name:             opts.ClusterName,
		Namespaces:       []string{opts.Namespace},
		BootstrapServers: opts.BootstrapServers,
		Unlabelled:       true,
		Login:            login,
	}}
	if opts.CruiseControl.URL == "" {
		topics.Clusters[0].NoEngine = connection.NoEngineTopicOnly
	}
	client, err := standalone.CruiseControl(opts.CruiseControl)
	if err != nil {
		return err
	}
	client.Observe = topics.Metrics.CruiseControlObserver(opts.ClusterName)
	limits := replicationfactor.Limits{CruiseControl: cruisecontrol.Location{URL: client.URL}, RackAware: opts.CruiseControl.RackAware}
	// These options have no Store, in which ongoing replica moves would be recorded for a cleanup after a crash. This mode runs
	// with the RBAC Role of Strimzi's topic operator, which does not permit writing that record.
	engine := func(c connection.Cluster) replicationfactor.Options {
		return replicationfactor.Options{
			Name:          "Kafka cluster " + c.ID(),
			Limits:        func(context.Context) (replicationfactor.Limits, error) { return limits, nil },
			CruiseControl: func(cruisecontrol.Location) ccexecutor.CruiseControl { return client },
		}
	}
	return topic.Add(mgr, topics, dialTopics(mgr, topics.Metrics, opts.ClientID, engine))
}
