package executor

import (
	"context"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// replica names one.
type replica struct {
	of     observed.TopicPartition
	broker int32
}

// offsets are those that brokers have reported for their own logs. A broker reports none for a log that it
// does not have, or that is in an offline directory.
type offsets map[replica]int64

// logs say how far the replicas reach that are being copied, may be deleted, or share a throttle with the
// copies.
type logs struct {
	starts, ends offsets
	// earlier is how far any replica of a partition reached in the reading before this one.
	earlier map[observed.TopicPartition]int64
}

// askLogs follows the reading of the disks. A partition that the last reading does not have is read twice.
func (e *Executor) askLogs(ctx context.Context, v *observation, now *brokerObservations) logs {
	out := logs{earlier: map[observed.TopicPartition]int64{}}
	if v.at.Sub(v.dirsAt) <= settle {
		v.logs.ends.furthest(out.earlier)
	}
	watched, first := e.watched(v, now), map[int32][]observed.TopicPartition{}
	for id, partitions := range watched {
		for _, of := range partitions {
			if _, known := out.earlier[of]; !known {
				first[id] = append(first[id], of)
			}
		}
	}
	askOffsets(ctx, first, e.kafka.EndOffsets).furthest(out.earlier)
	out.starts, out.ends = askOffsets(ctx, watched, e.kafka.StartOffsets), askOffsets(ctx, watched, e.kafka.EndOffsets)
	return out
}

func (o offsets) furthest(into map[observed.TopicPartition]int64) {
	for r, end := range o {
		into[r.of] = max(into[r.of], end)
	}
}

// watched are the partitions to ask for, by broker, of those brokers that have just answered.
func (e *Executor) watched(v *observation, now *brokerObservations) map[int32][]observed.TopicPartition {
	out, taken := map[int32][]observed.TopicPartition{}, map[replica]bool{}
	watch := func(of observed.TopicPartition, ids ...int32) {
		for _, id := range ids {
			if r := (replica{of, id}); now.dirs[id].Known() && !taken[r] {
				taken[r], out[id] = true, append(out[id], of)
			}
		}
	}
	for i := range e.proposal.Steps {
		s := &e.proposal.Steps[i]
		of := observed.TopicPartition{Topic: s.Topic, Partition: s.Partition}
		if p := observed.FindPartition(v.partitions, of); p != nil && (p.Reassigning() || len(p.Replicas) > len(s.To)) {
			watch(of, p.Replicas...)
		}
		for id := range s.LogDirs {
			dirs, _ := now.dirs[id].Get()
			if _, at := observed.FindReplica(dirs, of, true); at >= 0 {
				watch(of, id)
			}
		}
	}
	for _, other := range v.others {
		watch(other.partition.Key(), other.broker)
	}
	return out
}

// askOffsets asks brokers side by side. What is not answered is missing.
func askOffsets(ctx context.Context, asked map[int32][]observed.TopicPartition,
	ask func(context.Context, int32, []observed.TopicPartition) (map[observed.TopicPartition]int64, error),
) offsets {
	answers := observed.AskEach(slices.Collect(maps.Keys(asked)), func(id int32) map[observed.TopicPartition]int64 {
		answer, _ := ask(ctx, id, asked[id])
		return answer
	})
	out := offsets{}
	for id, answer := range answers {
		for of, offset := range answer {
			out[replica{of, id}] = offset
		}
	}
	return out
}
