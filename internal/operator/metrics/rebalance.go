package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
)

// Rebalance measures rebalances. Each gauge has the labels namespace and name, which identify the KafkaRebalance.
type Rebalance struct {
	moved, bytes, copied, rate, throttle *prometheus.GaugeVec
	partitions, waiting, stalled         *prometheus.GaugeVec
	adminCalls                           *prometheus.HistogramVec
	traffic, health                      *clusterCollector
}

// NewRebalance makes the rebalance controller's metrics and registers them; a nil
// registerer leaves them unregistered.
func NewRebalance(reg prometheus.Registerer) *Rebalance {
	f := promauto.With(reg)
	gauge := func(name, help string, more ...string) *prometheus.GaugeVec {
		return f.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, append([]string{"namespace", "name"}, more...))
	}
	return &Rebalance{
		moved:      gauge("sluice_rebalance_moved_ratio", "Share of the data that has been copied, from 0 to 1."),
		bytes:      gauge("sluice_rebalance_bytes", "Bytes to copy between brokers."),
		copied:     gauge("sluice_rebalance_copied_bytes", "Bytes that have been copied between brokers."),
		rate:       gauge("sluice_rebalance_rate_bytes_per_second", "Rate at which replicas are being copied."),
		throttle:   gauge("sluice_rebalance_throttle_bytes_per_second", "Rate that each broker may copy at, in and out."),
		partitions: gauge("sluice_rebalance_partitions", "Partitions to change, by state (pending, in_flight, finished, skipped).", "state"),
		waiting:    gauge("sluice_rebalance_waiting_partitions", "Partitions that are waiting, by reason.", "reason"),
		stalled:    gauge("sluice_rebalance_stalled_copies", "Copies of replicas that have gained nothing for two minutes."),
		adminCalls: f.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "sluice_rebalance_admin_call_duration_seconds",
			Help:    "Durations of requests to Kafka, by API and result (successful, failed); their count is the number of requests.",
			Buckets: prometheus.ExponentialBuckets(0.001, 2, 16),
		}, []string{"namespace", "cluster", "api", "result"}),
		traffic: newClusterCollector(reg, brokerTraffic, partitionTraffic, trafficWindow, trafficWindowEnd, trafficBlindSpot),
		health:  newClusterCollector(reg, healthState, healthProblem, healthPartitions, healthDiskUsed),
	}
}

// Progress records the progress of a running rebalance.
func (m *Rebalance) Progress(namespace, name string, p executor.Progress) {
	for gauge, value := range map[*prometheus.GaugeVec]float64{
		m.moved: p.Moved(), m.bytes: float64(p.Bytes), m.copied: float64(p.Copied), m.rate: float64(p.Rate), m.throttle: float64(p.Throttle),
		m.stalled: float64(p.Stalled),
	} {
		gauge.WithLabelValues(namespace, name).Set(value)
	}
	for state, n := range map[string]int{
		"pending": p.Partitions - p.InFlight - p.Finished - p.Skipped, "in_flight": p.InFlight, "finished": p.Finished, "skipped": p.Skipped,
	} {
		m.partitions.WithLabelValues(namespace, name, state).Set(float64(n))
	}
	m.waiting.DeletePartialMatch(prometheus.Labels{"namespace": namespace, "name": name})
	for _, w := range p.Waits {
		m.waiting.WithLabelValues(namespace, name, w.Reason).Add(float64(w.Partitions))
	}
}

// Forget deletes the metrics of a rebalance that has ended.
func (m *Rebalance) Forget(namespace, name string) {
	labels := prometheus.Labels{"namespace": namespace, "name": name}
	for _, g := range []*prometheus.GaugeVec{m.moved, m.bytes, m.copied, m.rate, m.throttle, m.partitions, m.waiting, m.stalled} {
		g.DeletePartialMatch(labels)
	}
}

// AdminObserver returns a function that records requests to one cluster, for the Kafka client.
func (m *Rebalance) AdminObserver(namespace, cluster string) func(api string, d time.Duration, err error) {
	return func(api string, d time.Duration, err error) {
		m.adminCalls.WithLabelValues(namespace, cluster, api, result(err)).Observe(d.Seconds())
	}
}

// ForgetCluster deletes the metrics of the requests to a cluster that is gone.
func (m *Rebalance) ForgetCluster(namespace, cluster string) {
	m.adminCalls.DeletePartialMatch(prometheus.Labels{"namespace": namespace, "cluster": cluster})
}
