package placement

import "slices"

// A cluster costs the more the less even it is:
//
//	evenFill · Σ (fill/mean − 1)² + evenReplicas · Σ (replicas/mean − 1)² + crowding of topics
//
// over its brokers. A move pays if it lowers this by more than its fee: a price for its
// bytes, and feePerMove ÷ mean replicas for the move itself.
const feePerMove = 0.006

// line is what it costs that a replica enters a broker, by its bytes:
// (square·bytes + slope)·bytes + base.
type line struct{ square, slope, base float64 }

func (l *line) at(bytes float64) float64 { return (l.square*bytes+l.slope)*bytes + l.base }

// entry is what it costs that a replica enters a broker.
type entry struct {
	line
	rack    int32
	leaving bool
}

func (p *planner) setEntry(i int32) {
	b := &p.brokers[i]
	e := &p.entries[i]
	e.square = p.evenFill * b.share * b.share
	e.slope = p.evenFill * 2 * b.share * (float64(b.bytes)*b.share - p.level)
	e.base = p.evenReplicas * (2*(float64(b.replicas)/p.meanReplicas-1) + 1/p.meanReplicas) / p.meanReplicas
}

// evenGain is how much more even the brokers are once a replica has left one.
func (p *planner) evenGain(part *partition, from int32) float64 {
	e := &p.entries[from]
	bytes := float64(part.bytes)
	return bytes*(e.slope-e.square*bytes) + e.base - p.baseStep
}

// fits reports whether a broker can hold one more replica of the partition.
func (p *planner) fits(part *partition, to int32) bool {
	b := &p.brokers[to]
	if b.bytes+part.bytes > b.limit || slices.Contains(part.now, to) || b.Demoted && !p.ledByOthers(part) {
		return false
	}
	if b.dirs == nil {
		return true
	}
	_, fits := p.dirFor(part, to)
	return fits
}

// cheapest is the target in a rack where a replica costs least, if that is below best.
func (p *planner) cheapest(part *partition, r int, best float64) (to int32, cost float64) {
	return p.cheapestFor(part, -1, r, best)
}

// cheapestFor leaves out the targets where a certain replica skews the leaders of its topic.
func (p *planner) cheapestFor(part *partition, replica, r int, best float64) (to int32, cost float64) {
	to = -1
	cost = best
	bytes := float64(part.bytes)
	lowest := p.topics[part.topic].lowest
	for i := p.racks[r].first; i < p.racks[r].end; i++ {
		if c := p.entries[i].at(bytes); c+lowest < cost {
			c += p.crowds(part, i)
			if c < cost && p.fits(part, i) && !p.skews(part, replica, i) {
				to = i
				cost = c
			}
		}
	}
	p.steps += int(p.racks[r].end - p.racks[r].first)
	return to, cost
}
