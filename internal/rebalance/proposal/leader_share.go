package proposal

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// LeaderShare compares the number of partitions that a promoted broker leads with the number that it could lead. To promote
// a broker is to give leadership back to it after it was demoted (barred from leading). Both the planning of a promotion
// and the later check of its result use LeaderShare, so that the check asks only for what a plan can reach.
//
// Ideally, the broker leads the even share: the number of partitions in the operation's scope, divided among the brokers
// that hold replicas and are not demoted. That may be out of reach, for two reasons:
//   - The promoted broker can take over only partitions of which it has an in-sync replica.
//   - No other broker gives up so many partitions that it leads fewer than the promoted broker.
type LeaderShare struct {
	// Current counts the partitions that have the broker as their preferred leader. A partition that is being reassigned
	// counts for its current leader instead.
	Current int
	// Achievable is how many partitions the broker could lead if replicas were reordered now, up to the even share. It is
	// never less than Current.
	Achievable int
	// AfterReassignments is what Achievable would be if the reassignments in flight had ended.
	AfterReassignments int
	// WithoutCordons is what Achievable would be if no replica were on a cordoned or unregistered broker.
	WithoutCordons int
}

// LeadsFewerThan reports whether Current is clearly less than the given number of partitions.
func (s LeaderShare) LeadsFewerThan(share int) bool { return s.Current < minLeaders(share) }

// minLeaders returns how many partitions a broker must lead to count as having reached a share: nine tenths of the share. A
// topic that is created during a promotion raises the share, and this tolerance keeps that from failing the promotion.
func minLeaders(share int) int { return min(share, max(1, share*9/10)) }

// LeaderShares returns the LeaderShare of each broker that the operation promotes. includesTopic reports whether a topic is
// in the operation's scope.
func LeaderShares(s *Snapshot, op placement.Operation, includesTopic func(topic string) bool) map[int32]LeaderShare {
	counts := countLeaders(s, op, includesTopic, nil)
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
	// plannedLeader is the partition's preferred leader once the plan is done. A partition that is being reassigned cannot
	// be planned, so this is its current leader.
	plannedLeader int32
	obstacle      reorderObstacle
}

// leaderCounts says how the partitions in the scope of a promotion are divided among their leaders.
type leaderCounts struct {
	partitions          []countedPartition
	leaderCountByBroker map[int32]int
	evenShare           int
	mayLead             map[int32]bool
}

// countLeaders counts the leaders as they will be after the planned assignments, which are sorted like the partitions.
func countLeaders(s *Snapshot, op placement.Operation, includesTopic func(string) bool,
	planned []placement.Assignment) *leaderCounts {
	c := &leaderCounts{leaderCountByBroker: map[int32]int{}, mayLead: eligibleLeaders(s, op)}
	assignable := map[int32]bool{}
	demoted := map[int32]bool{}
	for i := range s.Brokers {
		b := &s.Brokers[i]
		assignable[b.ID] = !b.Cordoned
		demoted[b.ID] = b.endsUpDemoted(op)
	}
	sharingBrokers := map[int32]bool{}
	for i := range s.Partitions {
		p := countedPartition{PartitionSnapshot: &s.Partitions[i]}
		target := p.Replicas
		if len(planned) > 0 && planned[0].Topic == p.Topic && planned[0].Partition == p.ID {
			target = planned[0].Replicas
			planned = planned[1:]
		}
		if len(target) == 0 || !p.isAffectedBy(op, includesTopic) {
			continue
		}
		p.plannedLeader = target[0]
		for _, id := range target {
			if !assignable[id] {
				p.obstacle = replicaOnCordonedBroker
			}
			if !demoted[id] {
				sharingBrokers[id] = true
			}
		}
		if p.Reassigning() {
			p.plannedLeader = p.Leader
			p.obstacle = reassignmentInFlight
		}
		c.leaderCountByBroker[p.plannedLeader]++
		c.partitions = append(c.partitions, p)
	}
	c.evenShare = len(c.partitions) / max(1, len(sharingBrokers))
	return c
}

// couldTakeOver reports whether a broker could become the leader of a partition, apart from the partition's obstacle.
func (c *leaderCounts) couldTakeOver(p *countedPartition, id int32) bool {
	return p.plannedLeader != id && slices.Contains(p.Replicas, id) && !slices.Contains(p.Removing, id) &&
		!p.Lags(id) && c.mayLead[id]
}

func (c *leaderCounts) shareOf(id int32) LeaderShare {
	return LeaderShare{
		Current:            c.leaderCountByBroker[id],
		Achievable:         c.achievableLeaderCount(id, noObstacle),
		AfterReassignments: c.achievableLeaderCount(id, reassignmentInFlight),
		WithoutCordons:     c.achievableLeaderCount(id, replicaOnCordonedBroker),
	}
}

// achievableLeaderCount returns how many partitions a broker can lead, up to the even share. The broker may take over
// partitions that have no obstacle, or whose obstacle is ignoredObstacle.
//
// It tries each share, from the even share downward. For a share of 10, a broker that leads 13 partitions hands over at
// most 3, so that it keeps as many as the promoted broker gets.
func (c *leaderCounts) achievableLeaderCount(id int32, ignoredObstacle reorderObstacle) int {
	candidatesByLeader := map[int32]int{}
	for i := range c.partitions {
		if p := &c.partitions[i]; (p.obstacle == noObstacle || p.obstacle == ignoredObstacle) && c.couldTakeOver(p, id) {
			candidatesByLeader[p.plannedLeader]++
		}
	}
	for share := c.evenShare; share > c.leaderCountByBroker[id]; share-- {
		transferable := 0
		for other, n := range candidatesByLeader {
			transferable += min(n, max(0, c.leaderCountByBroker[other]-share))
		}
		if c.leaderCountByBroker[id]+transferable >= share {
			return share
		}
	}
	return c.leaderCountByBroker[id]
}
