package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// Results of a call or of a reconciliation.
const (
	Successful = "successful"
	Failed     = "failed"
	// Retried is the result of a reconciliation that has no outcome yet and will be repeated soon.
	Retried = "retried"
)

// These are the kinds of write to a KafkaTopic, for Topic.KubernetesWrite.
const (
	WriteFinalizer = "finalizer"
	WriteStatus    = "status"
)

// These are the reasons why a topic is orphaned, which means that its KafkaTopic was deleted but the topic was not deleted
// from Kafka: the Kafka resource is gone, or the cluster is unreachable.
const (
	OrphanKafkaGone   = "kafka_gone"
	OrphanUnreachable = "unreachable"
)

// Topic has the metrics of the topic controller, which reconciles KafkaTopics in batches. Each metric carries the label
// cluster.
type Topic struct {
	batches            *prometheus.CounterVec
	batchSize          *prometheus.HistogramVec
	batchSeconds       *prometheus.HistogramVec
	batchesInProgress  *prometheus.GaugeVec
	queueLength        *prometheus.HistogramVec
	queues             *queueCollector
	reconciliations    *prometheus.CounterVec
	lockedTopics       *prometheus.CounterVec
	adminCalls         *prometheus.HistogramVec
	cruiseControlCalls *prometheus.HistogramVec
	kubernetesWrites   *prometheus.HistogramVec
	reachable          *prometheus.GaugeVec
	orphanedTopics     *prometheus.CounterVec
	stalledCopies      *prometheus.GaugeVec
}

// NewTopic makes the topic controller's metrics and registers them; a nil
// registerer leaves them unregistered.
func NewTopic(reg prometheus.Registerer) *Topic {
	f := promauto.With(reg)
	q := newQueueCollector()
	if reg != nil {
		reg.MustRegister(q)
	}
	durationBuckets := prometheus.ExponentialBuckets(0.001, 2, 16)
	return &Topic{
		queues: q,
		stalledCopies: f.NewGaugeVec(prometheus.GaugeOpts{
			Name: "sluice_topic_stalled_copies",
			Help: "Replicas that are being added to raise a replication factor, but whose lag has not decreased for two minutes.",
		}, []string{"cluster"}),
		batches: f.NewCounterVec(prometheus.CounterOpts{
			Name: "sluice_topic_batches_total",
			Help: "Batches of topics that were reconciled.",
		}, []string{"cluster"}),
		batchSize: f.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "sluice_topic_batch_size",
			Help:    "Topics in a batch.",
			Buckets: []float64{1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000},
		}, []string{"cluster"}),
		batchesInProgress: f.NewGaugeVec(prometheus.GaugeOpts{
			Name: "sluice_topic_batches_in_progress",
			Help: "Batches of topics that are being reconciled.",
		}, []string{"cluster"}),
		queueLength: f.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "sluice_topic_batch_queue_length",
			Help:    "Topics in the queue when a batch started, including the batch's own topics and those scheduled for a later retry.",
			Buckets: []float64{1, 10, 100, 1000, 2000, 5000, 10000, 20000, 50000, 100000},
		}, []string{"cluster"}),
		batchSeconds: f.NewHistogramVec(prometheus.HistogramOpts{
			Name: "sluice_topic_batch_duration_seconds",
			Help: "Time from the start of a batch until the statuses of its KafkaTopics were written.", Buckets: durationBuckets,
		}, []string{"cluster"}),
		reconciliations: f.NewCounterVec(prometheus.CounterOpts{
			Name: "sluice_topic_reconciliations_total",
			Help: "Reconciliations of single topics, by result (successful, failed, or retried if it will be repeated soon); their sum is the total.",
		}, []string{"cluster", "result"}),
		lockedTopics: f.NewCounterVec(prometheus.CounterOpts{
			Name: "sluice_topic_reconciliations_locked_total",
			Help: "Topics that had to wait because the same topic was being reconciled.",
		}, []string{"cluster"}),
		cruiseControlCalls: f.NewHistogramVec(prometheus.HistogramOpts{
			Name: "sluice_topic_cruise_control_call_duration_seconds",
			Help: "Durations of requests to Cruise Control, by endpoint and result (successful, failed).", Buckets: durationBuckets,
		}, []string{"cluster", "endpoint", "result"}),
		adminCalls: f.NewHistogramVec(prometheus.HistogramOpts{
			Name: "sluice_topic_admin_call_duration_seconds",
			Help: "Durations of requests to Kafka, by API and result (successful, failed); their count is the number of requests.", Buckets: durationBuckets,
		}, []string{"cluster", "api", "result"}),
		kubernetesWrites: f.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "sluice_topic_kubernetes_write_duration_seconds",
			Help:    "Durations of writes to KafkaTopics, by kind (finalizer, status) and result (successful, failed).",
			Buckets: durationBuckets,
		}, []string{"cluster", "kind", "result"}),
		orphanedTopics: f.NewCounterVec(prometheus.CounterOpts{
			Name: "sluice_topic_orphaned_total",
			Help: "Topics that stay in Kafka although their resources were deleted, by reason (kafka_gone, unreachable).",
		}, []string{"cluster", "reason"}),
		reachable: f.NewGaugeVec(prometheus.GaugeOpts{
			Name: "sluice_topic_cluster_reachable",
			Help: "1 if the last call to the Kafka cluster was answered, else 0.",
		}, []string{"cluster"}),
	}
}

