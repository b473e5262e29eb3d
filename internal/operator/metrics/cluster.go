package metrics

import (
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// These constants are the outcomes of cordoning or uncordoning a broker. A cordoned broker gets no new replicas (KIP-1066).
const (
	CordonSet     = "set"
	CordonRemoved = "lifted"
	CordonRefused = "refused"
	// CordonFailed means that Kafka did not answer, or could not change the cordon at the moment.
	CordonFailed = "failed"
)

// Cluster has the metrics of the cluster controller. Each metric carries the labels namespace and cluster, which are the
// namespace and the name of the Kafka resource.
type Cluster struct {
	reconciliations        *prometheus.CounterVec
	reconcileSeconds       *prometheus.HistogramVec
	cordonChanges          *prometheus.CounterVec
	restarts               *prometheus.CounterVec
	unregisteredBrokers    *prometheus.CounterVec
	nodes                  *prometheus.GaugeVec
	cordonedBrokers        *prometheus.GaugeVec
	brokersAwaitingRemoval *prometheus.GaugeVec
	drainingBrokers        *prometheus.GaugeVec
	adminCalls             *prometheus.HistogramVec
	reachable              *prometheus.GaugeVec
	certificateExpiry      *prometheus.GaugeVec
	conditions             *prometheus.GaugeVec

	mu sync.Mutex
	// exportedConditions has the conditions that are currently exported for each cluster, so that the series of an ended
	// condition can be deleted.
	exportedConditions map[clusterKey][]conditionLabels
}

type clusterKey struct{ namespace, name string }

type conditionLabels struct{ conditionType, reason string }

// NewCluster makes the cluster controller's metrics and registers them; a nil
// registerer leaves them unregistered.
func NewCluster(reg prometheus.Registerer) *Cluster {
	f := promauto.With(reg)
	buckets := prometheus.ExponentialBuckets(0.001, 2, 16)
	clusterLabels := func(extraLabels ...string) []string { return append([]string{"namespace", "cluster"}, extraLabels...) }
	gauge := func(name, help string, extraLabels ...string) *prometheus.GaugeVec {
		return f.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, clusterLabels(extraLabels...))
	}
	return &Cluster{
		reconciliations: f.NewCounterVec(prometheus.CounterOpts{
			Name: "sluice_cluster_reconciliations_total",
			Help: "Reconciliations of a Kafka cluster, by result (successful, failed); their sum is the total.",
		}, clusterLabels("result")),
		reconcileSeconds: f.NewHistogramVec(prometheus.HistogramOpts{
			Name: "sluice_cluster_reconciliation_duration_seconds",
			Help: "Duration of the reconciliations of a Kafka cluster.", Buckets: buckets,
		}, clusterLabels()),
		cordonChanges: f.NewCounterVec(prometheus.CounterOpts{
			Name: "sluice_cluster_cordon_changes_total",
			Help: "Changes of the cordon of single brokers, by outcome (set, lifted, refused, failed).",
		}, clusterLabels("change")),
		restarts: f.NewCounterVec(prometheus.CounterOpts{
			Name: "sluice_cluster_restarts_total",
			Help: "Pods that were deleted to restart them.",
		}, clusterLabels()),
		unregisteredBrokers: f.NewCounterVec(prometheus.CounterOpts{
			Name: "sluice_cluster_unregistered_brokers_total",
			Help: "Brokers that were removed and unregistered.",
		}, clusterLabels()),
		nodes:           gauge("sluice_cluster_nodes", "Desired number of nodes of the cluster."),
		cordonedBrokers: gauge("sluice_cluster_cordoned_brokers", "Brokers that should get no new replicas."),
		// A broker is "held" while a scale-down waits to remove it.
		brokersAwaitingRemoval: gauge("sluice_cluster_held_brokers",
			"Brokers whose removal waits because they are not known to be empty."),
		drainingBrokers: gauge("sluice_cluster_draining_brokers", "Brokers whose replicas are being moved away."),
		adminCalls: f.NewHistogramVec(prometheus.HistogramOpts{
			Name: "sluice_cluster_admin_call_duration_seconds",
			Help: "Durations of requests to Kafka, by API and result (successful, failed); their count is the number of requests.", Buckets: buckets,
		}, clusterLabels("api", "result")),
		reachable: gauge("sluice_cluster_reachable", "1 if the Kafka cluster answered in the last reconciliation, else 0."),
		certificateExpiry: gauge("sluice_cluster_certificate_expiration_timestamp_seconds",
			"Earliest expiry time among the certificates of the cluster."),
		conditions:         gauge("sluice_cluster_condition", "1 for each condition that the Kafka has.", "type", "reason"),
		exportedConditions: map[clusterKey][]conditionLabels{},
	}
}

