// Package fake provides a fake Kafka cluster for tests of the topic controller. It answers like the real client, records every
// call, and fails on demand. A test suite that is shared with real brokers (kafkatest.ImitationContract) checks that the fake
// behaves as they do.
package fake

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Topic is a topic of the cluster.
type Topic struct {
	ID         string
	Partitions int32
	Replicas   int16
	Config     map[string]string
	// Unwritten reports that nothing was ever written to the topic, as after CreateTopics.
	Unwritten bool
}

// Admin is the fake Kafka cluster. It implements the topic controller's connection.Admin. Its fields may be set between calls.
//
// In the names of its fields and methods, "option" means config. A test sets a broker config on all brokers with
// SetBrokerOption, or on a single broker with the field OptionsOfBroker.
type Admin struct {
	mu     sync.Mutex
	topics map[string]Topic
	// staleTopics is the stale view of the topics that the brokers return between FallBehind and CatchUp. Otherwise it is nil.
	staleTopics map[string]Topic
	nextID      int
	calls       []string
	closeCount  int

	// Each of these errors makes the next call of the method that it is named after fail entirely, and is then cleared.
	NextDescribeTopicsErr, NextDescribeConfigsErr, NextCreateTopicsErr error
	NextCreatePartitionsErr, NextAlterConfigsErr, NextDeleteTopicsErr  error
	NextReassignmentsErr                                               error
	// Unreachable, if set, is the error of every call.
	Unreachable error
	// TopicErrs are the errors for single topics, by "<call> <topic>", such as "CreateTopics orders". An error applies until
	// the test removes it.
	TopicErrs map[string]error
	// Shown overrides the answer of DescribeTopics, by topic.
	Shown map[string]kafka.TopicDescription
	// ShownConfigs overrides which configs DescribeTopicConfigs shows as set on a
	// topic.
	ShownConfigs map[string]map[string]string
	// Moving are the reassignments in flight, by topic.
	Moving map[string][]observed.Partition
	// MinInSync is the cluster's min.insync.replicas; 1 if empty.
	MinInSync string
	// HidesDefaults makes the cluster report a topic config as not set if its value equals the cluster's default, as Redpanda
	// does (override_if_not_default in its config_response_utils.cc).
	HidesDefaults bool
	// Normalise changes each config value before it is stored, to simulate a Kafka service that alters values.
	Normalise func(option, value string) string
	// OwnOptions names the Kafka vendor's own topic configs, which Apache Kafka does not have. The cluster accepts them with any
	// value.
	OwnOptions []string
	// Brokers is the number of registered brokers, three by default. A new topic cannot have more replicas.
	Brokers int
	// OnlyRunning makes DescribeCluster report that it lists only running brokers, as Kafka 3 does.
	OnlyRunning bool
	// OptionsOfBroker overrides broker configs on single brokers, by broker ID. The controller sees these overrides only when it
	// reads each broker's configs separately. They do not affect the defaults that DescribeTopicConfigs returns.
	OptionsOfBroker map[int32]map[string]string
	// BrokerOptionsErr makes every read of broker configs fail, if it is set.
	BrokerOptionsErr error
	// ID is the Kafka cluster ID.
	ID string
	// NextClusterIDErr fails the next ClusterID, once.
	NextClusterIDErr error
	// BeforeCall is called with each call before it is answered.
	BeforeCall func(call string, names []string)
	// clusterWideConfigs are the configs that all brokers have; SetBrokerOption sets one.
	clusterWideConfigs map[string]string
}

// clusterCount counts the clusters, so that each gets its own ID.
var clusterCount atomic.Int64

// NewAdmin returns an empty cluster with its own ID.
func NewAdmin() *Admin {
	a := &Admin{
		topics: map[string]Topic{}, ID: fmt.Sprintf("kafka-%d", clusterCount.Add(1)),
		clusterWideConfigs: map[string]string{"auto.create.topics.enable": "false", TieredStorage: "true"},
	}
	a.Reset()
	return a
}

// Reset forgets calls and errors. It keeps the topics, the reassignments and the cluster's configs.
func (a *Admin) Reset() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.calls = nil
	a.NextDescribeTopicsErr, a.NextDescribeConfigsErr, a.NextCreateTopicsErr = nil, nil, nil
	a.NextCreatePartitionsErr, a.NextAlterConfigsErr, a.NextDeleteTopicsErr = nil, nil, nil
	a.Brokers = 3
	a.Unreachable, a.BrokerOptionsErr = nil, nil
	a.NextClusterIDErr = nil
	a.NextReassignmentsErr = nil
	a.TopicErrs = map[string]error{}
	a.Shown = map[string]kafka.TopicDescription{}
	a.ShownConfigs = map[string]map[string]string{}
	a.Normalise = func(_, value string) string { return value }
	a.BeforeCall = func(string, []string) {}
}

// Calls returns the names of the calls since the last Reset.
func (a *Admin) Calls() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.calls)
}

