package placement

import "slices"

// This file implements the sweep of the traffic search: one pass over the partitions that changes leaders and moves
// replicas. It makes each change that lowers the cost, a measure of imbalance, by more than the change's fee. Changes are
// counted against the baseline, the assignment at the start of the current round of planning.

// These constants belong to the cost model with traffic, which the package comment explains. The fee for a copy is
// its size relative to the mean broker, plus copyFee divided by the mean replica count. The fee for a leader change
// is leaderFee divided by the mean leader count.
const (
	copyFee, leaderFee = 0.07, 0.05
	// limitMargin is how far below its limit the traffic of a broker starts to cost something.
	limitMargin = 0.02
	// skewFee is charged for each partition of a topic that a broker leads above the topic's limit. It is a multiple
	// of the fee for a leader change.
	skewFee = 0.2
)

// brokerLoad is the traffic of a broker, as multiples of the mean of all brokers.
type brokerLoad struct {
	// traffic is the broker's traffic as planned so far. It includes unplanned, the traffic of partitions that are not part
	// of the plan. limit is the traffic to stay below, and weight is the factor in the cost of exceeding threshold.
	traffic, unplanned, limit, weight rates
	// threshold is the traffic above which more traffic has a cost.
	threshold rates
	// busiest are the broker's busiest partitions that may change.
	busiest []*partitionLoad
	// hotLeaders counts the partitions that the broker leads and that have partitionLoad.hot set.
	hotLeaders int
}

// costOfAdding returns the cost of more traffic of one kind, on top of the existing traffic.
func (l *brokerLoad) costOfAdding(kind int, existing, more float64) float64 {
	before := existing - l.threshold[kind]
	switch after := before + more; {
	case after <= 0:
		return 0
	case before <= 0:
		return l.weight[kind] * after * after
	default:
		return l.weight[kind] * more * (before + after)
	}
}

// partitionLoad is a partition with its traffic, as multiples of the mean of all brokers.
type partitionLoad struct {
	*partition
	rates rates
	// reorderable reports that the search may change the partition's assignment.
	reorderable bool
	// hot reports that the partition alone takes its leader close to the limit.
	hot bool
}

// countTraffic adds the traffic of a partition to its brokers, or subtracts it if sign is -1.
func (s *trafficSearch) countTraffic(part *partitionLoad, sign float64) {
	s.brokerLoads[part.target[0]].traffic.add(&part.rates, sign)
	if part.hot {
		s.brokerLoads[part.target[0]].hotLeaders += int(sign)
	}
	for _, b := range part.target[1:] {
		s.brokerLoads[b].traffic[bytesIn] += sign * part.rates[bytesIn]
	}
}

func (s *trafficSearch) mayCopy(part *partitionLoad, replica int) bool {
	return !s.op.Mode.OnlyReorders() && part.reorderable && s.mayMove(part.partition, replica)
}

// isEligibleLeader reports whether a broker may be the preferred leader in the target assignment.
func (s *trafficSearch) isEligibleLeader(part *partitionLoad, b int32) bool {
	return s.brokers[b].acceptsLeaders() && !s.isOutOfSync(part.partition, b) || b == part.baselineLeader && !part.leaderDemoted
}

// forbiddenCost exceeds every real cost, but other costs can still be added to it.
const forbiddenCost = 1e12

// leaderCost returns the cost of a broker leading a partition, without the leader skew of its topic.
func (s *trafficSearch) leaderCost(part *partitionLoad, b int32) float64 {
	l := &s.brokerLoads[b]
	leaders := s.brokers[b].leaders
	in := l.traffic[leaderBytesIn]
	out := l.traffic[bytesOut]
	if b == part.target[0] {
		in -= part.rates[leaderBytesIn]
		out -= part.rates[bytesOut]
		leaders--
	}
	// A broker that leads a hot partition leads few others. Idle partitions, such as those of __consumer_offsets, would
	// gather on this busiest broker to even out the leader counts. Prevent that by treating it as if it had far too many
	// leaders.
	if l.hotLeaders > 0 && !part.hot && b != part.baselineLeader {
		leaders = max(leaders, int(2*s.meanLeaders)+1)
	}
	cost := s.nextLeaderCost(leaders) + l.costOfAdding(leaderBytesIn, in, part.rates[leaderBytesIn]) + l.costOfAdding(bytesOut, out, part.rates[bytesOut])
	if b != part.baselineLeader {
		cost += s.feePerLeaderChange
	}
	return cost
}

