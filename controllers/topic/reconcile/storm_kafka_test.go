package reconcile_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Topic configs that have a special role in the storm.
const (
	// stormHidden is a config that some services accept and then drop, as Redpanda does.
	stormHidden = "min.insync.replicas"
	// stormNormalised is raised to stormLeastSegmentMs by a service that normalises.
	stormNormalised     = "segment.ms"
	stormLeastSegmentMs = "600000"
	// stormFrozen cannot be altered on a service that refuses, as on MSK Serverless.
	stormFrozen   = "segment.bytes"
	stormThrottle = "leader.replication.throttled.replicas"
)

var stormTiered = []string{"remote.storage.enable", "redpanda.remote.write"}

// stormValues are the valid values of the configs.
var stormValues = map[string][]string{
	"cleanup.policy":    {"compact", "delete"},
	"retention.ms":      {"1000", "604800000", "2592000000"}, // the second is the default
	"max.message.bytes": {"100000", "2000000"},
	stormHidden:         {"1", "2"},
	stormNormalised:     {"1000", "3600000"},
	stormFrozen:         {"10000000", "20000000"},
	stormTiered[0]:      {"true"},
	stormTiered[1]:      {"true"},
}

// stormMistakes are refused by every Kafka.
var stormMistakes = map[string]string{"cleanup.policy": "compat", "max.message.bytes": "-5", "retention.millis": "1000"}

// stormService is how a Kafka differs from Apache's.
type stormService struct {
	// adds are configs that every new topic gets.
	adds                                                      map[string]string
	hides, normalises, refuses, lacksRequest, listsNoReplicas bool
}

// stormKafka is the fake Kafka with the quirks of a hosted service, behind an unreliable network. It reports each write to the
// oracle.
type stormKafka struct {
	// Admin has the true state of the topics, and broker has the possibly stale state that is described.
	*fake.Admin
	broker *fake.Admin
	stormService
	storm *storm

	// lag is how long the broker takes to learn of a change, and unseen are the changes until then.
	lag    time.Duration
	unseen []stormTopicChange
	// downUntil is the end of an outage.
	downUntil time.Time
	// meddling is how many more of Sluice's config writes another client reverts immediately.
	meddling int
	// described has the topics as they were last described to Sluice, with the configs set on them.
	described map[string]fake.Topic
}

type stormTopicChange struct {
	at     time.Time
	name   string
	topic  fake.Topic
	exists bool
}

func newStormKafka(s *storm) *stormKafka {
	k := &stormKafka{Admin: s.env.kafka, broker: fake.NewAdmin(), storm: s, described: map[string]fake.Topic{}}
	if s.oneIn(2) {
		return k
	}
	if s.oneIn(2) {
		option := stormPick(s, stormFrozen, stormFrozen, stormTiered[0], stormTiered[1])
		k.adds = map[string]string{option: stormValues[option][0]}
		s.happened("service adds", "%v", k.adds)
	}
	k.hides = s.happenedIf(s.oneIn(3), "service hides")
	k.HidesDefaults = s.happenedIf(s.oneIn(3), "service hides defaults")
	k.broker.HidesDefaults = k.HidesDefaults
	k.normalises = s.happenedIf(s.oneIn(2), "service normalises")
	k.refuses = s.happenedIf(s.oneIn(2), "service refuses")
	k.lacksRequest = s.happenedIf(s.oneIn(6), "service lacks the request")
	k.listsNoReplicas = s.happenedIf(s.oneIn(8), "service lists no replicas")
	return k
}

func (k *stormKafka) calm() { k.lag, k.meddling, k.downUntil = 0, 0, time.Time{} }

// stored returns what the service makes of a value; empty if it drops the config.
func (v stormService) stored(option, value string) string {
	switch {
	case v.hides && option == stormHidden:
		return ""
	case v.normalises && option == stormNormalised && value == "1000":
		return stormLeastSegmentMs
	}
	return value
}