// BeginBatch counts a batch as in progress until end is called.
func (m *Topic) BeginBatch(cluster string) (end func()) {
	gauge := m.batchesInProgress.WithLabelValues(cluster)
	gauge.Inc()
	return gauge.Dec
}

// Batch records a batch of topics that were reconciled together in the time d. queued is how many topics were in the queue
// when the batch was formed, including the topics of the batch.
func (m *Topic) Batch(cluster string, size, queued int, d time.Duration) {
	m.batches.WithLabelValues(cluster).Inc()
	m.batchSize.WithLabelValues(cluster).Observe(float64(size))
	m.queueLength.WithLabelValues(cluster).Observe(float64(queued))
	m.batchSeconds.WithLabelValues(cluster).Observe(d.Seconds())
}

// Reconciliations counts topics by result.
type Reconciliations struct {
	Successful, Failed, Retried int
	// Locked is the number of topics that had to wait because they were already being reconciled.
	Locked int
}

// Reconciled records the results of a batch.
func (m *Topic) Reconciled(cluster string, n Reconciliations) {
	m.reconciliations.WithLabelValues(cluster, Successful).Add(float64(n.Successful))
	m.reconciliations.WithLabelValues(cluster, Failed).Add(float64(n.Failed))
	m.reconciliations.WithLabelValues(cluster, Retried).Add(float64(n.Retried))
	m.lockedTopics.WithLabelValues(cluster).Add(float64(n.Locked))
}

// AdminCall records a request to Kafka.
func (m *Topic) AdminCall(cluster, api string, d time.Duration, err error) {
	m.adminCalls.WithLabelValues(cluster, api, resultLabel(err)).Observe(d.Seconds())
}

// AdminObserver returns a function that calls AdminCall for one cluster, for use as the Kafka client's Observe callback.
func (m *Topic) AdminObserver(cluster string) func(api string, d time.Duration, err error) {
	return func(api string, d time.Duration, err error) { m.AdminCall(cluster, api, d, err) }
}

// CruiseControlObserver returns a function that records the requests to the Cruise Control of a cluster.
func (m *Topic) CruiseControlObserver(cluster string) func(endpoint string, d time.Duration, err error) {
	return func(endpoint string, d time.Duration, err error) {
		m.cruiseControlCalls.WithLabelValues(cluster, endpoint, resultLabel(err)).Observe(d.Seconds())
	}
}

// KubernetesWrite records a write to a KafkaTopic; kind is one of the Write constants.
func (m *Topic) KubernetesWrite(cluster, kind string, d time.Duration, err error) {
	m.kubernetesWrites.WithLabelValues(cluster, kind, resultLabel(err)).Observe(d.Seconds())
}

// Reachable records whether Kafka answered.
func (m *Topic) Reachable(cluster string, isReachable bool) {
	value := 0.0
	if isReachable {
		value = 1
	}
	m.reachable.WithLabelValues(cluster).Set(value)
}

// Orphaned records a topic that stays in Kafka; reason is one of the Orphan constants.
func (m *Topic) Orphaned(cluster, reason string) {
	if reason == OrphanKafkaGone {
		// Count the topic without a cluster name. The cluster is gone, so a series with its name would either be deleted by
		// Forget before the next scrape, or stay forever.
		cluster = ""
	}
	m.orphanedTopics.WithLabelValues(cluster, reason).Inc()
}

func resultLabel(err error) string {
	if err != nil {
		return Failed
	}
	return Successful
}

// metricVec is a metric with labels, of any type.
type metricVec interface {
	DeletePartialMatch(prometheus.Labels) int
}

// Forget deletes the metrics of a cluster that is no longer managed.
func (m *Topic) Forget(cluster string) {
	m.queues.mu.Lock()
	delete(m.queues.queueByCluster, cluster)
	delete(m.queues.stateCounterByCluster, cluster)
	m.queues.mu.Unlock()
	labels := prometheus.Labels{"cluster": cluster}
	for _, v := range []metricVec{
		m.batches, m.batchesInProgress, m.batchSize, m.batchSeconds, m.queueLength, m.reconciliations, m.lockedTopics,
		m.adminCalls, m.cruiseControlCalls, m.kubernetesWrites, m.reachable, m.orphanedTopics,
		m.stalledCopies,
	} {
		v.DeletePartialMatch(labels)
	}
}

// StalledObserver returns a function that records how many replica copies in a cluster are making no progress.
func (m *Topic) StalledObserver(cluster string) func(copies int) {
	return func(copies int) { m.stalledCopies.WithLabelValues(cluster).Set(float64(copies)) }
}
