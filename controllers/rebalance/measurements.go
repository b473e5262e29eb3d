package rebalance

import (
	"sync"
	"time"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// staleAfter is how long after the end of its window a measurement counts.
const staleAfter = 3 * time.Minute

// measurements are the one source of the traffic of clusters in this process. Reading never waits for Kafka.
type measurements struct {
	clock clock.Clock

	mu sync.Mutex
	of map[target]*traffic.History
}

func newMeasurements(c clock.Clock) *measurements {
	return &measurements{clock: c, of: map[target]*traffic.History{}}
}

// latest returns the traffic of the last minutes; nil if it is not measured, not yet, or no longer.
func (m *measurements) latest(t target) *traffic.Measurement {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.fresh(t) {
		return nil
	}
	return m.of[t].Latest()
}

// mean is like latest, but covers hours if the cluster has been sampled for so long. It is for plans that copy.
func (m *measurements) mean(t target) *traffic.Measurement {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.fresh(t) {
		return nil
	}
	return m.of[t].Mean()
}

// put makes a measurement the latest one. After a stale one the mean begins again.
func (m *measurements) put(t target, measured *traffic.Measurement) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.fresh(t) {
		m.of[t] = &traffic.History{}
	}
	m.of[t].Add(measured)
}

func (m *measurements) forget(t target) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.of, t)
}

// fresh needs the lock.
func (m *measurements) fresh(t target) bool {
	return m.of[t] != nil && m.clock.Since(m.of[t].Latest().Window.To) <= staleAfter
}
