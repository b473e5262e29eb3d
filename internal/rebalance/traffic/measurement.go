// Package traffic measures the bytes in and bytes out of each partition, using only the Kafka protocol.
//
// A sample reads the log start offset, log end offset and size of each partition from its leader. Bytes in are the growth of
// the log between samples. Where retention or compaction also removed data, they are estimated from the number of new offsets
// (meter.go). Bytes out are what consumer groups read. If a group keeps up with the producers, its bytes out equal the bytes
// in. If a group falls behind, its bytes out are estimated from its committed offsets (reading.go). A Measurement has the
// steady part of this traffic, which rebalance plans use. An Activity has all of it, including temporary traffic such as
// catching up. Traffic that these methods miss is reported as a BlindSpot.
package traffic

import (
	"math"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// Rate is the traffic of one partition in bytes a second.
type Rate struct {
	// In is what producers write. Out is what all consumer groups read. It does not include replication to followers.
	In, Out float64
}

// Window is the time span over which rates are averaged.
type Window struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// Length returns the duration of the window.
func (w Window) Length() time.Duration { return w.To.Sub(w.From) }

// BlindSpot is traffic that a measurement misses, or may have wrong.
type BlindSpot struct {
	// Reason is a fixed name for programs, such as LaggingGroups.
	Reason string `json:"reason"`
	// Message says what is not measured, and what to do about it. Its length is bounded.
	Message string `json:"message"`
}

// Measurement is the steady traffic of a cluster. It assumes that each consumer group that reads a partition regularly
// reads exactly what is written, even if the group is lagging or catching up right now. A Measurement is never modified
// once it is made.
type Measurement struct {
	Window Window
	// Rates has every partition that was measured, including idle ones. The traffic of a missing partition is unknown.
	Rates      map[observed.TopicPartition]Rate
	BlindSpots []BlindSpot
}

// Measurement computes the traffic of the window that ends with the last sample. It returns nil in two cases: the samples do
// not cover a whole window yet, or the last successful sample is older than one window plus two minutes.
func (s *Sampler) Measurement() *Measurement {
	if !s.coversWindow() {
		return nil
	}
	window, w := s.currentWindow() // w is the same window in the Sampler's compact timestamps.
	m, blindSpots := &Measurement{Window: window, Rates: make(map[observed.TopicPartition]Rate, len(s.partitions))}, affectedNamesByReason{}
	for name, p := range s.partitions {
		if written, blindSpotReason := p.writtenIn(w, blindSpots); isRateKnown(blindSpotReason) {
			m.Rates[name] = Rate{In: written.bytes}
		}
	}
	for _, g := range s.groups {
		s.addSteadyReads(m.Rates, g, w, blindSpots)
	}
	for r, c := range s.followerMeters {
		if in := m.Rates[r.partition.name].In; isFarAboveSteady(c.rate(w, in), in) {
			blindSpots.add(ReplicaCopies, r.partition.name.Topic)
		}
	}
	m.BlindSpots = s.describeBlindSpots(blindSpots, nil)
	return m
}

// addSteadyReads adds one consumer group to the bytes out. For each partition that the group reads regularly, the bytes out
// grow by the partition's bytes in. A blind spot is recorded where the group's actual reads may differ from that.
func (s *Sampler) addSteadyReads(rates map[observed.TopicPartition]Rate, g *group, w windowSpan, blindSpots affectedNamesByReason) {
	var actualRate, steadyRate float64
	for p, readState := range g.partitions {
		rate, measured := rates[p.name]
		if !measured || s.partitions[p.name] != p {
			continue
		}
		written, _ := p.writtenIn(w, blindSpots)
		read := g.estimateRead(readState, p, w, written)
		if read.steady && read.blindSpotReason == StalledGroups {
			read.blindSpotReason = RareCommits
		}
		if actualRate += read.bytes; read.blindSpotReason == RareCommits || read.blindSpotReason == StalledGroups {
			blindSpots.add(read.blindSpotReason, g.Name)
		}
		if !read.steady {
			continue
		}
		rates[p.name], steadyRate = Rate{In: rate.In, Out: rate.Out + rate.In}, steadyRate+rate.In
		if readState.commitHistory != nil && readState.commitHistory.missedTargetAt >= w.from {
			blindSpots.add(LaggingGroups, g.Name)
		}
		if source, certain := s.fetchSource(p, readState.member); rate.In > 0 && (source != p.leader || !certain) {
			blindSpots.add(FollowerFetching, g.Name)
		}
	}
	if isFarAboveSteady(actualRate, steadyRate) {
		blindSpots.add(LaggingGroups, g.Name)
	}
}

// isFarAboveSteady reports whether an actual rate is so far above the steady rate that it should be reported as a blind
// spot. Both rates are in bytes per second.
func isFarAboveSteady(actual, steady float64) bool { return actual-steady > max(steady/4, 10_000) }

// ByBroker returns the traffic of each unfenced broker in whole bytes per second, for the current assignment and leader
// of each partition.
func (m *Measurement) ByBroker(registration observed.Registration, partitions []observed.Partition) map[int32]*placement.Traffic {
	brokers := map[int32]*placement.Traffic{}
	for _, b := range registration.Brokers {
		if !b.Fenced {
			brokers[b.ID] = &placement.Traffic{}
		}
	}
	for i := range partitions {
		p := &partitions[i]
		rate := m.Rates[p.Key()]
		// A follower that is down fetches nothing.
		replicas := slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool { return brokers[id] == nil })
		for _, id := range replicas {
			const sign = 1 // A sign of -1 would subtract the traffic.
			brokers[id].Add(placement.ReplicaTraffic(math.Round(rate.In), math.Round(rate.Out), len(replicas), id == p.Leader), sign)
		}
	}
	return brokers
}
