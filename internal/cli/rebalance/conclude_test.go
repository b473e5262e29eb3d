package rebalance_test

import (
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

const emptied = "No replica is left"

func TestBrokerRemovalIsIncompleteIfTheBrokerHoldsATopicThatACLsHide(t *testing.T) {
	w := newWorld(t)
	w.kafka.Create("payments", [][]int32{{2}}, gb)
	w.kafka.Hide("payments", true)
	dry := removal(2)
	dry.DryRun = true
	// The second run has nothing to move.
	for _, opts := range []rebalance.Options{dry, removal(2), removal(2)} {
		w.ends(opts, rebalance.ErrIncomplete, "payments-0", "grant this user DESCRIBE")
		if w.said(emptied) {
			t.Error("it calls the broker empty")
		}
	}
	if n := w.on(2); n > 0 {
		t.Errorf("%d replicas that it could have moved are left", n)
	}
	w.hasPlan(false)
	w.kafka.Hide("payments", false)
	w.ends(removal(2), nil, emptied)
	w.kafka.Unregister(2)
	if lost := w.kafka.Damage().LostRecords; lost > 0 {
		t.Errorf("%d records are lost", lost)
	}
}

func TestStoppedBrokerIsReportedAsEmptyOnlyIfAllTopicsAreVisible(t *testing.T) {
	w := newWorld(t)
	w.kafka.Kill(3)
	w.kafka.Step(time.Minute)
	w.ends(removal(3), nil, "its disks were not read", emptied)
	w.kafka.Hide("payments", true)
	w.ends(removal(3), rebalance.ErrIncomplete, "Not known to be complete", "DESCRIBE")
}

func TestOfflineLogDirectoryIsNotReportedAsEmpty(t *testing.T) {
	w := newWorld(t)
	w.addTwoDisks()
	w.kafka.Fill(9, "/a", 1000*gb)
	w.ends(diskRemoval("/a"), rebalance.ErrIncomplete, "log directory /a of broker 9 is offline")
}

func TestLogDirectoryWithAFutureLogIsNotReportedAsEmpty(t *testing.T) {
	t.Run("it is there before", func(t *testing.T) {
		w := newWorld(t)
		w.addTwoDisks()
		w.moveWithin()
		w.fails(diskRemoval("/b"), "payments-0 is on its way to log directory /b")
	})
	t.Run("it comes after the plan", func(t *testing.T) {
		w := newWorld(t)
		w.addTwoDisks()
		w.afterPlan = w.moveWithin
		w.ends(diskRemoval("/b"), rebalance.ErrIncomplete, "is receiving 1 replica (payments-0)")
	})
}

func TestBrokerRemovalSucceedsDespiteAnOfflinePartitionOnAnotherBroker(t *testing.T) {
	w := newWorld(t)
	w.kafka.Create("scratch", [][]int32{{3}}, gb)
	w.kafka.Kill(3)
	w.kafka.Step(time.Minute)
	w.ends(removal(2), nil, emptied)
	if n := w.on(2); n > 0 {
		t.Errorf("%d replicas are left", n)
	}
}

func TestBrokerRemovalWaitsUntilASlowBrokerHasDeletedItsReplicas(t *testing.T) {
	w := newWorld(t)
	w.kafka.Delay(1, 20*time.Second)
	w.ends(removal(1), nil, emptied)
	if dirs, err := w.kafka.Replicas(t.Context(), 1); err != nil || dirs[0].Replicas > 0 {
		t.Errorf("%+v, %v", dirs, err)
	}
}

func addition(broker int32) rebalance.Options {
	return rebalance.Options{Operation: placement.Operation{Mode: placement.AddBrokers, Brokers: []int32{broker}}, Yes: true}
}

func TestAddedBrokerGetsItsShareOfReplicas(t *testing.T) {
	w := newWorld(t)
	w.ends(addition(3), nil, "hold their share")
	if n := w.on(3); n < 10 {
		t.Errorf("it has %d of 60 replicas", n)
	}
	w.atRest()
}

func TestRebalanceIsIncompleteIfAnAddedBrokerCannotTakeReplicas(t *testing.T) {
	for name, c := range map[string]struct {
		disk  simulated.LogDir
		given func(*simulated.Cluster)
	}{
		"it is cordoned":                   {given: func(k *simulated.Cluster) { k.Cordon(4, "*") }},
		"it is down":                       {given: func(k *simulated.Cluster) { k.Wipe(4) }},
		"its disk is full of other files":  {disk: simulated.LogDir{Total: 1000 * gb, Other: 990 * gb}},
		"no replica fits on its tiny disk": {disk: simulated.LogDir{Total: gb / 2}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			broker := simulated.Broker{ID: 4, Rack: "4"}
			if c.disk.Path = "/data"; c.disk.Total > 0 {
				broker.LogDirs = []simulated.LogDir{c.disk}
			}
			if w.kafka.Add(broker); c.given != nil {
				c.given(w.kafka)
			}
			w.ends(addition(4), rebalance.ErrIncomplete, "Not complete: broker 4")
			w.hasPlan(false)
		})
	}
}

func TestFullRebalanceSucceedsWithAWarningIfACLsHideATopic(t *testing.T) {
	w := newWorld(t)
	w.kafka.Create("payments", [][]int32{{2}}, gb)
	w.kafka.Hide("payments", true)
	w.ends(rebalance.Options{Operation: placement.Operation{Mode: placement.Full}, Yes: true}, nil,
		"Warning: this user may not describe 1 topic (payments)", "Kafka confirms that every step")
	if w.on(3) == 0 {
		t.Error("nothing was moved")
	}
	w.atRest()
}
