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
	// readings are in the order of the partitions that it leads. One that is missing has no time.
	readings []reading
	// unlisted are topics that it has logs of, but that are not among the partitions.
	unlisted []string
	err      error
}

// readLogs asks a broker for the logs that it leads. It changes nothing, as brokers are asked side by side.
func (s *Sampler) readLogs(ctx context.Context, broker int32) brokerSample {
	led := s.led[broker]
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
	readings := make([]reading, len(led))
	var changed []observed.TopicPartition
	for i, p := range led {
		end, answered := ends[p.name]
		log, dir := observed.FindReplica(dirs, p.name, false)
		if !answered || dir < 0 {
			continue
		}
		readings[i] = reading{at: at, broker: broker, start: p.last.start, end: end, bytes: log.Bytes}
		if end != p.last.end || log.Bytes != p.last.bytes {
			changed = append(changed, p.name)
		}
	}
	starts, err := s.kafka.StartOffsets(ctx, broker, changed)
	if err != nil {
		return brokerSample{err: err}
	}
	for i, p := range led {
		if start, answered := starts[p.name]; answered {
			readings[i].start = start
		}
	}
	return brokerSample{readings: readings, unlisted: s.unlisted(dirs)}
}

func (s *Sampler) unlisted(dirs []observed.LogDir) (topics []string) {
	for _, dir := range dirs {
		for i, r := range dir.Held {
			if (i == 0 || dir.Held[i-1].Topic != r.Topic) && s.topics[r.Topic] == nil {
				topics = append(topics, r.Topic)
			}
		}
	}
	return topics
}

// sampleLogs asks all brokers, and fails if none answers.
func (s *Sampler) sampleLogs(ctx context.Context) (map[int32]brokerSample, error) {
	brokers := slices.Sorted(maps.Keys(s.led))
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
