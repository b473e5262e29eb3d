package executor

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

const (
	// controllerLag is how far behind a controller may be: it fetches at least every half a
	// second, and loses its place after two (controller.quorum.fetch.timeout.ms).
	controllerLag = 2 * time.Second
	// resample is how often the sample of partitions is replaced.
	resample = 5 * time.Minute
)

// pair is a partition that is not being moved: how far a follower is with it stands for
// all that it copies from this leader.
type pair struct {
	of               observed.TopicPartition
	leader, follower int32
}

// lag is what was observed of pairs at one time.
type lag struct {
	at time.Time
	// pairs were chosen at a time.
	pairs  []pair
	chosen time.Time
	ends   offsets
	quorum observed.Quorum
}

// pressure is what lag means for the rate.
type pressure int

const (
	fine pressure = iota
	recovering
	suffering
)

// pressureSince compares two observations. The in-sync lists show a replica that falls behind only after
// replica.lag.time.max.ms; here one does that lacks what its leader had at the last observation
// already. It also returns the pair that suffers.
func (l *lag) pressureSince(before *lag, now *observation) (pressure, pair) {
	out := fine
	for _, p := range l.pairs {
		leader, leaderKnown := l.ends[replica{p.of, p.leader}]
		follower, followerKnown := l.ends[replica{p.of, p.follower}]
		oldLeader, oldKnown := before.ends[replica{p.of, p.leader}]
		if !leaderKnown || !followerKnown || !oldKnown || follower >= oldLeader {
			continue
		}
		old, known := before.ends[replica{p.of, p.follower}]
		switch {
		// It has stopped fetching (AbstractFetcherThread.markPartitionFailed): a lower rate does not help it.
		case known && follower == old && !now.inSync(p.of, p.follower):
		case known && leader-follower < oldLeader-old:
			out = recovering
		default:
			return suffering, p
		}
	}
	return out, pair{}
}

func (v *observation) inSync(of observed.TopicPartition, broker int32) bool {
	p := observed.FindPartition(v.partitions, of)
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
		return b != nil && !b.Fenced && !v.LastCaughtUp.IsZero() && newest.Sub(v.LastCaughtUp) > controllerLag
	})
}

// choosePairs returns one partition for each leader and follower, the largest, as most is
// written to it.
func choosePairs(partitions []observed.Partition, dirs map[int32]observed.Value[[]observed.LogDir]) []pair {
	type link struct{ leader, follower int32 }
	best := map[link]pair{}
	sizes := map[link]int64{}
	for i := range partitions {
		p := &partitions[i]
		if p.Leader < 0 || p.Reassigning() {
			continue
		}
		of := p.Key()
		held, _ := dirs[p.Leader].Get()
		replica, at := observed.FindReplica(held, of, false)
		if at < 0 {
			continue
		}
		for _, id := range p.Replicas {
			l := link{p.Leader, id}
			if _, taken := best[l]; id != p.Leader && (!taken || replica.Bytes > sizes[l]) {
				best[l], sizes[l] = pair{of: of, leader: p.Leader, follower: id}, replica.Bytes
			}
		}
	}
	out := make([]pair, 0, len(best))
	for _, p := range best {
		out = append(out, p)
	}
	slices.SortFunc(out, func(a, b pair) int {
		return cmp.Or(cmp.Compare(a.leader, b.leader), cmp.Compare(a.follower, b.follower))
	})
	return out
}