// unalterable reports whether the service lets no client change a config of an existing topic.
func (v stormService) unalterable(option string) bool {
	return v.lacksRequest || v.refuses && option == stormFrozen
}

// atCreation returns the configs that a new topic gets.
func (v stormService) atCreation(asked map[string]string) map[string]string {
	options := map[string]string{}
	maps.Copy(options, v.adds)
	for option, value := range asked {
		if value = v.stored(option, value); value != "" {
			options[option] = value
		}
	}
	return options
}

// changed must follow every change of a topic.
func (k *stormKafka) changed(name string) {
	topic, exists := k.Topics()[name]
	k.unseen = append(k.unseen, stormTopicChange{k.storm.env.clock.Now(), name, topic, exists})
	k.storm.note("      Kafka has %s: %s %d partitions, %d replicas, %v", name, topic.ID, topic.Partitions, topic.Replicas, topic.Config)
	k.storm.oracle.topicChanged(topic.ID, name)
}

// set changes a config as somebody else; an empty value removes it.
func (k *stormKafka) set(name, option, value string) {
	topic := k.Topics()[name]
	options := map[string]string{}
	maps.Copy(options, topic.Config)
	if options[option] = k.stored(option, value); options[option] == "" {
		delete(options, option)
	}
	topic.Config = options
	k.SetTopic(name, topic)
	k.changed(name)
}

// configs returns what a broker shows of the configs of a topic.
func (k *stormKafka) options(broker *fake.Admin, name string, asked ...string) kafka.TopicConfig {
	configs, err := broker.DescribeTopicConfigs(context.Background(), []string{name}, asked...)
	if err != nil {
		return kafka.TopicConfig{Err: err}
	}
	if k.hides {
		delete(configs[name].Entries, stormHidden)
	}
	return configs[name]
}

// catchUp lets the broker learn of the changes that are old enough.
func (k *stormKafka) catchUp(name string) {
	for len(k.unseen) > 0 && k.storm.env.clock.Since(k.unseen[0].at) >= k.lag {
		if c := k.unseen[0]; c.exists {
			k.broker.SetTopic(c.name, c.topic)
		} else {
			k.broker.RemoveTopic(c.name)
		}
		k.unseen = k.unseen[1:]
	}
	if slices.ContainsFunc(k.unseen, func(c stormTopicChange) bool { return c.name == name }) {
		k.storm.happened("outdated description", "%s", name)
	}
}

// send returns the error of a call that does not reach Kafka. Others may act just before it.
func (k *stormKafka) send(call string) error {
	s := k.storm
	if !s.dead && s.chance(s.rough/2) {
		s.happened("change during a batch", "before %s", call)
		s.users.actAtOnce()
	}
	switch {
	case s.dead:
		return context.Canceled
	case s.chance(s.rough / 8):
		s.happened("killed in a batch", "before %s", call)
		s.dead = true
		return context.Canceled
	case s.env.clock.Now().Before(k.downUntil):
		return fmt.Errorf("%w: %w", kafka.ErrUnreachable, fake.ErrOutage)
	case k.lacksRequest && (call == fake.AlterConfigs || call == fake.ValidateConfigs):
		return fmt.Errorf("%s: %w", call, kafka.ErrUnsupportedVersion)
	}
	return nil
}

// stormCall makes a call for some topics. do answers for one of them, and failed wraps an error.
func stormCall[Item, Answer any](k *stormKafka, call string, items []Item, nameOf func(Item) string,
	failed func(error) Answer, do func(Item) Answer,
) (map[string]Answer, error) {
	if err := k.send(call); err != nil {
		return nil, err
	}
	s, answers := k.storm, map[string]Answer{}
	for _, item := range items {
		name := nameOf(item)
		if s.chance(s.rough / 2) {
			s.happened("passing error", "%s %s", call, name)
			answers[name] = failed(stormPick(s, fake.ErrTimedOut, fake.Throttled(5*time.Second)))
			continue
		}
		answers[name] = do(item)
		if s.chance(s.rough / 4) {
			s.happened("lost answer of Kafka", "%s %s", call, name)
			answers[name] = failed(fake.ErrTimedOut)
		}
	}
	switch {
	case s.chance(s.rough / 8):
		s.happened("killed in a batch", "after %s", call)
		s.dead = true
		return nil, context.Canceled
	case s.chance(s.rough / 4):
		s.happened("lost answer of Kafka", "%s", call)
		return nil, stormPick(s, kafka.ErrTimeout, kafka.ErrUnreachable)
	}
	return answers, nil
}

