package executor_test

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// drainedBytes are those that drained copies.
const drainedBytes = 36 * gb

// wantDrained makes sure that all is where it belongs, and was copied once.
func (w *world) wantDrained(to lists) {
	w.t.Helper()
	w.wantReplicas("orders", to)
	w.wantThrottled()
	if copied := w.Copied(); copied != drainedBytes {
		w.t.Errorf("%d MB were copied, not %d", copied/mb, drainedBytes/mb)
	}
}

// restarted takes each turn with a new executor, until the run ends.
func (w *world) restarted(p *proposal.Proposal, s settings) time.Duration {
	w.t.Helper()
	began := w.clock.Now()
	for range 10_000 {
		got, err := w.executor(p).Turn(context.Background(), s)
		if err != nil {
			w.t.Fatal(err)
		}
		if got.State != executor.Running {
			return w.clock.Since(began)
		}
		w.Step(max(got.Again, time.Second))
	}
	w.t.Fatal("the run does not end")
	return 0
}

func TestRestartingTheExecutorRepeatedlyDoesNotSlowARebalance(t *testing.T) {
	t.Parallel()
	w, to := drained(t)
	_, took := w.run(w.executor(w.propose(to)), settings{Throttle: 100 * mb})
	w.wantDrained(to["orders"])
	w, to = drained(t)
	if restarted := w.restarted(w.propose(to), settings{Throttle: 100 * mb}); restarted > took+time.Minute {
		t.Errorf("it took %s, and without restarts %s", restarted, took)
	}
	w.wantDrained(to["orders"])
}

// In every other turn or so all calls of one kind fail, or have an effect and are not
// answered.
func TestRebalanceFinishesDespiteFailingKafkaCalls(t *testing.T) {
	t.Parallel()
	w, to := drained(t)
	w.run(w.executor(w.propose(to)), settings{})
	for _, name := range slices.Sorted(maps.Keys(w.Calls())) {
		for what, fault := range map[string]simulated.Fault{"refused": {Err: errors.New("broken")}, "lost": {Lost: true}} {
			t.Run(name+" "+what, func(t *testing.T) {
				t.Parallel()
				w, to := drained(t)
				e := w.executor(w.propose(to))
				failing := false
				w.Fail(func(c simulated.Call) simulated.Fault {
					if failing && c.Name == name {
						return fault
					}
					return simulated.Fault{}
				})
				random := rand.New(rand.NewPCG(1, 1))
				for range 10_000 {
					failing = random.IntN(2) == 0
					p, err := e.Turn(context.Background(), settings{})
					if err == nil && p.State == executor.Done {
						failing = false
						w.wantDrained(to["orders"])
						return
					}
					w.Step(max(p.Again, time.Second))
				}
				t.Error("the run does not end")
			})
		}
	}
}

// A broker that dies stops only the partitions that need it.
func TestDeadBrokerBlocksOnlyThePartitionsThatNeedIt(t *testing.T) {
	t.Parallel()
	for id, needed := range map[int32]bool{0: true, 4: false} {
		w, to := drained(t)
		e := w.executor(w.propose(to))
		w.turns(e, settings{Throttle: 100 * mb}, 5)
		w.Kill(id)
		p := w.turns(e, settings{Throttle: 100 * mb}, 1000)
		if !needed {
			if p.State != executor.Done || p.Finished != p.Partitions {
				t.Errorf("broker %d is leaving and down, and the run is %+v", id, p)
			}
			w.wantReplicas("orders", to["orders"])
			continue
		}
		if p.State != executor.Running || p.Finished == 0 || len(p.Waits) == 0 || p.Waits[0].Reason != "BrokerDown" {
			t.Errorf("broker %d is down, and the run is %+v", id, p)
		}
		w.Start(id)
		if p, _ := w.run(e, settings{Throttle: 100 * mb}); p.Finished != p.Partitions {
			t.Errorf("broker %d is back, and the run ended as %+v", id, p)
		}
		w.wantReplicas("orders", to["orders"])
		w.wantThrottled()
	}
}

