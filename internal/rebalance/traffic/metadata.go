package traffic

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// topicConfigInterval is how often the configs of a topic are read. They seldom change, and Kafka logs each denied
// request.
const topicConfigInterval = 15 * time.Minute

type topic struct {
	id            string
	storage       observed.Value[observed.Storage]
	configsReadAt time.Time
}

type partition struct {
	meter
	name  observed.TopicPartition
	topic *topic
	// firstSampledAt is the time of the first sample after the partition appeared in the metadata.
	firstSampledAt timestamp
}

// compacted reports whether the topic is compacted. If its configs cannot be read, that is inferred from a shrinking
// log.
func (p *partition) compacted() bool {
	if storage, known := p.topic.storage.Get(); known {
		return storage.Compacted
	}
	return p.shrank
}

// refreshPartitions reads the partitions and their leaders. Not every sample needs that, because a leader that has
// become a follower still reports its log.
func (s *Sampler) refreshPartitions(ctx context.Context) error {
	registration, err := s.kafka.DescribeCluster(ctx)
	if err != nil {
		return err
	}
	described, err := s.kafka.Partitions(ctx)
	if err != nil {
		return err
	}
	s.byLeader = map[int32][]*partition{}
	for _, b := range registration.Brokers {
		if !b.Fenced {
			s.byLeader[b.ID] = nil
		}
	}
	s.setPartitions(described)
	s.refreshTopicConfigs(ctx)
	return nil
}

// setPartitions replaces the known partitions. It discards the samples of deleted topics, including topics that were
// recreated with the same name.
func (s *Sampler) setPartitions(described []observed.Partition) {
	topics := make(map[string]*topic, len(s.topics))
	partitions := make(map[observed.TopicPartition]*partition, len(described))
	replicas := map[int32]int{}
	for i := range described {
		o := &described[i]
		t := topics[o.Topic]
		if t == nil {
			t = s.topics[o.Topic]
			if t == nil || t.id != o.TopicID {
				t = &topic{id: o.TopicID}
			}
			topics[o.Topic] = t
		}
		p := s.partitions[o.Key()]
		if p == nil || p.topic != t {
			p = &partition{name: o.Key(), topic: t}
		}
		partitions[p.name] = p
		if o.Leader >= 0 {
			s.byLeader[o.Leader] = append(s.byLeader[o.Leader], p)
		}
		for _, broker := range o.Replicas {
			replicas[broker]++
		}
	}
	s.topics = topics
	s.partitions = partitions
	s.pause = pauseBetweenPairs(s.window, len(described), slices.Max(slices.AppendSeq([]int{0}, maps.Values(replicas))))
}

func (s *Sampler) refreshTopicConfigs(ctx context.Context) {
	now := s.clock.Now()
	var due []string
	for name, t := range s.topics {
		if now.Sub(t.configsReadAt) >= topicConfigInterval {
			due = append(due, name)
		}
	}
	if len(due) == 0 {
		return
	}
	described, err := s.kafka.Storage(ctx, due)
	if err != nil {
		return // the next refresh tries again; until then, unknown configs are a blind spot
	}
	for _, name := range due {
		s.topics[name].configsReadAt = now
		if storage, ok := described[name]; ok {
			s.topics[name].storage = observed.Known(storage)
		}
	}
}

// refreshHiddenTopics distinguishes topics that the Kafka user may not describe from topics that were just created or
// deleted.
func (s *Sampler) refreshHiddenTopics(ctx context.Context, samples map[int32]brokerSample) {
	var unlisted []string
	for _, sample := range samples {
		unlisted = append(unlisted, sample.unlistedTopics...)
	}
	slices.Sort(unlisted)
	unlisted = slices.Compact(unlisted)
	if slices.Equal(unlisted, s.hiddenTopics) {
		return
	}
	if hidden, err := s.kafka.HiddenTopics(ctx, unlisted); err == nil {
		s.hiddenTopics = hidden
	}
}

// refreshGroups asks each broker for the groups that it coordinates.
func (s *Sampler) refreshGroups(ctx context.Context) {
	answers := observed.AskEach(slices.Sorted(maps.Keys(s.byLeader)), func(broker int32) observed.Value[[]observed.Group] {
		if err := s.logErrors[broker]; err != nil {
			return observed.Unknown[[]observed.Group](err)
		}
		return observed.From(s.kafka.Groups(ctx, broker))
	})
	now := s.timestamp(s.lastSampleAt)
	s.groupErrors = map[int32]error{}
	for broker, answer := range answers {
		groups, known := answer.Get()
		if !known {
			s.groupErrors[broker] = answer.Err()
		}
		for _, described := range groups {
			if s.groups[described.Name] == nil {
				s.groups[described.Name] = &group{partitions: map[*partition]*consumption{}}
			}
			s.groups[described.Name].add(now, described, s.partitions)
		}
	}
	// A group may be missing once, while it moves to another coordinator.
	before := s.timestamp(s.metadataReadAt)
	for name, g := range s.groups {
		maps.DeleteFunc(g.partitions, func(_ *partition, r *consumption) bool { return now.since(r.observedAt) > s.window })
		if g.listedAt < before && (len(s.groupErrors) == 0 || len(g.partitions) == 0) {
			delete(s.groups, name)
		}
	}
}
