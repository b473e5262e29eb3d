package placement

import "slices"

// The planner lowers a cost that measures how unevenly bytes and replicas are spread over the brokers. In a sweep, it
// visits all replicas and moves each one whose move lowers the cost by more than a fee for the copy. This file computes
// what adding or removing one replica does to that cost. The package comment has the whole model.

// fixedFeeFactor sets the fixed part of a move's fee, which is this factor divided by the mean number of replicas per broker.
// Even the move of an empty replica pays that part.
const fixedFeeFactor = 0.006

// noPosition stands for the position of a new replica, which is not in the partition's assignment yet.
const noPosition = -1

// costCurve is the cost of adding a replica to a broker, as a quadratic function of the replica's size in bytes. The fields
// are the function's coefficients.
type costCurve struct{ square, slope, base float64 }

func (l *costCurve) forSize(bytes float64) float64 { return (l.square*bytes+l.slope)*bytes + l.base }

// brokerCost is a broker's cost curve, together with the index of its rack and whether the operation empties the broker.
type brokerCost struct {
	costCurve
	rack    int32
	leaving bool
}

// updateCost recomputes the cost curve of the broker with index i from the bytes and replicas that it now holds.
func (p *planner) updateCost(i int32) {
	b := &p.brokers[i]
	curve := &p.brokerCosts[i]
	curve.square = p.diskWeight * b.usagePerByte * b.usagePerByte
	curve.slope = p.diskWeight * 2 * b.usagePerByte * (float64(b.bytes)*b.usagePerByte - p.meanUsage)
	curve.base = p.replicaWeight * (2*(float64(b.replicas)/p.meanReplicas-1) + 1/p.meanReplicas) / p.meanReplicas
}

// balanceGain returns how much the cost of uneven disk usage and replica counts falls if a replica leaves a
// broker.
func (p *planner) balanceGain(part *partition, from int32) float64 {
	curve := &p.brokerCosts[from]
	bytes := float64(part.bytes)
	// curve.base is the cost, in uneven replica counts, of adding one more replica, and it rises by baseCostStep with each
	// replica that the broker holds. Removing a replica saves what adding the last replica has cost, which is one step less.
	return bytes*(curve.slope-curve.square*bytes) + curve.base - p.baseCostStep
}

// canTakeReplica reports whether a broker can take a replica of the partition. The broker must stay within its disk limit,
// must not hold a replica of the partition yet, and must have a log directory with room. A demoted broker qualifies only if
// another replica can lead the partition.
func (p *planner) canTakeReplica(part *partition, to int32) bool {
	b := &p.brokers[to]
	if b.bytes+part.bytes > b.byteLimit || slices.Contains(part.target, to) || b.Demoted && !p.hasOtherEligibleLeader(part) {
		return false
	}
	if b.dirs == nil {
		return true
	}
	_, fits := p.chooseDir(part, to)
	return fits
}

// cheapestInRack returns the broker of rack r on which a new replica of the partition fits and costs least, and that cost. It
// returns -1 if no broker costs less than costToBeat.
func (p *planner) cheapestInRack(part *partition, r int, costToBeat float64) (to int32, cost float64) {
	// A new replica has no position in the assignment yet, so it is not the leader and cannot cause leader skew.
	return p.cheapestWithoutLeaderSkew(part, noPosition, r, costToBeat)
}

// cheapestWithoutLeaderSkew is like cheapestInRack, but for an existing replica, given by its position in the assignment. If that
// replica is the preferred leader, it avoids leader skew: it skips the brokers that would then lead too many partitions of
// the topic.
func (p *planner) cheapestWithoutLeaderSkew(part *partition, replica, r int, costToBeat float64) (to int32, cost float64) {
	to = -1
	cost = costToBeat
	bytes := float64(part.bytes)
	// The crowding cost penalizes spreading a topic's replicas unevenly over the brokers. Most brokers are too expensive
	// even with the lowest possible crowding cost, so their exact crowding cost is not computed.
	minCrowding := p.topics[part.topic].minCrowding
	for i := p.racks[r].first; i < p.racks[r].end; i++ {
		if c := p.brokerCosts[i].forSize(bytes); c+minCrowding < cost {
			c += p.addedCrowdingCost(part, i)
			if c < cost && p.canTakeReplica(part, i) && !p.addsLeaderSkew(part, replica, i) {
				to = i
				cost = c
			}
		}
	}
	p.candidatesEvaluated += int(p.racks[r].end - p.racks[r].first)
	return to, cost
}
