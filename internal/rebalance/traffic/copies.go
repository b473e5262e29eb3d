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

// replicaCopy measures a follower that has not kept pace with its leader: one that is new, or was out of sync lately.
// Other followers fetch exactly what is written.
type replicaCopy struct {
	// size is negative until the broker has reported it.
	size int64
	// fetched has the growth of the log in each period, newest first.
	fetched [periods + 1]float32
	// inSyncUntil is when the watch of a replica that existed before began. behindAt is when it was last out of sync.
	inSyncUntil, behindAt timestamp
	// missedAt is the last time at which the growth could not be observed.
	missedAt timestamp
}

// watchFollowers gets the new state of a partition, while p has the previous one.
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
		case !reported && c.size < 0: // a broker that returns begins to fetch before it is asked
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
