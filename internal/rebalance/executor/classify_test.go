package executor_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func TestOnlyOneReplicaOfAPartitionMovesAtATime(t *testing.T) {
	t.Parallel()
	w := newWorld(t, simulated.Options{Brokers: brokers(6, 1000*gb)})
	w.Create("t", [][]int32{{0, 1, 2}}, gb)
	p, _ := w.run(w.executor(w.propose(map[string]lists{"t": {0: {3, 4, 5}}})), settings{Throttle: 100 * mb})
	w.wantReplicas("t", lists{0: {3, 4, 5}})
	if p.State != executor.Done || w.most != 1 || w.requests != 3 {
		t.Errorf("%s, with %d replicas at a time in %d requests", p.State, w.most, w.requests)
	}
}

// From Kafka 4.3.2 on a list in between that still names a cordoned broker is refused.
func TestReplicasOnCordonedBrokersAreReplacedInOneReassignment(t *testing.T) {
	t.Parallel()
	w := newWorld(t, simulated.Options{Brokers: brokers(6, 1000*gb)})
	w.Create("t", [][]int32{{0, 1, 2}}, gb)
	w.Cordon(0, "*")
	w.Cordon(1, "*")
	p, _ := w.run(w.executor(w.propose(map[string]lists{"t": {0: {3, 4, 2}}})), settings{Throttle: 100 * mb})
	w.wantReplicas("t", lists{0: {3, 4, 2}})
	if p.State != executor.Done || w.most != 2 || w.requests != 1 {
		t.Errorf("%s, with %d replicas at a time in %d requests", p.State, w.most, w.requests)
	}
}

func TestReorderingReplicasCopiesNoData(t *testing.T) {
	t.Parallel()
	w := newWorld(t, simulated.Options{Brokers: brokers(3, 1000*gb)})
	w.Create("t", [][]int32{{0, 1, 2}}, gb)
	p, took := w.run(w.executor(w.propose(map[string]lists{"t": {0: {2, 1, 0}}})), settings{Throttle: mb})
	if got := w.partition("t", 0); p.State != executor.Done || took > 5*time.Second || got.Leader != 2 || p.Bytes != 0 {
		t.Errorf("%+v after %s: %+v", p, took, got)
	}
}

func TestReassignmentCanRaiseOrLowerTheReplicaCountOfAPartition(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ from, to []int32 }{
		"more":                  {[]int32{0}, []int32{0, 1, 2}},
		"more, and none stays":  {[]int32{0}, []int32{1, 2, 3}},
		"fewer":                 {[]int32{0, 1, 2}, []int32{1}},
		"fewer, and none stays": {[]int32{0, 1, 2}, []int32{3, 4}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, simulated.Options{Brokers: brokers(5, 1000*gb)})
			w.Create("t", [][]int32{tc.from}, gb)
			p, _ := w.run(w.executor(w.propose(map[string]lists{"t": {0: tc.to}})), settings{Throttle: 100 * mb})
			w.wantReplicas("t", lists{0: tc.to})
			if p.State != executor.Done || w.most > 1 {
				t.Errorf("%+v, %d at a time", p, w.most)
			}
			w.wantThrottled()
		})
	}
}

func TestStoppingARebalanceCancelsRunningCopiesAndRestoresTheirAssignments(t *testing.T) {
	t.Parallel()
	w, to := drained(t)
	w.Cordon(3)
	w.Cordon(4)
	before := w.replicas("orders")
	p := w.propose(to)
	w.turns(w.executor(p), settings{Throttle: 10 * mb}, 3)
	if p, took := w.run(w.executor(p), settings{Stop: true}); p.State != executor.Stopped || took > time.Minute {
		t.Errorf("%+v after %s", p, took)
	}
	w.wantReplicas("orders", before)
	w.wantThrottled()
}

// Without an old replica in sync, a cancelled reassignment would lose records.
func TestReassignmentIsNotCanceledIfNoOldReplicaIsInSync(t *testing.T) {
	t.Parallel()
	w := newWorld(t, simulated.Options{Brokers: brokers(4, 1000*gb)})
	w.Create("t", [][]int32{{0, 3}}, gb)
	w.Cordon(0, "*")
	w.Cordon(3, "*")
	e := w.executor(w.propose(map[string]lists{"t": {0: {1, 2}}}))
	w.turns(e, settings{Throttle: 100 * mb}, 1)
	w.Kill(2)
	w.Step(time.Minute)
	w.Kill(0)
	w.Kill(3)
	w.Step(time.Minute)
	got := w.turns(e, settings{Stop: true}, 3)
	if got.State != executor.Running || len(got.Waits) != 1 || got.Waits[0].Reason != "OutOfSync" || w.Calls()["CancelReassignments"] > 0 {
		t.Errorf("%+v, %v", got, w.Calls())
	}
	w.Start(2)
	w.run(e, settings{Stop: true})
	w.wantReplicas("t", lists{0: {1, 2}})
	w.wantThrottled()
}

