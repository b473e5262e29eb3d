package leadership

import (
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// kind is a field of placement.Traffic.
type kind int

const (
	leaderIn kind = iota
	out
	in
	kinds
)

var kindNames = [kinds]string{leaderIn: "bytes from producers", out: "bytes out", in: "bytes in"}

// loads have each kind of traffic by broker, for the brokers that should have a share of it.
type loads [kinds]map[int32]float64

func keyOf(p *proposal.PartitionSnapshot) observed.TopicPartition {
	return observed.TopicPartition{Topic: p.Topic, Partition: p.ID}
}

// loadsOf a cluster after some steps, which are sorted like its partitions.
func loadsOf(s *proposal.Snapshot, m *traffic.Measurement, steps []proposal.Step) loads {
	sums := make(map[int32]placement.Traffic, len(s.Brokers))
	for i := range s.Partitions {
		p := &s.Partitions[i]
		rate := m.Rates[keyOf(p)]
		replicas := p.Replicas
		leader := p.Leader
		if len(steps) > 0 && steps[0].Topic == p.Topic && steps[0].Partition == p.ID {
			replicas = steps[0].To
			leader = steps[0].To[0]
			steps = steps[1:]
		}
		for _, id := range replicas {
			sum := sums[id]
			sum.Add(placement.ReplicaTraffic(rate.In, rate.Out, len(replicas), id == leader), 1)
			sums[id] = sum
		}
	}
	l := loads{{}, {}, {}}
	for i := range s.Brokers {
		b := &s.Brokers[i]
		if b.Cordoned || b.Excluded {
			continue
		}
		l[in][b.ID] = sums[b.ID].In
		if !b.Demoted {
			l[leaderIn][b.ID] = sums[b.ID].LeaderIn
			l[out][b.ID] = sums[b.ID].Out
		}
	}
	return l
}

func (l loads) mean(k kind) (mean float64) {
	for _, load := range l[k] {
		mean += load / float64(len(l[k]))
	}
	return mean
}

// times is how many times the mean a broker carries.
func (l loads) times(o overload) float64 { return l[o.kind][o.broker] / max(l.mean(o.kind), 1) }

func (l loads) busiest(k kind) (times float64) {
	mean := max(l.mean(k), 1)
	for _, load := range l[k] {
		times = max(times, load/mean)
	}
	return times
}

// excess is what all brokers carry above the aim, as a share of the mean.
func (l loads) excess(k kind) (sum float64) {
	mean := max(l.mean(k), 1)
	for _, load := range l[k] {
		sum += max(0, load/mean-placement.TrafficAim)
	}
	return sum
}
