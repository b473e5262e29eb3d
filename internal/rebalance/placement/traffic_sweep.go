package placement

import "slices"

// This file implements the sweep for plans with measured traffic: one pass over the partitions that changes leaders and moves
// replicas. Each change has a fee, and the sweep makes a change if it lowers the cost, a measure of imbalance, by more than
// that fee. Planning runs in rounds, and a change is any difference from the baseline, the assignment at the start of the
// round.

const (
	// The fee for a copy is the replica's size divided by the mean bytes per broker, plus copyFee divided by the mean replica
	// count. The fee for a leader change is leaderFee divided by the mean leader count.
	copyFee, leaderFee = 0.07, 0.05
	// trafficLimitMargin is how far below its limit the traffic of a broker starts to cost something.
	trafficLimitMargin = 0.02
	// skewFee is charged for each partition of a topic that a broker leads above the topic's limit. It is a multiple
	// of the fee for a leader change.
	skewFee = 0.2
)

// brokerLoad is the traffic of a broker, as multiples of the mean of all brokers.
type brokerLoad struct {
	// traffic is the broker's traffic as planned so far. It includes trafficOutsidePlan, which comes from partitions that are
	// not part of the plan. limit is the traffic to stay below. weight multiplies the cost of the traffic above threshold.
	traffic, trafficOutsidePlan, limit, weight rates
	// threshold is slightly below limit. Traffic up to the threshold costs nothing.
	threshold rates
	// busiestPartitions are the broker's busiest partitions that may change.
	busiestPartitions []*partitionLoad
	// hotLeaders counts the hot partitions that the broker leads; see partitionLoad.hot.
	hotLeaders int
}

// costOfAdding returns the cost of more traffic of one kind, on top of the existing traffic. The cost of a broker's traffic
// is its weight times the square of the traffic above the threshold.
func (l *brokerLoad) costOfAdding(kind int, existing, added float64) float64 {
	excessBefore := existing - l.threshold[kind]
	switch excessAfter := excessBefore + added; {
	case excessAfter <= 0:
		return 0
	case excessBefore <= 0:
		return l.weight[kind] * excessAfter * excessAfter
	default:
		return l.weight[kind] * added * (excessBefore + excessAfter)
	}
}

// partitionLoad is a partition with its traffic, as multiples of the mean of all brokers.
type partitionLoad struct {
	*partition
	rates rates
	// mayChange reports that the search may change the partition's assignment.
	mayChange bool
	// hot reports that the partition's traffic alone takes its leader close to the traffic limit.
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
	return !s.op.Mode.OnlyReorders() && part.mayChange && s.mayMove(part.partition, replica)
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
	// A broker with a hot partition is very busy although it leads few partitions. The search would try to even out the
	// leader counts by making it the leader of idle partitions, such as those of __consumer_offsets. Prevent that by
	// treating the broker as if it already led far too many partitions.
	if l.hotLeaders > 0 && !part.hot && b != part.baselineLeader {
		leaders = max(leaders, int(2*s.meanLeaders)+1)
	}
	cost := s.nextLeaderCost(leaders) + l.costOfAdding(leaderBytesIn, in, part.rates[leaderBytesIn]) +
		l.costOfAdding(bytesOut, out, part.rates[bytesOut])
	if b != part.baselineLeader {
		cost += s.feePerLeaderChange
	}
	return cost
}

// nextLeaderCost returns how the cost of uneven leader counts changes if a broker with this many leaders gets one more.
func (s *trafficSearch) nextLeaderCost(leaders int) float64 {
	return s.leaderCostStep * (float64(leaders) - s.meanLeaders + 0.5)
}

// leaderSkewCost returns the cost of the leader skew if a broker leads a partition, or forbiddenCost if the broker may not lead
// it. Leader skew means that a broker leads too many partitions of one topic. The result is never negative.
func (s *trafficSearch) leaderSkewCost(part *partitionLoad, b int32) float64 {
	if !s.isEligibleLeader(part, b) {
		return forbiddenCost
	}
	t := &s.topics[part.topic]
	if t.leadersByBroker == nil {
		return 0
	}
	excess := t.leadersByBroker[b] - t.maxLeaders
	if b != part.target[0] {
		excess++
	}
	return skewFee * s.feePerLeaderChange * float64(max(0, excess))
}