// Reconciled records a reconciliation of a cluster, which took d.
func (m *Cluster) Reconciled(namespace, cluster string, d time.Duration, err error) {
	m.reconciliations.WithLabelValues(namespace, cluster, resultLabel(err)).Inc()
	m.reconcileSeconds.WithLabelValues(namespace, cluster).Observe(d.Seconds())
	// Start the counters at 0, because Prometheus sees no increase in a series that starts at 1.
	m.restarts.WithLabelValues(namespace, cluster).Add(0)
	m.unregisteredBrokers.WithLabelValues(namespace, cluster).Add(0)
}

// Cordon records a change of a broker's cordon; change is one of the Cordon constants.
func (m *Cluster) Cordon(namespace, cluster, change string) {
	m.cordonChanges.WithLabelValues(namespace, cluster, change).Inc()
}

// Restarted records that a pod was deleted so that it is created again.
func (m *Cluster) Restarted(namespace, cluster string) {
	m.restarts.WithLabelValues(namespace, cluster).Inc()
}

// Unregistered records that a broker was unregistered.
func (m *Cluster) Unregistered(namespace, cluster string) {
	m.unregisteredBrokers.WithLabelValues(namespace, cluster).Inc()
}

// Brokers records the desired number of nodes, and the number of brokers in each of these states:
//   - cordoned brokers get no new replicas.
//   - brokers awaiting removal are held back from a scale-down, because they are not known to be empty.
//   - draining brokers are having their replicas moved away.
func (m *Cluster) Brokers(namespace, cluster string, nodes, cordoned, awaitingRemoval, draining int) {
	m.nodes.WithLabelValues(namespace, cluster).Set(float64(nodes))
	m.cordonedBrokers.WithLabelValues(namespace, cluster).Set(float64(cordoned))
	m.brokersAwaitingRemoval.WithLabelValues(namespace, cluster).Set(float64(awaitingRemoval))
	m.drainingBrokers.WithLabelValues(namespace, cluster).Set(float64(draining))
}

// Reachable records whether Kafka answered.
func (m *Cluster) Reachable(namespace, cluster string, isReachable bool) {
	value := 0.0
	if isReachable {
		value = 1
	}
	m.reachable.WithLabelValues(namespace, cluster).Set(value)
}

// AdminObserver returns a function that records requests to one cluster, for the Kafka client.
func (m *Cluster) AdminObserver(namespace, cluster string) func(api string, d time.Duration, err error) {
	return func(api string, d time.Duration, err error) {
		m.adminCalls.WithLabelValues(namespace, cluster, api, resultLabel(err)).Observe(d.Seconds())
	}
}

// CertificateExpiry records the earliest expiry among a cluster's certificates. Pass the zero time if the cluster has no
// certificates, which deletes the series.
func (m *Cluster) CertificateExpiry(namespace, cluster string, at time.Time) {
	if at.IsZero() {
		m.certificateExpiry.DeleteLabelValues(namespace, cluster)
		return
	}
	m.certificateExpiry.WithLabelValues(namespace, cluster).Set(unixSeconds(at))
}

// Conditions exports one series for each status condition of a Kafka, and deletes the series of conditions that have ended.
// The series of an ongoing condition is never deleted, even briefly, because a scrape that missed the series would restart
// the timer of its alert.
func (m *Cluster) Conditions(namespace, cluster string, all []apiv1.Condition) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var current []conditionLabels
	for _, c := range all {
		// The series has no label for the status, so Ready=False would look like Ready.
		if c.Type == apiv1.ConditionReady && c.Status == "False" {
			c.Type = apiv1.ConditionNotReady
		}
		current = append(current, conditionLabels{c.Type, c.Reason})
		m.conditions.WithLabelValues(namespace, cluster, c.Type, c.Reason).Set(1)
	}
	key := clusterKey{namespace, cluster}
	for _, previous := range m.exportedConditions[key] {
		if !slices.Contains(current, previous) {
			m.conditions.DeleteLabelValues(namespace, cluster, previous.conditionType, previous.reason)
		}
	}
	m.exportedConditions[key] = current
	if len(current) == 0 {
		delete(m.exportedConditions, key)
	}
}

// Unobserved deletes the gauges that describe a cluster's current state. Call it when Sluice stops observing the cluster, so
// that these gauges do not keep outdated values.
func (m *Cluster) Unobserved(namespace, cluster string) {
	for _, g := range []*prometheus.GaugeVec{m.nodes, m.cordonedBrokers, m.brokersAwaitingRemoval, m.drainingBrokers,
		m.reachable, m.certificateExpiry} {
		g.DeleteLabelValues(namespace, cluster)
	}
}

// Forget deletes the metrics of a cluster that Sluice no longer runs.
func (m *Cluster) Forget(namespace, cluster string) {
	m.Unobserved(namespace, cluster)
	m.Conditions(namespace, cluster, nil)
	for _, v := range []metricVec{m.reconciliations, m.reconcileSeconds, m.cordonChanges, m.restarts, m.unregisteredBrokers,
		m.adminCalls} {
		v.DeletePartialMatch(prometheus.Labels{"namespace": namespace, "cluster": cluster})
	}
}
