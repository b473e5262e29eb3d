package fake

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/observed"
)

// Names of the calls, as Calls and TopicErrs use them.
const (
	DescribeTopics   = "DescribeTopics"
	DescribeConfigs  = "DescribeTopicConfigs"
	CreateTopics     = "CreateTopics"
	CreatePartitions = "CreatePartitions"
	AlterConfigs     = "AlterTopicConfigs"
	DeleteTopics     = "DeleteTopics"
	BrokerOptions    = "BrokerOptions"
	DescribeCluster  = "DescribeCluster"
	Reassignments    = "Reassignments"
	Written          = "Written"

	// A validation has the errors of the change that it validates.
	ValidatePartitions = "ValidatePartitions"
	ValidateConfigs    = "ValidateTopicConfigs"
)

// Defaults of the cluster's brokers.
const (
	DefaultPartitions = 1
	DefaultReplicas   = 1
)

// optionTypes of the options that tests use; others are strings.
var optionTypes = map[string]kafka.ConfigType{
	"retention.ms":              kafka.ConfigTypeLong,
	"preallocate":               kafka.ConfigTypeBoolean,
	"cleanup.policy":            kafka.ConfigTypeList,
	"min.cleanable.dirty.ratio": kafka.ConfigTypeDouble,
	minInSync:                   kafka.ConfigTypeInt,
}

const minInSync = "min.insync.replicas"

// minInSync returns the effective min.insync.replicas of a topic with these options.
func (a *Admin) minInSync(config map[string]string) string {
	return cmp.Or(config[minInSync], a.MinInSync, "1")
}

// DescribeTopics implements the controller's Admin.
func (a *Admin) DescribeTopics(ctx context.Context, names []string) (map[string]kafka.TopicDescription, error) {
	err := a.begin(ctx, DescribeTopics, names, &a.NextDescribeTopicsErr)
	defer a.mu.Unlock()
	if err != nil {
		return nil, err
	}
	answer := map[string]kafka.TopicDescription{}
	for _, name := range names {
		t, ok := a.topics[name]
		shown, overridden := a.Shown[name]
		switch {
		case a.topicErr(DescribeTopics, name) != nil:
			answer[name] = kafka.TopicDescription{Err: a.topicErr(DescribeTopics, name)}
		case overridden:
			answer[name] = shown
		case !ok:
			answer[name] = kafka.TopicDescription{Err: ErrUnknownTopic}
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
func (a *Admin) DescribeTopicConfigs(ctx context.Context, names []string, options ...string) (map[string]kafka.TopicConfig, error) {
	err := a.begin(ctx, DescribeConfigs, names, &a.NextDescribeConfigsErr)
	defer a.mu.Unlock()
	if err != nil {
		return nil, err
	}
	answer := map[string]kafka.TopicConfig{}
	for _, name := range names {
		t, ok := a.topics[name]
		if err := a.topicErr(DescribeConfigs, name); err != nil {
			answer[name] = kafka.TopicConfig{Err: err}
			continue
		}
		if !ok {
			answer[name] = kafka.TopicConfig{Err: ErrUnknownTopic}
			continue
		}
		config := t.Config
		if shown, ok := a.ShownConfigs[name]; ok {
			config = shown
		}
		c := kafka.TopicConfig{Entries: a.entries(config)}
		if len(options) > 0 {
			maps.DeleteFunc(c.Entries, func(option string, e kafka.ConfigEntry) bool {
				return !e.Dynamic && !slices.Contains(options, option)
			})
		}
		answer[name] = c
	}
	return answer, nil
}

// entries returns the options in effect for a topic on which these are set.
func (a *Admin) entries(config map[string]string) map[string]kafka.ConfigEntry {
	entries := map[string]kafka.ConfigEntry{
		"retention.ms": {Value: "604800000", Type: kafka.ConfigTypeLong},
		"preallocate":  {Value: "false", Type: kafka.ConfigTypeBoolean},
		minInSync:      {Value: a.minInSync(nil), Type: kafka.ConfigTypeInt},
	}
	for option, value := range config {
		if !a.HidesDefaults || entries[option].Value != value {
			entries[option] = kafka.ConfigEntry{Value: value, Type: optionTypes[option], Dynamic: true}
		}
	}
	return entries
}

// DescribeCluster implements the controller's Admin.
func (a *Admin) DescribeCluster(ctx context.Context) (observed.Registration, error) {
	var none error
	err := a.begin(ctx, DescribeCluster, nil, &none)
	defer a.mu.Unlock()
	if err != nil {
		return observed.Registration{}, err
	}
	var r observed.Registration
	for id := range a.Brokers {
		r.Brokers = append(r.Brokers, observed.Broker{ID: int32(id)})
	}
	return r, nil
}

// BrokerOptions implements the controller's Admin.
func (a *Admin) BrokerOptions(ctx context.Context, names []string) (map[string]string, error) {
	var none error
	err := a.begin(ctx, BrokerOptions, names, &none)
	defer a.mu.Unlock()
	if err = cmp.Or(err, a.BrokerOptionsErr); err != nil {
		return nil, err
	}
	answer := map[string]string{}
	for _, name := range names {
		if value, ok := a.brokerOptions[name]; ok {
			answer[name] = value
		}
	}
	return answer, nil
}

// Reassignments implements the controller's Admin.
func (a *Admin) Reassignments(ctx context.Context, topics []string) (map[string][]observed.Partition, error) {
	err := a.begin(ctx, Reassignments, topics, &a.NextReassignmentsErr)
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

// Written implements the controller's Admin.
func (a *Admin) Written(ctx context.Context, topics map[string]int32) (map[string]observed.Value[bool], error) {
	var none error
	err := a.begin(ctx, Written, slices.Sorted(maps.Keys(topics)), &none)
	defer a.mu.Unlock()
	if err != nil {
		return nil, err
	}
	answer := map[string]observed.Value[bool]{}
	for name := range topics {
		t, ok := a.topics[name]
		switch err := a.topicErr(Written, name); {
		case err != nil:
			answer[name] = observed.Unknown[bool](err)
		case !ok:
			answer[name] = observed.Unknown[bool](ErrUnknownTopic)
		default:
			answer[name] = observed.Known(!t.Unwritten)
		}
	}
	return answer, nil
}
