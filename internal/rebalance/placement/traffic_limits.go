package placement

import (
	"cmp"
	"slices"
)

// This file sets the traffic limits, which the traffic search tries to keep each broker below. A partition is hot if its
// traffic alone takes its leader close to the limit or above it.

const (
	// NegligibleTraffic is the threshold below which a plan ignores traffic. It applies to the sum of what the mean broker
	// receives and sends, in bytes per second. The offset commits of idle consumers are no reason to move anything.
	NegligibleTraffic = 10 << 10
	// unavoidableSlack is the fraction by which a broker may exceed the traffic that it cannot avoid.
	unavoidableSlack = 0.02
)

// These are the kinds of traffic, which index a rates value. They correspond to Traffic.In, Traffic.LeaderIn and
// Traffic.Out. trafficKinds is their number.
const (
	bytesIn = iota
	leaderBytesIn
	bytesOut
	trafficKinds
)

// rates holds one number for each kind of traffic.
type rates [trafficKinds]float64

func (t Traffic) flows() rates { return rates{t.In, t.LeaderIn, t.Out} }

func (f *rates) add(other *rates, sign float64) {
	for k := range f {
		f[k] += sign * other[k]
	}
}

// leaderRates returns the traffic of the partition's leader. A follower has only bytesIn.
func (part *partition) leaderRates() rates {
	return ReplicaTraffic(part.current.BytesIn, part.current.BytesOut, len(part.target), true).flows()
}

// balancesTraffic reports whether the plan balances traffic.
func (p *planner) balancesTraffic() bool {
	if !p.hasTraffic || !p.op.balancesReplicas() && !p.op.Mode.OnlyReorders() && p.op.Mode != RemoveBrokers {
		return false
	}
	_, mean := p.clusterTraffic()
	return mean[bytesIn]+mean[bytesOut] >= NegligibleTraffic
}

// clusterTraffic returns the total traffic in bytes per second, and the mean of the brokers that share it.
func (p *planner) clusterTraffic() (sum, mean rates) {
	var brokers rates
	for i := range p.brokers {
		if b := &p.brokers[i]; b.remains() {
			unplanned := b.Unplanned.flows()
			sum.add(&unplanned, 1)
			brokers[bytesIn]++
			if !b.Demoted {
				brokers[leaderBytesIn]++
				brokers[bytesOut]++
			}
		}
	}
	for i := range p.partitions {
		f := p.partitions[i].leaderRates()
		f[bytesIn] *= float64(len(p.partitions[i].target))
		sum.add(&f, 1)
	}
	for k := range mean {
		mean[k] = max(1, sum[k]/max(1, brokers[k]))
	}
	return sum, mean
}

