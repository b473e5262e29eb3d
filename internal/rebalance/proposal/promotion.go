package proposal

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// A promotion gives leadership back to brokers that were demoted (barred from leading). The even share is the number of
// partitions divided by the number of brokers that hold replicas and may lead. A promoted broker's share is the number of
// partitions that it should then lead: the even share, or fewer if it cannot take over that many (see LeaderShare).

const (
	// acceptedTrafficRatio and plannedTrafficRatio are multiples of the mean traffic per broker. A broker that leads a few
	// busy partitions may have enough load without its share of the leaders. The check after a promotion therefore also
	// accepts a broker that reaches acceptedTrafficRatio. Plans aim at the slightly higher plannedTrafficRatio, so that
	// rounding cannot make that check fail.
	acceptedTrafficRatio = 0.8
	plannedTrafficRatio  = 0.81
	// idleTrafficRatio is the fraction of the mean traffic per partition up to which a partition counts as idle.
	idleTrafficRatio = 0.01
)

// promotion adds leader changes to the assignments from the planner (placement.Make), until each promoted broker leads its
// share. The planner alone cannot guarantee the share, for these reasons:
//   - It gives no idle partitions to a broker that leads a very busy partition.
//   - It leaves a small imbalance alone.
//   - It does not count partitions that are being reassigned.
//   - Its averages include empty brokers, such as one that was just drained. Shares then look smaller, and ordinary
//     partitions look too busy for one broker.
type promotion struct {
	*leaderCounts
	promotedBrokers []int32
	demotedBrokers  []int32
	// targets are the target assignments of the partitions that get a reassignment or a leader election.
	targets map[*PartitionSnapshot][]int32
	// loads has the leaders and traffic of each broker, and is updated whenever targets changes. meanTraffic is the mean
	// traffic of the brokers that may lead.
	loads       brokerLoads
	meanTraffic placement.Traffic
}

// completePromotion returns the planner's assignments together with the additional leader changes. It also returns the
// partitions that a promoted broker needs for its share, but that cannot be changed because they are being reassigned.
func completePromotion(s *Snapshot, op placement.Operation, includesTopic func(string) bool,
	planned []placement.Assignment, loads brokerLoads) ([]placement.Assignment, []placement.LeftOut) {
	pr := &promotion{
		leaderCounts: countLeaders(s, op, includesTopic, planned), promotedBrokers: brokerids.Union(op.Brokers),
		targets: map[*PartitionSnapshot][]int32{}, loads: loads,
	}
	for _, step := range buildSteps(s, op, includesTopic, planned, loads) {
		pr.targets[s.Partition(step.Topic, step.Partition)] = step.To
	}
	draft := Proposal{Brokers: loads.sorted()}
	pr.demotedBrokers = draft.Demoted()
	pr.meanTraffic = draft.meanLeaderTraffic()
	// Promoted brokers can take leaders from each other. Each change makes the counts more even, so the loop terminates.
	for changed := true; changed; {
		changed = false
		for _, id := range pr.promotedBrokers {
			changed = pr.giveLeadersTo(id) || changed
		}
	}
	return pr.assignments(), pr.partitionsToWaitFor(op)
}

// giveLeadersTo makes a broker the leader of more partitions, up to the even share, and reports whether it got any.
//
// A donor is a broker that gives up the leadership of a partition. There are three passes, which ask more and more of the donors:
//   - In the first pass, a donor keeps more than the even share.
//   - In the second pass, a donor keeps at least the even share.
//   - In the third pass, a donor may fall below the even share.
//
// In every pass, a donor keeps at least as many leaders as the promoted broker has.
func (pr *promotion) giveLeadersTo(id int32) (changed bool) {
	if pr.leaderCountByBroker[id] >= pr.evenShare {
		return false
	}
	candidates := pr.takeoverCandidates(id)
	for _, donorMinimum := range []int{pr.evenShare + 1, pr.evenShare, 0} {
		for _, p := range candidates {
			leaderCount := pr.leaderCountByBroker[id]
			if leaderCount < pr.evenShare && pr.leaderCountByBroker[p.plannedLeader] > max(donorMinimum, leaderCount+1) &&
				pr.canTakeTraffic(p, id, donorMinimum == 0) {
				pr.setLeader(p, id)
				changed = true
			}
		}
	}
	return changed
}

