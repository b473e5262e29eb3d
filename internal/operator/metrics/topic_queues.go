package metrics

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Queue is the topic controller's work queue for one Kafka cluster. It is read at scrape time, so that its metrics are
// correct even if the workers have stopped taking topics from it.
type Queue interface {
	Len() int
	OldestAge() time.Duration
}

// queueCollector exports the length of each cluster's queue, the age of its oldest entry, and the number of KafkaTopics by
// state.
type queueCollector struct {
	lengthDesc      *prometheus.Desc
	oldestAgeDesc   *prometheus.Desc
	topicStatesDesc *prometheus.Desc

	mu                    sync.Mutex
	queueByCluster        map[string]Queue
	stateCounterByCluster map[string]func() map[string]int
}

func newQueueCollector() *queueCollector {
	return &queueCollector{
		lengthDesc: prometheus.NewDesc("sluice_topic_queue_length",
			"Topics that are waiting to be reconciled, including those scheduled for a later retry.", []string{"cluster"}, nil),
		oldestAgeDesc: prometheus.NewDesc("sluice_topic_oldest_key_age_seconds",
			"How long the oldest topic in the queue has been waiting.", []string{"cluster"}, nil),
		topicStatesDesc: prometheus.NewDesc("sluice_topic_resources",
			"KafkaTopics of the cluster, by state (deleting, unmanaged, paused, pending, ready, not_ready).", []string{"cluster", "state"}, nil),
		queueByCluster:        map[string]Queue{},
		stateCounterByCluster: map[string]func() map[string]int{},
	}
}

// Describe implements prometheus.Collector.
func (q *queueCollector) Describe(ch chan<- *prometheus.Desc) {
	ch <- q.lengthDesc
	ch <- q.oldestAgeDesc
	ch <- q.topicStatesDesc
}

// Collect implements prometheus.Collector.
func (q *queueCollector) Collect(ch chan<- prometheus.Metric) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, cluster := range slices.Sorted(maps.Keys(q.queueByCluster)) {
		s := q.queueByCluster[cluster]
		ch <- prometheus.MustNewConstMetric(q.lengthDesc, prometheus.GaugeValue, float64(s.Len()), cluster)
		ch <- prometheus.MustNewConstMetric(q.oldestAgeDesc, prometheus.GaugeValue, s.OldestAge().Seconds(), cluster)
	}
	for _, cluster := range slices.Sorted(maps.Keys(q.stateCounterByCluster)) {
		counts := q.stateCounterByCluster[cluster]()
		for _, state := range slices.Sorted(maps.Keys(counts)) {
			ch <- prometheus.MustNewConstMetric(q.topicStatesDesc, prometheus.GaugeValue, float64(counts[state]), cluster, state)
		}
	}
}

// WatchQueue adds the metrics of a cluster's queue.
func (m *Topic) WatchQueue(cluster string, q Queue) {
	m.queues.mu.Lock()
	defer m.queues.mu.Unlock()
	m.queues.queueByCluster[cluster] = q
}

// WatchTopics exports the number of a cluster's KafkaTopics by state. count is called for each scrape. It must return all
// states, with zero for a state that no topic is in.
func (m *Topic) WatchTopics(cluster string, count func() map[string]int) {
	m.queues.mu.Lock()
	defer m.queues.mu.Unlock()
	m.queues.stateCounterByCluster[cluster] = count
}
