package placement

import (
	"cmp"
	"slices"
)

// weight is how much a part of the cost counts. It begins low, so that what gains most for its fee goes first, and rises
// after each sweep that leaves its aim unmet. The highest bounds what is paid for a small gain.
type weight struct{ first, rise, highest float64 }

var (
	trafficWeight = weight{0.02, 1.6, 5000}
	fillWeight    = weight{0.5, 1.3, 50}
	replicaWeight = weight{0.05, 1.3, 5}
	leaderWeight  = weight{0.02, 1.3, 2}
)

// raised is the weight after a sweep that ends at so many times the aim. It rises slowly near the aim, so as not to
// move more than that needs.
func (w weight) raised(now, times float64) float64 {
	if times <= 1 {
		return now
	}
	return min(w.highest, now*min(w.rise, times+0.03))
}

// searchSweeps bound a search whose aims cannot all be met.
const searchSweeps = 80

// search evens out traffic together with disks and counts.
type search struct {
	*planner
	// items and loads are in the order of the partitions and the brokers.
	items []item
	loads []load
	// byTraffic are the busy items that may change, the busiest first.
	byTraffic []*item
	trial     trial
	// evenLeaders is the weight of the numbers of leaders, and leaderStep what each adds to the cost of the next.
	evenLeaders, leaderStep float64
	perCopy, perLeader      float64
	// bounds and fewestLeaders, of any target, spare most replicas the look at other brokers.
	bounds        bounds
	fewestLeaders int
}

// balanceTraffic does what the operation requires and then evens out the brokers, until a plan on the result would be
// empty.
func (p *planner) balanceTraffic() {
	for range maxRounds {
		before := p.moves + p.leaderChanges
		p.doRequired()
		begun := p.moves+p.leaderChanges > before
		// These are not for balancing: they only choose well where their own changes go.
		if !begun && (p.op.Mode == RemoveBrokers || p.op.Mode == DemoteBrokers) {
			return
		}
		improved := p.newSearch().run(begun || p.promotedLeadsNothing())
		p.arrange()
		p.orderFollowers()
		if p.op.Mode == RemoveBrokers {
			continue
		}
		moved := p.settle()
		if !moved && !begun && !improved {
			return
		}
		if p.findIdle() {
			p.setShares()
			p.recount()
		}
	}
}

// doRequired makes the changes that are due whatever the traffic. The search may still send them elsewhere.
func (p *planner) doRequired() {
	switch {
	case p.op.Mode == RemoveBrokers:
		p.drain()
	case p.op.balances():
		p.findFresh()
		p.placeOrphans()
		p.fixRacks()
		p.relieve()
	}
	p.oust()
	p.replaceLeaders()
}

func (p *planner) newSearch() *search {
	s := &search{
		planner: p, items: make([]item, len(p.parts)), loads: make([]load, len(p.brokers)),
		perCopy: copyFee / p.meanReplicas, perLeader: leaderFee / p.meanLeaders, bounds: p.newBounds(),
	}
	for i := range p.parts {
		part := &p.parts[i]
		s.items[i] = item{partition: part, reorderable: p.mayReorder(part) && (p.op.Mode != DemoteBrokers || part.ousted)}
	}
	s.setTrafficLimits()
	s.recarry()
	quiet := 0.25 / p.meanLeaders // an eighth of the mean partition
	for i := range s.items {
		if it := &s.items[i]; it.reorderable && it.busy() > quiet {
			s.byTraffic = append(s.byTraffic, it)
		}
	}
	slices.SortStableFunc(s.byTraffic, func(a, b *item) int { return cmp.Compare(b.busy(), a.busy()) })
	s.byTraffic = s.byTraffic[:min(len(s.byTraffic), heaviest*len(s.loads)/2)]
	return s
}

func (it *item) busy() float64 { return it.flows[produced] + it.flows[sent] }

func (s *search) recarry() {
	for b := range s.loads {
		s.loads[b].has = s.loads[b].unplanned
		s.loads[b].hot = 0
	}
	for i := range s.items {
		s.carry(&s.items[i], 1)
	}
}

// run reports whether it has changed anything. Unless the plan has begun to change the cluster, it does so only for a
// clear gain: rates are never measured the same twice, and a second plan must not chase the difference.
func (s *search) run(begun bool) (changed bool) {
	start := s.keep(s.assess())
	if !begun && start.tolerable() {
		return false
	}
	defer s.weigh(s.evenFill, s.evenReplicas, 0)
	best := s.leadersFirst(start)
	if !begun && !best.clearlyBetter(&start.assessment) {
		best = start
	}
	s.returnTo(best)
	return best != start
}

