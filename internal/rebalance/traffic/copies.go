package traffic

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// This file measures the replication traffic of followers that are new or catching up. Such a follower does not fetch at the
// rate at which producers write, so its traffic is taken from the growth of its log on disk.

// followerKey identifies the replica of a partition on one broker.
type followerKey struct {
	partition *partition
	broker    int32
}

// followerMeter measures a follower that is new, or was recently out of sync. Other followers need no meter, because they
// fetch exactly what producers write.
type followerMeter struct {
	// size is the last reported size of the replica's log in bytes. It is negative until the broker has reported it.
	size int64
	// fetched has the growth of the log in each period, newest first. A period is one of the parts into which the window of
	// a measurement is divided.
	fetched [periodsPerWindow + 1]float32
	// firstOutOfSyncAt and lastOutOfSyncAt are when the replica was first and last seen out of sync. Before firstOutOfSyncAt,
	// the replica is assumed to have fetched what producers wrote. For a new replica, firstOutOfSyncAt is zero.
	firstOutOfSyncAt, lastOutOfSyncAt timestamp
	// growthUnobservedAt is the last time at which the growth could not be observed. The follower may then have fetched more
	// than was measured, which Sampler.Activity reports.
	growthUnobservedAt timestamp
}

// watchFollowers starts or continues to measure the followers of a partition that are new or out of sync. described is the
// state that was just read from Kafka, and p must still have the previous state.
func (s *Sampler) watchFollowers(p *partition, described *observed.Partition, now timestamp) {
	for _, broker := range described.Replicas {
		isNew := !slices.Contains(p.replicas, broker)
		if !isNew && (broker == described.Leader || slices.Contains(described.InSync, broker)) {
			continue
		}
		switch key := (followerKey{p, broker}); {
		case isNew:
			s.followerMeters[key] = &followerMeter{lastOutOfSyncAt: now}
		case s.followerMeters[key] == nil:
			s.followerMeters[key] = &followerMeter{size: -1, firstOutOfSyncAt: now, lastOutOfSyncAt: now}
		default:
			s.followerMeters[key].lastOutOfSyncAt = now
		}
	}
}

// followerLogSizes returns the log size of each follower on the broker that has a followerMeter.
func (s *Sampler) followerLogSizes(broker int32, dirs []observed.LogDir) map[*partition]int64 {
	sizes := map[*partition]int64{}
	for r := range s.followerMeters {
		if r.broker != broker {
			continue
		}
		const futureReplica = false // Ignore the unfinished copy of a move between log directories.
		if log, dir := observed.FindReplica(dirs, r.partition.name, futureReplica); dir >= 0 {
			sizes[r.partition] = log.Bytes
		}
	}
	return sizes
}

// recordFollowerGrowth adds the growth of each follower's log since the previous sample to its meter. It drops the meters
// of followers that have been in sync for clearly longer than the window.
func (s *Sampler) recordFollowerGrowth(samples map[int32]brokerSample) {
	now := s.timestamp(s.lastSampleAt)
	for r, c := range s.followerMeters {
		size, reported := samples[r.broker].followerSizes[r.partition]
		switch {
		case now.since(c.lastOutOfSyncAt) > s.window+s.window/4:
			delete(s.followerMeters, r)
		case !reported && c.size < 0:
			// A restarted broker may already be fetching before it reports a size, and those bytes are not counted.
			c.growthUnobservedAt = now
		case !reported:
		case size < c.size: // retention or truncation hides the growth
			c.size, c.growthUnobservedAt = size, now
		case c.size >= 0:
			c.fetched[0] += float32(size - c.size)
			fallthrough
		default:
			c.size = size
		}
	}
}

// rate returns the mean bytes per second that the replica has fetched in the window. bytesIn is the rate at which
// producers write to the partition.
func (c *followerMeter) rate(w windowSpan, bytesIn float64) float64 {
	return (sum(c.fetched[:w.periods]) + bytesIn*max(0, c.firstOutOfSyncAt.since(w.from).Seconds())) / w.seconds()
}

func sum(values []float32) (total float64) {
	for _, v := range values {
		total += float64(v)
	}
	return total
}
