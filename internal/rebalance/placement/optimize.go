package placement

import "slices"

// This file implements the sweep, one pass over all replicas that may move. The planner has a cost that measures imbalance,
// and a sweep moves a replica if that lowers the cost by more than a fee for the copy. Moves are counted against the
// baseline, the assignment at the start of the current round of planning. A replica that returns to a broker of the
// baseline needs no copy, so its fee is refunded.
//
// Two more terms appear here. The crowding cost is the part of the cost that penalizes spreading a topic's replicas unevenly
// (crowding.go). Leader skew means that one broker leads too many partitions of a topic (topic_leaders.go).
//
// Trying every broker for every replica would be too slow. A sweep therefore keeps a lower bound for the cost in each rack,
// and skips the racks that cannot be cheap enough.

const (
	// partitionsPerBlock is the number of partitions of similar size for which a sweep computes the cost bounds once.
	partitionsPerBlock = 128
	// epsilon is larger than the rounding error of a cost. A gain has to exceed it, so that rounding never causes a move.
	epsilon = 1e-11
)

// rackBound is a lower bound for the cost of adding a replica to any broker of a rack, for a range of replica sizes.
//
// Adding a replica of x bytes to a broker raises the plan's cost by base + slope·x + square·x², where the three coefficients
// are the broker's own (brokerCost). For base + slope·x, the bound takes the lowest value of any broker at each end of the
// size range, and draws a straight line between these two points. No broker can be below that line. To the line, the bound
// adds square·x² with the smallest square of any broker.
type rackBound struct {
	// atMinSize and atMaxSize are the ends of the line, and square is the smallest coefficient of x² among the rack's
	// brokers.
	atMinSize, atMaxSize, square float64
	// lowest is a lower bound for all sizes in the range.
	lowest float64
}

// costBounds lets a sweep skip the racks in which no broker can be cheap enough.
type costBounds struct {
	// minSize and maxSize are the ends of the range of replica sizes for which the bounds hold, in bytes.
	minSize, maxSize float64
	racks            []rackBound
	// lowest is a lower bound for all racks.
	lowest float64
	// minCostByRack holds the bound of each rack for the size that was last passed to setSize.
	minCostByRack []float64
}

func (p *planner) newBounds() costBounds {
	return costBounds{racks: make([]rackBound, len(p.racks)), minCostByRack: make([]float64, len(p.racks))}
}

// reset recomputes the bounds for replicas with sizes from minSize to maxSize.
func (b *costBounds) reset(p *planner, minSize, maxSize int64) {
	b.minSize = float64(minSize)
	b.maxSize = float64(maxSize)
	b.lowest = infinite
	p.candidatesEvaluated += len(p.brokers)
	for r := range p.racks {
		b.racks[r] = rackBound{infinite, infinite, infinite, infinite}
		for i := p.racks[r].first; i < p.racks[r].end; i++ {
			b.includeBroker(&p.brokerCosts[i])
		}
	}
}

// includeBroker lowers the bound of a broker's rack as far as needed to hold for the broker's present cost.
func (b *costBounds) includeBroker(cost *brokerCost) {
	r := &b.racks[cost.rack]
	r.atMinSize = min(r.atMinSize, cost.slope*b.minSize+cost.base)
	r.atMaxSize = min(r.atMaxSize, cost.slope*b.maxSize+cost.base)
	r.square = min(r.square, cost.square)
	r.lowest = min(r.atMinSize, r.atMaxSize)
	b.lowest = min(b.lowest, r.lowest)
}

// lowestOutside returns a lower bound for the racks that are not in the given bit set.
func (b *costBounds) lowestOutside(racks uint64) float64 {
	lowest := infinite
	for r := range b.racks {
		if racks>>r&1 == 0 {
			lowest = min(lowest, b.racks[r].lowest)
		}
	}
	return lowest
}

// setSize computes minCostByRack for replicas of the given size.
func (b *costBounds) setSize(bytes float64) {
	fraction := 0.0
	if b.maxSize > b.minSize {
		fraction = (bytes - b.minSize) / (b.maxSize - b.minSize)
	}
	for r := range b.racks {
		bound := &b.racks[r]
		b.minCostByRack[r] = bound.atMinSize + (bound.atMaxSize-bound.atMinSize)*fraction + bound.square*bytes*bytes
	}
}

// sweep visits the replicas by descending size, and moves each to its cheapest broker if that lowers the cost by more than
// the fee. The fee is the replica's size times price, which is the charge per byte, plus a small fixed amount. sweep returns
// the number of moves.
func (p *planner) sweep(price float64) int {
	moves := 0
	fixedFee := fixedFeeFactor / p.meanReplicas
	p.updateMinCrowdingCosts()
	bounds := p.newBounds()
	for block := range slices.Chunk(p.movablePartitions, partitionsPerBlock) {
		bounds.reset(p, block[len(block)-1].bytes, block[0].bytes)
		for _, part := range block {
			moves += p.improvePartition(part, price*float64(part.bytes)/p.meanBytes+fixedFee, &bounds)
		}
	}
	return moves
}

