package placement

import (
	"cmp"
	"slices"
)

// This file sets the traffic limits that the planner tries to keep each broker below. Most traffic here is a multiple of the
// mean of all brokers, so 1 is the traffic of an average broker. A partition is hot if its traffic alone takes its leader
// close to the limit or above it. Broker.Unplanned is the traffic of partitions that are not part of the plan.

const (
	// NegligibleTraffic is the threshold below which a plan ignores traffic. It applies to the sum of what the mean broker
	// receives and sends, in bytes per second. The offset commits of idle consumers are no reason to move anything.
	NegligibleTraffic = 10 << 10
	// unavoidableSlack keeps a broker's limit 2% above the traffic that no plan can take off the broker.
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

func (t Traffic) asRates() rates { return rates{t.In, t.LeaderIn, t.Out} }

func (f *rates) add(other *rates, sign float64) {
	for k := range f {
		f[k] += sign * other[k]
	}
}

// leaderRates returns the traffic of the partition's leader. A follower has only bytesIn.
func (part *partition) leaderRates() rates {
	return ReplicaTraffic(part.current.BytesIn, part.current.BytesOut, len(part.target), true).asRates()
}

// balancesTraffic reports whether the plan balances traffic.
func (p *planner) balancesTraffic() bool {
	if !p.hasTraffic || !p.op.balancesReplicas() && !p.op.Mode.OnlyReorders() && p.op.Mode != RemoveBrokers {
		return false
	}
	_, mean := p.clusterTraffic()
	return mean[bytesIn]+mean[bytesOut] >= NegligibleTraffic
}

// clusterTraffic returns the total traffic and the mean per broker, in bytes per second. Demoted brokers lead nothing, so
// they count only for the mean of bytesIn.
func (p *planner) clusterTraffic() (sum, mean rates) {
	var brokers rates
	for i := range p.brokers {
		if b := &p.brokers[i]; b.staysInCluster() {
			unplanned := b.Unplanned.asRates()
			sum.add(&unplanned, 1)
			brokers[bytesIn]++
			if !b.Demoted {
				brokers[leaderBytesIn]++
				brokers[bytesOut]++
			}
		}
	}
	for i := range p.partitions {
		traffic := p.partitions[i].leaderRates()
		traffic[bytesIn] *= float64(len(p.partitions[i].target))
		sum.add(&traffic, 1)
	}
	for k := range mean {
		mean[k] = max(1, sum[k]/max(1, brokers[k]))
	}
	return sum, mean
}

// hotPartitions returns the partitions whose traffic alone puts their leader above TargetMaxTrafficRatio.
func (p *planner) hotPartitions() (out []HotPartition) {
	if !p.balancesTraffic() {
		return nil
	}
	_, mean := p.clusterTraffic()
	for i := range p.partitions {
		part := &p.partitions[i]
		traffic := part.leaderRates()
		if ratio := max(traffic[leaderBytesIn]/mean[leaderBytesIn], traffic[bytesOut]/mean[bytesOut]); ratio > TargetMaxTrafficRatio {
			out = append(out, HotPartition{Topic: part.current.Topic, Partition: part.current.ID, RatioToMean: ratio})
		}
	}
	slices.SortFunc(out, func(a, b HotPartition) int {
		return cmp.Or(cmp.Compare(b.RatioToMean, a.RatioToMean), cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return out
}

// setTrafficLimits converts all traffic to multiples of the mean, and sets the limit of each broker. The limit is normally
// TargetMaxTrafficRatio, 1.05 times the mean. Where TargetMaxTrafficRatio is clearly unreachable, the limit is higher, because chasing an
// unreachable limit would copy much data for nothing.
func (s *trafficSearch) setTrafficLimits() {
	sum, mean := s.clusterTraffic()
	relativeToMean := func(f rates) rates { return rates{f[0] / mean[0], f[1] / mean[1], f[2] / mean[2]} }
	for i := range s.partitionLoads {
		s.partitionLoads[i].rates = relativeToMean(s.partitionLoads[i].leaderRates())
	}
	for b := range s.brokerLoads {
		s.brokerLoads[b].trafficOutsidePlan = relativeToMean(s.brokers[b].Unplanned.asRates())
	}
	commonLimit := s.markHotAndComputeLimitForOthers(relativeToMean(sum))
	maxTraffic := s.maxPossibleTraffic()
	for k := range commonLimit {
		commonLimit[k] = max(TargetMaxTrafficRatio, commonLimit[k], (1+unavoidableSlack)*lowestPossiblePeak(maxTraffic, k, sum[k]/mean[k]))
		// Count a hot partition as if its traffic were just below the limit, so that it does not raise the limits of other
		// brokers.
		for i := range s.partitionLoads {
			f := &s.partitionLoads[i].rates[k]
			*f = min(*f, commonLimit[k]-unavoidableSlack*min(*f, 2*commonLimit[k]))
		}
	}
	for b, minTraffic := range s.unavoidableTraffic() {
		for k := range minTraffic {
			s.brokerLoads[b].limit[k] = max(commonLimit[k], (1+unavoidableSlack)*minTraffic[k])
		}
	}
}

// markHotAndComputeLimitForOthers marks the hot partitions. It assumes that each hot partition gets a leader that leads
// nothing else, and returns the limit for the other brokers, which share the remaining traffic. The caller passes the
// cluster's total traffic as remainingTraffic.
//
// This limit can exceed TargetMaxTrafficRatio. For example, a partition with many consumers uses up its leader's outgoing traffic. That
// broker can lead nothing else, so the other brokers have to take more than the mean of the producer traffic.
func (s *trafficSearch) markHotAndComputeLimitForOthers(remainingTraffic rates) (limit rates) {
	var hottest rates
	// The total traffic, as a multiple of the mean, equals the number of brokers.
	brokers := max(remainingTraffic[leaderBytesIn], remainingTraffic[bytesOut])
	for i := range s.partitionLoads {
		// trafficLimitMargin is 0.02, so a partition is hot from 1.03 times the mean broker's traffic.
		if traffic := &s.partitionLoads[i].rates; max(traffic[leaderBytesIn], traffic[bytesOut]) > TargetMaxTrafficRatio-trafficLimitMargin {
			remainingTraffic.add(traffic, -1)
			s.partitionLoads[i].hot = true
			hottest = rates{0, max(hottest[leaderBytesIn], traffic[leaderBytesIn]), max(hottest[bytesOut], traffic[bytesOut])}
			brokers--
		}
	}
	for k := leaderBytesIn; k <= bytesOut; k++ {
		mean := remainingTraffic[k] / max(1, brokers)
		// mean is the traffic per broker that the other brokers cannot avoid. Their limit is TargetMaxTrafficRatio times that
		// mean, capped at the traffic of the hottest partition. The limit always stays at least 1%, half the usual slack,
		// above the mean, because traffic cannot be spread perfectly evenly.
		limit[k] = max((1+unavoidableSlack/2)*mean, min(TargetMaxTrafficRatio*mean, hottest[k]))
	}
	return limit
}

// maxPossibleTraffic returns the traffic that each broker would have if it got every replica and leader that it
// may get.
func (s *trafficSearch) maxPossibleTraffic() []rates {
	maxTraffic := make([]rates, len(s.brokers))
	for i := range s.partitionLoads {
		part := &s.partitionLoads[i]
		for _, b := range part.target {
			if b == part.target[0] || s.isEligibleLeader(part, b) {
				maxTraffic[b].add(&part.rates, 1)
			} else {
				maxTraffic[b][bytesIn] += part.rates[bytesIn]
			}
		}
	}
	for i := range maxTraffic {
		maxTraffic[i].add(&s.brokerLoads[i].trafficOutsidePlan, 1)
		switch b := &s.brokers[i]; {
		case b.mayReceiveReplicas && b.acceptsLeaders():
			maxTraffic[i] = rates{infinite, infinite, infinite}
		case b.mayReceiveReplicas:
			maxTraffic[i][bytesIn] = infinite
		}
	}
	s.capIncomingTrafficByRack(maxTraffic)
	return maxTraffic
}

// capIncomingTrafficByRack lowers the incoming traffic in maxTraffic to what rack awareness allows. For example, with three
// racks and three replicas, a rack holds at most one replica of each partition, and so receives each partition's traffic at
// most once. Each broker of the rack gets an equal part of that traffic.
func (s *trafficSearch) capIncomingTrafficByRack(maxTraffic []rates) {
	maxPerRack := 0.0
	for i := range s.partitionLoads {
		maxPerRack += s.partitionLoads[i].rates[bytesIn] * float64(max(1, len(s.partitionLoads[i].target)-s.racksAfterOperation+1))
	}
	for _, r := range s.racks {
		// The brokers from r.first to r.end may receive replicas. The cap applies only if they are all the brokers that the
		// rack has after the operation.
		for b := r.first; b < r.end && int(r.end-r.first) == r.brokersAfterOperation; b++ {
			maxTraffic[b][bytesIn] = maxPerRack/float64(r.brokersAfterOperation) + s.brokerLoads[b].trafficOutsidePlan[bytesIn]
		}
	}
}

// lowestPossiblePeak spreads sum, the total of one kind of traffic, as evenly as possible over the brokers, giving no broker
// more than its entry in maxTraffic. It returns the traffic that the busiest broker then has. For example, if three brokers
// share 3.0 and one of them can take only 0.4, the other two get 1.3 each.
func lowestPossiblePeak(maxTraffic []rates, kind int, sum float64) (peak float64) {
	sorted := slices.SortedFunc(slices.Values(maxTraffic), func(a, b rates) int { return cmp.Compare(a[kind], b[kind]) })
	for i := range sorted {
		peak = sum / float64(len(sorted)-i)
		if sorted[i][kind] >= peak {
			break
		}
		sum -= sorted[i][kind]
	}
	return peak
}

// unavoidableTraffic returns the least traffic that each broker has in any plan. That is the traffic of its replicas and
// leaders that cannot move. For bytesIn, it is at least the broker's part of the traffic that rack awareness keeps in its
// rack.
func (s *trafficSearch) unavoidableTraffic() []rates {
	minTraffic := make([]rates, len(s.brokers))
	minPerRack := 0.0
	for i := range s.partitionLoads {
		part := &s.partitionLoads[i]
		for j, b := range part.target {
			switch {
			case s.mayCopy(part, j):
			case j == 0 && (!part.mayChange || len(part.target) == 1):
				minTraffic[b].add(&part.rates, 1)
			default:
				minTraffic[b][bytesIn] += part.rates[bytesIn]
			}
		}
		if len(part.target) >= s.racksAfterOperation {
			minPerRack += part.rates[bytesIn]
		}
	}
	for b := range minTraffic {
		minTraffic[b].add(&s.brokerLoads[b].trafficOutsidePlan, 1)
		if r := s.brokers[b].rack; r != s.noRackIndex {
			minTraffic[b][bytesIn] = max(minTraffic[b][bytesIn], minPerRack/float64(max(1, s.racks[r].brokersAfterOperation)))
		}
	}
	return minTraffic
}
