package executor

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

const (
	// maxControllerLag is how far behind a controller may be. It fetches at least every half a second, and starts an
	// election after two seconds without an answer (controller.quorum.fetch.timeout.ms).
	maxControllerLag = 2 * time.Second
	// lagResampleInterval is how often the sample of partitions is replaced.
	lagResampleInterval = 5 * time.Minute
)

// lagProbe is a partition that is not being reassigned. Its follower's lag stands for all replication from this leader
// to this follower.
type lagProbe struct {
	partition        observed.TopicPartition
	leader, follower int32
}

// lag has the end offsets of the probes, and the state of the quorum, at one time.
type lag struct {
	at time.Time
	// probes are kept from chosenAt for lagResampleInterval.
	probes   []lagProbe
	chosenAt time.Time
	ends     offsets
	quorum   observed.Quorum
}

// pressure is what lag means for the rate.
type pressure int

const (
	keepingUp pressure = iota
	recovering
	fallingBehind
)

// pressureSince compares two observations, and returns the probe that falls behind, if any. A follower falls behind if
// it still lacks records that its leader had at the previous observation. The ISR would show that only after
// replica.lag.time.max.ms.
func (l *lag) pressureSince(before *lag, now *observation) (pressure, lagProbe) {
	out := keepingUp
	for _, p := range l.probes {
		leader, leaderKnown := l.ends[replica{p.partition, p.leader}]
		follower, followerKnown := l.ends[replica{p.partition, p.follower}]
		oldLeader, oldKnown := before.ends[replica{p.partition, p.leader}]
		if !leaderKnown || !followerKnown || !oldKnown || follower >= oldLeader {
			continue
		}
		old, known := before.ends[replica{p.partition, p.follower}]
		switch {
		// It has stopped fetching (AbstractFetcherThread.markPartitionFailed): a lower rate does not help it.
		case known && follower == old && !now.inSync(p.partition, p.follower):
		case known && leader-follower < oldLeader-old:
			out = recovering
		default:
			return fallingBehind, p
		}
	}
	return out, lagProbe{}
}

func (v *observation) inSync(tp observed.TopicPartition, broker int32) bool {
	p := observed.FindPartition(v.partitions, tp)
	return p != nil && slices.Contains(p.InSync, broker)
}

// controllersLag reports whether a controller is behind that shares its node with a broker.
func (l *lag) controllersLag(brokers map[int32]*broker) bool {
	i := slices.IndexFunc(l.quorum.Voters, func(v observed.Voter) bool { return v.ID == l.quorum.Leader })
	if i < 0 {
		return false
	}
	newest := l.quorum.Voters[i].LastCaughtUp
	return slices.ContainsFunc(l.quorum.Voters, func(v observed.Voter) bool {
		b := brokers[v.ID]
		return b != nil && !b.Fenced && !v.LastCaughtUp.IsZero() && newest.Sub(v.LastCaughtUp) > maxControllerLag
	})
}

// chooseLagProbes returns the largest partition for each pair of leader and follower, because it probably gets the
// most writes.
func chooseLagProbes(partitions []observed.Partition, dirs map[int32]observed.Value[[]observed.LogDir]) []lagProbe {
	type link struct{ leader, follower int32 }
	best := map[link]lagProbe{}
	sizes := map[link]int64{}
	for i := range partitions {
		p := &partitions[i]
		if p.Leader < 0 || p.Reassigning() {
			continue
		}
		tp := p.Key()
		held, _ := dirs[p.Leader].Get()
		replica, at := observed.FindReplica(held, tp, false)
		if at < 0 {
			continue
		}
		for _, id := range p.Replicas {
			l := link{p.Leader, id}
			if _, taken := best[l]; id != p.Leader && (!taken || replica.Bytes > sizes[l]) {
				best[l] = lagProbe{partition: tp, leader: p.Leader, follower: id}
				sizes[l] = replica.Bytes
			}
		}
	}
	out := make([]lagProbe, 0, len(best))
	for _, p := range best {
		out = append(out, p)
	}
	slices.SortFunc(out, func(a, b lagProbe) int {
		return cmp.Or(cmp.Compare(a.leader, b.leader), cmp.Compare(a.follower, b.follower))
	})
	return out
}
