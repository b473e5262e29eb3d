package placement

import (
	"math"
	"slices"
)

// With measured traffic, the planner searches for a good placement of replicas and leaders (traffic_search.go). This file
// rates the placements that the search finds. The search has four aims: no broker exceeds its traffic limits, and disk usage,
// replica counts and leader counts are each within a desired deviation. A partition is hot if its traffic alone takes its
// leader close to a limit.

const (
	// measurementNoise is the fraction by which a broker's traffic may differ between two measurements. Traffic justifies a
	// plan only if it exceeds TargetMaxTrafficRatio by more than this fraction. So a broker needs about 1.1 times the mean traffic.
	measurementNoise = 0.045
	// desiredCountDeviation is the desired standard deviation of the numbers of replicas and leaders, as a fraction of the
	// mean. A deviation of up to countTolerance times as much does not justify a plan.
	desiredCountDeviation, countTolerance = 0.05, 3
	// The copy allowances are exchange rates between balance and copying. Each is the percentage of the cluster's data that
	// may be copied for an improvement of one percentage point:
	//
	//   - copyAllowanceForTraffic: copying 2% of the data is acceptable to lower the busiest broker's traffic from 110% to
	//     109% of its limit.
	//   - copyAllowanceForDisks: 3% of the data for each point by which the deviation of disk usage falls.
	//   - copyAllowanceForCounts: 0.5% of the data for each point by which the deviation of the replica or leader counts
	//     falls.
	copyAllowanceForTraffic, copyAllowanceForDisks, copyAllowanceForCounts = 2, 3, 0.5
)

// assessment is how far a placement is from the aims. Each ratio is the actual value divided by the most that the aim allows,
// and is never below 1. So 1 means that the aim is met, and 1.2 that it is missed by 20%.
type assessment struct {
	// trafficRatios holds, for each kind of traffic, one ratio per broker, in ascending order.
	trafficRatios                        [trafficKinds][]float64
	diskRatio, replicaRatio, leaderRatio float64
	// hasReplicaSkew reports that a broker has very few or very many replicas.
	hasReplicaSkew bool
	// missedAimsPenalty is the amount of data that the planner would be willing to copy to meet all missed aims. fees is the
	// price of the copies and leader changes so far. Both are fractions of the cluster's data, so they can be added. A lower
	// sum is a better placement.
	missedAimsPenalty, fees float64
}

func (s *trafficSearch) assess() assessment {
	a := assessment{diskRatio: 1, replicaRatio: 1, leaderRatio: s.leaderImbalance(), fees: s.totalFees()}
	if s.op.balancesReplicas() {
		a.diskRatio = max(1, s.diskImbalance())
		a.replicaRatio = s.replicaImbalance()
		a.hasReplicaSkew = !s.replicasAreBalanced()
	}
	if a.hasReplicaSkew {
		a.replicaRatio++
	}
	a.missedAimsPenalty = copyAllowanceForDisks*s.desiredDeviation*(a.diskRatio-1) + copyAllowanceForCounts*desiredCountDeviation*(a.replicaRatio+a.leaderRatio-2)
	for k := range a.trafficRatios {
		a.trafficRatios[k] = make([]float64, len(s.brokerLoads))
		for b := range s.brokerLoads {
			a.trafficRatios[k][b] = max(1, s.brokerLoads[b].traffic[k]/s.brokerLoads[b].limit[k])
		}
		slices.Sort(a.trafficRatios[k])
		// The busiest broker weighs most, but all brokers count, so one that cannot be relieved does not hide the others.
		for i, ratio := range a.trafficRatios[k] {
			rank := float64(len(s.brokerLoads) - i)
			a.missedAimsPenalty += copyAllowanceForTraffic * (ratio - 1) * (1/(rank*rank) + 1/float64(len(s.brokerLoads)))
		}
	}
	return a
}

// totalFees returns the price of the copies and leader changes so far, as a fraction of the cluster's data.
func (s *trafficSearch) totalFees() (sum float64) {
	for i := range s.partitions {
		part := &s.partitions[i]
		if part.target[0] != part.baselineLeader {
			sum += s.feePerLeaderChange
		}
		for j := 0; part.movedInRound && j < len(part.target); j++ {
			if !slices.Contains(part.baseline, part.target[j]) {
				sum += float64(part.bytes)/s.meanBytes + s.feePerCopy
			}
		}
	}
	return sum / float64(len(s.brokers))
}

