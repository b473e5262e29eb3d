package fake

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// This file has the calls that read from Admin, the fake Kafka cluster. They implement the topic controller's connection.Admin.

// Names of the calls, as they appear in Admin.Calls and in the keys of Admin.TopicErrs.
const (
	DescribeTopics   = "DescribeTopics"
	DescribeConfigs  = "DescribeTopicConfigs"
	CreateTopics     = "CreateTopics"
	CreatePartitions = "CreatePartitions"
	AlterConfigs     = "AlterTopicConfigs"
	DeleteTopics     = "DeleteTopics"
	BrokerOptions    = "BrokerOptions" // reads broker configs
	DescribeCluster  = "DescribeCluster"
	Reassignments    = "Reassignments"
	Written          = "Written" // asks whether topics were ever written to

	// These two calls have no entries of their own in TopicErrs. They fail with the entries for CreatePartitions and
	// AlterConfigs.
	ValidatePartitions = "ValidatePartitions"
	ValidateConfigs    = "ValidateTopicConfigs"
)

// Defaults of the cluster's brokers.
const (
	DefaultPartitions = 1
	DefaultReplicas   = 1
)

// DescribeTopics implements the controller's Admin.
func (a *Admin) DescribeTopics(ctx context.Context, names []string) (map[string]kafka.TopicDescription, error) {
	err := a.lockAndRecordCall(ctx, DescribeTopics, names, &a.NextDescribeTopicsErr)
	defer a.mu.Unlock()
	if err != nil {
		return nil, err
	}
	answer := map[string]kafka.TopicDescription{}
	for _, name := range names {
		t, ok := a.visibleTopics()[name]
		// A test can put a description in Shown, which is then returned instead of the topic's real state.
		override, overridden := a.Shown[name]
		switch {
		case a.topicErr(DescribeTopics, name) != nil:
			answer[name] = kafka.TopicDescription{Err: a.topicErr(DescribeTopics, name)}
		case overridden:
			answer[name] = override
		case !ok:
			answer[name] = kafka.TopicDescription{Err: wrapTopicError("describe", name, missingTopicError(name))}
		default:
			answer[name] = Description(t)
		}
	}
	return answer, nil
}

// Description returns how Kafka describes a topic.
func Description(t Topic) kafka.TopicDescription {
	d := kafka.TopicDescription{ID: t.ID}
	for i := range t.Partitions {
		p := kafka.Partition{ID: i}
		for r := range t.Replicas {
			p.Replicas = append(p.Replicas, int32(r))
		}
		d.Partitions = append(d.Partitions, p)
	}
	return d
}

// DescribeTopicConfigs implements the controller's Admin.
func (a *Admin) DescribeTopicConfigs(
	ctx context.Context, names []string, configNames ...string,
) (map[string]kafka.TopicConfig, error) {
	err := a.lockAndRecordCall(ctx, DescribeConfigs, names, &a.NextDescribeConfigsErr)
	defer a.mu.Unlock()
	if err != nil {
		return nil, err
	}
	answer := map[string]kafka.TopicConfig{}
	for _, name := range names {
		t, ok := a.visibleTopics()[name]
		if err := a.topicErr(DescribeConfigs, name); err != nil {
			answer[name] = kafka.TopicConfig{Err: err}
			continue
		}
		if !ok {
			answer[name] = kafka.TopicConfig{Err: wrapTopicError("describe the configuration of", name, missingTopicError(name))}
			continue
		}
		config := t.Config
		// A test can put configs in ShownConfigs, which are then returned instead of the topic's real configs.
		if override, ok := a.ShownConfigs[name]; ok {
			config = override
		}
		answer[name] = kafka.TopicConfig{Entries: a.configEntries(config, configNames)}
	}
	return answer, nil
}