// takeoverCandidates returns the partitions that a broker can take over, with the least traffic first. Partitions with
// equal traffic are ordered so that the broker leads a similar fraction of each topic.
func (pr *promotion) takeoverCandidates(id int32) []*countedPartition {
	var candidates []*countedPartition
	partitionsByTopic := map[string]float64{}
	ledByTopic := map[string]float64{}
	for i := range pr.partitions {
		p := &pr.partitions[i]
		partitionsByTopic[p.Topic]++
		if p.plannedLeader == id {
			ledByTopic[p.Topic]++
		} else if p.obstacle == noObstacle && pr.couldTakeOver(p, id) {
			candidates = append(candidates, p)
		}
	}
	// partOfTopic is about the fraction of its topic that the broker leads once it has taken over the candidate.
	partOfTopic := make(map[*countedPartition]float64, len(candidates))
	for _, p := range candidates {
		partOfTopic[p] = (ledByTopic[p.Topic] + 0.5) / partitionsByTopic[p.Topic]
		ledByTopic[p.Topic]++
	}
	slices.SortStableFunc(candidates, func(a, b *countedPartition) int {
		return cmp.Or(cmp.Compare(pr.relativeTraffic(a), pr.relativeTraffic(b)), cmp.Compare(partOfTopic[a], partOfTopic[b]))
	})
	return candidates
}

// leaderTraffic returns the traffic that a partition puts on its leader.
func (p *countedPartition) leaderTraffic() placement.Traffic {
	const isLeader = true
	return p.replicaTraffic(len(p.Replicas), isLeader)
}

// relativeTraffic returns a partition's traffic divided by the mean traffic per partition, but at least idleTrafficRatio.
func (pr *promotion) relativeTraffic(p *countedPartition) float64 {
	return max(idleTrafficRatio, ratioToMean(p.leaderTraffic(), pr.meanTraffic)*float64(pr.evenShare))
}

// canTakeTraffic reports whether a broker can take the traffic of one more partition. It can if the partition is idle, or
// if the broker stays within placement.TargetMaxTrafficRatio times the mean. With lastResort, the broker may exceed that limit if it
// would otherwise have neither its share of the leaders nor its share of the traffic.
func (pr *promotion) canTakeTraffic(p *countedPartition, id int32, lastResort bool) bool {
	after := pr.loads.broker(id).After.Traffic
	after.Add(p.leaderTraffic(), 1)
	if pr.relativeTraffic(p) <= idleTrafficRatio || ratioToMean(after, pr.meanTraffic) <= placement.TargetMaxTrafficRatio {
		return true
	}
	leadsTooFewPartitions := pr.leaderCountByBroker[id] < minLeaders(pr.evenShare)
	return lastResort && leadsTooFewPartitions && !pr.reachesTrafficRatio(id, plannedTrafficRatio)
}

func (pr *promotion) reachesTrafficRatio(id int32, ratio float64) bool {
	return ratioToMean(pr.loads.broker(id).After.Traffic, pr.meanTraffic) >= ratio
}

// setLeader makes a broker the preferred leader. Demoted brokers go last, as in the planner's assignments.
func (pr *promotion) setLeader(p *countedPartition, id int32) {
	before := *p.PartitionSnapshot
	if target, planned := pr.targets[p.PartitionSnapshot]; planned {
		before.Leader = target[0]
	}
	target := p.Replicas
	if target[0] != id {
		followers := brokerids.Without(p.Replicas, []int32{id})
		target = slices.Concat([]int32{id}, brokerids.Without(followers, pr.demotedBrokers),
			brokerids.Intersection(followers, pr.demotedBrokers))
	}
	pr.loads.apply(&Step{From: p.Replicas, To: target}, &before)
	pr.targets[p.PartitionSnapshot] = target
	pr.leaderCountByBroker[p.plannedLeader]--
	pr.leaderCountByBroker[id]++
	p.plannedLeader = id
}

