package sampler

import (
	"errors"
	"strings"
	"testing"
	"time"

	clocktesting "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

func TestNoPlanUsesATrafficMeasurementThatLacksABroker(t *testing.T) {
	clock := clocktesting.NewFakeClock(time.Now())
	m, wait := NewMeasurements(clock), &Wait{}
	plan := func(mode placement.Mode) (*traffic.Measurement, error) {
		m.Put(driver.Cluster{}, &traffic.Measurement{
			Window:     traffic.Window{From: clock.Now().Add(-traffic.DefaultWindow), To: clock.Now()},
			BlindSpots: []traffic.BlindSpot{{Reason: traffic.UnmeasuredBrokers, Message: "Broker 1 timed out."}},
		})
		return m.ForPlan(driver.Cluster{}, mode, wait)
	}
	if b, err := plan(placement.RemoveBrokers); b != nil || err != nil {
		t.Errorf("a removal is planned with %+v: %v", b, err)
	}
	for range WaitLimit / driver.WaitPollInterval {
		if _, err := plan(placement.Full); !errors.Is(err, ErrAwaitingSamples) {
			t.Fatalf("got %v, want it to wait", err)
		}
		clock.Step(driver.WaitPollInterval)
	}
	if _, err := plan(placement.Full); !errors.Is(err, ErrUnmeasured) || !strings.Contains(err.Error(), "Broker 1 timed out") {
		t.Errorf("got %v", err)
	}
}
