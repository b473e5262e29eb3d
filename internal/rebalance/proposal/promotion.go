package proposal

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

const (
	// A few busy partitions can be a broker's whole share. The goal check accepts acceptedTraffic times the mean
	// traffic in place of a number of leaders. Plans go a little further, so that rounding cannot decide.
	acceptedTraffic = 0.8
	plannedTraffic  = 0.81
	// idleTraffic is the traffic below which a partition counts as idle, as a fraction of that of the mean partition.
	idleTraffic = 0.01
)

// promotion adds to the planner's assignments until each promoted broker has its LeaderShare.
//
// The planner alone does not ensure that. It gives no idle partitions to a broker with a hot one, leaves a tolerable
// imbalance alone, and does not count partitions that are being reassigned. Its means also include empty brokers,
// such as one that was just drained, which makes shares look smaller and busy partitions look hot.
type promotion struct {
	*leaderCounts
	brokers []int32
	demoted []int32
	// targets are the target assignments of the partitions that have a step.
	targets map[*PartitionSnapshot][]int32
	// loads follow the targets, and mean is the traffic of the mean leader.
	loads brokerLoads
	mean  placement.Traffic
}

// completePromotion returns the assignments of a promotion, and the partitions in flight that a promoted broker
// needs for its share.
func completePromotion(s *Snapshot, op placement.Operation, includes func(string) bool, planned []placement.Assignment, loads brokerLoads) ([]placement.Assignment, []placement.LeftOut) {
	pr := &promotion{
		leaderCounts: countLeaders(s, op, includes, planned), brokers: brokerids.Union(op.Brokers),
		targets: map[*PartitionSnapshot][]int32{}, loads: loads,
	}
	for _, step := range buildSteps(s, op, includes, planned, loads) {
		pr.targets[s.Partition(step.Topic, step.Partition)] = step.To
	}
	draft := Proposal{Brokers: loads.sorted()}
	pr.demoted = draft.Demoted()
	pr.mean = draft.meanLeaderTraffic()
	// Promoted brokers can take leaders from each other. Each change makes the counts more even, so this ends.
	for changed := true; changed; {
		changed = false
		for _, id := range pr.brokers {
			changed = pr.fill(id) || changed
		}
	}
	return pr.assignments(), pr.neededInFlight(op)
}

// fill gives a broker leaders up to the even share, and reports whether it got any. It first takes them from
// brokers that lead more than the even share.
func (pr *promotion) fill(id int32) (changed bool) {
	if pr.byBroker[id] >= pr.evenShare {
		return false
	}
	candidates := pr.candidates(id)
	for _, othersKeep := range []int{pr.evenShare + 1, pr.evenShare, 0} {
		for _, p := range candidates {
			leads := pr.byBroker[id]
			if leads < pr.evenShare && pr.byBroker[p.countsFor] > max(othersKeep, leads+1) && pr.trafficAllows(p, id, othersKeep == 0) {
				pr.setLeader(p, id)
				changed = true
			}
		}
	}
	return changed
}

// candidates returns the partitions that a broker can take over, the quietest first. Equally quiet ones are ordered
// so that the broker gets a similar part of each topic.
func (pr *promotion) candidates(id int32) []*countedPartition {
	var candidates []*countedPartition
	size := map[string]float64{}
	led := map[string]float64{}
	for i := range pr.partitions {
		p := &pr.partitions[i]
		size[p.Topic]++
		if p.countsFor == id {
			led[p.Topic]++
		} else if p.obstacle == noObstacle && pr.couldTakeOver(p, id) {
			candidates = append(candidates, p)
		}
	}
	partOfTopic := make(map[*countedPartition]float64, len(candidates))
	for _, p := range candidates {
		partOfTopic[p] = (led[p.Topic] + 0.5) / size[p.Topic]
		led[p.Topic]++
	}
	slices.SortStableFunc(candidates, func(a, b *countedPartition) int {
		return cmp.Or(cmp.Compare(pr.relativeTraffic(a), pr.relativeTraffic(b)), cmp.Compare(partOfTopic[a], partOfTopic[b]))
	})
	return candidates
}

