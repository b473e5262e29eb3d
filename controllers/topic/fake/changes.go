package fake

import (
	"context"
	"maps"

	"github.com/sluice-kafka/sluice/internal/kafka"
)

// CreateTopics implements the controller's Admin.
func (a *Admin) CreateTopics(ctx context.Context, topics []kafka.NewTopic) (map[string]kafka.CreatedTopic, error) {
	var names []string
	for _, t := range topics {
		names = append(names, t.Name)
	}
	err := a.begin(ctx, CreateTopics, names, &a.NextCreateTopicsErr)
	defer a.mu.Unlock()
	if err != nil {
		return nil, err
	}
	answer := map[string]kafka.CreatedTopic{}
	for _, n := range topics {
		if err := a.topicErr(CreateTopics, n.Name); err != nil {
			answer[n.Name] = kafka.CreatedTopic{Err: err}
			continue
		}
		if _, ok := a.topics[n.Name]; ok {
			answer[n.Name] = kafka.CreatedTopic{Err: ErrTopicExists}
			continue
		}
		t := Topic{ID: a.newID(), Partitions: DefaultPartitions, Replicas: DefaultReplicas, Config: map[string]string{}, Unwritten: true}
		if n.Partitions > 0 {
			t.Partitions = n.Partitions
		}
		if n.ReplicationFactor > 0 {
			t.Replicas = n.ReplicationFactor
		}
		for option, value := range n.Config {
			t.Config[option] = a.Normalise(option, value)
		}
		a.topics[n.Name] = t
		answer[n.Name] = kafka.CreatedTopic{
			ID: t.ID, Partitions: t.Partitions, ReplicationFactor: t.Replicas, Entries: a.entries(t.Config),
		}
	}
	return answer, nil
}

// CreatePartitions implements the controller's Admin.
func (a *Admin) CreatePartitions(ctx context.Context, growth []kafka.PartitionGrowth) (map[string]error, error) {
	return a.grow(ctx, CreatePartitions, growth)
}

// ValidatePartitions implements the controller's Admin.
func (a *Admin) ValidatePartitions(ctx context.Context, growth []kafka.PartitionGrowth) (map[string]error, error) {
	return a.grow(ctx, ValidatePartitions, growth)
}

func (a *Admin) grow(ctx context.Context, call string, growth []kafka.PartitionGrowth) (map[string]error, error) {
	var names []string
	for _, g := range growth {
		names = append(names, g.Name)
	}
	err := a.begin(ctx, call, names, &a.NextCreatePartitionsErr)
	defer a.mu.Unlock()
	if err != nil {
		return nil, err
	}
	answer := map[string]error{}
	for _, g := range growth {
		t, ok := a.topics[g.Name]
		switch {
		case a.topicErr(CreatePartitions, g.Name) != nil:
			answer[g.Name] = a.topicErr(CreatePartitions, g.Name)
		case !ok:
			answer[g.Name] = ErrUnknownTopic
		case g.Total <= t.Partitions:
			answer[g.Name] = ErrInvalidPartitions
		case call == ValidatePartitions:
			answer[g.Name] = nil
		default:
			answer[g.Name] = nil
			t.Partitions = g.Total
			a.topics[g.Name] = t
		}
	}
	return answer, nil
}

// AlterTopicConfigs implements the controller's Admin.
func (a *Admin) AlterTopicConfigs(ctx context.Context, changes []kafka.TopicConfigChange) (map[string]error, error) {
	return a.configure(ctx, AlterConfigs, changes)
}

// ValidateTopicConfigs implements the controller's Admin.
func (a *Admin) ValidateTopicConfigs(ctx context.Context, changes []kafka.TopicConfigChange) (map[string]error, error) {
	return a.configure(ctx, ValidateConfigs, changes)
}

func (a *Admin) configure(ctx context.Context, call string, changes []kafka.TopicConfigChange) (map[string]error, error) {
	var names []string
	for _, c := range changes {
		names = append(names, c.Name)
	}
	err := a.begin(ctx, call, names, &a.NextAlterConfigsErr)
	defer a.mu.Unlock()
	if err != nil {
		return nil, err
	}
	answer := map[string]error{}
	for _, c := range changes {
		t, ok := a.topics[c.Name]
		if err := a.topicErr(AlterConfigs, c.Name); err != nil || !ok || call == ValidateConfigs {
			answer[c.Name] = err
			if !ok {
				answer[c.Name] = ErrUnknownTopic
			}
			continue
		}
		t.Config = maps.Clone(t.Config)
		if t.Config == nil {
			t.Config = map[string]string{}
		}
		for _, op := range c.Ops {
			if op.Delete {
				delete(t.Config, op.Name)
			} else {
				t.Config[op.Name] = a.Normalise(op.Name, op.Value)
			}
		}
		a.topics[c.Name] = t
		answer[c.Name] = nil
	}
	return answer, nil
}

// DeleteTopics implements the controller's Admin.
func (a *Admin) DeleteTopics(ctx context.Context, topics []kafka.TopicDeletion) (map[string]error, error) {
	var names []string
	for _, t := range topics {
		names = append(names, t.Name)
	}
	err := a.begin(ctx, DeleteTopics, names, &a.NextDeleteTopicsErr)
	defer a.mu.Unlock()
	if err != nil {
		return nil, err
	}
	answer := map[string]error{}
	for _, t := range topics {
		if err := a.topicErr(DeleteTopics, t.Name); err != nil {
			answer[t.Name] = err
			continue
		}
		switch there, ok := a.topics[t.Name]; {
		case t.ID != "" && there.ID != t.ID:
			answer[t.Name] = ErrUnknownTopicID
		case !ok:
			answer[t.Name] = ErrUnknownTopic
		default:
			delete(a.topics, t.Name)
			answer[t.Name] = nil
		}
	}
	return answer, nil
}
