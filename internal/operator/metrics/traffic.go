package metrics

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// These constants limit how many partitions and brokers of one cluster get series of their own.
const (
	maxExportedPartitions = 10
	maxExportedBrokers    = 500
)

var (
	brokerTraffic           = clusterDesc("sluice_traffic_broker_bytes_per_second", "Traffic of a broker, by direction (in, leader_in, out).", "broker", "direction")
	partitionTraffic        = clusterDesc("sluice_traffic_partition_bytes_per_second", "Traffic of the busiest partitions, by direction (in, out).", "topic", "partition", "direction")
	trafficWindow           = clusterDesc("sluice_traffic_window_seconds", "Length of the time window over which traffic is averaged.")
	trafficWindowEnd        = clusterDesc("sluice_traffic_window_end_timestamp_seconds", "End of the time window over which traffic is averaged.")
	trafficInaccuracyReason = clusterDesc("sluice_traffic_blind_spot", "1 for each reason why traffic may be missing or wrong.", "reason")
)

// Traffic exports a measurement of a cluster's traffic, which the rebalance controller takes. The traffic of a partition is
// attributed to the brokers that currently hold its replicas. registration lists the brokers of the cluster.
func (m *Rebalance) Traffic(namespace, cluster string, measurement *traffic.Measurement, registration observed.Registration,
	partitions []observed.Partition) {
	series := clusterGauges{namespace: namespace, cluster: cluster}
	series.add(trafficWindow, measurement.Window.Length().Seconds())
	series.add(trafficWindowEnd, float64(measurement.Window.To.Unix()))
	// Each entry of BlindSpots is a reason why the measurement may miss some traffic, or have it wrong.
	for _, spot := range measurement.BlindSpots {
		series.add(trafficInaccuracyReason, 1, spot.Reason)
	}
	brokers := measurement.ByBroker(registration, partitions)
	for _, id := range slices.Sorted(maps.Keys(brokers))[:min(len(brokers), maxExportedBrokers)] {
		broker, t := strconv.Itoa(int(id)), brokers[id]
		series.add(brokerTraffic, t.In, broker, "in")
		series.add(brokerTraffic, t.LeaderIn, broker, "leader_in")
		series.add(brokerTraffic, t.Out, broker, "out")
	}
	for _, p := range busiestPartitions(measurement) {
		series.add(partitionTraffic, p.In, p.Topic, strconv.Itoa(int(p.Partition)), "in")
		series.add(partitionTraffic, p.Out, p.Topic, strconv.Itoa(int(p.Partition)), "out")
	}
	m.traffic.replace(series)
}

// ForgetTraffic deletes the traffic series of a cluster. Call it when there is no current measurement.
func (m *Rebalance) ForgetTraffic(namespace, cluster string) {
	m.traffic.forget(namespace, cluster)
}

type partitionRate struct {
	observed.TopicPartition
	traffic.Rate
}

// busiestPartitions returns the partitions with the most traffic. Ties are broken by name, so that the series of idle
// partitions do not change between measurements.
func busiestPartitions(measurement *traffic.Measurement) (top []partitionRate) {
	for name, rate := range measurement.Rates {
		p := partitionRate{name, rate}
		rank, _ := slices.BinarySearchFunc(top, p, func(a, b partitionRate) int {
			return cmp.Or(cmp.Compare(b.In+b.Out, a.In+a.Out), cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
		})
		top = slices.Insert(top, rank, p)
		top = top[:min(len(top), maxExportedPartitions)]
	}
	return top
}
