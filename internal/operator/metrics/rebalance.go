package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
)

// Rebalance has the metrics of the rebalance controller. The gauges show the progress of a KafkaRebalance, which the labels
// namespace and name identify. The controller also monitors the traffic and health of whole clusters, so these metrics are
// here too.
type Rebalance struct {
	movedRatio, totalBytes, copiedBytes, copyRate, throttle *prometheus.GaugeVec
	partitions, waitingPartitions, stalledCopies            *prometheus.GaugeVec
	adminCalls                                              *prometheus.HistogramVec
	traffic, health                                         *clusterCollector
}

// NewRebalance makes the rebalance controller's metrics and registers them; a nil
// registerer leaves them unregistered.
func NewRebalance(reg prometheus.Registerer) *Rebalance {
	f := promauto.With(reg)
	gauge := func(name, help string, extraLabels ...string) *prometheus.GaugeVec {
		return f.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, append([]string{"namespace", "name"}, extraLabels...))
	}
	return &Rebalance{
		movedRatio:  gauge("sluice_rebalance_moved_ratio", "Share of the data that has been copied, from 0 to 1."),
		totalBytes:  gauge("sluice_rebalance_bytes", "Bytes to copy between brokers."),
		copiedBytes: gauge("sluice_rebalance_copied_bytes", "Bytes that have been copied between brokers."),
		copyRate:    gauge("sluice_rebalance_rate_bytes_per_second", "Rate at which replicas are being copied."),
		throttle:    gauge("sluice_rebalance_throttle_bytes_per_second", "Rate that each broker may copy at, in and out."),
		partitions: gauge("sluice_rebalance_partitions",
			"Partitions to change, by state (pending, in_flight, finished, skipped).", "state"),
		waitingPartitions: gauge("sluice_rebalance_waiting_partitions", "Partitions that are waiting, by reason.", "reason"),
		stalledCopies:     gauge("sluice_rebalance_stalled_copies", "Replicas that are being copied, but whose lag has not decreased for two minutes."),
		adminCalls: f.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "sluice_rebalance_admin_call_duration_seconds",
			Help:    "Durations of requests to Kafka, by API and result (successful, failed); their count is the number of requests.",
			Buckets: prometheus.ExponentialBuckets(0.001, 2, 16),
		}, []string{"namespace", "cluster", "api", "result"}),
		traffic: newClusterCollector(reg, brokerTraffic, partitionTraffic, trafficWindow, trafficWindowEnd, trafficInaccuracyReason),
		health:  newClusterCollector(reg, healthState, healthProblem, healthPartitions, healthDiskUsed, healthObservedAt),
	}
}

// Progress records the progress of a running rebalance.
func (m *Rebalance) Progress(namespace, name string, p executor.Progress) {
	for gauge, value := range map[*prometheus.GaugeVec]float64{
		m.movedRatio: p.Moved(), m.totalBytes: float64(p.Bytes), m.copiedBytes: float64(p.Copied), m.copyRate: float64(p.Rate),
		m.throttle:      float64(p.Throttle),
		m.stalledCopies: float64(p.Stalled),
	} {
		gauge.WithLabelValues(namespace, name).Set(value)
	}
	for state, n := range map[string]int{
		"pending": p.Partitions - p.InFlight - p.Finished - p.Skipped, "in_flight": p.InFlight, "finished": p.Finished, "skipped": p.Skipped,
	} {
		m.partitions.WithLabelValues(namespace, name, state).Set(float64(n))
	}
	m.waitingPartitions.DeletePartialMatch(prometheus.Labels{"namespace": namespace, "name": name})
	for _, w := range p.Waits {
		m.waitingPartitions.WithLabelValues(namespace, name, w.Reason).Add(float64(w.Partitions))
	}
}

// Forget deletes the metrics of a rebalance that has ended.
func (m *Rebalance) Forget(namespace, name string) {
	labels := prometheus.Labels{"namespace": namespace, "name": name}
	for _, g := range []*prometheus.GaugeVec{m.movedRatio, m.totalBytes, m.copiedBytes, m.copyRate, m.throttle, m.partitions,
		m.waitingPartitions, m.stalledCopies} {
		g.DeletePartialMatch(labels)
	}
}

// AdminObserver returns a function that records requests to one cluster, for the Kafka client.
func (m *Rebalance) AdminObserver(namespace, cluster string) func(api string, d time.Duration, err error) {
	return func(api string, d time.Duration, err error) {
		m.adminCalls.WithLabelValues(namespace, cluster, api, resultLabel(err)).Observe(d.Seconds())
	}
}

// ForgetCluster deletes the metrics of the requests to a cluster that is gone.
func (m *Rebalance) ForgetCluster(namespace, cluster string) {
	m.adminCalls.DeletePartialMatch(prometheus.Labels{"namespace": namespace, "cluster": cluster})
}
