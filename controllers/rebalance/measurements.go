package rebalance

import (
	"sync"
	"time"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// staleAfter is how long after the end of its window a measurement counts.
const staleAfter = 5 * time.Minute

// measurements are the one source of the traffic of clusters in this process. Reading never waits for Kafka.
type measurements struct {
	clock clock.Clock

	mu sync.Mutex
	of map[target]*traffic.Measurement
}

func newMeasurements(c clock.Clock) *measurements {
	return &measurements{clock: c, of: map[target]*traffic.Measurement{}}
}

// latest returns the traffic of the last minutes; nil if it is not measured, not yet, or no longer.
func (m *measurements) latest(t target) *traffic.Measurement {
	m.mu.Lock()
	defer m.mu.Unlock()
	if last := m.of[t]; last != nil && m.clock.Since(last.Window.To) <= staleAfter {
		return last
	}
	return nil
}

// put makes a measurement the latest one.
func (m *measurements) put(t target, measured *traffic.Measurement) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.of[t] = measured
}