// nextLeaderCost returns how the cost of uneven leader counts changes if a broker with this many leaders gets one more.
func (s *trafficSearch) nextLeaderCost(leaders int) float64 {
	return s.leaderCostStep * (float64(leaders) - s.meanLeaders + 0.5)
}

// skewCost returns the cost of the leader skew if a broker leads a partition, or forbiddenCost if the broker may not lead
// it. Leader skew means that a broker leads too many partitions of one topic. The result is never negative.
func (s *trafficSearch) skewCost(part *partitionLoad, b int32) float64 {
	if !s.isEligibleLeader(part, b) {
		return forbiddenCost
	}
	t := &s.topics[part.topic]
	if t.leadersOn == nil {
		return 0
	}
	excess := t.leadersOn[b] - t.maxLeaders
	if b != part.target[0] {
		excess++
	}
	return skewFee * s.feePerLeaderChange * float64(max(0, excess))
}

// sweep tries to improve each partition. It starts with the leaders of the busiest partitions, because one change there
// shifts as much traffic as many changes of quiet partitions.
func (s *trafficSearch) sweep(allowCopies bool) {
	for _, part := range s.byTraffic {
		s.chooseLeader(part)
	}
	s.updateMinCrowding()
	for block := range slices.Chunk(s.partitionLoads, blockSize) {
		s.resetBounds(block[len(block)-1].bytes, block[0].bytes)
		for i := range block {
			if block[i].reorderable {
				s.improve(&block[i], allowCopies)
			}
		}
	}
}

// improve gives a partition its cheapest leader. If copies are allowed, it then repeats the most profitable
// replica move, each with the best leader, while one lowers the cost.
func (s *trafficSearch) improve(part *partitionLoad, allowCopies bool) {
	costs := s.chooseLeader(part)
	for moves := 0; allowCopies && moves < len(part.target); moves++ {
		best := candidateMove{to: -1, costChange: -epsilon}
		for i := range part.target {
			s.findBestMove(part, i, costs, &best)
		}
		if best.to < 0 {
			return
		}
		s.applyMove(part, best)
		costs = s.chooseLeader(part)
	}
}

func (s *trafficSearch) resetBounds(small, large int64) {
	s.bounds.reset(s.planner, small, large)
	s.fewestLeaders = len(s.partitionLoads)
	for i := range s.brokers {
		if b := &s.brokers[i]; b.isDestination && b.acceptsLeaders() {
			s.fewestLeaders = min(s.fewestLeaders, b.leaders)
		}
	}
}

// leaderCosts holds the cost of a partition's planned leader, and the cost of the best alternative among its
// replicas.
type leaderCosts struct{ leader, runnerUp float64 }

// chooseLeader makes the cheapest replica the preferred leader.
func (s *trafficSearch) chooseLeader(part *partitionLoad) leaderCosts {
	s.evaluations += len(part.target)
	before := s.leaderCost(part, part.target[0]) + s.skewCost(part, part.target[0])
	best := 0
	costs := leaderCosts{before, forbiddenCost}
	for i, b := range part.target[1:] {
		cost := s.leaderCost(part, b) + s.skewCost(part, b)
		if cost < costs.leader-epsilon && cost < forbiddenCost/2 {
			best = i + 1
			costs.leader, cost = cost, costs.leader
		}
		if cost < costs.runnerUp {
			costs.runnerUp = cost
		}
	}
	if best > 0 {
		s.setLeader(part, best, costs.leader-before)
	}
	return costs
}

func (s *trafficSearch) setLeader(part *partitionLoad, replica int, change float64) {
	s.undo.record(part, change)
	s.countTraffic(part, -1)
	s.setPreferredLeader(part.partition, replica)
	s.countTraffic(part, 1)
}

// candidateMove is the best move that has been found so far for a partition.
type candidateMove struct {
	replica int
	to      int32
	// costChange is negative if the move is worthwhile.
	costChange float64
	// leads reports that the moved replica becomes the preferred leader.
	leads bool
}

// removal describes the effect of taking a replica off its broker.
type removal struct {
	replica int
	// saved is the cost that the removal saves, including leadership. otherLeader is the cost of the best leader among
	// the remaining replicas.
	saved, otherLeader float64
}

