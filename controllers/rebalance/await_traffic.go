package rebalance

import (
	"errors"
	"fmt"
	"strings"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkaannotations"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// trafficLimit is how long a plan waits for a measurement.
const trafficLimit = 5 * time.Minute

var (
	// errSampling means that a plan waits for a measurement.
	errSampling = errors.New("waiting for samples of the traffic, which take two minutes")
	// errUnmeasured means that it has waited in vain.
	errUnmeasured = errors.New("the traffic could not be measured")
)

// basis is what a plan needs that Kafka does not show at once.
type basis struct {
	cordons, demoted map[int32]bool
	// traffic is nil for a plan by sizes and counts.
	traffic *traffic.Measurement
}

// trafficWait is since when a plan has waited for a measurement, and when it last looked.
type trafficWait struct{ since, looked time.Time }

// basisOf returns the basis of a plan, without cordons. It takes no lock of moves. An error may be errSampling or errUnmeasured.
func (m *measurements) basisOf(kafka *apiv1.Kafka, t target, mode placement.Mode, asked bool, wait *trafficWait) (b basis, err error) {
	if b.demoted, err = kafkaannotations.Demoted(kafka); err != nil || !asked {
		return b, err
	}
	if mode == placement.Leaders {
		b.traffic = m.latest(t)
	} else {
		b.traffic = m.mean(t)
	}
	cause := fmt.Sprintf("the Event %s of Kafka %s has the cause", kafkarebalance.ReasonTrafficNotMeasured, kafka.Name)
	// A broker that was too busy to answer would look idle, and get more.
	if b.traffic != nil && b.traffic.Incomplete() != nil {
		cause, b.traffic = strings.TrimSuffix(b.traffic.Incomplete().Message, "."), nil
	}
	if b.traffic != nil || mode == placement.RemoveBrokers { // a scale-down never waits
		*wait = trafficWait{}
		return b, nil
	}
	now := m.clock.Now()
	if now.Sub(wait.looked) > 2*lastRetry { // the last wait was given up, or there was none
		wait.since = now
	}
	wait.looked = now
	switch until := wait.since.Add(trafficLimit); {
	case now.Before(until):
		return b, fmt.Errorf("%w; at most until %s", errSampling, until.UTC().Format(time.RFC3339))
	case mode == placement.AddBrokers: // a share by sizes is better than an empty broker
		return b, nil
	}
	// Balancing by sizes and counts could undo an earlier balance of the traffic.
	*wait = trafficWait{}
	return b, fmt.Errorf("%w in %.0f minutes: %s", errUnmeasured, trafficLimit.Minutes(), cause)
}