// replicaImbalance returns countImbalance for the replica counts of the brokers that can get replicas.
func (s *trafficSearch) replicaImbalance() float64 {
	return s.countImbalance(s.meanReplicas, func(b *broker, _ *brokerLoad) (float64, bool) {
		// A broker's ideal count is a range, because its disk size or rack can call for fewer or more replicas than the
		// mean.
		held := float64(b.replicas)
		return max(0, b.minShareToMeanRatio*s.meanReplicas-held, held-b.maxShareToMeanRatio*s.meanReplicas), b.unavailableReason() == ""
	})
}

// leaderImbalance returns countImbalance for the leader counts. It leaves out the brokers that lead a hot partition, because
// these brokers should lead few other partitions.
func (s *trafficSearch) leaderImbalance() float64 {
	otherLeaders := float64(len(s.partitions))
	otherBrokers := float64(len(s.partitions)) / s.meanLeaders
	for b := range s.brokerLoads {
		if s.brokerLoads[b].hotLeaders > 0 {
			otherLeaders -= float64(s.brokers[b].leaders)
			otherBrokers--
		}
	}
	mean := otherLeaders / max(1, otherBrokers)
	return s.countImbalance(mean, func(b *broker, l *brokerLoad) (float64, bool) {
		return float64(b.leaders) - min(mean, float64(b.replicas)), b.staysInCluster() && b.acceptsLeaders() && l.hotLeaders == 0
	})
}

// countImbalance returns the deviation of the replica or leader counts as a multiple of the desired deviation, and at least
// 1. distanceOf returns how far a broker is from its ideal count, and whether to include the broker. A deviation of one
// replica or leader always counts as balanced.
func (s *trafficSearch) countImbalance(mean float64, distanceOf func(*broker, *brokerLoad) (distance float64, include bool)) float64 {
	var n, squares float64
	for i := range s.brokers {
		if distance, include := distanceOf(&s.brokers[i], &s.brokerLoads[i]); include {
			n++
			squares += distance * distance
		}
	}
	return max(1, math.Sqrt(squares/max(1, n))/max(1, desiredCountDeviation*mean))
}

// peakRatio returns the highest ratio of traffic to limit that any broker has for one kind of traffic.
func (a *assessment) peakRatio(kind int) float64 {
	return a.trafficRatios[kind][len(a.trafficRatios[kind])-1]
}

// overallPeakRatio returns the highest ratio of traffic to limit over all brokers and kinds of traffic.
func (a *assessment) overallPeakRatio() float64 {
	return max(a.peakRatio(bytesIn), a.peakRatio(leaderBytesIn), a.peakRatio(bytesOut))
}

// meetsAims reports whether traffic and disk usage meet their aims, and no broker has very few or very many replicas. It
// ignores the deviation of the replica and leader counts, because traffic and disk usage take priority.
func (a *assessment) meetsAims() bool {
	return a.overallPeakRatio() <= 1 && a.diskRatio <= 1 && !a.hasReplicaSkew
}

// isTolerable reports whether a placement is good enough to be left alone.
func (a *assessment) isTolerable() bool {
	return a.overallPeakRatio() <= 1+measurementNoise && a.diskRatio <= 1 && !a.hasReplicaSkew && a.leaderRatio <= countTolerance
}

func (a *assessment) isBetterThan(other *assessment) bool {
	if a.meetsAims() != other.meetsAims() {
		return a.meetsAims()
	}
	return a.missedAimsPenalty+a.fees < other.missedAimsPenalty+other.fees-epsilon
}

// isClearlyBetterThan reports whether the gain over a worse placement is too large to come from measurement noise. A clear
// gain in any one of traffic, disk usage, replica counts and leader counts is enough.
func (a *assessment) isClearlyBetterThan(worse *assessment) bool {
	for k := range a.trafficRatios {
		for i, ratio := range a.trafficRatios[k] {
			if ratio*(1+measurementNoise) < worse.trafficRatios[k][i] {
				return true
			}
		}
	}
	const minDiskGain = 1.25
	return a.meetsAims() && (worse.diskRatio > 1 || worse.hasReplicaSkew) || a.diskRatio*minDiskGain < worse.diskRatio ||
		a.replicaRatio+countTolerance-1 < worse.replicaRatio || a.leaderRatio+countTolerance-1 < worse.leaderRatio
}