// DescribeCluster implements the controller's Admin.
func (a *Admin) DescribeCluster(ctx context.Context) (observed.Registration, error) {
	var noInjectedErr error
	err := a.lockAndRecordCall(ctx, DescribeCluster, nil, &noInjectedErr)
	defer a.mu.Unlock()
	if err != nil {
		return observed.Registration{}, err
	}
	// OnlyRunning simulates Kafka 3, which lists only the running brokers.
	r := observed.Registration{ClusterID: a.ID, OnlyRunning: a.OnlyRunning}
	for id := range a.Brokers {
		r.Brokers = append(r.Brokers, observed.Broker{ID: int32(id)})
	}
	return r, nil
}

// BrokerOptions implements the controller's Admin. It returns the named broker configs ("options") that are set for all brokers.
func (a *Admin) BrokerOptions(ctx context.Context, names []string) (map[string]string, error) {
	var noInjectedErr error
	err := a.lockAndRecordCall(ctx, BrokerOptions, names, &noInjectedErr)
	defer a.mu.Unlock()
	if err = cmp.Or(err, a.BrokerOptionsErr); err != nil {
		return nil, err
	}
	answer := map[string]string{}
	for _, name := range names {
		if value, ok := a.clusterWideConfigs[name]; ok {
			answer[name] = value
		}
	}
	return answer, nil
}

// OptionsOfBrokers implements loss.DefaultsReader. Unlike BrokerOptions, it returns the named configs separately for each broker,
// and includes the overrides that a test has put in the field OptionsOfBroker. Like Kafka, it returns the default of a config
// that is not set.
func (a *Admin) OptionsOfBrokers(ctx context.Context, names []string) (map[int32]observed.Value[map[string]string], error) {
	explicit, err := a.BrokerOptions(ctx, names)
	if err != nil {
		return nil, err
	}
	clusterWide := map[string]string{}
	for _, name := range names {
		if o, _ := configdef.Broker(KafkaVersion, name); o.Default != nil {
			clusterWide[name] = *o.Default
		}
	}
	maps.Copy(clusterWide, explicit)
	a.mu.Lock()
	defer a.mu.Unlock()
	answers := map[int32]observed.Value[map[string]string]{}
	for id := range int32(a.Brokers) {
		brokerConfigs := maps.Clone(clusterWide)
		maps.Copy(brokerConfigs, a.OptionsOfBroker[id])
		answers[id] = observed.Known(brokerConfigs)
	}
	return answers, nil
}

// Reassignments implements the controller's Admin.
func (a *Admin) Reassignments(ctx context.Context, topics []string) (map[string][]observed.Partition, error) {
	err := a.lockAndRecordCall(ctx, Reassignments, topics, &a.NextReassignmentsErr)
	defer a.mu.Unlock()
	if err != nil {
		return nil, err
	}
	answer := map[string][]observed.Partition{}
	for _, name := range topics {
		if moving, ok := a.Moving[name]; ok {
			answer[name] = moving
		}
	}
	return answer, nil
}

// Written implements the controller's Admin. It reports whether any record was ever written to each topic. topics maps topic
// names to partition counts.
func (a *Admin) Written(ctx context.Context, topics map[string]int32) (map[string]observed.Value[bool], error) {
	var noInjectedErr error
	err := a.lockAndRecordCall(ctx, Written, slices.Sorted(maps.Keys(topics)), &noInjectedErr)
	defer a.mu.Unlock()
	if err != nil {
		return nil, err
	}
	answer := map[string]observed.Value[bool]{}
	for name, partitions := range topics {
		t, ok := a.visibleTopics()[name]
		switch err := a.topicErr(Written, name); {
		case err != nil:
			answer[name] = observed.Unknown[bool](err)
		case !ok, t.Unwritten && partitions > t.Partitions:
			answer[name] = observed.Unknown[bool](wrapTopicError("read the offsets of", name, ErrUnknownTopic))
		default:
			answer[name] = observed.Known(!t.Unwritten)
		}
	}
	return answer, nil
}
