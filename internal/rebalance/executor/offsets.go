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

// readOffsets reads the offsets of the watched replicas. now has the log directories that were just read, and v still has the
// previous reading. To tell whether a replica keeps up, its end offset is compared with an earlier one, so a partition
// without a recent previous reading is read twice.
func (e *Executor) readOffsets(ctx context.Context, v *observation, now *brokerObservations) logOffsets {
	out := logOffsets{previousEnds: map[observed.TopicPartition]int64{}}
	if v.at.Sub(v.dirsAt) <= maxMetadataLag {
		v.logs.ends.furthest(out.previousEnds)
	}
	watched := e.replicasToWatch(v, now)
	first := map[int32][]observed.TopicPartition{}
	for id, partitions := range watched {
		for _, tp := range partitions {
			if _, known := out.previousEnds[tp]; !known {
				first[id] = append(first[id], tp)
			}
		}
	}
	listOffsets(ctx, first, e.kafka.EndOffsets).furthest(out.previousEnds)
	out.starts = listOffsets(ctx, watched, e.kafka.StartOffsets)
	out.ends = listOffsets(ctx, watched, e.kafka.EndOffsets)
	return out
}

// furthest raises the value of each partition in into to the highest offset of the partition's replicas.
func (o offsets) furthest(into map[observed.TopicPartition]int64) {
	for r, end := range o {
		into[r.partition] = max(into[r.partition], end)
	}
}

// replicasToWatch returns, by broker, the partitions whose offsets are needed. It leaves out brokers that did not report
// their log directories. Offsets are needed for:
//
//   - partitions of the proposal that are being reassigned, or have more replicas than planned;
//   - replicas that are moving between log directories;
//   - replicas that somebody else has throttled, because their traffic counts against the same throttle rate.
func (e *Executor) replicasToWatch(v *observation, now *brokerObservations) map[int32][]observed.TopicPartition {
	out := map[int32][]observed.TopicPartition{}
	taken := map[replica]bool{}
	watch := func(tp observed.TopicPartition, ids ...int32) {
		for _, id := range ids {
			if r := (replica{tp, id}); now.dirs[id].Known() && !taken[r] {
				taken[r] = true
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
			dirs, _ := now.dirs[id].Get()
			if _, at := observed.FindReplica(dirs, tp, true); at >= 0 {
				watch(tp, id)
			}
		}
	}
	for _, other := range v.foreignThrottled {
		watch(other.partition.Key(), other.broker)
	}
	return out
}

// listOffsets asks the brokers concurrently. Those that do not answer are left out.
func listOffsets(ctx context.Context, asked map[int32][]observed.TopicPartition,
	ask func(context.Context, int32, []observed.TopicPartition) (map[observed.TopicPartition]int64, error),
) offsets {
	answers := observed.AskEach(slices.Collect(maps.Keys(asked)), func(id int32) map[observed.TopicPartition]int64 {
		answer, _ := ask(ctx, id, asked[id])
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