// findBestMove updates best if it finds a better move for a replica.
func (s *trafficSearch) findBestMove(part *partitionLoad, replica int, costs leaderCosts, best *candidateMove) {
	if !s.mayCopy(part, replica) || costs.leader > forbiddenCost/2 {
		return
	}
	from := part.target[replica]
	fee := float64(part.bytes)/s.meanBytes + s.feePerCopy
	l := &s.brokerLoads[from]
	in := part.rates[bytesIn]
	saved, _ := s.removalGain(part.partition, from, fee, 0)
	removed := removal{replica, saved + l.costOfAdding(bytesIn, l.traffic[bytesIn]-in, in) + costs.leader, costs.leader}
	if replica == 0 {
		removed.otherLeader = costs.runnerUp
	}
	s.tryDestinations(part, &removed, best)
	s.tryBaselineBrokers(part, &removed, fee, best)
}

// applyMove moves a replica, and sets the leader that the move was evaluated with.
func (s *trafficSearch) applyMove(part *partitionLoad, o candidateMove) {
	from := part.target[o.replica]
	s.undo.record(part, o.costChange)
	s.countTraffic(part, -1)
	s.moveReplica(part.partition, o.replica, o.to)
	s.countTraffic(part, 1)
	if s.brokers[from].isDestination {
		s.bounds.include(&s.costs[from])
	}
	if change := s.undo.costChange; o.leads {
		s.setLeader(part, o.replica, 0)
	} else {
		s.chooseLeader(part)
		s.undo.costChange = change // The move's cost change already includes the new leader.
	}
}

// tryDestinations evaluates the brokers to which a move may be worthwhile. It skips racks by means of s.bounds, lower
// bounds for the cost that ignore traffic. They are valid here too, because traffic only adds to the cost of a new replica.
func (s *trafficSearch) tryDestinations(part *partitionLoad, removed *removal, best *candidateMove) {
	least := min(removed.otherLeader, s.nextLeaderCost(s.fewestLeaders)+s.feePerLeaderChange) + s.topics[part.topic].minCrowding - removed.saved
	if s.bounds.lowest+least >= best.costChange {
		return // This is the fast path for most replicas.
	}
	bytes := float64(part.bytes)
	ownRackPeers := s.rackPeers(part.partition, removed.replica, s.costs[part.target[removed.replica]].rack)
	s.bounds.setSize(bytes)
	for r, rack := range s.racks {
		if s.bounds.forSize[r]+least >= best.costChange || s.rackPeers(part.partition, removed.replica, int32(r)) > ownRackPeers {
			continue
		}
		s.evaluations += int(rack.end - rack.first)
		for to := rack.first; to < rack.end; to++ {
			if cost := s.costs[to].at(bytes); cost+least < best.costChange {
				s.tryBroker(part, removed, to, cost, best)
			}
		}
	}
}

// tryBaselineBrokers evaluates the brokers that the partition has left. Moving a replica back refunds its fee.
func (s *trafficSearch) tryBaselineBrokers(part *partitionLoad, removed *removal, fee float64, best *candidateMove) {
	if !part.moved {
		return
	}
	ownRackPeers := s.rackPeers(part.partition, removed.replica, s.costs[part.target[removed.replica]].rack)
	for i, to := range part.baseline {
		if e := &s.costs[to]; to != part.target[i] && !e.leaving && s.rackPeers(part.partition, removed.replica, e.rack) <= ownRackPeers {
			s.tryBroker(part, removed, to, e.at(float64(part.bytes))-fee, best)
		}
	}
}

// tryBroker completes the cost of moving a replica to a broker, and updates best if the move is better. The given cost
// covers disk usage and replica counts. tryBroker adds the costs of traffic, of leadership, and of crowding, which is too
// many replicas of one topic on the broker.
func (s *trafficSearch) tryBroker(part *partitionLoad, removed *removal, to int32, cost float64, best *candidateMove) {
	l := &s.brokerLoads[to]
	cost += l.costOfAdding(bytesIn, l.traffic[bytesIn], part.rates[bytesIn]) + s.addedCrowding(part.partition, to) - removed.saved
	leader := s.leaderCost(part, to)
	if leader < removed.otherLeader {
		leader += s.skewCost(part, to)
	}
	cost += min(leader, removed.otherLeader)
	if cost < best.costChange && s.fits(part.partition, to) {
		*best = candidateMove{removed.replica, to, cost, leader < removed.otherLeader}
	}
}
