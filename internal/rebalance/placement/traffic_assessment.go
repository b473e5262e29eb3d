package placement

import (
	"math"
	"slices"
)

// This file rates the placements that the traffic search finds. The search has four aims: no broker exceeds its traffic
// limits, and disk usage, replica counts and leader counts are each within a desired deviation. A partition is hot if its
// traffic alone takes its leader close to a limit.

const (
	// measurementNoise is the fraction by which a broker's traffic may differ between two measurements. Traffic justifies a
	// plan only if it exceeds TrafficAim by more than this fraction, which is at about 1.1 times the mean.
	measurementNoise = 0.045
	// countDeviation is the desired standard deviation of the numbers of replicas and leaders, as a fraction of the
	// mean. A deviation of up to countTolerance times as much does not justify a plan.
	countDeviation, countTolerance = 0.05, 3
	// These factors weigh a missed aim against the data that a plan copies. Each is the percentage of the cluster's data
	// that is worth copying for an improvement of one percent: in the traffic of the busiest broker, in the deviation of
	// disk usage, and in the deviation of replica or leader counts.
	trafficWorth, diskWorth, countWorth = 2, 3, 0.5
)

// assessment is how far a placement is from the aims. The fields traffic, disks, replicas and leaders hold the actual value
// divided by the most that the aim allows. They are never below 1, so 1 means that the aim is met.
type assessment struct {
	// traffic holds, for each kind of traffic, one value per broker, in ascending order.
	traffic                  [trafficKinds][]float64
	disks, replicas, leaders float64
	// replicaSkew reports that a broker has very few or very many replicas.
	replicaSkew bool
	// shortfall is how much copying it would be worth to meet all missed aims. fees is what the copies and leader changes
	// so far cost. Both are expressed as fractions of the cluster's data, so they can be added.
	shortfall, fees float64
}

func (s *trafficSearch) assess() assessment {
	a := assessment{disks: 1, replicas: 1, leaders: s.leaderImbalance(), fees: s.fees()}
	if s.op.balancesReplicas() {
		a.disks = max(1, s.diskImbalance())
		a.replicas = s.replicaImbalance()
		a.replicaSkew = !s.replicasAreBalanced()
	}
	if a.replicaSkew {
		a.replicas++
	}
	a.shortfall = diskWorth*s.desiredDeviation*(a.disks-1) + countWorth*countDeviation*(a.replicas+a.leaders-2)
	for k := range a.traffic {
		a.traffic[k] = make([]float64, len(s.brokerLoads))
		for b := range s.brokerLoads {
			a.traffic[k][b] = max(1, s.brokerLoads[b].traffic[k]/s.brokerLoads[b].limit[k])
		}
		slices.Sort(a.traffic[k])
		// The busiest broker weighs most, but all brokers count, so one that cannot be relieved does not hide the others.
		for i, times := range a.traffic[k] {
			rank := float64(len(s.brokerLoads) - i)
			a.shortfall += trafficWorth * (times - 1) * (1/(rank*rank) + 1/float64(len(s.brokerLoads)))
		}
	}
	return a
}

func (s *trafficSearch) fees() (sum float64) {
	for i := range s.partitions {
		part := &s.partitions[i]
		if part.target[0] != part.baselineLeader {
			sum += s.feePerLeaderChange
		}
		for j := 0; part.moved && j < len(part.target); j++ {
			if !slices.Contains(part.baseline, part.target[j]) {
				sum += float64(part.bytes)/s.meanBytes + s.feePerCopy
			}
		}
	}
	return sum / float64(len(s.brokers))
}

func (s *trafficSearch) replicaImbalance() float64 {
	return s.countImbalance(s.meanReplicas, func(b *broker, _ *brokerLoad) (float64, bool) {
		held := float64(b.replicas)
		return max(0, b.minShare*s.meanReplicas-held, held-b.maxShare*s.meanReplicas), b.closedReason() == ""
	})
}

// leaderImbalance measures the leader counts of the brokers that lead no hot partition.
func (s *trafficSearch) leaderImbalance() float64 {
	rest := float64(len(s.partitions))
	others := float64(len(s.partitions)) / s.meanLeaders
	for b := range s.brokerLoads {
		if s.brokerLoads[b].hotLeaders > 0 {
			rest -= float64(s.brokers[b].leaders)
			others--
		}
	}
	mean := rest / max(1, others)
	return s.countImbalance(mean, func(b *broker, l *brokerLoad) (float64, bool) {
		return float64(b.leaders) - min(mean, float64(b.replicas)), b.remains() && b.acceptsLeaders() && l.hotLeaders == 0
	})
}

// countImbalance returns the deviation of the replica or leader counts as a multiple of the desired deviation, and at least
// 1. offBy returns how far a broker is from its ideal count, and whether to include the broker. A deviation of one replica
// or leader always counts as balanced.
func (s *trafficSearch) countImbalance(mean float64, offBy func(*broker, *brokerLoad) (off float64, counts bool)) float64 {
	var n, squares float64
	for i := range s.brokers {
		if off, counts := offBy(&s.brokers[i], &s.brokerLoads[i]); counts {
			n++
			squares += off * off
		}
	}
	return max(1, math.Sqrt(squares/max(1, n))/max(1, countDeviation*mean))
}

// worst returns the highest ratio of traffic to limit that any broker has for one kind of traffic.
func (a *assessment) worst(kind int) float64 { return a.traffic[kind][len(a.traffic[kind])-1] }

// busiest returns the highest ratio of traffic to limit over all brokers and kinds of traffic.
func (a *assessment) busiest() float64 {
	return max(a.worst(bytesIn), a.worst(leaderBytesIn), a.worst(bytesOut))
}

// meetsAims reports whether traffic and disk usage meet their aims, and no broker has very few or very many replicas. It
// ignores the deviation of the replica and leader counts, because traffic and disk usage take priority.
func (a *assessment) meetsAims() bool { return a.busiest() <= 1 && a.disks <= 1 && !a.replicaSkew }

// isTolerable reports whether a placement is good enough to be left alone.
func (a *assessment) isTolerable() bool {
	return a.busiest() <= 1+measurementNoise && a.disks <= 1 && !a.replicaSkew && a.leaders <= countTolerance
}

func (a *assessment) isBetterThan(other *assessment) bool {
	if a.meetsAims() != other.meetsAims() {
		return a.meetsAims()
	}
	return a.shortfall+a.fees < other.shortfall+other.fees-epsilon
}

// isClearlyBetterThan reports whether the gain over a worse placement exceeds the measurement noise.
func (a *assessment) isClearlyBetterThan(worse *assessment) bool {
	for k := range a.traffic {
		for i, times := range a.traffic[k] {
			if times*(1+measurementNoise) < worse.traffic[k][i] {
				return true
			}
		}
	}
	const disksGain = 1.25
	return a.meetsAims() && (worse.disks > 1 || worse.replicaSkew) || a.disks*disksGain < worse.disks ||
		a.replicas+countTolerance-1 < worse.replicas || a.leaders+countTolerance-1 < worse.leaders
}
