package traffic

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// This file keeps the Sampler's view of the topics and partitions in step with Kafka's metadata.

// configRefreshInterval is how often topic configs and broker configs are read. They seldom change, and Kafka logs each denied
// request.
const configRefreshInterval = 15 * time.Minute

// topic is what the Sampler knows of a topic. storage has the topic configs that affect the size of its logs: compaction
// and compression.
type topic struct {
	id            string
	storage       observed.Value[observed.CompactionAndCompression]
	configsReadAt time.Time
}

// partition is what the Sampler knows of a partition. The embedded meter estimates how much producers write to it.
type partition struct {
	meter
	name  observed.TopicPartition
	topic *topic
	// firstSampledAt is the time of the first sample after the partition appeared in the metadata.
	firstSampledAt timestamp

	leader           int32
	replicas, inSync []int32
	// formerLeader led the partition until leaderChangedAt.
	formerLeader    int32
	leaderChangedAt timestamp
}

// isCompacted reports whether the topic is compacted. That normally comes from the topic's configs. If they cannot be read,
// the sign of compaction is a log that has shrunk while its start offset stayed the same.
func (p *partition) isCompacted() bool {
	if storage, known := p.topic.storage.Get(); known {
		return storage.Compacted
	}
	return p.hasShrunk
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
	// Kafka 3 does not list stopped brokers, so add the brokers that appear only in the partitions' assignments.
	s.registration = registration.WithStopped(described)
	s.partitionsByLeader = map[int32][]*partition{}
	for _, b := range registration.Brokers {
		if !b.Fenced {
			s.partitionsByLeader[b.ID] = nil
		}
	}
	s.setPartitions(described)
	s.refreshTopicConfigs(ctx)
	s.refreshRacksAndReplicaSelector(ctx)
	return nil
}

// setPartitions replaces the known partitions. It discards the samples of deleted topics, including topics that were
// recreated with the same name.
func (s *Sampler) setPartitions(described []observed.Partition) {
	topics := make(map[string]*topic, len(s.topics))
	partitions := make(map[observed.TopicPartition]*partition, len(described))
	replicaCounts, now := map[int32]int{}, s.timestamp(s.clock.Now())
	for i := range described {
		current := &described[i]
		t := topics[current.Topic]
		if t == nil {
			t = s.topics[current.Topic]
			if t == nil || t.id != current.TopicID {
				t = &topic{id: current.TopicID}
			}
			topics[current.Topic] = t
		}
		p := s.partitions[current.Key()]
		if p == nil || p.topic != t {
			p = &partition{name: current.Key(), topic: t, leader: current.Leader, replicas: current.Replicas}
		}
		if p.leader != current.Leader {
			p.formerLeader, p.leaderChangedAt = p.leader, now
		}
		s.watchFollowers(p, current, now)
		p.leader, p.replicas, p.inSync = current.Leader, current.Replicas, current.InSync
		partitions[p.name] = p
		if current.Leader >= 0 {
			s.partitionsByLeader[current.Leader] = append(s.partitionsByLeader[current.Leader], p)
		}
		for _, broker := range current.Replicas {
			replicaCounts[broker]++
		}
	}
	maps.DeleteFunc(s.deletedTopics, func(_ string, at timestamp) bool { return now.since(at) > s.window })
	for name, p := range s.partitions {
		if topics[name.Topic] != p.topic && slices.Max(p.recordCounts[:]) > 0 {
			s.deletedTopics[name.Topic] = now
		}
	}
	s.topics = topics
	s.partitions = partitions
	// Samples are taken in pairs, with a pause between two pairs. The pause grows with the size of the cluster.
	s.pause = pauseBetweenPairs(s.window, len(described), slices.Max(slices.AppendSeq([]int{0}, maps.Values(replicaCounts))))
}

func (s *Sampler) refreshTopicConfigs(ctx context.Context) {
	now := s.clock.Now()
	var dueTopics []string
	for name, t := range s.topics {
		if now.Sub(t.configsReadAt) >= configRefreshInterval {
			dueTopics = append(dueTopics, name)
		}
	}
	if len(dueTopics) == 0 {
		return
	}
	described, err := s.kafka.Storage(ctx, dueTopics)
	if err != nil {
		return // the next refresh tries again; until then, unknown configs are a blind spot
	}
	for _, name := range dueTopics {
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
