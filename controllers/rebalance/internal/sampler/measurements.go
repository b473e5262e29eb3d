package sampler

import (
	"sync"
	"time"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// StaleAfter is how long a traffic measurement may still be used after the end of the period that it covers.
const StaleAfter = 3 * time.Minute

// Measurements holds the measured traffic of each cluster in memory. The sampler writes the measurements. The other
// reconcilers only read them, and so need no slow calls to Kafka of their own.
type Measurements struct {
	clock clock.Clock

	mu        sync.Mutex
	histories map[driver.Cluster]*traffic.History
}

// NewMeasurements returns empty Measurements.
func NewMeasurements(c clock.Clock) *Measurements {
	return &Measurements{clock: c, histories: map[driver.Cluster]*traffic.History{}}
}

// Latest returns the traffic of the last minutes; nil if the cluster has no measurement, or only a stale one.
func (m *Measurements) Latest(c driver.Cluster) *traffic.Measurement {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.isFresh(c) {
		return nil
	}
	return m.histories[c].Latest()
}

// LongTermMean is like Latest, but returns the average over hours if the cluster has been sampled for that long. It is for plans that
// copy replicas, which are too costly to base on a short peak.
func (m *Measurements) LongTermMean(c driver.Cluster) *traffic.Measurement {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.isFresh(c) {
		return nil
	}
	return m.histories[c].Mean()
}

// Put stores the latest measurement of a cluster. If the previous measurement is stale, all earlier measurements are dropped
// first, so that LongTermMean starts over.
func (m *Measurements) Put(c driver.Cluster, measured *traffic.Measurement) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.isFresh(c) {
		m.histories[c] = &traffic.History{}
	}
	m.histories[c].Add(measured)
}

func (m *Measurements) forget(c driver.Cluster) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.histories, c)
}

// isFresh reports whether the cluster has a measurement that is not stale. The caller holds the mutex.
func (m *Measurements) isFresh(c driver.Cluster) bool {
	return m.histories[c] != nil && m.clock.Since(m.histories[c].Latest().Window.To) <= StaleAfter
}

// Len counts the clusters whose traffic is kept in memory.
func (m *Measurements) Len() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.histories)
}
