package metrics

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// maxHotPartitions and maxBrokers bound the series of a cluster.
const (
	maxHotPartitions = 10
	maxBrokers       = 500
)

func trafficDesc(name, help string, more ...string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, append([]string{"namespace", "cluster"}, more...), nil)
}

var (
	brokerTraffic    = trafficDesc("sluice_traffic_broker_bytes_per_second", "Traffic of a broker, by direction (in, leader_in, out).", "broker", "direction")
	partitionTraffic = trafficDesc("sluice_traffic_partition_bytes_per_second", "Traffic of the busiest partitions, by direction (in, out).", "topic", "partition", "direction")
	trafficWindow    = trafficDesc("sluice_traffic_window_seconds", "Length of the time that the traffic is the mean of.")
	trafficWindowEnd = trafficDesc("sluice_traffic_window_end_timestamp_seconds", "End of the time that the traffic is the mean of.")
	trafficBlindSpot = trafficDesc("sluice_traffic_blind_spot", "1 for each reason why traffic may be missing or wrong.", "reason")
)

// trafficSeries replaces all series of a cluster at once, so that a scrape sees one whole measurement.
type trafficSeries struct {
	mu sync.Mutex
	of map[[2]string][]prometheus.Metric
}

func newTrafficSeries(reg prometheus.Registerer) *trafficSeries {
	t := &trafficSeries{of: map[[2]string][]prometheus.Metric{}}
	if reg != nil {
		reg.MustRegister(t)
	}
	return t
}

// Describe implements prometheus.Collector.
func (t *trafficSeries) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{brokerTraffic, partitionTraffic, trafficWindow, trafficWindowEnd, trafficBlindSpot} {
		to <- d
	}
}

// Collect implements prometheus.Collector.
func (t *trafficSeries) Collect(to chan<- prometheus.Metric) {
	t.mu.Lock()
	clusters := slices.Collect(maps.Values(t.of))
	t.mu.Unlock()
	for _, series := range slices.Concat(clusters...) {
		to <- series
	}
}

// Traffic records a measurement. The traffic of a partition counts for the brokers that have it now.
func (m *Rebalance) Traffic(namespace, cluster string, measured *traffic.Measurement, registration observed.Registration, partitions []observed.Partition) {
	var series []prometheus.Metric
	add := func(d *prometheus.Desc, value float64, labels ...string) {
		// It only fails for the name of a topic that is not UTF-8, which Kafka does not allow.
		if one, err := prometheus.NewConstMetric(d, prometheus.GaugeValue, value, append([]string{namespace, cluster}, labels...)...); err == nil {
			series = append(series, one)
		}
	}
	add(trafficWindow, measured.Window.Length().Seconds())
	add(trafficWindowEnd, float64(measured.Window.To.Unix()))
	for _, spot := range measured.BlindSpots {
		add(trafficBlindSpot, 1, spot.Reason)
	}
	brokers := measured.ByBroker(registration, partitions)
	for _, id := range slices.Sorted(maps.Keys(brokers))[:min(len(brokers), maxBrokers)] {
		broker, t := strconv.Itoa(int(id)), brokers[id]
		add(brokerTraffic, t.In, broker, "in")
		add(brokerTraffic, t.LeaderIn, broker, "leader_in")
		add(brokerTraffic, t.Out, broker, "out")
	}
	for _, p := range busiest(measured) {
		add(partitionTraffic, p.In, p.Topic, strconv.Itoa(int(p.Partition)), "in")
		add(partitionTraffic, p.Out, p.Topic, strconv.Itoa(int(p.Partition)), "out")
	}
	m.traffic.mu.Lock()
	defer m.traffic.mu.Unlock()
	m.traffic.of[[2]string{namespace, cluster}] = series
}

// ForgetTraffic deletes the series of a cluster without a measurement.
func (m *Rebalance) ForgetTraffic(namespace, cluster string) {
	m.traffic.mu.Lock()
	defer m.traffic.mu.Unlock()
	delete(m.traffic.of, [2]string{namespace, cluster})
}

type partitionRate struct {
	observed.TopicPartition
	traffic.Rate
}

// busiest decides ties by name, so that idle partitions do not take turns.
func busiest(measured *traffic.Measurement) (top []partitionRate) {
	for name, rate := range measured.Rates {
		p := partitionRate{name, rate}
		rank, _ := slices.BinarySearchFunc(top, p, func(a, b partitionRate) int {
			return cmp.Or(cmp.Compare(b.In+b.Out, a.In+a.Out), cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
		})
		top = slices.Insert(top, rank, p)
		top = top[:min(len(top), maxHotPartitions)]
	}
	return top
}
