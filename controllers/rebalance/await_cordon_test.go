package rebalance

import (
	"strings"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

const (
	fullDir  = "/var/lib/kafka/data-1/kafka-log0"
	otherDir = "/var/lib/kafka/data-0/kafka-log0"
)

// emptying has one broker with two disks, and a KafkaRebalance that empties the second one,
// or both.
func emptying(t *testing.T, volumes ...int64) *env {
	t.Helper()
	r := newRebalance("disk", approved, "true")
	r.Spec.Mode, r.Spec.MoveReplicasOffVolumes = apiv1.ModeRemoveDisks, []apiv1.BrokerVolumes{{BrokerID: new(int64), VolumeIDs: volumes}}
	e := newEnv(t, r)
	dirs := []simulated.LogDir{{Path: otherDir, Total: 1e12}, {Path: fullDir, Total: 1e12}}
	e.kafka = simulated.New(e.clock, simulated.Options{Brokers: []simulated.Broker{{ID: 0, LogDirs: dirs}}})
	e.kafka.Create("orders", [][]int32{{0}, {0}, {0}, {0}}, 50e9)
	return e
}

func (e *env) emptied() {
	e.t.Helper()
	r := e.settle("disk")
	reported, err := e.kafka.Replicas(e.t.Context(), 0)
	e.must(err)
	if r.State() != apiv1.RebalanceReady || reported[0].Replicas != 4 || reported[1].Replicas != 0 {
		e.t.Errorf("the disks hold %+v: %s", reported, e.describe("disk"))
	}
}

func TestDiskRemovalMovesNoReplicaUntilTheDiskIsCordoned(t *testing.T) {
	e := emptying(t, 1)
	e.until("disk", apiv1.RebalanceRebalancing)
	for range 5 {
		_, err := e.reconcile("disk")
		e.must(err)
	}
	if r := e.get("disk"); e.kafka.Writes() > 0 || r.Status.Progress == nil || !strings.Contains(r.Status.Progress.WaitingFor, fullDir) {
		t.Errorf("%d writes to Kafka before the cordon: %s", e.kafka.Writes(), e.describe("disk"))
	}
	e.kafka.Cordon(0, fullDir)
	began := e.clock.Now()
	for e.kafka.Writes() == 0 && e.clock.Since(began) < time.Minute {
		_, err := e.reconcile("disk")
		e.must(err)
	}
	if waited := e.clock.Since(began); waited > 5*time.Second {
		t.Errorf("it began %s after the cordon", waited)
	}
	e.emptied()
	if got := e.reasons(); strings.Contains(got, string(driver.ReasonNotCordoned)) {
		t.Errorf("events %s", got)
	}
}

func TestDiskThatIsNotCordonedIsEmptiedWithAWarning(t *testing.T) {
	for name, tc := range map[string]struct {
		features observed.Features
		says     string
		within   time.Duration
	}{
		"older metadata version": {observed.Features{MetadataVersion: "4.2-IV1", MetadataLevel: 29}, "4.2-IV1", 10 * time.Second},
		"nobody cordons it":      {observed.Features{}, fullDir, 2*time.Minute + 10*time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			e := emptying(t, 1)
			e.features = tc.features
			began := e.clock.Now()
			for e.kafka.Writes() == 0 && e.clock.Since(began) < time.Hour {
				_, err := e.reconcile("disk")
				e.must(err)
			}
			if waited := e.clock.Since(began); waited > tc.within {
				t.Errorf("it began after %s", waited)
			}
			e.clock.Step(driver.ProgressInterval)
			_, err := e.reconcile("disk")
			e.must(err)
			if text, ok := message(e.get("disk"), apiv1.ConditionWarning, string(driver.ReasonNotCordoned)); !ok || !strings.Contains(text, tc.says) {
				t.Errorf("not said: %s", e.describe("disk"))
			}
			e.emptied()
			if got := e.reasons(); strings.Count(got, string(driver.ReasonNotCordoned)) != 1 {
				t.Errorf("events %s", got)
			}
		})
	}
}

// Kafka cancels no move out of a cordoned directory: the cordon is lifted first.
func TestStoppingADiskRemovalUncordonsTheDiskBeforeCancelingMoves(t *testing.T) {
	e := emptying(t, 1)
	e.kafka.Cordon(0, fullDir)
	for e.kafka.Writes() == 0 {
		_, err := e.reconcile("disk")
		e.must(err)
	}
	e.annotate("disk", apiv1.RebalanceStop)
	if emptied := kafkarebalance.DirsBeingEmptied(e.get("disk")); len(emptied) > 0 {
		t.Fatalf("these stay cordoned: %v", emptied)
	}
	e.kafka.Cordon(0)
	began := e.clock.Now()
	if r := e.until("disk", apiv1.RebalanceStopped); e.clock.Since(began) > 30*time.Second {
		t.Errorf("stopped after %s: %+v", e.clock.Since(began), r.Status)
	}
}

// All directories of a broker are never cordoned: nothing can leave them.
func TestRemovingAllDisksFailsWithoutWaitingForACordon(t *testing.T) {
	e := emptying(t, 0, 1)
	began := e.clock.Now()
	if r := e.settle("disk"); r.State() != apiv1.RebalanceNotReady || e.clock.Since(began) > 10*time.Second {
		t.Errorf("after %s: %s", e.clock.Since(began), e.describe("disk"))
	}
}