// sweep tries to improve each partition. It starts with the leaders of the busiest partitions, because one change there
// shifts as much traffic as many changes of quiet partitions.
func (s *trafficSearch) sweep(allowCopies bool) {
	for _, part := range s.busyPartitions {
		s.chooseLeader(part)
	}
	s.updateMinCrowdingCosts()
	// The partitions are sorted by descending size, so each block holds partitions of similar size, with the largest first.
	// The lower bounds for the cost of a move are computed once per block, for the block's range of sizes.
	for block := range slices.Chunk(s.partitionLoads, partitionsPerBlock) {
		s.resetCostBounds(block[len(block)-1].bytes, block[0].bytes)
		for i := range block {
			if block[i].mayChange {
				s.improvePartition(&block[i], allowCopies)
			}
		}
	}
}

// improvePartition gives a partition its cheapest leader. If copies are allowed, it then repeats the most profitable
// replica move, each with the best leader, while one lowers the cost.
func (s *trafficSearch) improvePartition(part *partitionLoad, allowCopies bool) {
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

// resetCostBounds recomputes s.bounds for replicas with sizes from minSize to maxSize, and s.fewestLeaders.
func (s *trafficSearch) resetCostBounds(minSize, maxSize int64) {
	s.bounds.reset(s.planner, minSize, maxSize)
	s.fewestLeaders = len(s.partitionLoads)
	for i := range s.brokers {
		if b := &s.brokers[i]; b.mayReceiveReplicas && b.acceptsLeaders() {
			s.fewestLeaders = min(s.fewestLeaders, b.leaders)
		}
	}
}

// leaderCosts holds the cost of a partition's planned leader, and the cost of the best alternative among its
// replicas.
type leaderCosts struct{ leader, runnerUp float64 }

// chooseLeader makes the cheapest replica the preferred leader.
func (s *trafficSearch) chooseLeader(part *partitionLoad) leaderCosts {
	s.candidatesEvaluated += len(part.target)
	costBefore := s.leaderCost(part, part.target[0]) + s.leaderSkewCost(part, part.target[0])
	best := 0
	costs := leaderCosts{costBefore, forbiddenCost}
	for i, b := range part.target[1:] {
		cost := s.leaderCost(part, b) + s.leaderSkewCost(part, b)
		if cost < costs.leader-epsilon && cost < forbiddenCost/2 {
			best = i + 1
			costs.leader, cost = cost, costs.leader
		}
		if cost < costs.runnerUp {
			costs.runnerUp = cost
		}
	}
	if best > 0 {
		s.setLeader(part, best, costs.leader-costBefore)
	}
	return costs
}

func (s *trafficSearch) setLeader(part *partitionLoad, replica int, costChange float64) {
	s.undo.record(part, costChange)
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
	// becomesLeader reports that the moved replica becomes the preferred leader.
	becomesLeader bool
}

// removal describes the effect of taking a replica off its broker.
type removal struct {
	replica int
	// savedCost is the cost that the removal saves, including the cost of the partition's leader. otherLeaderCost is the cost
	// of the best leader among the remaining replicas.
	savedCost, otherLeaderCost float64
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
	// removalGain returns the gain, and whether the gain exceeds costToBeat. Only the gain is needed here, so any value will
	// do.
	const costToBeat = 0
	gain, _ := s.removalGain(part.partition, from, fee, costToBeat)
	removed := removal{replica, gain + l.costOfAdding(bytesIn, l.traffic[bytesIn]-in, in) + costs.leader, costs.leader}
	if replica == 0 {
		removed.otherLeaderCost = costs.runnerUp
	}
	s.tryDestinations(part, &removed, best)
	s.tryBaselineBrokers(part, &removed, fee, best)
}

// applyMove moves a replica, and sets the leader that the move was evaluated with.
func (s *trafficSearch) applyMove(part *partitionLoad, move candidateMove) {
	from := part.target[move.replica]
	s.undo.record(part, move.costChange)
	s.countTraffic(part, -1)
	s.moveReplica(part.partition, move.replica, move.to)
	s.countTraffic(part, 1)
	if s.brokers[from].mayReceiveReplicas {
		// The old broker has become cheaper, so the lower bound for the cost in its rack may have to fall.
		s.bounds.includeBroker(&s.brokerCosts[from])
	}
	if costChange := s.undo.costChange; move.becomesLeader {
		s.setLeader(part, move.replica, 0)
	} else {
		s.chooseLeader(part)
		s.undo.costChange = costChange // The move's cost change already includes the new leader.
	}
}

// tryDestinations evaluates the brokers to which a move may be worthwhile. It skips a rack if even the lower bound for the
// cost there, from s.bounds, is too high. These bounds ignore traffic, but still hold, because traffic only adds to the cost.
func (s *trafficSearch) tryDestinations(part *partitionLoad, removed *removal, best *candidateMove) {
	minOtherCosts := min(removed.otherLeaderCost, s.nextLeaderCost(s.fewestLeaders)+s.feePerLeaderChange) +
		s.topics[part.topic].minCrowding - removed.savedCost
	if s.bounds.lowest+minOtherCosts >= best.costChange {
		return // This is the fast path for most replicas.
	}
	bytes := float64(part.bytes)
	othersInOwnRack := s.otherReplicasInRack(part.partition, removed.replica, s.brokerCosts[part.target[removed.replica]].rack)
	s.bounds.setSize(bytes)
	for r, rack := range s.racks {
		if s.bounds.minCostByRack[r]+minOtherCosts >= best.costChange ||
			s.otherReplicasInRack(part.partition, removed.replica, int32(r)) > othersInOwnRack {
			continue
		}
		s.candidatesEvaluated += int(rack.end - rack.first)
		for to := rack.first; to < rack.end; to++ {
			if cost := s.brokerCosts[to].forSize(bytes); cost+minOtherCosts < best.costChange {
				s.tryBroker(part, removed, to, cost, best)
			}
		}
	}
}

// tryBaselineBrokers evaluates the brokers that the partition has left. Moving a replica back refunds its fee.
func (s *trafficSearch) tryBaselineBrokers(part *partitionLoad, removed *removal, fee float64, best *candidateMove) {
	if !part.movedInRound {
		return
	}
	othersInOwnRack := s.otherReplicasInRack(part.partition, removed.replica, s.brokerCosts[part.target[removed.replica]].rack)
	for i, to := range part.baseline {
		if originBroker := &s.brokerCosts[to]; to != part.target[i] && !originBroker.leaving &&
			s.otherReplicasInRack(part.partition, removed.replica, originBroker.rack) <= othersInOwnRack {
			s.tryBroker(part, removed, to, originBroker.forSize(float64(part.bytes))-fee, best)
		}
	}
}

// tryBroker completes the cost of moving a replica to a broker, and updates best if the move is better. The given cost
// covers disk usage and replica counts. tryBroker adds the costs of traffic, of leadership, and of crowding, which is too
// many replicas of one topic on the broker.
func (s *trafficSearch) tryBroker(part *partitionLoad, removed *removal, to int32, cost float64, best *candidateMove) {
	l := &s.brokerLoads[to]
	cost += l.costOfAdding(bytesIn, l.traffic[bytesIn], part.rates[bytesIn]) + s.addedCrowdingCost(part.partition, to) - removed.savedCost
	leaderCost := s.leaderCost(part, to)
	if leaderCost < removed.otherLeaderCost {
		leaderCost += s.leaderSkewCost(part, to)
	}
	cost += min(leaderCost, removed.otherLeaderCost)
	if cost < best.costChange && s.canTakeReplica(part.partition, to) {
		*best = candidateMove{removed.replica, to, cost, leaderCost < removed.otherLeaderCost}
	}
}
