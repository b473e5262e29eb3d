package placement

import "slices"

// This file implements the sweep, one pass over all replicas that may move. The planner has a cost that measures imbalance,
// and a sweep moves a replica if that lowers the cost by more than a fee for the copy. Moves are counted against the
// baseline, the assignment at the start of the current round of planning. A replica that returns to a broker of the
// baseline needs no copy, so its fee is refunded.
//
// Trying every broker for every replica would be too slow. A sweep therefore keeps a lower bound for the cost in each rack,
// and skips the racks that cannot be cheap enough.

const (
	// blockSize is the number of partitions of similar size for which a sweep computes the cost bounds once.
	blockSize = 128
	// epsilon is larger than the rounding error of a cost. A gain has to exceed it, so that rounding never causes a move.
	epsilon = 1e-11
)

// rackBound is a lower bound for the cost of adding a replica to any broker of a rack, for a range of replica sizes.
//
// A broker's cost is a linear function of the size plus a square term. The minimum of the brokers' linear functions is
// concave, so it is never below the straight line between its values at both ends of the range. The bound is that line plus
// the smallest square term.
type rackBound struct {
	// atSmall and atLarge are the ends of the line, and square is the smallest factor of a square term.
	atSmall, atLarge, square float64
	// lowest is a lower bound for all sizes in the range.
	lowest float64
}

// costBounds lets a sweep skip the racks in which no broker can be cheap enough.
type costBounds struct {
	// small and large are the ends of the range of replica sizes for which the bounds hold, in bytes.
	small, large float64
	racks        []rackBound
	// lowest is a lower bound for all racks.
	lowest float64
	// forSize holds the bound of each rack for the size that was last passed to setSize.
	forSize []float64
}

func (p *planner) newBounds() costBounds {
	return costBounds{racks: make([]rackBound, len(p.racks)), forSize: make([]float64, len(p.racks))}
}

// reset recomputes the bounds for replicas with sizes from small to large.
func (b *costBounds) reset(p *planner, small, large int64) {
	b.small = float64(small)
	b.large = float64(large)
	b.lowest = infinite
	p.evaluations += len(p.brokers)
	for r := range p.racks {
		b.racks[r] = rackBound{infinite, infinite, infinite, infinite}
		for i := p.racks[r].first; i < p.racks[r].end; i++ {
			b.include(&p.costs[i])
		}
	}
}