// relativeTraffic is the traffic of a partition as a multiple of that of the mean partition, but at least idleTraffic.
func (pr *promotion) relativeTraffic(p *countedPartition) float64 {
	return max(idleTraffic, timesMean(p.replicaTraffic(len(p.Replicas), true), pr.mean)*float64(pr.evenShare))
}

// trafficAllows reports whether a broker can take the traffic of one more partition. As a last resort, it goes above
// the planner's aim if it would otherwise have neither its share of the leaders nor its share of the traffic.
func (pr *promotion) trafficAllows(p *countedPartition, id int32, lastResort bool) bool {
	after := pr.loads.broker(id).After.Traffic
	after.Add(p.replicaTraffic(len(p.Replicas), true), 1)
	if pr.relativeTraffic(p) <= idleTraffic || timesMean(after, pr.mean) <= placement.TrafficAim {
		return true
	}
	return lastResort && pr.byBroker[id] < minLeaders(pr.evenShare) && !pr.hasTraffic(id, plannedTraffic)
}

func (pr *promotion) hasTraffic(id int32, times float64) bool {
	return timesMean(pr.loads.broker(id).After.Traffic, pr.mean) >= times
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
		target = slices.Concat([]int32{id}, brokerids.Without(followers, pr.demoted), brokerids.Both(followers, pr.demoted))
	}
	pr.loads.apply(&Step{From: p.Replicas, To: target}, &before)
	pr.targets[p.PartitionSnapshot] = target
	pr.byBroker[p.countsFor]--
	pr.byBroker[id]++
	p.countsFor = id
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

// neededInFlight names the partitions in flight that a broker could lead, if it lacks its share without them.
func (pr *promotion) neededInFlight(op placement.Operation) (out []placement.LeftOut) {
	var waiting []int32
	for _, id := range pr.brokers {
		if share := pr.shareOf(id); share.FallsShortOf(share.AfterReassignments) && !pr.hasTraffic(id, acceptedTraffic) {
			waiting = append(waiting, id)
		}
	}
	for i := range pr.partitions {
		p := &pr.partitions[i]
		if p.Reassigning() && slices.ContainsFunc(waiting, func(id int32) bool { return pr.couldTakeOver(p, id) }) {
			out = append(out, placement.LeftOut{Topic: p.Topic, Partition: p.ID, Why: p.unplannableReason(op)})
		}
	}
	return out
}

// meanLeaderTraffic is the mean traffic of the brokers that hold replicas and are not demoted. It is zero if the
// traffic is unknown or negligible.
func (p *Proposal) meanLeaderTraffic() (mean placement.Traffic) {
	var sum placement.Traffic
	leaders := 0.0
	for i := range p.Brokers {
		b := &p.Brokers[i]
		sum.Add(b.Before.Traffic, 1)
		if b.Before.Replicas > 0 && !b.Demoted {
			leaders++
		}
	}
	if leaders > 0 && sum.In+sum.Out >= placement.NegligibleTraffic*leaders {
		mean.Add(sum, 1/leaders)
	}
	return mean
}

// timesMean compares the two kinds of traffic that follow the leader with their means, and returns the higher ratio.
func timesMean(traffic, mean placement.Traffic) float64 {
	if mean == (placement.Traffic{}) {
		return 0
	}
	return max(traffic.LeaderIn/max(1, mean.LeaderIn), traffic.Out/max(1, mean.Out))
}

// WithTrafficShare returns the brokers that lead their share of the traffic once the proposal is done.
func (p *Proposal) WithTrafficShare() (ids []int32) {
	mean := p.meanLeaderTraffic()
	for i := range p.Brokers {
		if b := &p.Brokers[i]; timesMean(b.After.Traffic, mean) >= acceptedTraffic {
			ids = append(ids, b.ID)
		}
	}
	return ids
}

// PossiblyCordoned returns the brokers that were closed to new replicas although they ran and were in scope.
// A stored proposal does not say which of them Kafka itself had cordoned.
func (p *Proposal) PossiblyCordoned() (ids []int32) {
	for i := range p.Brokers {
		if b := &p.Brokers[i]; b.Closed != "" && b.Closed != closedDown && b.Closed != closedOutOfScope {
			ids = append(ids, b.ID)
		}
	}
	return ids
}
