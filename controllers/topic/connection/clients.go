package connection

import (
	"context"
	"fmt"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
)

// Clients of a Kafka cluster.
type Clients struct {
	Admin Admin
	// Engine changes replication factors; nil if the cluster has none.
	Engine Engine
}

// Admin has the calls of the topic controller to a Kafka cluster, each for a whole batch. Answers
// have an entry for every requested name. The last error is only set if nothing was answered.
// If it also implements loss.DefaultsReader, configs of protected topics can be reset to a harmless default.
type Admin interface {
	DescribeTopics(ctx context.Context, names []string) (map[string]kafka.TopicDescription, error)
	// DescribeTopicConfigs returns at least the options that are set on each topic, and the named
	// options; all options if none are named.
	DescribeTopicConfigs(ctx context.Context, names []string, options ...string) (map[string]kafka.TopicConfig, error)
	CreateTopics(ctx context.Context, topics []kafka.NewTopic) (map[string]kafka.CreatedTopic, error)
	CreatePartitions(ctx context.Context, growth []kafka.PartitionGrowth) (map[string]error, error)
	AlterTopicConfigs(ctx context.Context, changes []kafka.TopicConfigChange) (map[string]error, error)
	// ValidatePartitions and ValidateTopicConfigs answer as the two calls above would, and change
	// nothing.
	ValidatePartitions(ctx context.Context, growth []kafka.PartitionGrowth) (map[string]error, error)
	ValidateTopicConfigs(ctx context.Context, changes []kafka.TopicConfigChange) (map[string]error, error)
	DeleteTopics(ctx context.Context, topics []kafka.TopicDeletion) (map[string]error, error)
	// Written reports whether anything was ever written to topics. The argument has their numbers
	// of partitions.
	Written(ctx context.Context, topics map[string]int32) (map[string]observed.Value[bool], error)
	// DescribeCluster returns the registered brokers.
	DescribeCluster(ctx context.Context) (observed.Registration, error)
	// BrokerOptions is not for batches: it reads the effective options of one broker, and omits
	// those that this version of Kafka does not have.
	BrokerOptions(ctx context.Context, names []string) (map[string]string, error)
	// ClusterID returns Kafka's own ID of the cluster, with one request.
	ClusterID(ctx context.Context) (string, error)
	// Reassignments returns those in progress; topics without any have no entry.
	Reassignments(ctx context.Context, topics []string) (map[string][]observed.Partition, error)
	// Close ends all calls.
	Close()
}

var _ Admin = (*kafka.Client)(nil)

// Engine changes replication factors, each call for a whole batch. Answers have an entry for every
// requested topic. The last error is only set if nothing was answered.
type Engine interface {
	// ChangeReplicas starts to change topics to the given replication factors.
	ChangeReplicas(ctx context.Context, targets map[string]int16) (map[string]replicationfactor.Started, error)
	// PollReplicas returns the progress of sessions, by topic.
	PollReplicas(ctx context.Context, sessions map[string]string) (map[string]replicationfactor.Progress, error)
	// Withdraw drops the change of a topic as far as that is still possible.
	Withdraw(topic string)
	// Turn continues the changes, and returns when the next turn is due; zero if nothing is left to
	// do until another change starts. With stop, it ends what can be ended, and leaves no throttle
	// behind.
	Turn(ctx context.Context, stop bool) (time.Duration, error)
	// Release lets others move replicas.
	Release()
}

// notConnected is the client of a cluster without a connection.
type notConnected struct{ why error }

// err returns ErrUnreachable. The cause is only text, so that callers do not handle it a second time.
func (n notConnected) err() error {
	if n.why == nil {
		return fmt.Errorf("%w: there is no connection yet", kafka.ErrUnreachable)
	}
	return fmt.Errorf("%w: %s", kafka.ErrUnreachable, n.why.Error())
}

// DescribeTopics implements Admin.
func (n notConnected) DescribeTopics(context.Context, []string) (map[string]kafka.TopicDescription, error) {
	return nil, n.err()
}

// DescribeTopicConfigs implements Admin.
func (n notConnected) DescribeTopicConfigs(context.Context, []string, ...string) (map[string]kafka.TopicConfig, error) {
	return nil, n.err()
}

// CreateTopics implements Admin.
func (n notConnected) CreateTopics(context.Context, []kafka.NewTopic) (map[string]kafka.CreatedTopic, error) {
	return nil, n.err()
}

// CreatePartitions implements Admin.
func (n notConnected) CreatePartitions(context.Context, []kafka.PartitionGrowth) (map[string]error, error) {
	return nil, n.err()
}

// AlterTopicConfigs implements Admin.
func (n notConnected) AlterTopicConfigs(context.Context, []kafka.TopicConfigChange) (map[string]error, error) {
	return nil, n.err()
}

// ValidatePartitions implements Admin.
func (n notConnected) ValidatePartitions(context.Context, []kafka.PartitionGrowth) (map[string]error, error) {
	return nil, n.err()
}

// ValidateTopicConfigs implements Admin.
func (n notConnected) ValidateTopicConfigs(context.Context, []kafka.TopicConfigChange) (map[string]error, error) {
	return nil, n.err()
}

// DeleteTopics implements Admin.
func (n notConnected) DeleteTopics(context.Context, []kafka.TopicDeletion) (map[string]error, error) {
	return nil, n.err()
}

// Written implements Admin.
func (n notConnected) Written(context.Context, map[string]int32) (map[string]observed.Value[bool], error) {
	return nil, n.err()
}

// Reassignments implements Admin.
func (n notConnected) Reassignments(context.Context, []string) (map[string][]observed.Partition, error) {
	return nil, n.err()
}

// ClusterID implements Admin.
func (n notConnected) ClusterID(context.Context) (string, error) { return "", n.err() }

// DescribeCluster implements Admin.
func (n notConnected) DescribeCluster(context.Context) (observed.Registration, error) {
	return observed.Registration{}, n.err()
}

// BrokerOptions implements Admin.
func (n notConnected) BrokerOptions(context.Context, []string) (map[string]string, error) {
	return nil, n.err()
}

// Close implements Admin.
func (notConnected) Close() {}
