package traffic

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// This file sends the requests for one sample of the logs: a reading of the start offset, end offset and size of each
// partition, taken from its leader. The Sampler computes traffic from the differences between samples.

// brokerSample is the part of a sample that comes from one broker.
type brokerSample struct {
	// logs has one entry for each partition that the broker leads, in the order of Sampler.partitionsByLeader[broker]. If the
	// broker did not report a log, the time of that entry is zero.
	logs []logState
	// unlistedTopics are topics that are in the broker's log directories, but not in the metadata.
	unlistedTopics []string
	// followerSizes has the log sizes of the broker's followers that are new or catching up. The growth of these logs
	// shows how much the followers fetch.
	followerSizes map[*partition]int64
	err           error
}

// readLogs reads the offsets and sizes of the partitions that a broker leads. It must not modify the Sampler, because
// it runs concurrently for all brokers.
func (s *Sampler) readLogs(ctx context.Context, broker int32) brokerSample {
	ledPartitions := s.partitionsByLeader[broker]
	names := make([]observed.TopicPartition, len(ledPartitions))
	for i, p := range ledPartitions {
		names[i] = p.name
	}
	ends, err := s.kafka.EndOffsets(ctx, broker, names)
	if err != nil {
		return brokerSample{err: err}
	}
	at := s.clock.Now()
	dirs, err := s.kafka.Replicas(ctx, broker) // The replicas are grouped by log directory.
	if err != nil {
		return brokerSample{err: err}
	}
	logs := make([]logState, len(ledPartitions))
	var changedLogs []observed.TopicPartition
	for i, p := range ledPartitions {
		end, answered := ends[p.name]
		const futureReplica = false // Ignore the unfinished copy of a move between log directories.
		log, dir := observed.FindReplica(dirs, p.name, futureReplica)
		if !answered || dir < 0 {
			continue
		}
		logs[i] = logState{at: at, broker: broker, startOffset: p.lastLogState.startOffset, endOffset: end, bytes: log.Bytes}
		if end != p.lastLogState.endOffset || log.Bytes != p.lastLogState.bytes {
			changedLogs = append(changedLogs, p.name)
		}
	}
	// Start offsets are read only for the logs that have changed. The other logs keep their previous start offset.
	starts, err := s.kafka.StartOffsets(ctx, broker, changedLogs)
	if err != nil {
		return brokerSample{err: err}
	}
	for i, p := range ledPartitions {
		if start, answered := starts[p.name]; answered {
			logs[i].startOffset = start
		}
	}
	return brokerSample{logs: logs, unlistedTopics: s.unlistedTopics(dirs), followerSizes: s.followerLogSizes(broker, dirs)}
}

func (s *Sampler) unlistedTopics(dirs []observed.LogDir) (topics []string) {
	for _, dir := range dirs {
		// Held lists the replicas in the directory, sorted by topic.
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
	brokers := slices.Sorted(maps.Keys(s.partitionsByLeader))
	samples := observed.MapConcurrently(brokers, func(broker int32) brokerSample { return s.readLogs(ctx, broker) })
	var firstErr error
	for _, broker := range brokers {
		if samples[broker].err == nil {
			return samples, ctx.Err()
		}
		firstErr = cmp.Or(firstErr, samples[broker].err)
	}
	return samples, firstErr
}
