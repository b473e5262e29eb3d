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
}

// adding is what it costs that a broker which has so much of a kind gets more.
func (l *load) adding(kind int, has, more float64) float64 {
	before := has - l.limit[kind] + margin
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
}

// carry adds the traffic of a partition to its brokers, or removes it with times -1.
func (s *search) carry(it *item, times float64) {
	s.loads[it.now[0]].has.add(&it.flows, times)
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
const forbidden = 1e9

// leading is what it costs that a broker leads a partition, but for the spread of its topic.
func (s *search) leading(it *item, b int32) float64 {
	l, leaders := &s.loads[b], s.brokers[b].leaders
	in, out := l.has[produced], l.has[sent]
	if b == it.now[0] {
		in, out, leaders = in-it.flows[produced], out-it.flows[sent], leaders-1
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

// sweep gives each partition its cheapest leader, and if copying, each replica its cheapest broker.
func (s *search) sweep(copying bool) {
	s.setLowest()
	for block := range slices.Chunk(s.items, blockSize) {
		if copying {
			s.bounds.reset(s.planner, block[len(block)-1].bytes, block[0].bytes)
			s.findFewestLeaders()
		}
		for i := range block {
			if it := &block[i]; it.reorderable {
				if second := s.chooseLeader(it); copying {
					s.chooseBrokers(it, second)
				}
			}
		}
	}
}

func (s *search) findFewestLeaders() {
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
	best, costs := 0, leaderCosts{s.leading(it, it.now[0]) + s.skewing(it, it.now[0]), forbidden}
	for i, b := range it.now[1:] {
		cost := s.leading(it, b) + s.skewing(it, b)
		if cost < costs.present-tiny && cost < forbidden/2 {
			best, costs.present, cost = i+1, cost, costs.present
		}
		if cost < costs.next {
			costs.next = cost
		}
	}
	if best > 0 {
		s.carry(it, -1)
		s.lead(it.partition, best)
		s.carry(it, 1)
	}
	return costs
}

// offer is the best move of one replica of a partition so far.
type offer struct {
	replica int
	to      int32
	// change of the cost; below zero if the move pays.
	change float64
}

// leaving is a replica that is taken off its broker.
type leaving struct {
	replica int
	// saved is what that saves, leadership included; otherLeader is the cost of the best replica that stays.
	saved, otherLeader float64
}

// chooseBrokers makes the move of a partition that pays most, with the best leader after it, as long as one pays.
func (s *search) chooseBrokers(it *item, costs leaderCosts) {
	fee := float64(it.bytes)/s.meanBytes + s.perCopy
	for range it.now {
		if costs.present > forbidden/2 {
			return // no replica can lead, and a copy is no remedy for that
		}
		best := offer{to: -1, change: -tiny}
		for i, from := range it.now {
			if !s.mayCopy(it, i) {
				continue
			}
			l, in := &s.loads[from], it.flows[received]
			saved, _ := s.gain(it.partition, from, fee, 0)
			gone := leaving{i, saved + l.adding(received, l.has[received]-in, in) + costs.present, costs.present}
			if i == 0 {
				gone.otherLeader = costs.next
			}
			s.offerTargets(it, &gone, &best)
			s.offerHomes(it, &gone, fee, &best)
		}
		if best.to < 0 {
			return
		}
		from := it.now[best.replica]
		s.carry(it, -1)
		s.move(it.partition, best.replica, best.to)
		s.carry(it, 1)
		if s.brokers[from].target {
			s.bounds.include(&s.entries[from])
		}
		costs = s.chooseLeader(it)
	}
}

// offerTargets tries the brokers where a replica may pay. Traffic only ever adds to what entering costs, so the bounds
// for sizes hold.
func (s *search) offerTargets(it *item, gone *leaving, best *offer) {
	least := min(gone.otherLeader, s.oneMoreLeader(s.fewestLeaders)+s.perLeader) + s.topics[it.topic].lowest - gone.saved
	if s.bounds.lowest+least >= best.change {
		return // most replicas end here
	}
	bytes, own := float64(it.bytes), s.others(it.partition, gone.replica, s.entries[it.now[gone.replica]].rack)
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
	if cost += min(leader, gone.otherLeader); cost < best.change && s.fits(it.partition, to) {
		*best = offer{gone.replica, to, cost}
	}
}
