package goal

import (
	"context"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/metadata"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// Kafka has the calls that Check makes.
type Kafka interface {
	metadata.Kafka
	metadata.LogReader
	// DefaultConfig reads the cluster-wide default broker config, in which the sluice CLI records the brokers that it has
	// demoted.
	DefaultConfig(ctx context.Context) (observed.Config, error)
	// HiddenPattern returns a pattern of topic names that the Kafka user may not describe, or "" if it may describe all
	// topics. Kafka leaves such hidden topics out of the metadata.
	HiddenPattern(ctx context.Context) (string, error)
}

// cluster is the state of Kafka against which Check verifies the result of a rebalance.
type cluster struct {
	brokerList observed.Registration
	partitions []observed.Partition
	// dirs has the log directories of each running broker.
	dirs map[int32]observed.Value[[]observed.LogDir]
	// topicsMissingFromMetadata are missing from partitions, although a broker has logs of them or the plan changes them. They are
	// hidden from the Kafka user, or were just deleted or created. They are sorted.
	topicsMissingFromMetadata []string
	// hiddenTopics are the topics, sorted, that are known to exist but that the user may not describe.
	hiddenTopics observed.Value[[]string]
	// undescribableTopicPattern is the result of Kafka.HiddenPattern. Kafka is asked for it only if the method reliesOnMetadata
	// returns true.
	undescribableTopicPattern observed.Value[string]
	// defaultBrokerConfig is the result of Kafka.DefaultConfig, which says which brokers the sluice CLI has demoted.
	defaultBrokerConfig observed.Config
	// isInScope reports whether a topic is in the scope of the operation.
	isInScope func(topic string) bool
}

func observe(ctx context.Context, kafka Kafka, g Goal) (*cluster, error) {
	isInScope, err := g.Operation.Scope.TopicFilter()
	if err != nil {
		return nil, err
	}
	c := &cluster{hiddenTopics: observed.Known[[]string](nil), isInScope: isInScope}
	view, err := metadata.Read(ctx, kafka)
	if err != nil {
		return nil, err
	}
	// Checking a change of replication factors needs only the partitions, not the brokers' logs.
	if c.partitions, err = view.FreshPartitions(); err != nil || g.Operation.Mode == placement.ChangeReplicationFactor {
		return c, err
	}
	c.brokerList = view.Registration.WithStopped(c.partitions,
		slices.AppendSeq(slices.Clone(g.Operation.Brokers), maps.Keys(g.Operation.Disks))...)
	var plannedTopics []string
	for i := range g.Steps {
		plannedTopics = append(plannedTopics, g.Steps[i].Topic)
	}
	logs := view.ReadLogs(ctx, kafka, metadata.LogOptions{Expected: plannedTopics})
	c.dirs, c.topicsMissingFromMetadata, c.hiddenTopics = logs.Dirs, logs.Unlisted, logs.Hidden
	if len(g.Steps) > 0 {
		// After an error no broker counts as demoted, which makes the check stricter.
		c.defaultBrokerConfig, _ = kafka.DefaultConfig(ctx)
	}
	if c.reliesOnMetadata(g.Operation) {
		c.undescribableTopicPattern = observed.From(kafka.HiddenPattern(ctx))
	}
	return c, ctx.Err()
}

// reliesOnMetadata reports whether a broker that has to be empty or demoted cannot be asked for its logs. The check then
// depends on the metadata alone, which is complete only if no topic is hidden.
func (c *cluster) reliesOnMetadata(op placement.Operation) bool {
	if op.Mode == placement.DemoteBrokers {
		return slices.ContainsFunc(op.Brokers, func(id int32) bool { return !c.dirs[id].Known() })
	}
	brokersToEmpty := slices.Collect(maps.Keys(op.Disks))
	if op.Mode == placement.RemoveBrokers {
		brokersToEmpty = op.Brokers
	}
	return slices.ContainsFunc(brokersToEmpty, func(id int32) bool { return !c.isRunning(id) })
}

// isRunning reports whether a broker is registered and not fenced.
func (c *cluster) isRunning(id int32) bool {
	_, hasEntry := c.dirs[id]
	return hasEntry
}

func (c *cluster) isHidden(topic string) bool {
	hidden, _ := c.hiddenTopics.Get()
	_, found := slices.BinarySearch(hidden, topic)
	return found
}

func (c *cluster) mayBeHidden(topic string) bool { return !c.hiddenTopics.Known() || c.isHidden(topic) }

// isAssigned reports whether Kafka shows a replica of a partition on a broker.
func (c *cluster) isAssigned(partition observed.TopicPartition, broker int32) bool {
	p := observed.FindPartition(c.partitions, partition)
	return p != nil && slices.Contains(p.Replicas, broker)
}
