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

// offsets are those that brokers have reported for their own logs. A broker reports none for a log that it
// does not have, or that is in an offline directory.
type offsets map[replica]int64

// logOffsets are those of the replicas that are being copied, may be deleted, or share a throttle with the copies.
type logOffsets struct {
	starts, ends offsets
	// previousEnds has the highest end offset of each partition in the previous reading.
	previousEnds map[observed.TopicPartition]int64
}

// readOffsets is called after the disks were read. A partition without a previous reading is read twice.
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

func (o offsets) furthest(into map[observed.TopicPartition]int64) {
	for r, end := range o {
		into[r.partition] = max(into[r.partition], end)
	}
}

// replicasToWatch are the partitions to ask for, by broker, of those brokers that have just answered.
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
