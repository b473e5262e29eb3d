package placement

import "slices"

// With measured traffic, the planner lowers a cost that measures imbalance, in passes over the partitions called sweeps. A
// sweep changes one partition at a time, so a busy partition stays if no other broker has room for its traffic. The busy
// partition's broker then gives up dozens of quiet partitions instead, or stays overloaded.
//
// An exchange solves that. It moves the busy partition although that raises the cost, and then looks for better leaders and
// brokers for the other busy partitions of both brokers. The exchange is rolled back unless the total cost has fallen.
const (
	// exchangeCandidatesPerBroker is how many of a broker's busiest partitions take part in exchanges. maxExchangeAttempts is
	// how many of these partitions an overloaded broker tries to give away.
	exchangeCandidatesPerBroker, maxExchangeAttempts = 24, 4
	// minExchangeTraffic is the fraction of the mean broker's traffic below which a partition is left to the sweeps. It is
	// twice the margin that the search tries to keep between a broker's traffic and its limit.
	minExchangeTraffic = 2 * trafficLimitMargin
	// minWeightForCopies delays the exchanges that copy replicas until leader changes have failed for a while. The weight of
	// a broker's traffic in the cost grows with each sweep that leaves the broker above its limit. Copies are tried once that
	// weight exceeds this value.
	minWeightForCopies = 10
)

// tryExchanges tries exchanges for each broker that exceeds a traffic limit.
func (s *trafficSearch) tryExchanges(allowCopies bool) {
	s.findBusiestPartitions()
	for b := range s.brokerLoads {
		l := &s.brokerLoads[b]
		for k := range l.traffic {
			// The weight of a broker's traffic in the cost grows with each sweep that leaves the broker above its limit.
			// Once the weight has reached its maximum, the search has given up on that limit.
			if l.traffic[k] > l.limit[k] && l.weight[k] < trafficWeightSchedule.maximum {
				s.reduceTraffic(int32(b), k, allowCopies && l.weight[k] > minWeightForCopies)
			}
		}
	}
}

// findBusiestPartitions refreshes each broker's list of its busiest partitions.
func (s *trafficSearch) findBusiestPartitions() {
	for b := range s.brokerLoads {
		s.brokerLoads[b].busiestPartitions = s.brokerLoads[b].busiestPartitions[:0]
	}
	for _, part := range s.busyPartitions {
		for _, b := range part.target {
			if l := &s.brokerLoads[b]; len(l.busiestPartitions) < exchangeCandidatesPerBroker {
				l.busiestPartitions = append(l.busiestPartitions, part)
			}
		}
	}
}

// reduceTraffic makes the first worthwhile exchange that takes one kind of traffic off a broker.
func (s *trafficSearch) reduceTraffic(from int32, kind int, allowCopies bool) {
	attempts := 0
	for _, part := range s.brokerLoads[from].busiestPartitions {
		replica := slices.Index(part.target, from)
		if replica < 0 || replica > 0 && kind != bytesIn || part.rates[kind] < minExchangeTraffic {
			continue
		}
		attempts++
		if attempts > maxExchangeAttempts {
			return
		}
		if kind != bytesIn && s.exchangeLeader(part) {
			return
		}
		if allowCopies && s.exchangeReplica(part, replica) {
			return
		}
	}
}

// exchangeLeader tries exchanges that start by making another replica the leader. It reports whether one was kept.
func (s *trafficSearch) exchangeLeader(part *partitionLoad) bool {
	from := part.target[0]
	for i := 1; i < len(part.target); i++ {
		if to := part.target[i]; s.isEligibleLeader(part, to) {
			s.beginExchange()
			s.setLeader(part, i, s.leaderCost(part, to)+s.leaderSkewCost(part, to)-s.leaderCost(part, from)-s.leaderSkewCost(part, from))
			if s.finishExchange(part, to, from, false) {
				return true
			}
		}
	}
	return false
}

// exchangeReplica tries an exchange that starts by moving a replica to another broker, and reports whether it was kept. If
// the replica is the leader, it stays the leader on its new broker, because exchangeLeader has already tried the other
// replicas as leaders.
func (s *trafficSearch) exchangeReplica(part *partitionLoad, replica int) bool {
	from := part.target[replica]
	// Accept a move however much it raises the cost, unless it includes forbiddenCost, the huge cost of a broker that may
	// not lead. Half of that value separates the two cases.
	best := candidateMove{to: -1, costChange: forbiddenCost / 2}
	// findBestMove skips racks by lower bounds for their costs. Make these bounds hold for replicas of all sizes.
	s.resetCostBounds(s.partitions[len(s.partitions)-1].bytes, s.partitions[0].bytes)
	s.findBestMove(part, replica,
		leaderCosts{s.leaderCost(part, part.target[0]) + s.leaderSkewCost(part, part.target[0]), forbiddenCost}, &best)
	if best.to < 0 {
		return false
	}
	s.beginExchange()
	s.applyMove(part, best)
	return s.finishExchange(part, best.to, from, true)
}

// undoLog records the changes of an exchange, so that they can be rolled back.
type undoLog struct {
	active bool
	// costChange is the sum of all changes so far.
	costChange float64
	// Each change appends the changed partition to partitions. It also appends the partition's target and baseline slices, as
	// they were before the change, to assignments. target is the assignment as planned so far, and baseline is the assignment
	// from before the latest moves. A leader change reorders both slices, to keep their positions aligned, so a rollback has
	// to restore both.
	partitions  []*partitionLoad
	assignments []int32
}

func (s *trafficSearch) beginExchange() {
	s.undo = undoLog{active: true, partitions: s.undo.partitions[:0], assignments: s.undo.assignments[:0]}
}

// record saves a partition's assignments, and adds costChange to the exchange's total. It must be called before the partition
// changes. Outside an exchange it does nothing.
func (t *undoLog) record(part *partitionLoad, costChange float64) {
	if t.active {
		t.costChange += costChange
		t.partitions = append(t.partitions, part)
		t.assignments = append(append(t.assignments, part.target[:cap(part.target)]...), part.baseline[:cap(part.baseline)]...)
	}
}

// finishExchange looks for better leaders and brokers for the other busy partitions of both brokers. It keeps the exchange if
// the total cost has fallen, rolls it back otherwise, and reports whether it was kept.
func (s *trafficSearch) finishExchange(exchanged *partitionLoad, to, from int32, allowCopies bool) bool {
	for _, b := range []int32{to, from} {
		for _, part := range s.brokerLoads[b].busiestPartitions {
			if part != exchanged {
				s.improvePartition(part, allowCopies)
			}
		}
	}
	s.undo.active = false
	if s.undo.costChange < -s.feePerCopy {
		return true
	}
	assignments := s.undo.assignments
	for _, part := range slices.Backward(s.undo.partitions) {
		n := cap(part.target)
		s.countPartition(part, -1)
		copy(part.target[:n], assignments[len(assignments)-2*n:])
		copy(part.baseline[:n], assignments[len(assignments)-n:])
		assignments = assignments[:len(assignments)-2*n]
		part.movedInRound = !slices.Equal(part.target, part.baseline)
		s.countPartition(part, 1)
	}
	return false
}

// countPartition adds a partition's traffic and replicas to the totals of its brokers, or subtracts them if sign is -1.
func (s *trafficSearch) countPartition(part *partitionLoad, sign int) {
	s.countTraffic(part, float64(sign))
	s.addToTotals(part.partition, sign)
	for _, b := range part.target {
		s.updateCost(b)
	}
}