func stormSame[T any](v T) T { return v }

// DescribeTopics implements connection.Admin.
func (k *stormKafka) DescribeTopics(ctx context.Context, names []string) (map[string]kafka.TopicDescription, error) {
	failed := func(err error) kafka.TopicDescription { return kafka.TopicDescription{Err: err} }
	return stormCall(k, fake.DescribeTopics, names, stormSame, failed, func(name string) kafka.TopicDescription {
		k.catchUp(name)
		topic := k.broker.Topics()[name]
		k.described[name] = fake.Topic{ID: topic.ID, Partitions: topic.Partitions, Replicas: topic.Replicas}
		answers, err := k.broker.DescribeTopics(ctx, []string{name})
		if err != nil {
			return failed(err)
		}
		for i := 0; k.listsNoReplicas && i < len(answers[name].Partitions); i++ {
			answers[name].Partitions[i].Replicas = nil
		}
		return answers[name]
	})
}

// DescribeTopicConfigs implements connection.Admin.
func (k *stormKafka) DescribeTopicConfigs(_ context.Context, names []string, options ...string) (map[string]kafka.TopicConfig, error) {
	failed := func(err error) kafka.TopicConfig { return kafka.TopicConfig{Err: err} }
	return stormCall(k, fake.DescribeConfigs, names, stormSame, failed, func(name string) kafka.TopicConfig {
		k.catchUp(name)
		answer, topic := k.options(k.broker, name, options...), k.described[name]
		topic.Config = map[string]string{}
		for option, e := range answer.Entries {
			if e.Dynamic {
				topic.Config[option] = e.Value
			}
		}
		k.described[name] = topic
		return answer
	})
}

// Written implements connection.Admin.
func (k *stormKafka) Written(ctx context.Context, topics map[string]int32) (map[string]observed.Value[bool], error) {
	if err := k.send(fake.Written); err != nil {
		return nil, err
	}
	return k.Admin.Written(ctx, topics)
}

// CreateTopics implements connection.Admin.
func (k *stormKafka) CreateTopics(ctx context.Context, topics []kafka.NewTopic) (map[string]kafka.CreatedTopic, error) {
	failed := func(err error) kafka.CreatedTopic { return kafka.CreatedTopic{Err: err} }
	return stormCall(k, fake.CreateTopics, topics, func(t kafka.NewTopic) string { return t.Name }, failed, func(t kafka.NewTopic) kafka.CreatedTopic {
		k.storm.oracle.creating(t.Name)
		if _, exists := k.Topics()[t.Name]; exists {
			return failed(fake.ErrTopicExists)
		}
		for option, value := range t.Config {
			if stormMistakes[option] == value {
				return failed(fake.ErrInvalidConfig)
			}
		}
		// The fake would check the configs against each other. A storm combines them freely.
		options := k.atCreation(t.Config)
		t.Config = nil
		answers, err := k.Admin.CreateTopics(ctx, []kafka.NewTopic{t})
		if err != nil {
			return failed(err)
		}
		created := answers[t.Name]
		if created.Err == nil {
			k.storm.happened("Sluice creates", "%s", t.Name)
			topic := k.Topics()[t.Name]
			topic.Config = options
			k.SetTopic(t.Name, topic)
			k.changed(t.Name)
			k.storm.oracle.created(t.Name, created.ID)
			created = created.WithEntries(k.options(k.Admin, t.Name).Entries)
		}
		return created
	})
}

