package top

import (
	"cmp"
	"math"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// Report is the output. Its figures are bytes a second, as means of the window. The lists have the busiest first.
type Report struct {
	ClusterID string         `json:"clusterID"`
	Window    traffic.Window `json:"window"`
	// Total is that of all measured partitions, also of those that are not listed.
	Total      Total               `json:"total"`
	Brokers    []Broker            `json:"brokers"`
	Topics     []Topic             `json:"topics"`
	Partitions []Partition         `json:"partitions"`
	BlindSpots []traffic.BlindSpot `json:"blindSpots"`
}

// Rate is what producers write and consumers read.
type Rate struct {
	BytesIn  float64 `json:"bytesIn"`
	BytesOut float64 `json:"bytesOut"`
}

func (r *Rate) add(other Rate) {
	r.BytesIn += other.BytesIn
	r.BytesOut += other.BytesOut
}

// Total is what was measured.
type Total struct {
	Topics     int `json:"topics"`
	Partitions int `json:"partitions"`
	Rate
}

// Broker has the traffic of the replicas and leaders that it has at the end of the window.
type Broker struct {
	ID   int32 `json:"id"`
	Down bool  `json:"down,omitempty"`
	placement.Traffic
}

// Topic is the sum of its measured partitions.
type Topic struct {
	Topic      string `json:"topic"`
	Partitions int    `json:"partitions"`
	Rate
}

// Partition has the leader -1 if there is none.
type Partition struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Leader    int32  `json:"leader"`
	Rate
}

func (r Rate) both() float64   { return r.BytesIn + r.BytesOut }
func (b Broker) both() float64 { return b.In + b.Out }

// newReport gets sorted partitions.
func newReport(registration observed.Registration, partitions []observed.Partition, m *traffic.Measurement, limit int) *Report {
	r := &Report{
		ClusterID: registration.ClusterID, Window: m.Window, BlindSpots: m.BlindSpots,
		Brokers: make([]Broker, len(registration.Brokers)), Topics: []Topic{}, Partitions: []Partition{},
	}
	running := m.ByBroker(registration, partitions)
	for i, b := range registration.Brokers {
		if r.Brokers[i] = (Broker{ID: b.ID, Down: b.Fenced}); !b.Fenced {
			r.Brokers[i].Traffic = *running[b.ID]
		}
	}
	for _, p := range partitions {
		measured, known := m.Rates[p.Key()]
		if !known {
			continue
		}
		rate := Rate{math.Round(measured.In), math.Round(measured.Out)}
		r.Partitions = append(r.Partitions, Partition{p.Topic, p.ID, p.Leader, rate})
		if len(r.Topics) == 0 || r.Topics[len(r.Topics)-1].Topic != p.Topic {
			r.Topics = append(r.Topics, Topic{Topic: p.Topic})
		}
		topic := &r.Topics[len(r.Topics)-1]
		topic.Partitions++
		topic.add(rate)
		r.Total.add(rate)
	}
	r.Total.Topics, r.Total.Partitions = len(r.Topics), len(r.Partitions)
	r.Brokers, r.Topics, r.Partitions = busiest(r.Brokers, 0), busiest(r.Topics, limit), busiest(r.Partitions, limit)
	return r
}

func busiest[T interface{ both() float64 }](all []T, limit int) []T {
	slices.SortStableFunc(all, func(a, b T) int { return cmp.Compare(b.both(), a.both()) })
	return all[:min(len(all), cmp.Or(limit, len(all)))]
}