// Topics returns a copy of the topics in the cluster.
func (a *Admin) Topics() map[string]Topic {
	a.mu.Lock()
	defer a.mu.Unlock()
	return maps.Clone(a.topics)
}

// SetTopic creates or replaces a topic, as a Kafka client other than the controller would.
func (a *Admin) SetTopic(name string, t Topic) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if t.ID == "" {
		t.ID = a.newID()
	}
	a.topics[name] = t
}

// RemoveTopic deletes a topic, as a Kafka client other than the controller would.
func (a *Admin) RemoveTopic(name string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.topics, name)
}

// FallBehind freezes the topics that the brokers report, until CatchUp. Changes are still validated against and applied to the
// latest state, because Kafka's controller answers them before the brokers have read them from the metadata log (KIP-631).
func (a *Admin) FallBehind() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.staleTopics = maps.Clone(a.visibleTopics())
}

// CatchUp ends FallBehind, so that the brokers report the latest state again.
func (a *Admin) CatchUp() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.staleTopics = nil
}

// visibleTopics returns the topics as the brokers know them.
func (a *Admin) visibleTopics() map[string]Topic {
	if a.staleTopics != nil {
		return a.staleTopics
	}
	return a.topics
}

// SetBrokerOption sets a config of all brokers.
func (a *Admin) SetBrokerOption(name, value string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.clusterWideConfigs[name] = value
}

// RemoveBrokerOption restores the default of a config of all brokers.
func (a *Admin) RemoveBrokerOption(name string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.clusterWideConfigs, name)
}

// ClusterID implements the controller's Admin.
func (a *Admin) ClusterID(ctx context.Context) (string, error) {
	err := a.lockAndRecordCall(ctx, "ClusterID", nil, &a.NextClusterIDErr)
	defer a.mu.Unlock()
	return a.ID, err
}

// Close implements the controller's Admin. The cluster keeps running.
func (a *Admin) Close() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.closeCount++
}

// Closed returns how many connections to the cluster were closed.
func (a *Admin) Closed() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.closeCount
}

// lockAndRecordCall records a call and returns the error that the test injected, if any. oneTimeErr points to the call's
// Next...Err field, which is cleared. lockAndRecordCall locks a.mu, which the caller must unlock.
func (a *Admin) lockAndRecordCall(ctx context.Context, call string, names []string, oneTimeErr *error) error {
	a.BeforeCall(call, names)
	a.mu.Lock()
	a.calls = append(a.calls, call)
	err := *oneTimeErr
	*oneTimeErr = nil
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case a.Unreachable != nil:
		return a.Unreachable
	}
	return err
}

func (a *Admin) newID() string {
	a.nextID++
	return fmt.Sprintf("id-%d", a.nextID)
}

func (a *Admin) topicErr(call, name string) error { return a.TopicErrs[call+" "+name] }

// Errors of Kafka for single topics, from the protocol's error table
// (org.apache.kafka.common.protocol.Errors).
var (
	ErrUnknownTopic         = kafkaError(3, "UNKNOWN_TOPIC_OR_PARTITION")
	ErrInvalidTopic         = kafkaError(17, "INVALID_TOPIC_EXCEPTION")
	ErrNotAuthorized        = kafkaError(29, "TOPIC_AUTHORIZATION_FAILED")
	ErrClusterNotAuthorized = kafkaError(31, "CLUSTER_AUTHORIZATION_FAILED")
	ErrUnknownTopicID       = kafkaError(100, "UNKNOWN_TOPIC_ID")
	ErrTopicExists          = kafkaError(36, "TOPIC_ALREADY_EXISTS")
	ErrInvalidFactor        = kafkaError(38, "INVALID_REPLICATION_FACTOR")
	ErrInvalidPartitions    = kafkaError(37, "INVALID_PARTITIONS")
	ErrInvalidConfig        = kafkaError(40, "INVALID_CONFIG")
	ErrInvalidRequest       = kafkaError(42, "INVALID_REQUEST")
	ErrDeletionDisabled     = kafkaError(73, "TOPIC_DELETION_DISABLED")
	ErrTimedOut             = kafkaError(7, "REQUEST_TIMED_OUT")
)

// ErrOutage is the error of a call to a broker that is down.
var ErrOutage = errors.New("no broker at east:9092 answers")

// Throttled is THROTTLING_QUOTA_EXCEEDED with the time to wait.
func Throttled(wait time.Duration) error {
	return &kafka.Error{Code: 89, Name: "THROTTLING_QUOTA_EXCEEDED", Message: "simulated by the fake Kafka", Wait: wait}
}

func kafkaError(code int16, name string) error {
	return &kafka.Error{Code: code, Name: name, Message: "simulated by the fake Kafka"}
}

// wrapTopicError wraps a Kafka error with the topic name, as the real client does. It returns nil if err is nil.
func wrapTopicError(operation, name string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s topic %q: %w", operation, name, err)
}
