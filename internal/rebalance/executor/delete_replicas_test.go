package executor_test

import (
	"slices"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// halfRepaired replaces two dead brokers. The new replica on broker 1 is in sync, that on broker 2 far from it.
func halfRepaired(t *testing.T) (*world, *executor.Executor) {
	all := brokers(5, 1000*gb)
	all[2].Bandwidth = mb
	w := newWorld(t, simulated.Options{Brokers: all, Topics: simulated.TopicConfig{MinInSync: 2}})
	w.Create("t", [][]int32{{0, 3, 4}}, gb)
	w.Kill(3)
	w.Kill(4)
	w.Step(time.Minute)
	e := w.executor(w.propose(map[string]lists{"t": {0: {0, 1, 2}}}))
	w.runFor(e, settings{Throttle: 100 * mb}, time.Minute)
	if p := w.partition("t", 0); !slices.Equal(p.InSync, []int32{0, 1}) || len(p.Adding) != 2 {
		t.Fatalf("%+v", p)
	}
	return w, e
}

func TestStoppingARebalanceKeepsANewReplicaThatIsNeededInTheISR(t *testing.T) {
	t.Parallel()
	for name, kill := range map[string]bool{"for min.insync.replicas": false, "as the old one has just died": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, e := halfRepaired(t)
			if kill {
				w.Kill(0)
			}
			w.wantWait(w.turns(e, settings{Stop: true}, 1), executor.OutOfSync, "cannot be cancelled")
			p := w.runFor(e, settings{Stop: true}, 3*time.Minute)
			if p.State != executor.Stopped || !slices.Contains(w.partition("t", 0).InSync, 1) {
				t.Errorf("%+v, %+v", p, w.partition("t", 0))
			}
			w.wantWarning(p, "t-0", "still in flight")
			w.wantNoDamage()
			if lists := w.Lists("t"); len(lists.Leaders)+len(lists.Followers) > 0 {
				t.Errorf("still throttled: %+v", lists)
			}
		})
	}
}

func TestReassignmentIsPausedIfItWouldFillADiskAndCannotBeCanceled(t *testing.T) {
	t.Parallel()
	w, e := halfRepaired(t)
	w.Fill(2, "/data", 950*gb)
	w.runFor(e, settings{Throttle: 100 * mb}, 30*time.Second)
	copied := w.Copied()
	w.wantWait(w.runFor(e, settings{Throttle: 100 * mb}, 5*time.Minute), executor.DiskFull, "broker 2 is paused")
	if more := w.Copied() - copied; more > mb {
		t.Errorf("%d MB more were copied", more/mb)
	}
	w.wantWarning(w.runFor(e, settings{Stop: true}, 3*time.Minute), "/data of broker 2 has too little space")
	w.wantNoDamage()
}

// With eligible leader replicas no replica is in sync then, and Kafka would refuse the cancellation.
func TestStoppingARebalanceEndsWithAWarningIfAMovingPartitionIsOffline(t *testing.T) {
	t.Parallel()
	w := newWorld(t, simulated.Options{Brokers: brokers(3, 1000*gb)})
	w.Create("t", [][]int32{{0}}, 50*gb)
	e := w.executor(w.propose(map[string]lists{"t": {0: {0, 1}}}))
	w.turns(e, settings{Throttle: 10 * mb}, 3)
	w.Kill(0)
	w.Step(time.Minute)
	p := w.runFor(e, settings{Stop: true}, 3*time.Minute)
	if p.State != executor.Stopped || w.Calls()["CancelReassignments"] > 0 {
		t.Errorf("%+v, %v", p, w.Calls())
	}
	w.wantWarning(p, "t-0")
	w.wantThrottled()
}

func TestReplicaRemovalWaitsUntilTheRemainingReplicaIsInSync(t *testing.T) {
	t.Parallel()
	w := newWorld(t, simulated.Options{Brokers: brokers(3, 1000*gb)})
	w.Create("t", [][]int32{{0, 1, 2}}, gb)
	e := w.executor(w.propose(map[string]lists{"t": {0: {0}}}))
	w.Kill(0) // it stays in sync until its session ends
	w.wantWait(w.turns(e, settings{}, 1), executor.OutOfSync, "broker 0 does not answer")
	w.turns(e, settings{}, 10)
	w.wantReplicas("t", lists{0: {0, 1, 2}})
	w.Start(0)
	w.wantDone(e, settings{}, 5*time.Minute)
	w.wantNoDamage()
}

func TestStaleMetadataDoesNotCauseAReplicaToBeDeletedAndCopiedAgain(t *testing.T) {
	t.Parallel()
	for name, restarts := range map[string]bool{"one process": false, "a new process for each turn": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, simulated.Options{Brokers: brokers(5, 1000*gb)})
			w.Create("t", [][]int32{{0}, {0}}, gb, 20*gb)
			p := w.propose(map[string]lists{"t": {0: {0, 1, 2}, 1: {0, 1, 2}}})
			w.Stick(4, true)
			e := w.executor(p)
			for range 200 {
				if restarts {
					e = w.executor(p)
				}
				w.turns(e, settings{Throttle: 100 * mb}, 1)
			}
			w.wantDone(e, settings{Throttle: 100 * mb}, 15*time.Minute)
			if copied := w.Copied(); copied != 42*gb {
				t.Errorf("%d MB were copied, so a replica was deleted and copied again", copied/mb)
			}
			w.wantThrottled()
		})
	}
}