// What others changed after the proposal is judged partition by partition.
func TestPartitionThatChangedSinceTheProposalIsSkippedOrWaitsWithAReason(t *testing.T) {
	t.Parallel()
	reassign := func(w *world, to ...int32) {
		if _, err := w.Cluster.Reassign(context.Background(), map[string]map[int32][]int32{"t": {0: to}}); err != nil {
			w.t.Fatal(err)
		}
	}
	for name, tc := range map[string]struct {
		change func(*world)
		// reason that it waits for, or why it is skipped.
		reason, why string
	}{
		"created again": {change: func(w *world) {
			w.Delete("t")
			w.Create("t", [][]int32{{0, 1}}, gb)
		}, why: "created again"},
		"other replicas":                     {change: func(w *world) { reassign(w, 1, 4); w.Step(time.Minute) }, why: "[1 4]"},
		"fewer replicas":                     {change: func(w *world) { reassign(w, 1); w.Step(time.Minute) }, why: "[1]"},
		"a target that was unregistered":     {change: func(w *world) { w.Kill(2); w.Unregister(2) }, why: "broker 2"},
		"a target that was cordoned":         {change: func(w *world) { w.Cordon(2, "*") }, why: "cordoned"},
		"somebody else's reassignment":       {change: func(w *world) { w.Kill(4); reassign(w, 0, 4) }, reason: "OtherReassignment"},
		"a target that is down":              {change: func(w *world) { w.Kill(2); w.Step(time.Minute) }, reason: "BrokerDown"},
		"no leader":                          {change: func(w *world) { w.Kill(0); w.Kill(1); w.Step(time.Minute) }, reason: "NoLeader"},
		"a target without room":              {change: func(w *world) { w.Fill(2, "/data", 94*gb) }, reason: "DiskFull"},
		"a target whose disks are not known": {change: func(w *world) { w.unread = 2 }, reason: "DiskUnknown"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, simulated.Options{Brokers: brokers(5, 100*gb)})
			w.Create("t", [][]int32{{0, 1}}, gb)
			p := w.propose(map[string]lists{"t": {0: {2, 1}}})
			tc.change(w)
			// Replicas that differ from the proposal are believed after half a minute.
			got := w.turns(w.executor(p), settings{Throttle: mb}, 5)
			if w.requests > 0 {
				t.Error("it was reassigned")
			}
			if tc.why != "" && (got.State != executor.Done || len(got.SkippedSteps) != 1 || !strings.Contains(got.SkippedSteps[0].Why, tc.why) || !got.OutOfDate) {
				t.Errorf("%+v", got)
			}
			if tc.reason != "" && (got.State != executor.Running || len(got.Waits) != 1 || got.Waits[0].Reason != tc.reason || !strings.Contains(got.Waits[0].Message, "t-0")) {
				t.Errorf("%+v", got)
			}
			w.wantThrottled()
		})
	}
}

// A partition that is not shown may have been deleted, or the broker that was asked is
// behind: only time tells.
func TestTopicMissingFromMetadataIsSkippedOnlyAfterAGracePeriod(t *testing.T) {
	t.Parallel()
	w := newWorld(t, simulated.Options{Brokers: brokers(3, 100*gb)})
	w.Create("t", [][]int32{{0, 1}}, gb)
	e := w.executor(w.propose(map[string]lists{"t": {0: {2, 1}}}))
	w.turns(e, settings{Throttle: mb}, 2)
	w.Delete("t")
	if got := w.turns(e, settings{Throttle: mb}, 1); got.State != executor.Running || got.Waits[0].Reason != "NotShown" {
		t.Errorf("%+v", got)
	}
	if got, took := w.run(e, settings{Throttle: mb}); got.State != executor.Done || got.Skipped != 1 || took < 20*time.Second || took > time.Minute {
		t.Errorf("%+v after %s", got, took)
	}
	w.wantThrottled()
}

func TestReassignmentWaitsAndIsRetriedIfSettingTheThrottleFails(t *testing.T) {
	t.Parallel()
	w := newWorld(t, simulated.Options{Brokers: brokers(3, 100*gb)})
	w.Create("t", [][]int32{{0, 1}}, gb)
	e := w.executor(w.propose(map[string]lists{"t": {0: {2, 1}}}))
	w.Fail(func(c simulated.Call) simulated.Fault {
		if c.Name == "SetThrottleRates" {
			return simulated.Fault{Err: errors.New("no controller")}
		}
		return simulated.Fault{}
	})
	got := w.turns(e, settings{Throttle: 100 * mb}, 2)
	if w.requests > 0 || !slices.ContainsFunc(got.Waits, func(w executor.Wait) bool { return strings.Contains(w.Message, "no controller") }) {
		t.Errorf("%+v", got)
	}
	w.Fail(nil)
	if got, _ := w.run(e, settings{Throttle: 100 * mb}); got.State != executor.Done || got.Finished != 1 {
		t.Errorf("%+v", got)
	}
}
