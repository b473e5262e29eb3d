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

	leader           int32
	replicas, inSync []int32
	// formerLeader led the partition until movedAt.
	formerLeader int32
	movedAt      timestamp
}

// compacted reports whether the topic is compacted. If its configs cannot be read, the topic counts as compacted if its log
// has shrunk although its start offset has not changed.
func (p *partition) compacted() bool {
	if storage, known := p.topic.storage.Get(); known {
		return storage.Compacted
	}
	return p.shrank
}

// refreshPartitions reads the partitions and their leaders. It is not called for every sample. An outdated leader does no
// harm in between, because a broker that has become a follower still reports the offsets and the size of its log.
func (s *Sampler) refreshPartitions(ctx context.Context) error {
	registration, err := s.kafka.DescribeCluster(ctx)
	if err != nil {
		return err
	}
	described, err := s.kafka.Partitions(ctx)
	if err != nil {
		return err
	}
	s.registration = registration.WithStopped(described)
	s.byLeader = map[int32][]*partition{}
	for _, b := range registration.Brokers {
		if !b.Fenced {
			s.byLeader[b.ID] = nil
		}
	}
	s.setPartitions(described)
	s.refreshTopicConfigs(ctx)
	s.refreshSelector(ctx)
	return nil
}

// setPartitions replaces the known partitions. It discards the samples of deleted topics, including topics that were
// recreated with the same name.
func (s *Sampler) setPartitions(described []observed.Partition) {
	topics := make(map[string]*topic, len(s.topics))
	partitions := make(map[observed.TopicPartition]*partition, len(described))
	replicas, now := map[int32]int{}, s.timestamp(s.clock.Now())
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
			p = &partition{name: o.Key(), topic: t, leader: o.Leader, replicas: o.Replicas}
		}
		if p.leader != o.Leader {
			p.formerLeader, p.movedAt = p.leader, now
		}
		s.watchFollowers(p, o, now)
		p.leader, p.replicas, p.inSync = o.Leader, o.Replicas, o.InSync
		partitions[p.name] = p
		if o.Leader >= 0 {
			s.byLeader[o.Leader] = append(s.byLeader[o.Leader], p)
		}
		for _, broker := range o.Replicas {
			replicas[broker]++
		}
	}
	maps.DeleteFunc(s.deletedTopics, func(_ string, at timestamp) bool { return now.since(at) > s.window })
	for name, p := range s.partitions {
		if topics[name.Topic] != p.topic && slices.Max(p.records[:]) > 0 {
			s.deletedTopics[name.Topic] = now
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

// refreshHiddenTopics updates the list of topics that the Kafka user may not describe. The candidates are the topics that
// are in the brokers' log directories but not in the metadata. Such a topic may also have just been created or deleted, so
// Kafka is asked which of them are really hidden.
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
