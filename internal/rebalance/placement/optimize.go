package placement

import "slices"

const (
	// blockSize is how many partitions share the bounds of their racks.
	blockSize = 128
	// tiny is more than the rounding errors of a cost.
	tiny = 1e-11
)

// bound is what a replica at least costs in a rack, for sizes between two. A broker's
// cost is a line, but for its square term, and the least of lines is concave: between
// two sizes it is nowhere below the straight line that joins its values there.
type bound struct {
	atSmall, atLarge, square float64
	// lowest is below the cost for all the sizes.
	lowest float64
}

type bounds struct {
	small, large float64
	racks        []bound
	// lowest is below the cost in any rack.
	lowest float64
	// least are the bounds of the racks for one size.
	least []float64
}

func (p *planner) newBounds() bounds {
	return bounds{racks: make([]bound, len(p.racks)), least: make([]float64, len(p.racks))}
}

func (b *bounds) reset(p *planner, small, large int64) {
	b.small = float64(small)
	b.large = float64(large)
	b.lowest = infinite
	p.steps += len(p.brokers)
	for r := range p.racks {
		b.racks[r] = bound{infinite, infinite, infinite, infinite}
		for i := p.racks[r].first; i < p.racks[r].end; i++ {
			b.include(&p.entries[i])
		}
	}
}

// include lowers the bound of a broker's rack to what it costs now.
func (b *bounds) include(e *entry) {
	r := &b.racks[e.rack]
	r.atSmall = min(r.atSmall, e.slope*b.small+e.base)
	r.atLarge = min(r.atLarge, e.slope*b.large+e.base)
	r.square = min(r.square, e.square)
	r.lowest = min(r.atSmall, r.atLarge)
	b.lowest = min(b.lowest, r.lowest)
}

// outside is below the cost in any rack that is not in a set.
func (b *bounds) outside(racks uint64) float64 {
	lowest := infinite
	for r := range b.racks {
		if racks>>r&1 == 0 {
			lowest = min(lowest, b.racks[r].lowest)
		}
	}
	return lowest
}

// size finds the bounds for replicas of a size.
func (b *bounds) size(bytes float64) {
	part := 0.0
	if b.large > b.small {
		part = (bytes - b.small) / (b.large - b.small)
	}
	for r := range b.racks {
		low := &b.racks[r]
		b.least[r] = low.atSmall + (low.atLarge-low.atSmall)*part + low.square*bytes*bytes
	}
}

// sweep gives each replica, from large to small, the cheapest broker if that pays at
// this price, and returns how many it moved.
func (p *planner) sweep(price float64) int {
	moved := 0
	perMove := feePerMove / p.meanReplicas
	p.setLowest()
	b := p.newBounds()
	for block := range slices.Chunk(p.movable, blockSize) {
		b.reset(p, block[len(block)-1].bytes, block[0].bytes)
		for _, part := range block {
			moved += p.improve(part, price*float64(part.bytes)/p.meanBytes+perMove, &b)
		}
	}
	return moved
}

// improve moves the replicas of a partition for which that pays, with the fee for one.
func (p *planner) improve(part *partition, fee float64, b *bounds) (moved int) {
	p.steps += len(part.now)
	var elsewhere float64
	var spread, sized bool
	for i, from := range part.now {
		if i == 0 || !sized && moved > 0 {
			elsewhere, spread = p.lowestElsewhere(part, fee, b)
		}
		lowest := elsewhere
		if spread {
			lowest = min(lowest, b.racks[p.entries[from].rack].lowest+p.topics[part.topic].lowest)
		}
		gain, pays := p.gain(part, from, fee, lowest)
		if !pays || !p.mayMove(part, i) || p.entries[from].leaving {
			continue // most replicas end here
		}
		if !sized {
			b.size(float64(part.bytes))
			sized = true
		}
		if to := p.better(part, i, gain, fee, b); to >= 0 {
			p.move(part, i, to)
			if p.brokers[from].target {
				b.include(&p.entries[from])
			}
			sized = false
			moved++
		}
	}
	return moved
}

// lowestElsewhere is below what a replica of a partition costs where it may go. If that is
// spread over racks, it may also stay in its own.
func (p *planner) lowestElsewhere(part *partition, fee float64, b *bounds) (lowest float64, spread bool) {
	racks, spread := p.spreadOver(part)
	lowest = b.lowest
	if spread {
		lowest = b.outside(racks)
	}
	return min(lowest+p.topics[part.topic].lowest, p.wayBack(part, fee)), spread
}

// wayBack is what a replica at least costs that returns home, and gets its fee back.
func (p *planner) wayBack(part *partition, fee float64) float64 {
	least := infinite
	if part.away {
		for i, h := range part.home {
			if e := &p.entries[h]; part.now[i] != h && !e.leaving {
				least = min(least, e.at(float64(part.bytes))+p.crowds(part, h)-fee)
			}
		}
	}
	return least
}

// gain is what it saves that a replica leaves a broker, less the fee if that is due. It
// pays if that is more than the lowest cost elsewhere.
func (p *planner) gain(part *partition, from int32, fee, lowest float64) (gain float64, pays bool) {
	gain = p.evenGain(part, from) - tiny
	if !part.away || slices.Contains(part.home, from) {
		gain -= fee
	}
	gain += p.crowdGain(part, from)
	return gain, gain > lowest
}

// better is the broker where a replica costs less than it gains by leaving its own; -1
// if there is none. The fee is due once: a replica that has left its home goes on for
// nothing, and gets the fee back if it returns.
func (p *planner) better(part *partition, replica int, gain, fee float64, b *bounds) int32 {
	from := part.now[replica]
	best := gain
	to := int32(-1)
	own := p.others(part, replica, p.entries[from].rack)
	for r := range p.racks {
		if b.least[r]+p.topics[part.topic].lowest < best && p.others(part, replica, int32(r)) <= own {
			if t, cost := p.cheapestFor(part, replica, r, best); t >= 0 {
				to = t
				best = cost
			}
		}
	}
	if part.away {
		if home := p.betterHome(part, replica, own, best, fee); home >= 0 {
			return home
		}
	}
	return to
}

// betterHome is the broker that the partition has left where a replica costs least, if that is below best, and
// its rack holds no more others than own; -1 if there is none.
func (p *planner) betterHome(part *partition, replica, own int, best, fee float64) int32 {
	to := int32(-1)
	for i, h := range part.home {
		home := &p.entries[h]
		if part.now[i] == h || home.leaving || !p.fits(part, h) || p.others(part, replica, home.rack) > own {
			continue
		}
		if cost := home.at(float64(part.bytes)) + p.crowds(part, h) - fee; cost < best && !p.skews(part, replica, h) {
			to = h
			best = cost
		}
	}
	return to
}