// improvePartition moves each replica of a partition whose move lowers the cost by more than the fee. It returns the number of
// moves.
func (p *planner) improvePartition(part *partition, fee float64, bounds *costBounds) (moved int) {
	p.candidatesEvaluated += len(part.target)
	var costElsewhere float64
	var inDistinctRacks, boundsAreCurrent bool
	for i, from := range part.target {
		if i == 0 || !boundsAreCurrent && moved > 0 {
			costElsewhere, inDistinctRacks = p.minCostElsewhere(part, fee, bounds)
		}
		minCost := costElsewhere
		if inDistinctRacks {
			minCost = min(minCost, bounds.racks[p.brokerCosts[from].rack].lowest+p.topics[part.topic].minCrowding)
		}
		gain, worthwhile := p.removalGain(part, from, fee, minCost)
		if !worthwhile || !p.mayMove(part, i) || p.brokerCosts[from].leaving {
			continue // This is the fast path for most replicas.
		}
		if !boundsAreCurrent {
			bounds.setSize(float64(part.bytes))
			boundsAreCurrent = true
		}
		if to := p.betterBroker(part, i, gain, fee, bounds); to >= 0 {
			p.moveReplica(part, i, to)
			if p.brokers[from].mayReceiveReplicas {
				bounds.includeBroker(&p.brokerCosts[from])
			}
			boundsAreCurrent = false
			moved++
		}
	}
	return moved
}

// minCostElsewhere returns a lower bound for the cost of one of the partition's replicas on another broker.
//
// inDistinctRacks reports that the partition's replicas are all in different racks. A replica can then move only to an unused
// rack, back to the baseline, or within its own rack. The bound covers the first two, and the caller has to add the third.
func (p *planner) minCostElsewhere(part *partition, fee float64, bounds *costBounds) (lowest float64, inDistinctRacks bool) {
	racks, inDistinctRacks := p.distinctRacks(part)
	lowest = bounds.lowest
	if inDistinctRacks {
		lowest = bounds.lowestOutside(racks)
	}
	return min(lowest+p.topics[part.topic].minCrowding, p.minUndoCost(part, fee)), inDistinctRacks
}

// minUndoCost returns the lowest cost of moving a replica back to a broker of the baseline, which refunds the fee.
func (p *planner) minUndoCost(part *partition, fee float64) float64 {
	lowestCost := infinite
	if part.movedInRound {
		for i, origin := range part.baseline {
			if originBroker := &p.brokerCosts[origin]; part.target[i] != origin && !originBroker.leaving {
				lowestCost = min(lowestCost, originBroker.forSize(float64(part.bytes))+p.addedCrowdingCost(part, origin)-fee)
			}
		}
	}
	return lowestCost
}

// removalGain returns how much the cost falls if a replica leaves its broker, minus the fee. A replica that has already moved
// does not pay the fee again. worthwhile reports whether the gain exceeds costToBeat, a lower bound for the replica's
// cost on another broker.
func (p *planner) removalGain(part *partition, from int32, fee, costToBeat float64) (gain float64, worthwhile bool) {
	gain = p.balanceGain(part, from) - epsilon
	if !part.movedInRound || slices.Contains(part.baseline, from) {
		gain -= fee
	}
	gain += p.savedCrowdingCost(part, from)
	return gain, gain > costToBeat
}

// betterBroker returns the cheapest broker on which a replica costs less than gain, or -1. The fee is charged
// once: a replica that has already moved moves again for free, and gets a refund if it returns.
func (p *planner) betterBroker(part *partition, replica int, gain, fee float64, bounds *costBounds) int32 {
	from := part.target[replica]
	bestCost := gain
	to := int32(-1)
	othersInOwnRack := p.otherReplicasInRack(part, replica, p.brokerCosts[from].rack)
	for r := range p.racks {
		if bounds.minCostByRack[r]+p.topics[part.topic].minCrowding < bestCost &&
			p.otherReplicasInRack(part, replica, int32(r)) <= othersInOwnRack {
			if candidate, cost := p.cheapestWithoutLeaderSkew(part, replica, r, bestCost); candidate >= 0 {
				to = candidate
				bestCost = cost
			}
		}
	}
	if part.movedInRound {
		if origin := p.betterBaselineBroker(part, replica, othersInOwnRack, bestCost, fee); origin >= 0 {
			return origin
		}
	}
	return to
}

// betterBaselineBroker returns the cheapest broker of the baseline to which a replica can return for less than bestCost, or
// -1. othersInOwnRack is how many other replicas of the partition are in the replica's present rack. To keep rack awareness, the
// new rack must not hold more.
func (p *planner) betterBaselineBroker(part *partition, replica, othersInOwnRack int, bestCost, fee float64) int32 {
	to := int32(-1)
	for i, origin := range part.baseline {
		originBroker := &p.brokerCosts[origin]
		if part.target[i] == origin || originBroker.leaving || !p.canTakeReplica(part, origin) ||
			p.otherReplicasInRack(part, replica, originBroker.rack) > othersInOwnRack {
			continue
		}
		if cost := originBroker.forSize(float64(part.bytes)) + p.addedCrowdingCost(part, origin) - fee; cost < bestCost &&
			!p.addsLeaderSkew(part, replica, origin) {
			to = origin
			bestCost = cost
		}
	}
	return to
}
