package placement

import (
	"cmp"
	"slices"
)

const (
	// NegligibleTraffic is what the mean broker has to receive and send, in bytes a second, for traffic to count.
	// The offsets of idle consumers are no reason to move anything.
	NegligibleTraffic = 10 << 10
	// aboveLeast is what a broker may have beyond the least that is possible for it, as a share of that.
	aboveLeast = 0.02
)

// Kinds of traffic, as in Traffic.
const (
	received = iota
	produced
	sent
	kinds
)

// flows has a number for each kind of traffic.
type flows [kinds]float64

func (t Traffic) flows() flows { return flows{t.In, t.LeaderIn, t.Out} }

func (f *flows) add(other *flows, times float64) {
	for k := range f {
		f[k] += times * other[k]
	}
}

// flows are those of the partition's leader. A follower has only the first kind.
func (part *partition) flows() flows {
	return ReplicaTraffic(part.in.BytesIn, part.in.BytesOut, len(part.now), true).flows()
}

// weighsTraffic reports whether the plan balances traffic.
func (p *planner) weighsTraffic() bool {
	if !p.measured || !p.op.balances() && !p.op.Mode.OnlyReorders() && p.op.Mode != RemoveBrokers {
		return false
	}
	_, mean := p.trafficOfAll()
	return mean[received]+mean[sent] >= NegligibleTraffic
}

// trafficOfAll is the sum in bytes a second, and the mean of the brokers that are to share it.
func (p *planner) trafficOfAll() (sum, mean flows) {
	var brokers flows
	for i := range p.brokers {
		if b := &p.brokers[i]; b.stays() {
			unplanned := b.Unplanned.flows()
			sum.add(&unplanned, 1)
			brokers[received]++
			if !b.Demoted {
				brokers[produced]++
				brokers[sent]++
			}
		}
	}
	for i := range p.parts {
		f := p.parts[i].flows()
		f[received] *= float64(len(p.parts[i].now))
		sum.add(&f, 1)
	}
	for k := range mean {
		mean[k] = max(1, sum[k]/max(1, brokers[k]))
	}
	return sum, mean
}

// hot are the partitions that put any leader above the aim.
func (p *planner) hot() (out []Hot) {
	if !p.weighsTraffic() {
		return nil
	}
	_, mean := p.trafficOfAll()
	for i := range p.parts {
		part := &p.parts[i]
		f := part.flows()
		if times := max(f[produced]/mean[produced], f[sent]/mean[sent]); times > TrafficAim {
			out = append(out, Hot{Topic: part.in.Topic, Partition: part.in.ID, Times: times})
		}
	}
	slices.SortFunc(out, func(a, b Hot) int {
		return cmp.Or(cmp.Compare(b.Times, a.Times), cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return out
}

// setTrafficLimits turns all traffic into shares of the mean, and finds what each broker may have: the aim, unless
// that is plainly out of reach. Chasing such a limit would copy much for nothing.
func (s *search) setTrafficLimits() {
	sum, mean := s.trafficOfAll()
	shares := func(f flows) flows { return flows{f[0] / mean[0], f[1] / mean[1], f[2] / mean[2]} }
	for i := range s.items {
		s.items[i].flows = shares(s.items[i].partition.flows())
	}
	for b := range s.loads {
		s.loads[b].unplanned = shares(s.brokers[b].Unplanned.flows())
	}
	common := s.besideHot(shares(sum))
	most := s.mostPossible()
	for k := range common {
		common[k] = max(TrafficAim, common[k], (1+aboveLeast)*waterLevel(most, k, sum[k]/mean[k]))
		// A partition that is too hot counts as nearly filling its broker: so it raises the limit of no other.
		for i := range s.items {
			f := &s.items[i].flows[k]
			*f = min(*f, common[k]-aboveLeast*min(*f, 2*common[k]))
		}
	}
	for b, least := range s.leastPossible() {
		for k := range least {
			s.loads[b].limit[k] = max(common[k], (1+aboveLeast)*least[k])
		}
	}
}

// besideHot is the limit of the leaders that share what is left, once each hot partition has a broker of its own. A
// partition that is read much leaves its broker no room for what producers send, and the others have to take that.
func (s *search) besideHot(rest flows) (limit flows) {
	var hottest flows
	brokers := max(rest[produced], rest[sent]) // each has one share
	for i := range s.items {
		if f := &s.items[i].flows; max(f[produced], f[sent]) > TrafficAim-margin {
			rest.add(f, -1)
			s.items[i].hot = true
			hottest = flows{0, max(hottest[produced], f[produced]), max(hottest[sent], f[sent])}
			brokers = brokers - 1
		}
	}
	for k := produced; k <= sent; k++ {
		mean := rest[k] / max(1, brokers)
		limit[k] = max((1+aboveLeast/2)*mean, min(TrafficAim*mean, hottest[k]))
	}
	return limit
}

// mostPossible is what each broker would have with all that it can get.
func (s *search) mostPossible() []flows {
	most := make([]flows, len(s.brokers))
	for i := range s.items {
		it := &s.items[i]
		for _, b := range it.now {
			if b == it.now[0] || s.mayTake(it, b) {
				most[b].add(&it.flows, 1)
			} else {
				most[b][received] += it.flows[received]
			}
		}
	}
	for i := range most {
		most[i].add(&s.loads[i].unplanned, 1)
		switch b := &s.brokers[i]; {
		case b.target && b.takesLeaders():
			most[i] = flows{infinite, infinite, infinite}
		case b.target:
			most[i][received] = infinite
		}
	}
	s.limitToRacks(most)
	return most
}

// limitToRacks has the brokers of a rack share what the spread of replicas lets into it.
func (s *search) limitToRacks(most []flows) {
	inRack := 0.0
	for i := range s.items {
		inRack += s.items[i].flows[received] * float64(max(1, len(s.items[i].now)-s.stayingRacks+1))
	}
	for _, r := range s.racks {
		for b := r.first; b < r.end && int(r.end-r.first) == r.staying; b++ {
			most[b][received] = inRack/float64(r.staying) + s.loads[b].unplanned[received]
		}
	}
}

// waterLevel is what the busiest broker has at least, if all share a sum and none can have more than its most.
func waterLevel(most []flows, kind int, sum float64) (level float64) {
	sorted := slices.SortedFunc(slices.Values(most), func(a, b flows) int { return cmp.Compare(a[kind], b[kind]) })
	for i := range sorted {
		level = sum / float64(len(sorted)-i)
		if sorted[i][kind] >= level {
			break
		}
		sum -= sorted[i][kind]
	}
	return level
}

// leastPossible is what cannot leave each broker, or its part of what cannot leave its rack.
func (s *search) leastPossible() []flows {
	least := make([]flows, len(s.brokers))
	inEachRack := 0.0
	for i := range s.items {
		it := &s.items[i]
		for j, b := range it.now {
			switch {
			case s.mayCopy(it, j):
			case j == 0 && (!it.reorderable || len(it.now) == 1):
				least[b].add(&it.flows, 1)
			default:
				least[b][received] += it.flows[received]
			}
		}
		if len(it.now) >= s.stayingRacks {
			inEachRack += it.flows[received]
		}
	}
	for b := range least {
		least[b].add(&s.loads[b].unplanned, 1)
		if r := s.brokers[b].rack; r != s.noRack {
			least[b][received] = max(least[b][received], inEachRack/float64(max(1, s.racks[r].staying)))
		}
	}
	return least
}
