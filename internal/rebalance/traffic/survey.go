package traffic

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// storageEvery is how often the options of a topic are read. They seldom change, and Kafka logs each refusal.
const storageEvery = 15 * time.Minute

type topic struct {
	id      string
	storage observed.Value[observed.Storage]
	askedAt time.Time
}

type partition struct {
	meter
	name  observed.TopicPartition
	topic *topic
	// since is the first sample that it was known for.
	since moment
}

// compacted goes by how the log behaves if the topic's options cannot be read.
func (p *partition) compacted() bool {
	if storage, known := p.topic.storage.Get(); known {
		return storage.Compacted
	}
	return p.shrank
}

// surveyPartitions finds out which partitions there are, and whom to ask for each. That need not be done for each
// sample: a leader that has become a follower answers as well.
func (s *Sampler) surveyPartitions(ctx context.Context) error {
	registration, err := s.kafka.DescribeCluster(ctx)
	if err != nil {
		return err
	}
	shown, err := s.kafka.Partitions(ctx)
	if err != nil {
		return err
	}
	s.led = map[int32][]*partition{}
	for _, b := range registration.Brokers {
		if !b.Fenced {
			s.led[b.ID] = nil
		}
	}
	s.setPartitions(shown)
	s.surveyStorage(ctx)
	return nil
}

// setPartitions forgets the topics that were deleted, also if others have their names now.
func (s *Sampler) setPartitions(shown []observed.Partition) {
	topics, partitions := make(map[string]*topic, len(s.topics)), make(map[observed.TopicPartition]*partition, len(shown))
	replicas := map[int32]int{}
	for i := range shown {
		o := &shown[i]
		t := topics[o.Topic]
		if t == nil {
			if t = s.topics[o.Topic]; t == nil || t.id != o.TopicID {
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
			s.led[o.Leader] = append(s.led[o.Leader], p)
		}
		for _, broker := range o.Replicas {
			replicas[broker]++
		}
	}
	s.topics, s.partitions = topics, partitions
	s.pause = pause(s.window, len(shown), slices.Max(slices.AppendSeq([]int{0}, maps.Values(replicas))))
}

func (s *Sampler) surveyStorage(ctx context.Context) {
	now := s.clock.Now()
	var due []string
	for name, t := range s.topics {
		if now.Sub(t.askedAt) >= storageEvery {
			due = append(due, name)
		}
	}
	if len(due) == 0 {
		return
	}
	shown, err := s.kafka.Storage(ctx, due)
	if err != nil {
		return // they stay due, and are a blind spot meanwhile
	}
	for _, name := range due {
		s.topics[name].askedAt = now
		if storage, ok := shown[name]; ok {
			s.topics[name].storage = observed.Known(storage)
		}
	}
}

// surveyHidden tells topics that the user may not see from those that were just created or deleted.
func (s *Sampler) surveyHidden(ctx context.Context, samples map[int32]brokerSample) {
	var unlisted []string
	for _, sample := range samples {
		unlisted = append(unlisted, sample.unlisted...)
	}
	slices.Sort(unlisted)
	if unlisted = slices.Compact(unlisted); slices.Equal(unlisted, s.hidden) {
		return
	}
	if hidden, err := s.kafka.HiddenTopics(ctx, unlisted); err == nil {
		s.hidden = hidden
	}
}

// surveyGroups asks each broker for the groups that it coordinates.
func (s *Sampler) surveyGroups(ctx context.Context) {
	answers := observed.AskEach(slices.Sorted(maps.Keys(s.led)), func(broker int32) observed.Value[[]observed.Group] {
		if err := s.failed[broker]; err != nil {
			return observed.Unknown[[]observed.Group](err)
		}
		return observed.From(s.kafka.Groups(ctx, broker))
	})
	now := s.moment(s.last)
	s.withoutGroups = map[int32]error{}
	for broker, answer := range answers {
		groups, known := answer.Get()
		if !known {
			s.withoutGroups[broker] = answer.Err()
		}
		for _, shown := range groups {
			if s.groups[shown.Name] == nil {
				s.groups[shown.Name] = &group{readers: map[*partition]*reader{}}
			}
			s.groups[shown.Name].add(now, shown, s.partitions)
		}
	}
	// A group may be missing once, while it moves to another coordinator.
	before := s.moment(s.surveyed)
	for name, g := range s.groups {
		maps.DeleteFunc(g.readers, func(_ *partition, r *reader) bool { return now.since(r.seen) > s.window })
		if g.listed < before && (len(s.withoutGroups) == 0 || len(g.readers) == 0) {
			delete(s.groups, name)
		}
	}
}