// hotPartitions returns the partitions whose traffic alone puts their leader above TrafficAim.
func (p *planner) hotPartitions() (out []Hot) {
	if !p.balancesTraffic() {
		return nil
	}
	_, mean := p.clusterTraffic()
	for i := range p.partitions {
		part := &p.partitions[i]
		f := part.leaderRates()
		if times := max(f[leaderBytesIn]/mean[leaderBytesIn], f[bytesOut]/mean[bytesOut]); times > TrafficAim {
			out = append(out, Hot{Topic: part.current.Topic, Partition: part.current.ID, Times: times})
		}
	}
	slices.SortFunc(out, func(a, b Hot) int {
		return cmp.Or(cmp.Compare(b.Times, a.Times), cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return out
}

// setTrafficLimits converts all traffic to multiples of the mean, and sets the limit of each broker. The limit is normally
// TrafficAim. Where TrafficAim is clearly unreachable, the limit is higher, because chasing an unreachable limit would copy
// much data for nothing.
func (s *trafficSearch) setTrafficLimits() {
	sum, mean := s.clusterTraffic()
	shares := func(f rates) rates { return rates{f[0] / mean[0], f[1] / mean[1], f[2] / mean[2]} }
	for i := range s.partitionLoads {
		s.partitionLoads[i].rates = shares(s.partitionLoads[i].leaderRates())
	}
	for b := range s.brokerLoads {
		s.brokerLoads[b].unplanned = shares(s.brokers[b].Unplanned.flows())
	}
	common := s.limitBesideHotPartitions(shares(sum))
	most := s.maxPossibleTraffic()
	for k := range common {
		common[k] = max(TrafficAim, common[k], (1+unavoidableSlack)*lowestPossiblePeak(most, k, sum[k]/mean[k]))
		// Count a hot partition as if its traffic were just below the limit, so that it does not raise the limits of other
		// brokers.
		for i := range s.partitionLoads {
			f := &s.partitionLoads[i].rates[k]
			*f = min(*f, common[k]-unavoidableSlack*min(*f, 2*common[k]))
		}
	}
	for b, least := range s.unavoidableTraffic() {
		for k := range least {
			s.brokerLoads[b].limit[k] = max(common[k], (1+unavoidableSlack)*least[k])
		}
	}
}

// limitBesideHotPartitions marks the hot partitions. It assumes that each of them gets a leader that leads nothing else,
// and returns the limit for the other brokers, which share the remaining traffic. The argument rest starts as the cluster's
// total traffic.
//
// This limit can exceed TrafficAim. For example, a partition with many consumers uses up its leader's outgoing traffic, so
// that broker can lead nothing else, and the other brokers have to take its part of the producer traffic.
func (s *trafficSearch) limitBesideHotPartitions(rest rates) (limit rates) {
	var hottest rates
	brokers := max(rest[leaderBytesIn], rest[bytesOut]) // The sum of multiples of the mean is the number of brokers.
	for i := range s.partitionLoads {
		if f := &s.partitionLoads[i].rates; max(f[leaderBytesIn], f[bytesOut]) > TrafficAim-limitMargin {
			rest.add(f, -1)
			s.partitionLoads[i].hot = true
			hottest = rates{0, max(hottest[leaderBytesIn], f[leaderBytesIn]), max(hottest[bytesOut], f[bytesOut])}
			brokers--
		}
	}
	for k := leaderBytesIn; k <= bytesOut; k++ {
		mean := rest[k] / max(1, brokers)
		limit[k] = max((1+unavoidableSlack/2)*mean, min(TrafficAim*mean, hottest[k]))
	}
	return limit
}

// maxPossibleTraffic returns the traffic that each broker would have if it got every replica and leader that it
// may get.
func (s *trafficSearch) maxPossibleTraffic() []rates {
	most := make([]rates, len(s.brokers))
	for i := range s.partitionLoads {
		part := &s.partitionLoads[i]
		for _, b := range part.target {
			if b == part.target[0] || s.isEligibleLeader(part, b) {
				most[b].add(&part.rates, 1)
			} else {
				most[b][bytesIn] += part.rates[bytesIn]
			}
		}
	}
	for i := range most {
		most[i].add(&s.brokerLoads[i].unplanned, 1)
		switch b := &s.brokers[i]; {
		case b.isDestination && b.acceptsLeaders():
			most[i] = rates{infinite, infinite, infinite}
		case b.isDestination:
			most[i][bytesIn] = infinite
		}
	}
	s.limitToRacks(most)
	return most
}

// limitToRacks lowers the incoming traffic in most, the result of maxPossibleTraffic. Rack awareness limits how many
// replicas of a partition one rack can hold, and so how much traffic the rack can receive. Each broker gets an equal part
// of that traffic.
func (s *trafficSearch) limitToRacks(most []rates) {
	inRack := 0.0
	for i := range s.partitionLoads {
		inRack += s.partitionLoads[i].rates[bytesIn] * float64(max(1, len(s.partitionLoads[i].target)-s.remainingRacks+1))
	}
	for _, r := range s.racks {
		for b := r.first; b < r.end && int(r.end-r.first) == r.remaining; b++ {
			most[b][bytesIn] = inRack/float64(r.remaining) + s.brokerLoads[b].unplanned[bytesIn]
		}
	}
}

// lowestPossiblePeak spreads sum, the total of one kind of traffic, as evenly as possible over the brokers, giving no
// broker more than its entry in most. It returns the traffic that the busiest broker then has.
func lowestPossiblePeak(most []rates, kind int, sum float64) (level float64) {
	sorted := slices.SortedFunc(slices.Values(most), func(a, b rates) int { return cmp.Compare(a[kind], b[kind]) })
	for i := range sorted {
		level = sum / float64(len(sorted)-i)
		if sorted[i][kind] >= level {
			break
		}
		sum -= sorted[i][kind]
	}
	return level
}

// unavoidableTraffic returns the traffic that cannot leave each broker, or the broker's part of the traffic that
// cannot leave its rack.
func (s *trafficSearch) unavoidableTraffic() []rates {
	least := make([]rates, len(s.brokers))
	inEachRack := 0.0
	for i := range s.partitionLoads {
		part := &s.partitionLoads[i]
		for j, b := range part.target {
			switch {
			case s.mayCopy(part, j):
			case j == 0 && (!part.reorderable || len(part.target) == 1):
				least[b].add(&part.rates, 1)
			default:
				least[b][bytesIn] += part.rates[bytesIn]
			}
		}
		if len(part.target) >= s.remainingRacks {
			inEachRack += part.rates[bytesIn]
		}
	}
	for b := range least {
		least[b].add(&s.brokerLoads[b].unplanned, 1)
		if r := s.brokers[b].rack; r != s.noRack {
			least[b][bytesIn] = max(least[b][bytesIn], inEachRack/float64(max(1, s.racks[r].remaining)))
		}
	}
	return least
}