func stormGrown(g kafka.PartitionGrowth) string { return g.Name }

// ValidatePartitions implements connection.Admin.
func (k *stormKafka) ValidatePartitions(ctx context.Context, growth []kafka.PartitionGrowth) (map[string]error, error) {
	return stormCall(k, fake.ValidatePartitions, growth, stormGrown, stormSame, func(g kafka.PartitionGrowth) error {
		return stormOnly(k.Admin.ValidatePartitions(ctx, []kafka.PartitionGrowth{g}))
	})
}

// CreatePartitions implements connection.Admin.
func (k *stormKafka) CreatePartitions(ctx context.Context, growth []kafka.PartitionGrowth) (map[string]error, error) {
	return stormCall(k, fake.CreatePartitions, growth, stormGrown, stormSame, func(g kafka.PartitionGrowth) error {
		k.storm.happened("Sluice grows", "%s to %d", g.Name, g.Total)
		k.storm.oracle.growing(g)
		defer k.changed(g.Name)
		return stormOnly(k.Admin.CreatePartitions(ctx, []kafka.PartitionGrowth{g}))
	})
}

func stormConfigured(c kafka.TopicConfigChange) string { return c.Name }

// ValidateTopicConfigs implements connection.Admin.
func (k *stormKafka) ValidateTopicConfigs(_ context.Context, changes []kafka.TopicConfigChange) (map[string]error, error) {
	return stormCall(k, fake.ValidateConfigs, changes, stormConfigured, stormSame, k.validate)
}

func (k *stormKafka) validate(c kafka.TopicConfigChange) error {
	if _, exists := k.Topics()[c.Name]; !exists {
		return fake.ErrUnknownTopic
	}
	for _, op := range c.Ops {
		if k.unalterable(op.Name) || !op.Delete && stormMistakes[op.Name] == op.Value {
			k.storm.count("Kafka refuses an option")
			return fake.ErrInvalidConfig
		}
	}
	return nil
}

// AlterTopicConfigs implements connection.Admin.
func (k *stormKafka) AlterTopicConfigs(_ context.Context, changes []kafka.TopicConfigChange) (map[string]error, error) {
	return stormCall(k, fake.AlterConfigs, changes, stormConfigured, stormSame, func(c kafka.TopicConfigChange) error {
		refusal, before := k.validate(c), k.Topics()[c.Name].Config
		if refusal == nil || k.storm.rough > 0 {
			k.storm.note("    Sluice alters %s: %+v, error %v", c.Name, c.Ops, refusal)
		}
		k.storm.oracle.altering(c, refusal == nil)
		if refusal != nil {
			return refusal
		}
		for _, op := range c.Ops {
			if op.Delete {
				op.Value = ""
			}
			k.set(c.Name, op.Name, op.Value)
		}
		if option := c.Ops[0].Name; k.meddling > 0 {
			k.meddling--
			k.storm.happened("outside option after a write", "%s %s=%s", c.Name, option, before[option])
			k.set(c.Name, option, before[option])
		}
		return nil
	})
}

// DeleteTopics implements connection.Admin.
func (k *stormKafka) DeleteTopics(ctx context.Context, topics []kafka.TopicDeletion) (map[string]error, error) {
	return stormCall(k, fake.DeleteTopics, topics, func(t kafka.TopicDeletion) string { return t.Name }, stormSame, func(t kafka.TopicDeletion) error {
		topic := k.Topics()[t.Name]
		if err := stormOnly(k.Admin.DeleteTopics(ctx, []kafka.TopicDeletion{t})); err != nil {
			return err
		}
		k.storm.happened("Sluice deletes", "%s", t.Name)
		k.storm.oracle.deleted(t.Name, topic)
		k.changed(t.Name)
		return nil
	})
}

// stormOnly returns the answer to a call for one topic.
func stormOnly(answers map[string]error, err error) error {
	for _, answer := range answers {
		return answer
	}
	return err
}
