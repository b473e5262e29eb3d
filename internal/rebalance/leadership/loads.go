package leadership

import (
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// This file adds up the measured traffic of the partitions for each broker, and compares the brokers with their mean.

// trafficKind selects one of the rates in placement.Traffic. The constant trafficKinds is the number of kinds.
type trafficKind int

const (
	leaderBytesIn trafficKind = iota
	bytesOut
	bytesIn
	trafficKinds
)

var kindNames = [trafficKinds]string{leaderBytesIn: "bytes from producers", bytesOut: "bytes out", bytesIn: "bytes in"}

// brokerLoads holds the bytes per second of each kind of traffic, by broker ID. It has only the brokers that should carry a
// share of that traffic: cordoned and excluded brokers are left out, and demoted brokers, which lead nothing, have only
// bytesIn.
type brokerLoads [trafficKinds]map[int32]float64

func topicPartitionOf(p *proposal.PartitionSnapshot) observed.TopicPartition {
	return observed.TopicPartition{Topic: p.Topic, Partition: p.ID}
}

// loadsOf returns the traffic that the brokers would have after the given steps, or their present traffic if there are no
// steps. A step is the planned reassignment of one partition. The steps must be sorted like the snapshot's partitions.
func loadsOf(s *proposal.Snapshot, m *traffic.Measurement, steps []proposal.Step) brokerLoads {
	sums := make(map[int32]placement.Traffic, len(s.Brokers))
	for i := range s.Partitions {
		p := &s.Partitions[i]
		rate := m.Rates[topicPartitionOf(p)]
		replicas := p.Replicas
		leader := p.Leader
		if len(steps) > 0 && steps[0].Topic == p.Topic && steps[0].Partition == p.ID {
			replicas = steps[0].To
			leader = steps[0].To[0]
			steps = steps[1:]
		}
		for _, id := range replicas {
			sum := sums[id]
			const sign = 1 // A sign of -1 would subtract the traffic.
			sum.Add(placement.ReplicaTraffic(rate.In, rate.Out, len(replicas), id == leader), sign)
			sums[id] = sum
		}
	}
	l := brokerLoads{{}, {}, {}}
	for i := range s.Brokers {
		b := &s.Brokers[i]
		if b.Cordoned || b.Excluded {
			continue
		}
		l[bytesIn][b.ID] = sums[b.ID].In
		if !b.Demoted {
			l[leaderBytesIn][b.ID] = sums[b.ID].LeaderIn
			l[bytesOut][b.ID] = sums[b.ID].Out
		}
	}
	return l
}

func (l brokerLoads) mean(k trafficKind) (mean float64) {
	for _, load := range l[k] {
		mean += load / float64(len(l[k]))
	}
	return mean
}

// ratioToMean returns the traffic of an overloaded broker as a multiple of the mean.
func (l brokerLoads) ratioToMean(o overload) float64 {
	return l[o.kind][o.broker] / max(l.mean(o.kind), 1)
}

// peakToMean returns the traffic of the busiest broker as a multiple of the mean.
func (l brokerLoads) peakToMean(k trafficKind) (ratio float64) {
	mean := max(l.mean(k), 1)
	for _, load := range l[k] {
		ratio = max(ratio, load/mean)
	}
	return ratio
}

// excessOverLimit adds up how far the brokers are above placement.TargetMaxTrafficRatio, the traffic limit that plans try to meet. All
// values are multiples of the mean: with a limit of 1.05, brokers at 1.25 and 1.15 times the mean give 0.3.
func (l brokerLoads) excessOverLimit(k trafficKind) (sum float64) {
	mean := max(l.mean(k), 1)
	for _, load := range l[k] {
		sum += max(0, load/mean-placement.TargetMaxTrafficRatio)
	}
	return sum
}
