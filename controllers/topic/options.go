// Package topic applies KafkaTopic resources to the topics in Kafka, never the other way around. It decides in which Kafka
// clusters Sluice manages the topics, runs a reconcile loop for each of these clusters, and wakes the loops when resources
// change. Package connection keeps the Kafka clusters connected, package index has the known state of the KafkaTopics, and
// package reconcile reconciles one batch of KafkaTopics.
package topic

import (
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/internal/kube/reach"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/internal/operator/options"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// Options of the topic controller. Zero values get the defaults of the flags.
type Options struct {
	// Clusters are the Kafka clusters whose topics are always managed, such as the entries of the Helm chart's
	// externalClusters.
	Clusters []connection.Cluster
	// Kafkas is a switch: if it is true, the controller also watches Kafka resources, and manages the topics of each Kafka whose
	// annotations ask Sluice to do so.
	Kafkas bool
	// RunsClusters is set if this operator also deploys Kafka clusters. The operator may then read the client certificates with
	// which it authenticates to the brokers of those clusters.
	RunsClusters bool
	// Finder finds the addresses, CAs and credentials of the clusters. If it is nil, no CA is remembered.
	Finder *reach.Finder
	// MaxBatchSize is the largest number of topics in a batch.
	MaxBatchSize int
	// MaxBatchLinger is how long a batch that is not full waits for more topics.
	MaxBatchLinger time.Duration
	// ResyncInterval is how often every topic is reconciled.
	ResyncInterval time.Duration
	// UnreachableAfter is how long a cluster may be unreachable before the outage is reported in the statuses of the KafkaTopics
	// whose changes wait to be applied to that cluster.
	UnreachableAfter time.Duration
	// Workers is the number of batches of one cluster in progress at a time.
	Workers int
	// Alterable says which topic configs may be altered.
	Alterable topicplan.Alterable
	// UseFinalizers keeps a KafkaTopic until its topic is deleted. Without finalizers, the topic is deleted after the
	// KafkaTopic is gone, and only if the operator saw the deletion.
	UseFinalizers bool
	// OrphanUnreachable lets the deletion of a KafkaTopic finish without deleting its topic once Kafka has been unreachable for
	// OrphanAfter. The annotation sluice.dev/on-unreachable of a namespace takes precedence.
	OrphanUnreachable bool
	// OrphanAfter is how long Kafka has to be unreachable without interruption before OrphanUnreachable applies.
	OrphanAfter time.Duration
	// SkipClusterConfigReview disables the check that warns if the brokers have auto.create.topics.enable=true.
	SkipClusterConfigReview bool
	// Selector limits the KafkaTopics that are reconciled. Nil selects all.
	Selector labels.Selector
	// TopicOnly is set for the standalone topic operator, which runs only this controller and may read and write only
	// KafkaTopics. It logs Events instead of creating them, and is ready only while its reconcile loops run.
	TopicOnly bool
	// Namespaced is set if the operator is restricted to certain namespaces. It then has no cluster-wide permissions, so the
	// controller does not read Namespace objects.
	Namespaced bool
	// Namespace is the operator's own. Without it, a restart forgets which deleted Kafkas the Clusters led to.
	Namespace string
	// DeletionHoldLease is the Lease in which admission records the refused deletions of Kafkas, if it has a name.
	DeletionHoldLease types.NamespacedName
	// HasPolicies is set if admission enforces topic policies, which can forbid what a status advises.
	HasPolicies bool
	// Metrics receives the controller's metrics. If it is nil, no metrics are recorded.
	Metrics *metrics.Topic
	// Debug serves /debug/resync on the metrics server.
	Debug bool
	// Clock defaults to the real clock.
	Clock clock.Clock
}

// validateAndDefault checks the options and fills in defaults.
func (o Options) validateAndDefault() (Options, error) {
	for i, c := range o.Clusters {
		if err := c.Check(); err != nil {
			return o, err
		}
		for _, other := range o.Clusters[:i] {
			if other.ID() == c.ID() {
				return o, fmt.Errorf("kafka cluster %q is configured twice: configure it once, with all of its namespaces", c.Name)
			}
		}
	}
	defaults := options.Default().Topics
	setDefault(&o.MaxBatchSize, defaults.MaxBatchSize)
	setDefault(&o.MaxBatchLinger, defaults.MaxBatchLinger)
	setDefault(&o.ResyncInterval, defaults.ResyncInterval)
	setDefault(&o.UnreachableAfter, defaults.UnreachableAfter)
	setDefault(&o.OrphanAfter, defaults.OrphanAfter)
	setDefault(&o.Workers, defaults.Workers)
	if o.Selector == nil {
		o.Selector = labels.Everything()
	}
	if o.Metrics == nil {
		o.Metrics = metrics.NewTopic(nil)
	}
	if o.Clock == nil {
		o.Clock = clock.RealClock{}
	}
	return o, nil
}

func setDefault[T int | time.Duration](value *T, def T) {
	if *value <= 0 {
		*value = def
	}
}
