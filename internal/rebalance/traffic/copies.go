package traffic

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// replica names a follower.
type replica struct {
	partition *partition
	broker    int32
}

// replicaCopy measures a follower that has not kept pace with its leader: one that is new, or was out of sync lately. Other
// followers need no measuring, because they fetch exactly what producers write.
type replicaCopy struct {
	// size is the last reported size of the replica's log in bytes. It is negative until the broker has reported it.
	size int64
	// fetched has the growth of the log in each period, newest first. A period is one of the parts into which the window of
	// a measurement is divided.
	fetched [periods + 1]float32
	// inSyncUntil is when an existing replica was first seen out of sync. Until then, it is assumed to have fetched what
	// was written. It is zero for a new replica. behindAt is when the replica was last seen out of sync.
	inSyncUntil, behindAt timestamp
	// missedAt is the last time at which the growth could not be observed.
	missedAt timestamp
}

// watchFollowers starts or continues to measure the followers of a partition that are new or out of sync. described is the
// state that was just read from Kafka, and p must still have the previous state.
func (s *Sampler) watchFollowers(p *partition, described *observed.Partition, now timestamp) {
	for _, broker := range described.Replicas {
		isNew := !slices.Contains(p.replicas, broker)
		if !isNew && (broker == described.Leader || slices.Contains(described.InSync, broker)) {
			continue
		}
		switch key := (replica{p, broker}); {
		case isNew:
			s.copies[key] = &replicaCopy{behindAt: now}
		case s.copies[key] == nil:
			s.copies[key] = &replicaCopy{size: -1, inSyncUntil: now, behindAt: now}
		default:
			s.copies[key].behindAt = now
		}
	}
}

func (s *Sampler) copySizes(broker int32, dirs []observed.LogDir) map[*partition]int64 {
	sizes := map[*partition]int64{}
	for r := range s.copies {
		if r.broker != broker {
			continue
		}
		if log, dir := observed.FindReplica(dirs, r.partition.name, false); dir >= 0 {
			sizes[r.partition] = log.Bytes
		}
	}
	return sizes
}

func (s *Sampler) addCopies(samples map[int32]brokerSample) {
	now := s.timestamp(s.lastSampleAt)
	for r, c := range s.copies {
		size, reported := samples[r.broker].copySizes[r.partition]
		switch {
		case now.since(c.behindAt) > s.window+s.window/4:
			delete(s.copies, r)
		case !reported && c.size < 0: // A restarted broker may already be fetching before it reports a size.
			c.missedAt = now
		case !reported:
		case size < c.size: // retention or truncation hides the growth
			c.size, c.missedAt = size, now
		case c.size >= 0:
			c.fetched[0] += float32(size - c.size)
			fallthrough
		default:
			c.size = size
		}
	}
}

// rate returns the mean bytes per second that the replica has fetched. written is the partition's bytes in.
func (c *replicaCopy) rate(w span, written float64) float64 {
	return (sum(c.fetched[:w.periods]) + written*max(0, c.inSyncUntil.since(w.from).Seconds())) / w.seconds()
}

func sum(values []float32) (total float64) {
	for _, v := range values {
		total += float64(v)
	}
	return total
}