// include lowers the bound of a broker's rack to the broker's present cost.
func (b *costBounds) include(e *brokerCost) {
	r := &b.racks[e.rack]
	r.atSmall = min(r.atSmall, e.slope*b.small+e.base)
	r.atLarge = min(r.atLarge, e.slope*b.large+e.base)
	r.square = min(r.square, e.square)
	r.lowest = min(r.atSmall, r.atLarge)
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

// setSize computes forSize for replicas of the given size.
func (b *costBounds) setSize(bytes float64) {
	part := 0.0
	if b.large > b.small {
		part = (bytes - b.small) / (b.large - b.small)
	}
	for r := range b.racks {
		low := &b.racks[r]
		b.forSize[r] = low.atSmall + (low.atLarge-low.atSmall)*part + low.square*bytes*bytes
	}
}

// sweep visits the replicas by descending size, and moves each to its cheapest broker if the gain exceeds the fee
// at this price. It returns the number of moves.
func (p *planner) sweep(price float64) int {
	moved := 0
	perMove := feePerMove / p.meanReplicas
	p.updateMinCrowding()
	b := p.newBounds()
	for block := range slices.Chunk(p.movable, blockSize) {
		b.reset(p, block[len(block)-1].bytes, block[0].bytes)
		for _, part := range block {
			moved += p.improve(part, price*float64(part.bytes)/p.meanBytes+perMove, &b)
		}
	}
	return moved
}

// improve moves each replica of a partition whose move lowers the cost by more than the fee. It returns the number of
// moves.
func (p *planner) improve(part *partition, fee float64, b *costBounds) (moved int) {
	p.evaluations += len(part.target)
	var elsewhere float64
	var spread, sized bool
	for i, from := range part.target {
		if i == 0 || !sized && moved > 0 {
			elsewhere, spread = p.minCostElsewhere(part, fee, b)
		}
		lowest := elsewhere
		if spread {
			lowest = min(lowest, b.racks[p.costs[from].rack].lowest+p.topics[part.topic].minCrowding)
		}
		gain, worthwhile := p.removalGain(part, from, fee, lowest)
		if !worthwhile || !p.mayMove(part, i) || p.costs[from].leaving {
			continue // This is the fast path for most replicas.
		}
		if !sized {
			b.setSize(float64(part.bytes))
			sized = true
		}
		if to := p.betterBroker(part, i, gain, fee, b); to >= 0 {
			p.moveReplica(part, i, to)
			if p.brokers[from].isDestination {
				b.include(&p.costs[from])
			}
			sized = false
			moved++
		}
	}
	return moved
}

// minCostElsewhere returns a lower bound for the cost of a replica on another broker. The result spread reports that the
// partition's replicas are all in different racks. In that case the bound covers only the unused racks and moves back to
// the baseline, and the caller has to consider the replica's own rack.
func (p *planner) minCostElsewhere(part *partition, fee float64, b *costBounds) (lowest float64, spread bool) {
	racks, spread := p.distinctRacks(part)
	lowest = b.lowest
	if spread {
		lowest = b.lowestOutside(racks)
	}
	return min(lowest+p.topics[part.topic].minCrowding, p.minUndoCost(part, fee)), spread
}

// minUndoCost returns the lowest cost of moving a replica back to a broker of the baseline, which refunds the fee.
func (p *planner) minUndoCost(part *partition, fee float64) float64 {
	least := infinite
	if part.moved {
		for i, h := range part.baseline {
			if e := &p.costs[h]; part.target[i] != h && !e.leaving {
				least = min(least, e.at(float64(part.bytes))+p.addedCrowding(part, h)-fee)
			}
		}
	}
	return least
}

// removalGain returns how much the cost falls if a replica leaves the broker from, minus the fee. A replica that has
// already moved does not pay the fee again. The argument lowest is a lower bound for the replica's cost on another broker,
// and worthwhile reports whether the gain exceeds it.
func (p *planner) removalGain(part *partition, from int32, fee, lowest float64) (gain float64, worthwhile bool) {
	gain = p.balanceGain(part, from) - epsilon
	if !part.moved || slices.Contains(part.baseline, from) {
		gain -= fee
	}
	gain += p.crowdingGain(part, from)
	return gain, gain > lowest
}

// betterBroker returns the cheapest broker on which a replica costs less than gain, or -1. The fee is charged
// once: a replica that has already moved moves again for free, and gets a refund if it returns.
func (p *planner) betterBroker(part *partition, replica int, gain, fee float64, b *costBounds) int32 {
	from := part.target[replica]
	best := gain
	to := int32(-1)
	ownRackPeers := p.rackPeers(part, replica, p.costs[from].rack)
	for r := range p.racks {
		if b.forSize[r]+p.topics[part.topic].minCrowding < best && p.rackPeers(part, replica, int32(r)) <= ownRackPeers {
			if t, cost := p.cheapestWithoutSkew(part, replica, r, best); t >= 0 {
				to = t
				best = cost
			}
		}
	}
	if part.moved {
		if origin := p.betterBaselineBroker(part, replica, ownRackPeers, best, fee); origin >= 0 {
			return origin
		}
	}
	return to
}

// betterBaselineBroker returns the cheapest broker of the baseline to which a replica can return for less than
// best, or -1. That broker's rack must not hold more than ownRackPeers other replicas.
func (p *planner) betterBaselineBroker(part *partition, replica, ownRackPeers int, best, fee float64) int32 {
	to := int32(-1)
	for i, h := range part.baseline {
		origin := &p.costs[h]
		if part.target[i] == h || origin.leaving || !p.fits(part, h) || p.rackPeers(part, replica, origin.rack) > ownRackPeers {
			continue
		}
		if cost := origin.at(float64(part.bytes)) + p.addedCrowding(part, h) - fee; cost < best && !p.addsLeaderSkew(part, replica, h) {
			to = h
			best = cost
		}
	}
	return to
}
