// Package traffic measures the bytes in and bytes out of each partition, using only the Kafka protocol.
//
// A sample reads the log start offset, log end offset and size of each partition from its leader. Bytes in are the
// growth of the log between samples. Where retention or compaction also removed data, they are estimated from the
// number of new offsets (meter.go). Bytes out are the bytes in, counted once for each consumer group that consumes the
// partition (consumer_groups.go). Traffic that this method misses is reported as a BlindSpot.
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
	// In is what producers write. Out is what all consumer groups read, without the followers.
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

// Measurement is the traffic of a cluster. It is not changed once it is made.
type Measurement struct {
	Window Window
	// Rates has every partition that was measured, including idle ones. The traffic of a missing partition is unknown.
	Rates      map[observed.TopicPartition]Rate
	BlindSpots []BlindSpot
}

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
			brokers[id].Add(placement.ReplicaTraffic(math.Round(rate.In), math.Round(rate.Out), len(replicas), id == p.Leader), 1)
		}
	}
	return brokers
}