func (pr *promotion) assignments() (out []placement.Assignment) {
	for p, target := range pr.targets {
		if !slices.Equal(target, p.Replicas) {
			out = append(out, placement.Assignment{Topic: p.Topic, Partition: p.ID, Replicas: target})
		}
	}
	slices.SortFunc(out, func(a, b placement.Assignment) int {
		return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return out
}

// partitionsToWaitFor finds the promoted brokers that cannot reach their share until running reassignments have ended. It
// returns the partitions that are being reassigned and that these brokers could lead.
func (pr *promotion) partitionsToWaitFor(op placement.Operation) (out []placement.LeftOut) {
	var waitingBrokers []int32
	for _, id := range pr.promotedBrokers {
		// Compare how many partitions the broker leads with how many it could lead once the reassignments have ended.
		share := pr.shareOf(id)
		if share.LeadsFewerThan(share.AfterReassignments) && !pr.reachesTrafficRatio(id, acceptedTrafficRatio) {
			waitingBrokers = append(waitingBrokers, id)
		}
	}
	for i := range pr.partitions {
		p := &pr.partitions[i]
		if p.Reassigning() && slices.ContainsFunc(waitingBrokers, func(id int32) bool { return pr.couldTakeOver(p, id) }) {
			out = append(out, placement.LeftOut{Topic: p.Topic, Partition: p.ID, Why: p.unplannableReason(op)})
		}
	}
	return out
}

// meanLeaderTraffic is the mean traffic of the brokers that hold replicas and are not demoted. It is zero if the
// traffic is unknown or negligible.
func (p *Proposal) meanLeaderTraffic() (mean placement.Traffic) {
	var sum placement.Traffic
	brokerCount := 0.0
	for i := range p.Brokers {
		b := &p.Brokers[i]
		sum.Add(b.Before.Traffic, 1)
		if b.Before.Replicas > 0 && !b.Demoted {
			brokerCount++
		}
	}
	if brokerCount > 0 && sum.In+sum.Out >= placement.NegligibleTraffic*brokerCount {
		mean.Add(sum, 1/brokerCount)
	}
	return mean
}

// ratioToMean divides a broker's traffic by the mean. It does so for the two kinds of traffic that move with leadership,
// the bytes from producers and the bytes out, and returns the higher ratio.
func ratioToMean(traffic, mean placement.Traffic) float64 {
	if mean == (placement.Traffic{}) {
		return 0
	}
	return max(traffic.LeaderIn/max(1, mean.LeaderIn), traffic.Out/max(1, mean.Out))
}

// BrokersWithFairTraffic returns the brokers that carry their share of the traffic once the proposal is done, which means at
// least acceptedTrafficRatio times the mean.
func (p *Proposal) BrokersWithFairTraffic() (ids []int32) {
	mean := p.meanLeaderTraffic()
	for i := range p.Brokers {
		if b := &p.Brokers[i]; ratioToMean(b.After.Traffic, mean) >= acceptedTrafficRatio {
			ids = append(ids, b.ID)
		}
	}
	return ids
}

// PossiblyCordoned returns the brokers that could not get replicas when the proposal was made, although they were running
// and in scope. Some of them may be cordoned in Kafka, and others only excluded by Sluice. A stored proposal does not
// record which.
func (p *Proposal) PossiblyCordoned() (ids []int32) {
	for i := range p.Brokers {
		if b := &p.Brokers[i]; b.WhyNoNewReplicas != "" && b.WhyNoNewReplicas != becauseBrokerIsDown && b.WhyNoNewReplicas != becauseOutOfScope {
			ids = append(ids, b.ID)
		}
	}
	return ids
}
