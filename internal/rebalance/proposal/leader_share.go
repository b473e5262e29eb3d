package proposal

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// LeaderShare compares the number of partitions that a promoted broker leads with the number that it could lead. Planning
// and the later check of the result both use it, so that the check asks only for what a plan can reach.
//
// Ideally, the broker leads the even share: the number of partitions in scope, divided among the brokers that hold replicas
// and are not demoted. That may be out of reach. The broker can take over only partitions of which it has an in-sync
// replica, and only from brokers that afterward still lead at least as many partitions as it does.
type LeaderShare struct {
	// Current counts the partitions that have the broker as their preferred leader. A partition that is being reassigned
	// counts for its current leader instead.
	Current int
	// Reachable is how many partitions the broker could lead if replicas were reordered now, up to the even share. It is
	// never less than Current.
	Reachable int
	// AfterReassignments is what Reachable would be if the reassignments in flight had ended.
	AfterReassignments int
	// WithoutCordons is what Reachable would be if no replica were on a cordoned or unregistered broker.
	WithoutCordons int
}

// FallsShortOf reports whether Current is clearly less than the given number of partitions.
func (s LeaderShare) FallsShortOf(share int) bool { return s.Current < minLeaders(share) }

// minLeaders returns how many leaders count as having reached a share. That is nine tenths of the share, so that a topic
// that is created during a promotion, and raises the share, does not make the promotion fail.
func minLeaders(share int) int { return min(share, max(1, share*9/10)) }

// LeaderShares returns the LeaderShare of each broker that the operation promotes. The function includes reports whether a
// topic is in the operation's scope.
func LeaderShares(s *Snapshot, op placement.Operation, includes func(topic string) bool) map[int32]LeaderShare {
	counts := countLeaders(s, op, includes, nil)
	shares := map[int32]LeaderShare{}
	for _, id := range op.Brokers {
		shares[id] = counts.shareOf(id)
	}
	return shares
}

// reorderObstacle is what keeps the replicas of a partition from being reordered.
type reorderObstacle int

const (
	noObstacle reorderObstacle = iota
	reassignmentInFlight
	replicaOnCordonedBroker
)

// countedPartition is a partition in the scope of a promotion.
type countedPartition struct {
	*PartitionSnapshot
	// countsFor is the broker that is counted as the partition's leader: the planned preferred leader, or the current
	// leader during a reassignment.
	countsFor int32
	obstacle  reorderObstacle
}

// leaderCounts says how the partitions in the scope of a promotion are divided among their leaders.
type leaderCounts struct {
	partitions []countedPartition
	byBroker   map[int32]int
	evenShare  int
	mayLead    map[int32]bool
}

// countLeaders counts the leaders as they will be after the planned assignments, which are sorted like the partitions.
func countLeaders(s *Snapshot, op placement.Operation, includes func(string) bool, planned []placement.Assignment) *leaderCounts {
	c := &leaderCounts{byBroker: map[int32]int{}, mayLead: eligibleLeaders(s, op)}
	assignable := map[int32]bool{}
	demoted := map[int32]bool{}
	for i := range s.Brokers {
		b := &s.Brokers[i]
		assignable[b.ID] = !b.Cordoned
		demoted[b.ID] = b.demotedAfter(op)
	}
	sharing := map[int32]bool{}
	for i := range s.Partitions {
		p := countedPartition{PartitionSnapshot: &s.Partitions[i]}
		target := p.Replicas
		if len(planned) > 0 && planned[0].Topic == p.Topic && planned[0].Partition == p.ID {
			target = planned[0].Replicas
			planned = planned[1:]
		}
		if len(target) == 0 || !p.isAffectedBy(op, includes) {
			continue
		}
		p.countsFor = target[0]
		for _, id := range target {
			if !assignable[id] {
				p.obstacle = replicaOnCordonedBroker
			}
			if !demoted[id] {
				sharing[id] = true
			}
		}
		if p.Reassigning() {
			p.countsFor = p.Leader
			p.obstacle = reassignmentInFlight
		}
		c.byBroker[p.countsFor]++
		c.partitions = append(c.partitions, p)
	}
	c.evenShare = len(c.partitions) / max(1, len(sharing))
	return c
}

// couldTakeOver reports whether a broker could become the leader of a partition, apart from the partition's obstacle.
func (c *leaderCounts) couldTakeOver(p *countedPartition, id int32) bool {
	return p.countsFor != id && slices.Contains(p.Replicas, id) && !slices.Contains(p.Removing, id) && !p.Lags(id) && c.mayLead[id]
}

func (c *leaderCounts) shareOf(id int32) LeaderShare {
	return LeaderShare{
		Current:            c.byBroker[id],
		Reachable:          c.reachable(id, noObstacle),
		AfterReassignments: c.reachable(id, reassignmentInFlight),
		WithoutCordons:     c.reachable(id, replicaOnCordonedBroker),
	}
}

// reachable returns how many partitions a broker can lead, up to the even share. It considers the partitions that have no
// obstacle, or only the obstacle ignored. Another broker hands over partitions only as long as it keeps at least as many as
// this broker ends up with.
func (c *leaderCounts) reachable(id int32, ignored reorderObstacle) int {
	available := map[int32]int{}
	for i := range c.partitions {
		if p := &c.partitions[i]; (p.obstacle == noObstacle || p.obstacle == ignored) && c.couldTakeOver(p, id) {
			available[p.countsFor]++
		}
	}
	for share := c.evenShare; share > c.byBroker[id]; share-- {
		spare := 0
		for other, n := range available {
			spare += min(n, max(0, c.byBroker[other]-share))
		}
		if c.byBroker[id]+spare >= share {
			return share
		}
	}
	return c.byBroker[id]
}
