package rebalance_test

import (
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/words"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// withOfflinePartition has lost broker 2, which had the only in-sync replica of events-0.
func withOfflinePartition(t *testing.T) *world {
	w := newWorld(t)
	w.kafka.Create("events", [][]int32{{2, 0}}, gb)
	w.lose(0)
	w.lose(2)
	w.kafka.Start(0)
	w.kafka.Step(time.Minute)
	return w
}

func TestRebalanceEndsAsIncompleteWhenOnlyOfflinePartitionsAreLeftToMove(t *testing.T) {
	for name, opts := range map[string]rebalance.Options{"a removal": removal(2), "a higher factor": factorChange(3, "events")} {
		t.Run(name, func(t *testing.T) {
			w := withOfflinePartition(t)
			opts.Connection = words.Connection{Program: []string{"sluice"}, Args: []string{"--bootstrap-server", "kafka:9092"}}
			w.waits = 500
			w.ends(opts, rebalance.ErrIncomplete, "events-0 (on brokers 2, 0)", "sluice check --bootstrap-server kafka:9092")
			if w.waits <= 0 {
				t.Error("it waited for Ctrl-C")
			}
			w.throttled()
			w.hasPlan(false)

			w.kafka.Start(2)
			w.kafka.Step(time.Minute)
			w.waits = 0
			w.ends(opts, nil)
		})
	}
}

func TestBrokerRemovalWaitsForABrieflyLeaderlessPartitionAndThenMovesIt(t *testing.T) {
	w := newWorld(t)
	w.kafka.Create("events", [][]int32{{3, 0}}, gb)
	w.lose(0)
	w.lose(3)
	w.kafka.Start(0)
	began := w.Now()
	w.duringEveryWait = func() {
		if w.Since(began) >= 10*time.Second {
			w.duringEveryWait = nil
			w.kafka.Start(3)
		}
	}
	w.ends(removal(3), nil, "has no leader", emptied)
}

func TestDryRunSaysThatAnOfflinePartitionCannotMove(t *testing.T) {
	w := withOfflinePartition(t)
	opts := removal(2)
	opts.Yes, opts.DryRun = false, true
	w.ends(opts, rebalance.ErrIncomplete, "events-0", "cannot be moved without a leader")
}

func TestBrokerRemovalNamesTheOfflinePartitionsThatItSkips(t *testing.T) {
	w := newWorld(t)
	w.kafka.Create("single", [][]int32{{2}}, gb)
	w.kafka.Create("big", [][]int32{{2}}, 300*gb)
	w.reassign("big", 3)
	w.lose(2, 3)
	w.ends(removal(2, 3), rebalance.ErrIncomplete, "big-0 (on broker 2), single-0 (on broker 2)", "sluice check")
	if n := w.on(2); n != 2 {
		t.Errorf("%d replicas are on the broker, want only the offline ones", n)
	}
	w.hasAssignment("big", []int32{3, 2})
}

func withFailedLogDir(t *testing.T) *world {
	w := newWorld(t)
	w.kafka.Add(simulated.Broker{ID: 9, Rack: "9", LogDirs: []simulated.LogDir{{Path: "/a", Total: 1000 * gb}, {Path: "/b", Total: 1000 * gb}}})
	w.kafka.Create("payments", [][]int32{{9, 0}, {9, 1}, {1, 9}, {2, 9}}, gb)
	w.kafka.Fill(9, "/b", 1000*gb)
	return w
}

func TestBrokerRemovalAlsoReassignsTheReplicasInAnOfflineLogDir(t *testing.T) {
	w := withFailedLogDir(t)
	w.ends(removal(9), nil, "log directory /b of broker 9 is still offline", emptied)
	if n := w.on(9); n > 0 {
		t.Errorf("%d replicas are left", n)
	}
	w.atRest()
}

func TestRemovingABrokerWithAnOfflineLogDirIsIncompleteIfACLsHideTopics(t *testing.T) {
	w := withFailedLogDir(t)
	w.kafka.Hide("orders", true)
	w.ends(removal(9), rebalance.ErrIncomplete, "Not known to be complete: log directory /b of broker 9 is offline")
}

func TestPlanThatCanChangeNothingEndsWithoutWaiting(t *testing.T) {
	for name, opts := range map[string]rebalance.Options{"an offline topic": factorChange(3, "solo"), "too few brokers": removal(1, 2, 3, 9)} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.addTwoDisks()
			w.kafka.Create("solo", [][]int32{{9}}, gb)
			w.kafka.Fill(9, "/b", 1000*gb)
			w.kafka.Step(time.Minute)
			w.duringEveryWait = func() { t.Fatal("it waits") }
			w.ends(opts, rebalance.ErrIncomplete, "Offline, and so not moved: solo-0")
			w.prints("Nothing moves.")
		})
	}
}
