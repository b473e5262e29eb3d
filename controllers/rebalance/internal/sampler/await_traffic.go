package sampler

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// WaitLimit is how long a plan waits for a measurement.
const WaitLimit = 5 * time.Minute

var (
	// ErrSampling means that a plan waits for a measurement.
	ErrSampling = errors.New("waiting for samples of the traffic, which take two minutes")
	// ErrUnmeasured means that no complete measurement has arrived within WaitLimit.
	ErrUnmeasured = errors.New("the traffic could not be measured")
)

// Wait is how long a plan has been waiting for a measurement. The zero value is ready for use.
type Wait struct{ since, checkedAt time.Time }

// ForPlan returns the traffic for a plan in the given mode. Without a complete measurement, a scale-down gets nil at once and
// a scale-up after WaitLimit; they then plan by the sizes and counts of replicas. An error may be ErrSampling or
// ErrUnmeasured.
func (m *Measurements) ForPlan(c driver.Cluster, mode placement.Mode, wait *Wait) (*traffic.Measurement, error) {
	read := m.Mean
	if mode == placement.Leaders {
		read = m.Latest
	}
	measured := read(c)
	cause := fmt.Sprintf("the Event %s of Kafka %s has the cause", driver.ReasonTrafficNotMeasured, c.Name.Name)
	// A broker that was too busy to answer would look idle and be given even more load, so an incomplete measurement is not
	// used.
	if measured != nil && measured.Incomplete() != nil {
		cause = strings.TrimSuffix(measured.Incomplete().Message, ".")
		measured = nil
	}
	if measured != nil || mode == placement.RemoveBrokers { // a scale-down never waits
		*wait = Wait{}
		return measured, nil
	}
	now := m.clock.Now()
	if now.Sub(wait.checkedAt) > 2*driver.MaxBackoff { // the last wait was given up, or there was none
		wait.since = now
	}
	wait.checkedAt = now
	switch until := wait.since.Add(WaitLimit); {
	case now.Before(until):
		return nil, fmt.Errorf("%w; at most until %s", ErrSampling, until.UTC().Format(time.RFC3339))
	case mode == placement.AddBrokers: // filling a new broker by replica sizes beats leaving it empty
		return nil, nil
	}
	// The other modes fail, because balancing by sizes and counts could undo an earlier balance of the traffic.
	*wait = Wait{}
	return nil, fmt.Errorf("%w in %.0f minutes: %s", ErrUnmeasured, WaitLimit.Minutes(), cause)
}
