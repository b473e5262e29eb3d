package placement

import (
	"math"
	"slices"
)

// DefaultDeviation is how far a broker's disk usage may be from the mean, if an Operation does not
// say it.
const DefaultDeviation = 0.042

const (
	infinite = math.MaxFloat64
	// priceFall is by how much the price of a move falls from sweep to sweep.
	priceFall = 0.75
	// usualPrice and lowestPrice, in desired deviations. Below the usual one much is moved
	// for little, which is right only if it makes the brokers as even as desired: the racks
	// may not allow that.
	usualPrice, lowestPrice = 2, 0.5
	// corrections is how many sweeps look for a cheaper plan which is even enough.
	corrections = 8
	// They aim a little below the desired deviation, and end closeEnough to it.
	aim, closeEnough = 0.985, 0.97
	// fewReplicas and manyReplicas are the parts of its share that a broker should have at least and at most.
	fewReplicas, manyReplicas = 2.0 / 3, 4.0 / 3
	// filled is the part of its share of replicas and of bytes that an added broker should have at least.
	// The deviation does not ensure that: among hundreds of brokers an empty one hardly changes it.
	filled = 0.875
	// maxSweeps and maxRounds are far more than needed: each lowers the cost.
	maxSweeps = 100
	maxRounds = 100
)

// balance fixes the racks and evens out the brokers, until a plan on the result would
// be empty.
func (p *planner) balance() {
	for range maxRounds {
		p.findFresh()
		if p.op.Mode == MoveTopics {
			p.placeOrphans()
		}
		p.fixRacks()
		if !p.isEven() {
			p.evenOut()
		}
		p.relieve()
		reordered, _ := p.chooseLeaders()
		p.arrange()
		moved := p.settle()
		if !moved && !reordered {
			return
		}
		if p.findIdle() {
			p.setShares()
			p.recount()
		}
	}
}

// settle takes the planned replicas as given, and reports whether any had changed.
func (p *planner) settle() bool {
	changed := false
	for i := range p.parts {
		part := &p.parts[i]
		part.first = part.now[0]
		part.ousted = false
		if !slices.Equal(part.now, part.home) || !slices.Equal(part.dirs(), part.homeDirs()) {
			copy(part.home, part.now)
			copy(part.homeDirs(), part.dirs())
			part.away = false
			changed = true
		}
	}
	return changed
}

// evenOut evens out the disks and the numbers of replicas. Where it cannot have both, the disks come first.
func (p *planner) evenOut() {
	before := p.lists()
	wereEven := p.disksAreEven()
	if p.lowerPrice(p.isEven) {
		return
	}
	if p.disksAreEven() || !wereEven && p.replicasAreEven() {
		return
	}
	compromise := p.lists()
	p.restore(before)
	if !p.disksAreEven() && !p.lowerPrice(p.disksAreEven) {
		p.restore(compromise)
	}
}

// lowerPrice sweeps with a falling price until the brokers are even. If they never are, it
// stays with what pays at the usual price.
func (p *planner) lowerPrice(even func() bool) (reached bool) {
	usual := usualPrice * p.desired
	lowest := lowestPrice * p.desired
	_, smallest, largest := p.deviation()
	for price := 1.5 * (largest - smallest); price > usual; price *= priceFall {
		p.sweep(price)
		if even() {
			p.raisePrice(price, even)
			return true
		}
	}
	for range maxSweeps {
		moved := p.sweep(usual)
		if even() {
			p.raisePrice(usual, even)
			return true
		}
		if moved == 0 {
			break
		}
	}
	atUsual := p.lists()
	for price := usual * priceFall; price >= lowest; price *= priceFall {
		p.sweep(price)
		if even() {
			p.raisePrice(price, even)
			return true
		}
	}
	p.restore(atUsual)
	return false
}