// A topic that was deleted and created again is another one, whatever is in flight.
func TestRecreatedTopicIsNotMoved(t *testing.T) {
	t.Parallel()
	for _, behind := range []time.Duration{0, 3 * time.Second} {
		w := newWorld(t, simulated.Options{Brokers: brokers(4, 100*gb), Behind: behind})
		w.Create("a", [][]int32{{0, 1}, {1, 0}}, gb)
		w.Create("b", [][]int32{{0, 1}}, gb)
		w.Step(10 * time.Second)
		e := w.executor(w.propose(map[string]lists{"a": {0: {0, 2}, 1: {1, 2}}, "b": {0: {0, 2}}}))
		w.turns(e, settings{Throttle: 10 * mb}, 3)
		w.Delete("a")
		w.Create("a", [][]int32{{0, 1}, {3, 0}}, gb)
		p, _ := w.run(e, settings{Throttle: 10 * mb})
		if p.State != executor.Done || p.Skipped != 2 || p.Finished != 1 {
			t.Errorf("the run ended as %+v", p)
		}
		w.wantReplicas("a", lists{0: {0, 1}, 1: {3, 0}})
		w.wantReplicas("b", lists{0: {0, 2}})
		w.wantThrottled()
	}
}

// What somebody else moves is waited for, and stays as they want it.
func TestRebalanceWaitsForAnotherToolsReassignmentAndKeepsItsResult(t *testing.T) {
	t.Parallel()
	bandwidth := brokers(4, 100*gb)
	bandwidth[3].Bandwidth = 10 * mb
	w := newWorld(t, simulated.Options{Brokers: bandwidth})
	w.Create("t", [][]int32{{0, 1}, {0, 1}}, gb)
	e := w.executor(w.propose(map[string]lists{"t": {0: {0, 2}, 1: {0, 2}}}))
	answers, err := w.Cluster.Reassign(t.Context(), map[string]map[int32][]int32{"t": {0: {0, 3}}})
	if err := errors.Join(err, answers["t"][0]); err != nil {
		t.Fatal(err)
	}
	p := w.turns(e, settings{Throttle: 500 * mb}, 8)
	if p.State != executor.Running || p.Finished != 1 || len(p.Waits) != 1 || p.Waits[0].Reason != "OtherReassignment" {
		t.Errorf("%+v", p)
	}
	if moving := w.partition("t", 0); !slices.Equal(moving.Adding, []int32{3}) {
		t.Errorf("the other reassignment is %+v", moving)
	}
	if p, _ := w.run(e, settings{Throttle: 100 * mb}); p.State != executor.Done || p.Skipped != 1 {
		t.Errorf("the run ended as %+v", p)
	}
	w.wantReplicas("t", lists{0: {0, 3}, 1: {0, 2}})
	w.wantThrottled()
}

// A cancelled reassignment of somebody else leaves the partition to the run.
func TestRebalanceContinuesAfterAnotherToolCancelsAReassignment(t *testing.T) {
	t.Parallel()
	w := newWorld(t, simulated.Options{Brokers: brokers(4, 100*gb)})
	w.Create("t", [][]int32{{0, 1}}, 10*gb)
	e := w.executor(w.propose(map[string]lists{"t": {0: {0, 2}}}))
	w.turns(e, settings{Throttle: 100 * mb}, 3)
	of := observed.TopicPartition{Topic: "t"}
	if answers, err := w.Cluster.CancelReassignments(t.Context(), []observed.TopicPartition{of}); errors.Join(err, answers[of]) != nil {
		t.Fatal(answers, err)
	}
	if p, _ := w.run(e, settings{Throttle: 100 * mb}); p.State != executor.Done || p.Finished != 1 {
		t.Errorf("the run ended as %+v", p)
	}
	w.wantReplicas("t", lists{0: {0, 2}})
	w.wantThrottled()
}