// smallCopy is the share of a cluster that is copied for a gain that may as well be noise.
const smallCopy = 0.02

// leadersFirst copies only where other leaders are not enough. A removal copies the same bytes in any case.
func (s *search) leadersFirst(start *state) *state {
	if s.op.Mode.OnlyReorders() {
		return s.descend(start, false)
	}
	if s.op.Mode == RemoveBrokers || start.worst(received) > 1+noise {
		return s.descend(start, true)
	}
	led := s.descend(start, false)
	if led.met() {
		return led
	}
	s.returnTo(start)
	if copied := s.descend(led, true); copied.clearlyBetter(&led.assessment) || copied.fees-led.fees < smallCopy {
		return copied
	}
	return led
}

// descend sweeps with rising weights until all aims are met, and returns the best state so far.
func (s *search) descend(best *state, copying bool) *state {
	s.weighTraffic(trafficWeight.first, margin)
	s.weigh(fillWeight.first, replicaWeight.first, leaderWeight.first)
	if s.op.Mode == RemoveBrokers {
		s.weigh(fillWeight.first, fillWeight.first, leaderWeight.first) // as without traffic
	}
	for range searchSweeps {
		s.sweep(copying)
		s.exchange(copying)
		now := s.assess()
		if now.better(&best.assessment) {
			best = s.keep(now)
		}
		if !s.raiseWeights(&now, copying) {
			break
		}
	}
	return s.spare(best, copying)
}

// spare takes back the changes without which the limits hold, too. The margin has pushed brokers lower than they need to be.
func (s *search) spare(best *state, copying bool) *state {
	if !best.met() {
		return best
	}
	const wall = 1e6
	s.returnTo(best)
	s.weighTraffic(wall, margin/20)
	for b := range s.loads {
		l := &s.loads[b]
		for k := range l.free {
			l.free[k] = max(l.free[k], l.has[k])
		}
	}
	s.sweep(copying)
	if now := s.assess(); now.better(&best.assessment) {
		return s.keep(now)
	}
	return best
}

// weighTraffic gives all brokers the same weight for what they have above their limit, less a margin.
func (s *search) weighTraffic(weight, margin float64) {
	for b := range s.loads {
		l := &s.loads[b]
		for k := range l.limit {
			l.weight[k] = weight
			l.free[k] = l.limit[k] - margin
		}
	}
}

// raiseWeights reports whether an aim is unmet for which more may be paid. Each broker has its own weights for traffic:
// one that stays above its limit comes to push a partition on to another, which then sheds a lighter one.
func (s *search) raiseWeights(now *assessment, copying bool) (raised bool) {
	for b := range s.loads {
		l := &s.loads[b]
		for k := range l.has {
			if l.has[k] > l.limit[k] && l.weight[k] < trafficWeight.highest {
				l.weight[k] = l.weight[k] * trafficWeight.rise
				raised = true
			}
		}
	}
	fill := s.evenFill
	replicas := s.evenReplicas
	leaders := leaderWeight.raised(s.evenLeaders, now.leaders)
	if copying {
		fill = fillWeight.raised(fill, now.disks)
		replicas = replicaWeight.raised(replicas, now.replicas)
	}
	raised = raised || fill > s.evenFill || replicas > s.evenReplicas || leaders > s.evenLeaders
	s.weigh(fill, replicas, leaders)
	return raised
}

func (s *search) weigh(fill, replicas, leaders float64) {
	s.evenFill = fill
	s.evenReplicas = replicas
	s.evenLeaders = leaders
	s.baseStep = 2 * replicas / (s.meanReplicas * s.meanReplicas)
	s.leaderStep = 2 * leaders / (s.meanLeaders * s.meanLeaders)
	for b := range s.brokers {
		s.setEntry(int32(b))
	}
}

// state is a placement that the search can return to.
type state struct {
	assessment
	lists []int32
}

func (s *search) keep(a assessment) *state { return &state{a, slices.Clone(s.allLists)} }

func (s *search) returnTo(kept *state) {
	copy(s.allLists, kept.lists)
	for i := range s.parts {
		part := &s.parts[i]
		part.away = !slices.Equal(part.now, part.home)
		part.unled = false
	}
	s.recount()
	s.recarry()
}