// raisePrice looks for the highest price at which the brokers still are even, as that
// moves the fewest bytes.
func (p *planner) raisePrice(price float64, even func() bool) {
	best := p.lists()
	bytes := p.movedBytes()
	for i := 0; i < corrections; i++ {
		ratio := p.unevenness()
		if ratio <= 1 && ratio > closeEnough {
			break
		}
		change := aim / max(ratio, 0.25)
		if change < aim { // not even any more: the deviation follows the price slowly
			change *= math.Sqrt(change)
		}
		price *= change
		if p.sweep(price) == 0 {
			// The next step would be the same, and likely as idle: two are taken at once.
			price *= change
			i++
			continue
		}
		// Of two plans with the same bytes the later one spreads empty topics better.
		if moved := p.movedBytes(); moved <= bytes && even() {
			best = p.lists()
			bytes = moved
		}
	}
	p.restore(best)
}

func (p *planner) isEven() bool { return p.replicasAreEven() && p.disksAreEven() }

// replicasAreEven reports whether no broker has very few or very many: where topics are idle, the disks say nothing.
func (p *planner) replicasAreEven() bool {
	for i := range p.brokers {
		b := &p.brokers[i]
		held := float64(b.replicas)
		most := b.most * p.meanReplicas
		if b.target && (p.lackedReplicas(b) > 0 || held > max(manyReplicas*most, most+2)) {
			return false
		}
	}
	return true
}

// lackedReplicas is how many a broker is short of its share, if it has too few.
func (p *planner) lackedReplicas(b *broker) float64 {
	held := float64(b.replicas)
	share := b.least * p.meanReplicas
	enough := fewReplicas
	if b.added {
		enough = filled
	}
	if held >= enough*share || held > share-1 {
		return 0
	}
	return share - held
}

func (p *planner) disksAreEven() bool { return p.unevenness() <= 1 }

// unevenness is at most 1 where the disks are as even as desired, and those of added brokers are filled.
func (p *planner) unevenness() float64 {
	reached, _, _ := p.deviation()
	ratio := reached / p.desired
	for i := range p.brokers {
		if b := &p.brokers[i]; b.added && b.target {
			ratio = max(ratio, p.shortOf(b)/p.tolerated())
		}
	}
	return ratio
}

// shortOf is the part of its share of bytes that a broker lacks.
func (p *planner) shortOf(b *broker) float64 { return p.level - float64(b.bytes)*b.share }

// tolerated is the part that a filled broker may lack: more where the disks may be less even.
func (p *planner) tolerated() float64 { return (1 - filled) * max(1, p.desired/DefaultDeviation) }

// lackedBytes is how many a broker is short of its share, if it is not filled.
func (p *planner) lackedBytes(b *broker) float64 {
	if p.shortOf(b) <= p.tolerated() {
		return 0
	}
	return p.shortOf(b) / b.share
}

// deviation is the standard deviation of how full the disks are, the smallest and the
// largest, all as shares of the mean.
func (p *planner) deviation() (standard, smallest, largest float64) {
	var n, sum, squares float64
	smallest = infinite
	for i := range p.brokers {
		if b := &p.brokers[i]; b.closed() == "" {
			fill := float64(b.bytes) * b.share
			n = n + 1
			sum = sum + fill
			squares = squares + (fill-1)*(fill-1)
			smallest = min(smallest, fill)
			largest = max(largest, fill)
		}
	}
	if n == 0 {
		return 0, 0, 0
	}
	off := sum/n - 1
	return math.Sqrt(max(0, squares/n-off*off)), smallest, largest
}

// movedBytes is what leaves its home.
func (p *planner) movedBytes() int64 {
	var sum int64
	for i := range p.parts {
		part := &p.parts[i]
		for j, b := range part.now {
			if b != part.home[j] && !slices.Contains(part.home, b) {
				sum += part.bytes
			}
		}
	}
	return sum
}

// lists are all replicas as planned with their log directories, for restore.
func (p *planner) lists() []int32 {
	all := make([]int32, 0, p.replicas)
	for i := range p.parts {
		all = append(append(all, p.parts[i].now...), p.parts[i].dirs()...)
	}
	return all
}

func (p *planner) restore(lists []int32) {
	for i := range p.parts {
		part := &p.parts[i]
		lists = lists[copy(part.now, lists):]
		lists = lists[copy(part.dirs(), lists):]
		part.away = part.touched && !slices.Equal(part.now, part.home)
	}
	p.recount()
}
