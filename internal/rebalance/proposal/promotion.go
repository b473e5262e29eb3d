package proposal

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// A promotion gives leadership back to brokers that were demoted. Each should then lead its share of the partitions,
// ideally the even share: the number of partitions divided by the number of brokers that hold replicas and may lead. A
// partition is "in flight" while it is being reassigned.

const (
	// acceptedTraffic and plannedTraffic are multiples of the mean broker's traffic. A few busy partitions can be all that
	// a broker should lead, so the check after a promotion also accepts a broker with too few leaders if it has
	// acceptedTraffic. Plans aim at the slightly higher plannedTraffic, so that rounding cannot make that check fail.
	acceptedTraffic = 0.8
	plannedTraffic  = 0.81
	// idleTraffic is the traffic below which a partition counts as idle, as a fraction of that of the mean partition.
	idleTraffic = 0.01
)

// promotion adds leader changes to the planner's assignments until each promoted broker leads its share.
//
// The planner alone does not ensure that. It gives no idle partitions to a broker that leads a very busy one, leaves a small
// imbalance alone, and does not count partitions that are being reassigned. Its means also include empty brokers,
// such as one that was just drained, which makes shares look smaller and ordinary partitions look too busy for one broker.
type promotion struct {
	*leaderCounts
	brokers []int32
	demoted []int32
	// targets are the target assignments of the partitions that have a step.
	targets map[*PartitionSnapshot][]int32
	// loads are the brokers' loads, which are updated whenever targets changes. mean is the mean traffic of the brokers
	// that may lead.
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
	// Promoted brokers can take leaders from each other. Each change makes the counts more even, so the loop terminates.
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

// candidates returns the partitions that a broker can take over, the quietest first. Partitions with equal traffic are
// ordered so that the broker gets a similar part of each topic.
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

// trafficAllows reports whether a broker can take the traffic of one more partition. It can if the partition is idle, or if
// the broker stays within placement.TrafficAim. With lastResort, the broker may also exceed that aim if it would otherwise
// have neither its share of the leaders nor its share of the traffic.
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

// neededInFlight returns the partitions in flight that a promoted broker could lead, for each broker that cannot reach its
// share until these reassignments have ended.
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

// timesMean compares the traffic from producers and the outgoing traffic, both of which move with leadership, with their
// means, and returns the higher ratio.
func timesMean(traffic, mean placement.Traffic) float64 {
	if mean == (placement.Traffic{}) {
		return 0
	}
	return max(traffic.LeaderIn/max(1, mean.LeaderIn), traffic.Out/max(1, mean.Out))
}

// WithTrafficShare returns the brokers that have at least acceptedTraffic times the mean traffic once the proposal is done.
func (p *Proposal) WithTrafficShare() (ids []int32) {
	mean := p.meanLeaderTraffic()
	for i := range p.Brokers {
		if b := &p.Brokers[i]; timesMean(b.After.Traffic, mean) >= acceptedTraffic {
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
		if b := &p.Brokers[i]; b.Closed != "" && b.Closed != closedDown && b.Closed != closedOutOfScope {
			ids = append(ids, b.ID)
		}
	}
	return ids
}
