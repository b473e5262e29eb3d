package connection

import (
	"context"
	"fmt"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
)

// Clients are the clients through which the topic controller reads and changes one Kafka cluster.
type Clients struct {
	Admin Admin
	// Engine changes replication factors by reassigning partitions. It is nil if Sluice does not move replicas in this cluster.
	Engine Engine
}

// Admin is the set of Kafka calls that the topic controller makes, each for a whole batch of topics. Results have an entry for
// every requested name, and the returned error is set only if the whole call failed.
//
// An Admin may also implement loss.DefaultsReader, which reads the brokers' default configs. Before the controller removes a
// config from a topic that is protected against data loss, it needs these defaults to check that falling back to the default
// deletes no records.
type Admin interface {
	DescribeTopics(ctx context.Context, names []string) (map[string]kafka.TopicDescription, error)
	// DescribeTopicConfigs returns at least the configs that are set on each topic and the configs in configNames. If
	// configNames is empty, it returns all configs.
	DescribeTopicConfigs(ctx context.Context, names []string, configNames ...string) (map[string]kafka.TopicConfig, error)
	CreateTopics(ctx context.Context, topics []kafka.NewTopic) (map[string]kafka.CreatedTopic, error)
	CreatePartitions(ctx context.Context, growth []kafka.PartitionGrowth) (map[string]error, error)
	AlterTopicConfigs(ctx context.Context, changes []kafka.TopicConfigChange) (map[string]error, error)
	// ValidatePartitions and ValidateTopicConfigs return the errors that CreatePartitions and AlterTopicConfigs would return,
	// and change nothing.
	ValidatePartitions(ctx context.Context, growth []kafka.PartitionGrowth) (map[string]error, error)
	ValidateTopicConfigs(ctx context.Context, changes []kafka.TopicConfigChange) (map[string]error, error)
	DeleteTopics(ctx context.Context, topics []kafka.TopicDeletion) (map[string]error, error)
	// Written reports whether each topic has been written to, that is, whether a record was ever produced to it. topics maps
	// topic names to partition counts.
	Written(ctx context.Context, topics map[string]int32) (map[string]observed.Value[bool], error)
	// DescribeCluster returns the registered brokers.
	DescribeCluster(ctx context.Context) (observed.Registration, error)
	// BrokerOptions reads the named broker configs ("options") of one broker, with their effective values. It omits the configs
	// that this Kafka version does not have.
	BrokerOptions(ctx context.Context, names []string) (map[string]string, error)
	// ClusterID returns Kafka's own ID of the cluster, with one request.
	ClusterID(ctx context.Context) (string, error)
	// Reassignments returns the reassignments in progress, by topic. Topics that are not being reassigned have no entry.
	Reassignments(ctx context.Context, topics []string) (map[string][]observed.Partition, error)
	// Close closes the client, which ends the calls in progress.
	Close()
}

var _ Admin = (*kafka.Client)(nil)

// Engine changes replication factors. Each call covers a whole batch. Results have an entry for every requested topic, and the
// returned error is set only if the whole call failed.
type Engine interface {
	// ChangeReplicas starts to change topics to the given replication factors. For each topic, it returns a session ID, which
	// identifies the change from then on.
	ChangeReplicas(ctx context.Context, targets map[string]int16) (map[string]replicationfactor.Started, error)
	// PollReplicas returns the progress of changes, by topic. sessions maps each topic to the session ID that ChangeReplicas
	// returned for it.
	PollReplicas(ctx context.Context, sessions map[string]string) (map[string]replicationfactor.Progress, error)
	// Withdraw cancels the replication factor change of a topic, as far as that is still possible.
	Withdraw(topic string)
	// Turn runs one iteration of the engine: it advances the changes in progress by one step. It returns the time until it
	// should be called again, or zero if nothing is left to do. If stop is true, Turn ends the changes that can be ended and
	// removes their replication throttles.
	Turn(ctx context.Context, stop bool) (time.Duration, error)
	// Release gives up the engine's lock, which lets only one component at a time move replicas in the cluster.
	Release()
}

// disconnectedAdmin is an Admin whose calls all fail. It is used while a cluster has no connection.
type disconnectedAdmin struct{ cause error }

// err returns ErrUnreachable. The cause is included as text instead of being wrapped, so that callers treat every such failure
// as an outage, and do not react a second time to the error that prevented the connection.
func (n disconnectedAdmin) err() error {
	if n.cause == nil {
		return fmt.Errorf("%w: there is no connection yet", kafka.ErrUnreachable)
	}
	return fmt.Errorf("%w: %s", kafka.ErrUnreachable, n.cause.Error())
}

// DescribeTopics implements Admin.
func (n disconnectedAdmin) DescribeTopics(context.Context, []string) (map[string]kafka.TopicDescription, error) {
	return nil, n.err()
}

// DescribeTopicConfigs implements Admin.
func (n disconnectedAdmin) DescribeTopicConfigs(context.Context, []string, ...string) (map[string]kafka.TopicConfig, error) {
	return nil, n.err()
}

// CreateTopics implements Admin.
func (n disconnectedAdmin) CreateTopics(context.Context, []kafka.NewTopic) (map[string]kafka.CreatedTopic, error) {
	return nil, n.err()
}

// CreatePartitions implements Admin.
func (n disconnectedAdmin) CreatePartitions(context.Context, []kafka.PartitionGrowth) (map[string]error, error) {
	return nil, n.err()
}

// AlterTopicConfigs implements Admin.
func (n disconnectedAdmin) AlterTopicConfigs(context.Context, []kafka.TopicConfigChange) (map[string]error, error) {
	return nil, n.err()
}

// ValidatePartitions implements Admin.
func (n disconnectedAdmin) ValidatePartitions(context.Context, []kafka.PartitionGrowth) (map[string]error, error) {
	return nil, n.err()
}

// ValidateTopicConfigs implements Admin.
func (n disconnectedAdmin) ValidateTopicConfigs(context.Context, []kafka.TopicConfigChange) (map[string]error, error) {
	return nil, n.err()
}

// DeleteTopics implements Admin.
func (n disconnectedAdmin) DeleteTopics(context.Context, []kafka.TopicDeletion) (map[string]error, error) {
	return nil, n.err()
}

// Written implements Admin.
func (n disconnectedAdmin) Written(context.Context, map[string]int32) (map[string]observed.Value[bool], error) {
	return nil, n.err()
}

// Reassignments implements Admin.
func (n disconnectedAdmin) Reassignments(context.Context, []string) (map[string][]observed.Partition, error) {
	return nil, n.err()
}

// ClusterID implements Admin.
func (n disconnectedAdmin) ClusterID(context.Context) (string, error) { return "", n.err() }

// DescribeCluster implements Admin.
func (n disconnectedAdmin) DescribeCluster(context.Context) (observed.Registration, error) {
	return observed.Registration{}, n.err()
}

// BrokerOptions implements Admin.
func (n disconnectedAdmin) BrokerOptions(context.Context, []string) (map[string]string, error) {
	return nil, n.err()
}

// Close implements Admin.
func (disconnectedAdmin) Close() {}
