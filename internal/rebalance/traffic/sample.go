package traffic

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// brokerSample is what one broker answered.
type brokerSample struct {
	// logs has one entry for each partition in Sampler.byLeader, in the same order. The time of an entry is zero if the
	// broker did not report that log.
	logs []logState
	// unlistedTopics are topics that are in the broker's log directories, but not in the metadata.
	unlistedTopics []string
	// copySizes has the log sizes of the broker's followers that are new or catching up, which Sampler.copies lists.
	copySizes map[*partition]int64
	err       error
}

// readLogs reads the offsets and sizes of the partitions that a broker leads. It must not modify the Sampler, because
// it runs concurrently for all brokers.
func (s *Sampler) readLogs(ctx context.Context, broker int32) brokerSample {
	led := s.byLeader[broker]
	names := make([]observed.TopicPartition, len(led))
	for i, p := range led {
		names[i] = p.name
	}
	ends, err := s.kafka.EndOffsets(ctx, broker, names)
	if err != nil {
		return brokerSample{err: err}
	}
	at := s.clock.Now()
	dirs, err := s.kafka.Replicas(ctx, broker)
	if err != nil {
		return brokerSample{err: err}
	}
	logs := make([]logState, len(led))
	var changed []observed.TopicPartition
	for i, p := range led {
		end, answered := ends[p.name]
		log, dir := observed.FindReplica(dirs, p.name, false)
		if !answered || dir < 0 {
			continue
		}
		logs[i] = logState{at: at, broker: broker, startOffset: p.last.startOffset, endOffset: end, bytes: log.Bytes}
		if end != p.last.endOffset || log.Bytes != p.last.bytes {
			changed = append(changed, p.name)
		}
	}
	starts, err := s.kafka.StartOffsets(ctx, broker, changed)
	if err != nil {
		return brokerSample{err: err}
	}
	for i, p := range led {
		if start, answered := starts[p.name]; answered {
			logs[i].startOffset = start
		}
	}
	return brokerSample{logs: logs, unlistedTopics: s.unlistedTopics(dirs), copySizes: s.copySizes(broker, dirs)}
}

func (s *Sampler) unlistedTopics(dirs []observed.LogDir) (topics []string) {
	for _, dir := range dirs {
		for i, r := range dir.Held {
			if (i == 0 || dir.Held[i-1].Topic != r.Topic) && s.topics[r.Topic] == nil {
				topics = append(topics, r.Topic)
			}
		}
	}
	return topics
}

// sampleLogs calls readLogs for all running brokers concurrently. It fails if no broker answers.
func (s *Sampler) sampleLogs(ctx context.Context) (map[int32]brokerSample, error) {
	brokers := slices.Sorted(maps.Keys(s.byLeader))
	samples := observed.AskEach(brokers, func(broker int32) brokerSample { return s.readLogs(ctx, broker) })
	var first error
	for _, broker := range brokers {
		if samples[broker].err == nil {
			return samples, ctx.Err()
		}
		first = cmp.Or(first, samples[broker].err)
	}
	return samples, first
}
