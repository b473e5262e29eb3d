package executor

import (
	"context"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// replica identifies the replica of a partition on a broker.
type replica struct {
	partition observed.TopicPartition
	broker    int32
}

// offsets has a log offset for each replica, as reported by the replica's own broker. A broker reports no offset for a log
// that it does not have, or that is in an offline directory.
type offsets map[replica]int64

// logOffsets has the start and end offsets of the replicas that replicasToWatch selects.
type logOffsets struct {
	starts, ends offsets
	// previousEnds has the highest end offset of each partition in the previous reading.
	previousEnds map[observed.TopicPartition]int64
}

// readOffsets reads the offsets of the replicas that replicasToWatch selects. fresh has the log directories that were just
// read, while v still has the previous reading.
// A replica counts as caught up if it has reached the end offset that its partition had a little earlier. That earlier offset
// normally comes from the previous poll of the brokers. If that poll is too old or did not cover the partition, the end offsets
// are read twice in a row, and the first result serves as the earlier offset.
func (e *Executor) readOffsets(ctx context.Context, v *observation, fresh *brokerObservations) logOffsets {
	out := logOffsets{previousEnds: map[observed.TopicPartition]int64{}}
	if v.at.Sub(v.polledAt) <= maxMetadataLag {
		v.logs.ends.mergeHighestInto(out.previousEnds)
	}
	watched := e.replicasToWatch(v, fresh)
	withoutPreviousEnd := map[int32][]observed.TopicPartition{}
	for id, partitions := range watched {
		for _, tp := range partitions {
			if _, known := out.previousEnds[tp]; !known {
				withoutPreviousEnd[id] = append(withoutPreviousEnd[id], tp)
			}
		}
	}
	listOffsets(ctx, withoutPreviousEnd, e.kafka.EndOffsets).mergeHighestInto(out.previousEnds)
	out.starts = listOffsets(ctx, watched, e.kafka.StartOffsets)
	out.ends = listOffsets(ctx, watched, e.kafka.EndOffsets)
	return out
}

// mergeHighestInto updates a map of the highest known offset of each partition with the offsets in o.
func (o offsets) mergeHighestInto(highest map[observed.TopicPartition]int64) {
	for r, end := range o {
		highest[r.partition] = max(highest[r.partition], end)
	}
}

// replicasToWatch returns, by broker, the partitions whose offsets are needed. It leaves out brokers that did not report
// their log directories. Offsets are needed for:
//
//   - partitions of the proposal that are being reassigned, or have more replicas than planned;
//   - replicas that are moving between log directories;
//   - replicas that somebody else has throttled, because their traffic counts against the same throttle rate.
func (e *Executor) replicasToWatch(v *observation, fresh *brokerObservations) map[int32][]observed.TopicPartition {
	out := map[int32][]observed.TopicPartition{}
	isWatched := map[replica]bool{}
	watch := func(tp observed.TopicPartition, ids ...int32) {
		for _, id := range ids {
			if r := (replica{tp, id}); fresh.dirs[id].Known() && !isWatched[r] {
				isWatched[r] = true
				out[id] = append(out[id], tp)
			}
		}
	}
	for i := range e.proposal.Steps {
		s := &e.proposal.Steps[i]
		tp := observed.TopicPartition{Topic: s.Topic, Partition: s.Partition}
		if p := observed.FindPartition(v.partitions, tp); p != nil && (p.Reassigning() || len(p.Replicas) > len(s.To)) {
			watch(tp, p.Replicas...)
		}
		for id := range s.LogDirs {
			dirs, _ := fresh.dirs[id].Get()
			if _, dirIndex := observed.FindReplica(dirs, tp, futureLog); dirIndex >= 0 {
				watch(tp, id)
			}
		}
	}
	for _, other := range v.foreignThrottledReplicas {
		watch(other.partition.Key(), other.broker)
	}
	return out
}

// listOffsets asks the brokers concurrently. Brokers that do not answer are left out.
func listOffsets(ctx context.Context, partitionsByBroker map[int32][]observed.TopicPartition,
	readFromBroker func(context.Context, int32, []observed.TopicPartition) (map[observed.TopicPartition]int64, error),
) offsets {
	answers := observed.MapConcurrently(slices.Collect(maps.Keys(partitionsByBroker)), func(id int32) map[observed.TopicPartition]int64 {
		answer, _ := readFromBroker(ctx, id, partitionsByBroker[id])
		return answer
	})
	out := offsets{}
	for id, answer := range answers {
		for tp, offset := range answer {
			out[replica{tp, id}] = offset
		}
	}
	return out
}
