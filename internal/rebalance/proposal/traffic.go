package proposal

import (
	"fmt"
	"math"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file adds measured traffic to snapshots and proposals, and computes how evenly the traffic is spread over the
// brokers. A blind spot is a note for the user that the measurement misses some traffic or may have it wrong.

// Measured says when the partitions' traffic was measured, and what the measurement has missed. It holds no rates.
type Measured struct {
	// Window is the time span of the measurement. It is zero if a user added the rates to a snapshot file by hand.
	Window     traffic.Window      `json:"window,omitzero"`
	BlindSpots []traffic.BlindSpot `json:"blindSpots,omitempty"`
}

// TrafficSummary summarizes the traffic in a proposal: when it was measured, which partitions are too busy, and how even it is before
// and after the plan. The bytes per second of each broker are in that broker's Load.
type TrafficSummary struct {
	Measured
	// HotPartitions lists the partitions that alone have more traffic than one broker should have, the busiest first.
	HotPartitions []placement.HotPartition `json:"hot,omitempty"`
	// BusiestToMeanBefore and BusiestToMeanAfter hold ratios, not bytes per second: for each kind of traffic, the traffic of the
	// busiest broker divided by the mean of the brokers. A ratio is zero if there is no traffic of that kind.
	BusiestToMeanBefore placement.Traffic `json:"busiestToMeanBefore"`
	BusiestToMeanAfter  placement.Traffic `json:"busiestToMeanAfter"`
}

// blindSpotWithoutRates is the reason of the blind spot that reports partitions for which the measurement has no rate.
const blindSpotWithoutRates = "PartitionsWithoutRates"

// SetTraffic gives the partitions their measured rates. A nil measurement changes nothing.
func (s *Snapshot) SetTraffic(m *traffic.Measurement) {
	if m == nil {
		return
	}
	s.Traffic = &Measured{Window: m.Window, BlindSpots: slices.Clone(m.BlindSpots)}
	missing := 0
	for i := range s.Partitions {
		p := &s.Partitions[i]
		rate, known := m.Rates[observed.TopicPartition{Topic: p.Topic, Partition: p.ID}]
		p.BytesIn = math.Round(rate.In)
		p.BytesOut = math.Round(rate.Out)
		if !known {
			missing++
		}
	}
	if missing > 0 {
		s.Traffic.BlindSpots = append(s.Traffic.BlindSpots, traffic.BlindSpot{
			Reason: blindSpotWithoutRates, Message: fmt.Sprintf("The plan counts %s without a measured rate as idle.", words.Count(missing, "partition")),
		})
	}
}

// HasTraffic reports whether plans from the snapshot use traffic.
func (s *Snapshot) HasTraffic() bool { return s.measurement() != nil }

// measurement describes where the snapshot's traffic comes from. It returns an empty description if partitions have rates
// that were not measured by Sluice, and nil if the snapshot has no traffic at all.
func (s *Snapshot) measurement() *Measured {
	if s.Traffic == nil && slices.ContainsFunc(s.Partitions, func(p PartitionSnapshot) bool { return p.BytesIn+p.BytesOut > 0 }) {
		return &Measured{}
	}
	return s.Traffic
}

// maxRate is a terabyte per second, which is more than any real partition has.
const maxRate = 1e12

func (p *PartitionSnapshot) describeRatesProblem() string {
	field := "bytesIn"
	rate := p.BytesIn
	if rate >= 0 && rate <= maxRate {
		field = "bytesOut"
		rate = p.BytesOut
	}
	if rate >= 0 && rate <= maxRate {
		return ""
	}
	return fmt.Sprintf("%q is %g; write bytes per second, from 0 to %g", field, rate, maxRate)
}

func partitionName(topic string, id int32) string {
	return fmt.Sprintf("%s-%d", words.Printable(words.CutMiddle(topic, 250)), id)
}

// replicaTraffic returns the traffic of one replica if the partition has the given number of replicas.
func (p *PartitionSnapshot) replicaTraffic(replicaCount int, isLeader bool) placement.Traffic {
	return placement.ReplicaTraffic(p.BytesIn, p.BytesOut, replicaCount, isLeader)
}

// trafficKind describes one of the three fields of placement.Traffic: its column heading, its name in messages, and how to
// access it.
type trafficKind struct {
	heading, name string
	field         func(*placement.Traffic) *float64
	// leadersOnly reports that followers have no traffic of this kind.
	leadersOnly bool
}

var trafficKinds = []trafficKind{
	{"LEADER IN", "from producers", func(t *placement.Traffic) *float64 { return &t.LeaderIn }, true},
	{"IN", "in", func(t *placement.Traffic) *float64 { return &t.In }, false},
	{"OUT", "out", func(t *placement.Traffic) *float64 { return &t.Out }, true},
}

// setTraffic fills in p.Traffic from the loads of p.Brokers, which must already be computed. It does nothing if m is nil.
func (p *Proposal) setTraffic(m *Measured, hot []placement.HotPartition) {
	if m == nil {
		return
	}
	p.Traffic = &TrafficSummary{Measured: *m, HotPartitions: hot}
	for _, kind := range trafficKinds {
		for i := range p.Brokers {
			// Adding and subtracting floating-point numbers leaves rounding errors.
			before := kind.field(&p.Brokers[i].Before.Traffic)
			after := kind.field(&p.Brokers[i].After.Traffic)
			*before = max(0, math.Round(*before))
			*after = max(0, math.Round(*after))
		}
		*kind.field(&p.Traffic.BusiestToMeanBefore) = p.spreadOf(kind, false).peakToMean()
		*kind.field(&p.Traffic.BusiestToMeanAfter) = p.spreadOf(kind, true).peakToMean()
	}
}

// trafficSpread describes how one kind of traffic is distributed over the brokers that should share it.
type trafficSpread struct {
	busiestBroker int32
	peak, mean    float64
}

func (s trafficSpread) peakToMean() float64 {
	if s.mean <= 0 {
		return 0
	}
	return math.Round(1000*s.peak/s.mean) / 1000
}

func (p *Proposal) spreadOf(kind trafficKind, afterPlan bool) (s trafficSpread) {
	var sum, brokers float64
	for i := range p.Brokers {
		b := &p.Brokers[i]
		if !p.countsForMean(b, kind, afterPlan) {
			continue
		}
		rate := *kind.field(&b.Before.Traffic)
		if afterPlan {
			rate = *kind.field(&b.After.Traffic)
		}
		sum += rate
		brokers++
		if rate > s.peak {
			s.busiestBroker = b.ID
			s.peak = rate
		}
	}
	s.mean = sum / max(1, brokers)
	return s
}

// countsForMean reports whether a broker is included in the mean of one kind of traffic, before or after the plan. Brokers
// normally are, with these exceptions:
//   - A broker that is down or unregistered never counts, nor does an empty broker that cannot get replicas.
//   - A broker that the plan removes counts only before the plan, and only if it leads partitions. If the plan changes
//     nothing, "after" is treated like "before".
//   - A demoted broker (one that should not lead) is treated like a removed broker for the kinds of traffic that only
//     leaders have.
func (p *Proposal) countsForMean(b *Broker, kind trafficKind, afterPlan bool) bool {
	switch {
	case b.WhyNoNewReplicas == becauseBrokerIsDown, b.WhyNoNewReplicas == becauseUnregistered, b.WhyNoNewReplicas != "" && b.Before.Replicas == 0:
		return false
	case p.removes(b.ID), b.Demoted && kind.leadersOnly:
		return (!afterPlan || len(p.Steps) == 0) && b.Before.Leaders > 0
	}
	return true
}

// copyReviewedTraffic copies the traffic figures from a reviewed plan: one that Sluice printed earlier, and that the user
// has passed back for execution. They are copied because no traffic is measured for the execution.
//
// Nothing is copied if a part of the plan is already done, because the figures are outdated then. If p has traffic of its
// own, only the list of hot partitions is copied.
func (p *Proposal) copyReviewedTraffic(reviewed *Proposal) {
	switch {
	case reviewed.Traffic == nil, len(p.Steps) != len(reviewed.Steps):
		return
	case p.Traffic != nil:
		p.Traffic.HotPartitions = reviewed.Traffic.HotPartitions
		return
	}
	reviewedBrokers := make(map[int32]*Broker, len(reviewed.Brokers))
	for i := range reviewed.Brokers {
		reviewedBrokers[reviewed.Brokers[i].ID] = &reviewed.Brokers[i]
	}
	for i := range p.Brokers {
		if b := &p.Brokers[i]; reviewedBrokers[b.ID] != nil {
			b.Before.Traffic = reviewedBrokers[b.ID].Before.Traffic
			b.After.Traffic = reviewedBrokers[b.ID].After.Traffic
		}
	}
	p.setTraffic(&reviewed.Traffic.Measured, reviewed.Traffic.HotPartitions)
}
