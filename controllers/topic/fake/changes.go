package fake

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka"
)

// This file has the calls that change the topics of Admin, the fake Kafka cluster. They implement the topic controller's
// connection.Admin.

// CreateTopics implements the controller's Admin.
func (a *Admin) CreateTopics(ctx context.Context, topics []kafka.NewTopic) (map[string]kafka.CreatedTopic, error) {
	var names []string
	for _, t := range topics {
		names = append(names, t.Name)
	}
	err := a.lockAndRecordCall(ctx, CreateTopics, names, &a.NextCreateTopicsErr)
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
		answer[n.Name] = a.create(n)
	}
	return answer, nil
}

func (a *Admin) create(request kafka.NewTopic) kafka.CreatedTopic {
	t := Topic{Partitions: request.Partitions, Replicas: request.ReplicationFactor, Unwritten: true}
	if t.Partitions == -1 {
		t.Partitions = DefaultPartitions
	}
	if t.Replicas == -1 {
		t.Replicas = DefaultReplicas
	}
	var ops []kafka.ConfigOp
	for _, configName := range slices.Sorted(maps.Keys(request.Config)) {
		ops = append(ops, kafka.ConfigOp{Name: configName, Value: request.Config[configName]})
	}
	var configErr error
	t.Config, configErr = a.applyConfigOps(nil, ops)
	// The checks have the same order as in Kafka (createTopics in ReplicationControlManager), so that the same error wins.
	if err := cmp.Or(a.validateNewName(request.Name), configErr, a.validateSize(t)); err != nil {
		return kafka.CreatedTopic{Err: wrapTopicError("create", request.Name, err)}
	}
	t.ID = a.newID()
	a.topics[request.Name] = t
	entries := a.configEntries(t.Config, nil)
	for configName, e := range entries {
		e.Type = kafka.ConfigTypeUnknown // CreateTopicsResponse has no field for the type
		if e.Dynamic {
			e.Value = t.Config[configName] // unlike DescribeConfigs, CreateTopics returns a value exactly as it was sent
		}
		entries[configName] = e
	}
	return kafka.CreatedTopic{ID: t.ID, Partitions: t.Partitions, ReplicationFactor: t.Replicas}.WithEntries(entries)
}

func (a *Admin) validateSize(t Topic) error {
	switch {
	case t.Partitions < 1:
		return ErrInvalidPartitions
	case t.Replicas < 1 || int(t.Replicas) > a.Brokers:
		return ErrInvalidFactor
	}
	return nil
}

// CreatePartitions implements the controller's Admin.
func (a *Admin) CreatePartitions(ctx context.Context, growth []kafka.PartitionGrowth) (map[string]error, error) {
	return a.addPartitions(ctx, CreatePartitions, growth)
}

// ValidatePartitions implements the controller's Admin.
func (a *Admin) ValidatePartitions(ctx context.Context, growth []kafka.PartitionGrowth) (map[string]error, error) {
	return a.addPartitions(ctx, ValidatePartitions, growth)
}

// addPartitions answers the call CreatePartitions or ValidatePartitions. Only CreatePartitions changes the topics.
func (a *Admin) addPartitions(ctx context.Context, call string, growth []kafka.PartitionGrowth) (map[string]error, error) {
	var names []string
	for _, g := range growth {
		names = append(names, g.Name)
	}
	err := a.lockAndRecordCall(ctx, call, names, &a.NextCreatePartitionsErr)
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
			answer[g.Name] = wrapTopicError("add partitions to", g.Name, ErrUnknownTopic)
		case g.Total <= t.Partitions:
			answer[g.Name] = wrapTopicError("add partitions to", g.Name, ErrInvalidPartitions)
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
	return a.alterConfigs(ctx, AlterConfigs, changes)
}

// ValidateTopicConfigs implements the controller's Admin.
func (a *Admin) ValidateTopicConfigs(ctx context.Context, changes []kafka.TopicConfigChange) (map[string]error, error) {
	return a.alterConfigs(ctx, ValidateConfigs, changes)
}

// alterConfigs answers the call AlterConfigs or ValidateConfigs. Only AlterConfigs changes the topics.
func (a *Admin) alterConfigs(ctx context.Context, call string, changes []kafka.TopicConfigChange) (map[string]error, error) {
	var names []string
	for _, c := range changes {
		names = append(names, c.Name)
	}
	err := a.lockAndRecordCall(ctx, call, names, &a.NextAlterConfigsErr)
	defer a.mu.Unlock()
	if err != nil {
		return nil, err
	}
	answer, occurrences := map[string]error{}, map[string]int{}
	for _, name := range names {
		occurrences[name]++
	}
	for _, c := range changes {
		t, exists := a.topics[c.Name]
		config, err := a.applyConfigOps(t.Config, c.Ops)
		switch {
		case occurrences[c.Name] > 1:
			err = ErrInvalidRequest
		case err == nil && !exists:
			err = ErrUnknownTopic
		}
		answer[c.Name] = cmp.Or(a.topicErr(AlterConfigs, c.Name), wrapTopicError("alter the configuration of", c.Name, err))
		if answer[c.Name] == nil && call == AlterConfigs {
			t.Config = config
			a.topics[c.Name] = t
		}
	}
	return answer, nil
}

// DeleteTopics implements the controller's Admin.
func (a *Admin) DeleteTopics(ctx context.Context, topics []kafka.TopicDeletion) (map[string]error, error) {
	var names []string
	for _, t := range topics {
		names = append(names, t.Name)
	}
	err := a.lockAndRecordCall(ctx, DeleteTopics, names, &a.NextDeleteTopicsErr)
	defer a.mu.Unlock()
	if err != nil {
		return nil, err
	}
	answer := map[string]error{}
	for _, t := range topics {
		if _, repeated := answer[t.Name]; repeated {
			continue
		}
		if answer[t.Name] = a.topicErr(DeleteTopics, t.Name); answer[t.Name] == nil {
			answer[t.Name] = wrapTopicError("delete", t.Name, a.delete(t))
		}
	}
	return answer, nil
}

// delete deletes a topic by its ID if the request has an ID, and otherwise by its name, because the real client omits the name
// when it sends an ID.
func (a *Admin) delete(d kafka.TopicDeletion) error {
	if t, exists := a.topics[d.Name]; exists && (d.ID == "" || d.ID == t.ID) {
		delete(a.topics, d.Name)
		return nil
	}
	if d.ID == "" {
		return ErrUnknownTopic
	}
	for name, t := range a.topics {
		if t.ID == d.ID {
			delete(a.topics, name)
			return nil
		}
	}
	return ErrUnknownTopicID
}
