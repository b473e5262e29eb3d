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

// WaitLimit is how long the planning of a rebalance waits for a measurement of the cluster's traffic.
const WaitLimit = 5 * time.Minute

var (
	// ErrAwaitingSamples means that a plan waits for a measurement.
	ErrAwaitingSamples = errors.New("waiting for samples of the traffic, which take two minutes")
	// ErrUnmeasured means that no complete measurement has arrived within WaitLimit.
	ErrUnmeasured = errors.New("the traffic could not be measured")
)

// Wait records since when a plan has been waiting for a measurement. The zero value is ready for use.
type Wait struct{ since, checkedAt time.Time }

// ForPlan returns the measured traffic for a plan in the given mode. If there is no complete measurement, the result depends
// on the mode:
//
//   - A scale-down gets nil at once, and is planned by the sizes and counts of replicas.
//   - A scale-up gets ErrAwaitingSamples for up to WaitLimit. Then it gets nil, like a scale-down.
//   - All other modes get ErrAwaitingSamples for up to WaitLimit, and then ErrUnmeasured.
func (m *Measurements) ForPlan(c driver.Cluster, mode placement.Mode, wait *Wait) (*traffic.Measurement, error) {
	// Copying replicas is costly, so such plans use the average of the last hours. Changing leaders is cheap, so those plans
	// follow the traffic of the last minutes.
	read := m.LongTermMean
	if mode == placement.BalanceLeaders {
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
	// A caller that is still waiting calls again within MaxBackoff. After a much longer gap, a new wait begins.
	if now.Sub(wait.checkedAt) > 2*driver.MaxBackoff {
		wait.since = now
	}
	wait.checkedAt = now
	switch deadline := wait.since.Add(WaitLimit); {
	case now.Before(deadline):
		return nil, fmt.Errorf("%w; at most until %s", ErrAwaitingSamples, deadline.UTC().Format(time.RFC3339))
	case mode == placement.AddBrokers: // filling a new broker by replica sizes beats leaving it empty
		return nil, nil
	}
	// The other modes fail, because balancing by sizes and counts could undo an earlier balance of the traffic.
	*wait = Wait{}
	return nil, fmt.Errorf("%w in %.0f minutes: %s", ErrUnmeasured, WaitLimit.Minutes(), cause)
}
