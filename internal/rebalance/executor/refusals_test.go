package executor_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func (w *world) refuse(err error, calls ...string) {
	w.Fail(func(c simulated.Call) simulated.Fault {
		if slices.Contains(calls, c.Name) {
			return simulated.Fault{Err: err}
		}
		return simulated.Fault{}
	})
}

// runThroughErrors takes turns as the callers do, until the run ends or ten minutes are over.
func (w *world) runThroughErrors(e *executor.Executor) (p progress) {
	for began := w.clock.Now(); w.clock.Since(began) < 10*time.Minute; w.Step(max(p.Again, time.Second)) {
		var err error
		if p, err = e.Turn(w.t.Context(), settings{Throttle: 100 * mb}); err == nil && p.State != executor.Running {
			break
		}
	}
	return p
}

func TestMissingACLFailsTheRebalanceAndLeavesNoThrottle(t *testing.T) {
	t.Parallel()
	for _, call := range []string{"AddThrottledReplicas", "SetThrottleRates", "Reassign", "Partitions", "ThrottleRates", "Replicas"} {
		t.Run(call, func(t *testing.T) {
			t.Parallel()
			w, to := drained(t)
			e := w.executor(w.propose(to))
			w.refuse(simulated.Denied("SOMETHING on the cluster"), call)
			if p := w.runThroughErrors(e); p.State != executor.Failed || !strings.Contains(p.Note, "SOMETHING on the cluster") || w.Copied() > 0 {
				t.Errorf("%+v", p)
			}
			w.wantThrottled()
		})
	}
}

// A tool that replaces ACLs leaves a user without any for a moment.
func TestBrieflyMissingACLDoesNotFailTheRebalance(t *testing.T) {
	t.Parallel()
	w, to := drained(t)
	e := w.executor(w.propose(to))
	w.refuse(simulated.Denied("ALTER_CONFIGS on the cluster"), "SetThrottleRates")
	w.turns(e, settings{Throttle: 100 * mb}, 2)
	w.Fail(nil)
	w.wantDone(e, settings{Throttle: 100 * mb}, 15*time.Minute)
}

func TestOtherTopicsStillMoveIfThrottlingOneTopicIsDenied(t *testing.T) {
	t.Parallel()
	w := newWorld(t, simulated.Options{Brokers: brokers(2, 1000*gb)})
	w.Create("a", [][]int32{{0}}, gb)
	w.Create("b", [][]int32{{0}}, 10*gb)
	w.RefuseLists("a", simulated.Denied("ALTER_CONFIGS on the topic"))
	p := w.runThroughErrors(w.executor(w.propose(map[string]lists{"a": {0: {1}}, "b": {0: {1}}})))
	if p.State != executor.Failed || p.Finished != 1 || !containsAll(p.Note, []string{"a-0", "ALTER_CONFIGS"}) {
		t.Errorf("%+v", p)
	}
	w.wantReplicas("b", lists{0: {1}})
	w.wantThrottled()
}

func TestRebalanceEndsWithAWarningIfAThrottledReplicaListCannotBeCleared(t *testing.T) {
	t.Parallel()
	for _, stop := range []bool{false, true} {
		w := newWorld(t, simulated.Options{Brokers: brokers(2, 1000*gb)})
		w.Create("t", [][]int32{{0}}, gb)
		e := w.executor(w.propose(map[string]lists{"t": {0: {1}}}))
		w.turns(e, settings{Throttle: 100 * mb}, 1)
		w.RefuseLists("t", simulated.Forbidden("frozen"))
		w.wantWait(w.runFor(e, settings{Throttle: 100 * mb, Stop: stop}, time.Minute), executor.Refused, "topic t", "frozen")
		p := w.runFor(e, settings{Throttle: 100 * mb, Stop: stop}, 4*time.Minute)
		if w.wantWarning(p, "topic t", "--stop"); p.State == executor.Running || w.Calls()["RemoveThrottledReplicas"] > 10 {
			t.Errorf("%+v, %v", p, w.Calls())
		}
	}
}
