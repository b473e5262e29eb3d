package placement

import "slices"

// feePerMove, divided by the mean number of replicas per broker, is the part of a move's fee that does not depend
// on its bytes. The package comment explains the cost model.
const feePerMove = 0.006

// costCurve is the cost of adding a replica to a broker, as a function of the replica's size: (square·bytes +
// slope)·bytes + base.
type costCurve struct{ square, slope, base float64 }

func (l *costCurve) at(bytes float64) float64 { return (l.square*bytes+l.slope)*bytes + l.base }

// brokerCost holds what a sweep needs to know about a broker.
type brokerCost struct {
	costCurve
	rack    int32
	leaving bool
}

func (p *planner) updateCost(i int32) {
	b := &p.brokers[i]
	e := &p.costs[i]
	e.square = p.diskWeight * b.usagePerByte * b.usagePerByte
	e.slope = p.diskWeight * 2 * b.usagePerByte * (float64(b.bytes)*b.usagePerByte - p.meanUsage)
	e.base = p.replicaWeight * (2*(float64(b.replicas)/p.meanReplicas-1) + 1/p.meanReplicas) / p.meanReplicas
}

// balanceGain returns how much the cost of uneven disk usage and replica counts falls if a replica leaves a
// broker.
func (p *planner) balanceGain(part *partition, from int32) float64 {
	e := &p.costs[from]
	bytes := float64(part.bytes)
	return bytes*(e.slope-e.square*bytes) + e.base - p.replicaCostStep
}

// fits reports whether a broker can hold one more replica of the partition.
func (p *planner) fits(part *partition, to int32) bool {
	b := &p.brokers[to]
	if b.bytes+part.bytes > b.limit || slices.Contains(part.target, to) || b.Demoted && !p.hasOtherEligibleLeader(part) {
		return false
	}
	if b.dirs == nil {
		return true
	}
	_, fits := p.dirFor(part, to)
	return fits
}

// cheapestInRack returns the destination in a rack where a new replica costs least, or -1 if none costs less than
// best.
func (p *planner) cheapestInRack(part *partition, r int, best float64) (to int32, cost float64) {
	return p.cheapestWithoutSkew(part, -1, r, best)
}

// cheapestWithoutSkew is like cheapestInRack, but skips the destinations where the given replica would add leader
// skew to its topic.
func (p *planner) cheapestWithoutSkew(part *partition, replica, r int, best float64) (to int32, cost float64) {
	to = -1
	cost = best
	bytes := float64(part.bytes)
	lowest := p.topics[part.topic].minCrowding
	for i := p.racks[r].first; i < p.racks[r].end; i++ {
		if c := p.costs[i].at(bytes); c+lowest < cost {
			c += p.addedCrowding(part, i)
			if c < cost && p.fits(part, i) && !p.addsLeaderSkew(part, replica, i) {
				to = i
				cost = c
			}
		}
	}
	p.evaluations += int(p.racks[r].end - p.racks[r].first)
	return to, cost
}
