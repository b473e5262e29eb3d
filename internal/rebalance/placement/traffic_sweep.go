package placement

import "slices"

// With traffic, the cost of cost.go has two more parts: the square of how far each broker's number of leaders is from
// the mean, and for each kind of traffic the square of what a broker has above its limit, less a margin. Each part has
// a weight, and the fees are fixed: a copy costs its share of a broker's bytes and copyFee ÷ mean replicas, another
// leader leaderFee ÷ mean leaders. So leaders go first, and then replicas that are small and busy.
const (
	copyFee, leaderFee = 0.07, 0.05
	margin             = 0.02
	// skewFee, in leader fees, is for each partition of a topic that a broker leads too many.
	skewFee = 0.2
)

// load is the traffic of a broker, in shares of the mean.
type load struct {
	has, unplanned, limit, weight flows
	// free is how much it has before more costs anything.
	free flows
	// heaviest are its busiest partitions that may change.
	heaviest []*item
	// hot counts the hot partitions that it leads.
	hot int
}

// adding is what it costs that a broker which has so much of a kind gets more.
func (l *load) adding(kind int, has, more float64) float64 {
	before := has - l.free[kind]
	switch after := before + more; {
	case after <= 0:
		return 0
	case before <= 0:
		return l.weight[kind] * after * after
	default:
		return l.weight[kind] * more * (before + after)
	}
}

// item is a partition with its traffic, in shares of the mean.
type item struct {
	*partition
	flows       flows
	reorderable bool
	// hot partitions nearly fill their leader alone.
	hot bool
}

// carry adds the traffic of a partition to its brokers, or removes it with times -1.
func (s *search) carry(it *item, times float64) {
	s.loads[it.now[0]].has.add(&it.flows, times)
	if it.hot {
		s.loads[it.now[0]].hot += int(times)
	}
	for _, b := range it.now[1:] {
		s.loads[b].has[received] += times * it.flows[received]
	}
}

func (s *search) mayCopy(it *item, replica int) bool {
	return !s.op.Mode.OnlyReorders() && it.reorderable && s.mayMove(it.partition, replica)
}

// mayTake reports whether a broker may lead a partition in the end.
func (s *search) mayTake(it *item, b int32) bool {
	return s.brokers[b].takesLeaders() && !s.behind(it.partition, b) || b == it.first && !it.ousted
}

// forbidden is more than any other cost, and leaves room to add to it.
const forbidden = 1e12

// leading is what it costs that a broker leads a partition, but for the spread of its topic.
func (s *search) leading(it *item, b int32) float64 {
	l := &s.loads[b]
	leaders := s.brokers[b].leaders
	in := l.has[produced]
	out := l.has[sent]
	if b == it.now[0] {
		in = in - it.flows[produced]
		out = out - it.flows[sent]
		leaders = leaders - 1
	}
	// Idle partitions, such as those of coordinators, must not gather on the busiest broker to fill its count.
	if l.hot > 0 && !it.hot && b != it.first {
		leaders = max(leaders, int(2*s.meanLeaders)+1)
	}
	cost := s.oneMoreLeader(leaders) + l.adding(produced, in, it.flows[produced]) + l.adding(sent, out, it.flows[sent])
	if b != it.first {
		cost += s.perLeader
	}
	return cost
}

func (s *search) oneMoreLeader(leaders int) float64 {
	return s.leaderStep * (float64(leaders) - s.meanLeaders + 0.5)
}

// skewing is the rest of what leading costs. It is never negative.
func (s *search) skewing(it *item, b int32) float64 {
	if !s.mayTake(it, b) {
		return forbidden
	}
	t := &s.topics[it.topic]
	if t.leads == nil {
		return 0
	}
	excess := t.leads[b] - t.mostLed
	if b != it.now[0] {
		excess++
	}
	return skewFee * s.perLeader * float64(max(0, excess))
}

// sweep improves all partitions. The leaders of the busiest come first: one of them does the work of many others.
func (s *search) sweep(copying bool) {
	for _, it := range s.byTraffic {
		s.chooseLeader(it)
	}
	s.setLowest()
	for block := range slices.Chunk(s.items, blockSize) {
		s.resetBounds(block[len(block)-1].bytes, block[0].bytes)
		for i := range block {
			if block[i].reorderable {
				s.improve(&block[i], copying)
			}
		}
	}
}

// improve gives a partition its cheapest leader. If copying, it then makes the move that pays most, with the best
// leader after it, as long as one pays.
func (s *search) improve(it *item, copying bool) {
	costs := s.chooseLeader(it)
	for moves := 0; copying && moves < len(it.now); moves++ {
		best := offer{to: -1, change: -tiny}
		for i := range it.now {
			s.offerMoves(it, i, costs, &best)
		}
		if best.to < 0 {
			return
		}
		s.accept(it, best)
		costs = s.chooseLeader(it)
	}
}

func (s *search) resetBounds(small, large int64) {
	s.bounds.reset(s.planner, small, large)
	s.fewestLeaders = len(s.items)
	for i := range s.brokers {
		if b := &s.brokers[i]; b.target && b.takesLeaders() {
			s.fewestLeaders = min(s.fewestLeaders, b.leaders)
		}
	}
}

// leaderCosts are those of a partition's leader, and of the best of its other replicas.
type leaderCosts struct{ present, next float64 }

// chooseLeader makes the replica the first that costs least.
func (s *search) chooseLeader(it *item) leaderCosts {
	s.steps += len(it.now)
	before := s.leading(it, it.now[0]) + s.skewing(it, it.now[0])
	best := 0
	costs := leaderCosts{before, forbidden}
	for i, b := range it.now[1:] {
		cost := s.leading(it, b) + s.skewing(it, b)
		if cost < costs.present-tiny && cost < forbidden/2 {
			best = i + 1
			costs.present, cost = cost, costs.present
		}
		if cost < costs.next {
			costs.next = cost
		}
	}
	if best > 0 {
		s.setLeader(it, best, costs.present-before)
	}
	return costs
}

func (s *search) setLeader(it *item, replica int, change float64) {
	s.trial.note(it, change)
	s.carry(it, -1)
	s.lead(it.partition, replica)
	s.carry(it, 1)
}

// offer is the best move of one replica of a partition so far.
type offer struct {
	replica int
	to      int32
	// change of the cost; below zero if the move pays.
	change float64
	// leads reports that the moved replica is to lead.
	leads bool
}

// leaving is a replica that is taken off its broker.
type leaving struct {
	replica int
	// saved is what that saves, leadership included; otherLeader is the cost of the best replica that stays.
	saved, otherLeader float64
}

// offerMoves looks for a better move of a replica than the best one.
func (s *search) offerMoves(it *item, replica int, costs leaderCosts, best *offer) {
	if !s.mayCopy(it, replica) || costs.present > forbidden/2 {
		return
	}
	from := it.now[replica]
	fee := float64(it.bytes)/s.meanBytes + s.perCopy
	l := &s.loads[from]
	in := it.flows[received]
	saved, _ := s.gain(it.partition, from, fee, 0)
	gone := leaving{replica, saved + l.adding(received, l.has[received]-in, in) + costs.present, costs.present}
	if replica == 0 {
		gone.otherLeader = costs.next
	}
	s.offerTargets(it, &gone, best)
	s.offerHomes(it, &gone, fee, best)
}

// accept makes a move, with the leader that it was offered with.
func (s *search) accept(it *item, o offer) {
	from := it.now[o.replica]
	s.trial.note(it, o.change)
	s.carry(it, -1)
	s.move(it.partition, o.replica, o.to)
	s.carry(it, 1)
	if s.brokers[from].target {
		s.bounds.include(&s.entries[from])
	}
	if change := s.trial.change; o.leads {
		s.setLeader(it, o.replica, 0)
	} else {
		s.chooseLeader(it)
		s.trial.change = change // the offer had that in it
	}
}

// offerTargets tries the brokers where a replica may pay. Traffic only ever adds to what entering costs, so the bounds
// for sizes hold.
func (s *search) offerTargets(it *item, gone *leaving, best *offer) {
	least := min(gone.otherLeader, s.oneMoreLeader(s.fewestLeaders)+s.perLeader) + s.topics[it.topic].lowest - gone.saved
	if s.bounds.lowest+least >= best.change {
		return // most replicas end here
	}
	bytes := float64(it.bytes)
	own := s.others(it.partition, gone.replica, s.entries[it.now[gone.replica]].rack)
	s.bounds.size(bytes)
	for r, rack := range s.racks {
		if s.bounds.least[r]+least >= best.change || s.others(it.partition, gone.replica, int32(r)) > own {
			continue
		}
		s.steps += int(rack.end - rack.first)
		for to := rack.first; to < rack.end; to++ {
			if cost := s.entries[to].at(bytes); cost+least < best.change {
				s.try(it, gone, to, cost, best)
			}
		}
	}
}

// offerHomes tries the brokers that a partition has left: a replica that returns gets its fee back.
func (s *search) offerHomes(it *item, gone *leaving, fee float64, best *offer) {
	if !it.away {
		return
	}
	own := s.others(it.partition, gone.replica, s.entries[it.now[gone.replica]].rack)
	for i, to := range it.home {
		if e := &s.entries[to]; to != it.now[i] && !e.leaving && s.others(it.partition, gone.replica, e.rack) <= own {
			s.try(it, gone, to, e.at(float64(it.bytes))-fee, best)
		}
	}
}

// try adds the other costs of a broker to that of its disk, and keeps it if it is the best.
func (s *search) try(it *item, gone *leaving, to int32, cost float64, best *offer) {
	l := &s.loads[to]
	cost += l.adding(received, l.has[received], it.flows[received]) + s.crowds(it.partition, to) - gone.saved
	leader := s.leading(it, to)
	if leader < gone.otherLeader {
		leader += s.skewing(it, to)
	}
	cost += min(leader, gone.otherLeader)
	if cost < best.change && s.fits(it.partition, to) {
		*best = offer{gone.replica, to, cost, leader < gone.otherLeader}
	}
}
