package executor_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func (w *world) setRate(broker int32, rate int64) {
	w.t.Helper()
	if err := w.SetThrottleRates(context.Background(), broker, observed.ThrottleRates{Leader: &rate}); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) throttleReplicas(topic string, leaders ...string) {
	w.t.Helper()
	if _, err := w.AddThrottledReplicas(context.Background(), map[string]observed.ThrottledReplicas{topic: {Leaders: leaders}}); err != nil {
		w.t.Fatal(err)
	}
}

// What people set is there again after the run, also if that is stopped.
func TestPreviousThrottleIsRestoredAfterTheRebalance(t *testing.T) {
	t.Parallel()
	for _, stop := range []bool{false, true} {
		w, to := drained(t)
		w.Create("other", [][]int32{{0, 1}}, gb)
		w.throttleReplicas("other", "*")
		w.setRate(1, 7*mb)
		p := w.propose(to)
		w.turns(w.executor(p), settings{Throttle: 50 * mb}, 3)
		if got, _ := w.run(w.executor(p), settings{Throttle: 50 * mb, Stop: stop}); got.State == executor.Running {
			t.Errorf("%+v", got)
		}
		w.wantThrottled("broker 1: leader 7000000", "topic other: leaders *")
	}
}

// Nobody knows the throttle of a broker that is down when the proposal is made.
func TestBrokerThatWasDownDuringPlanningKeepsItsOriginalThrottleRate(t *testing.T) {
	t.Parallel()
	for back := range 12 {
		t.Run(fmt.Sprintf("back after %d turns", back), func(t *testing.T) {
			t.Parallel()
			w, to := drained(t)
			w.setRate(2, 7*mb)
			w.setRate(4, 7*mb)
			w.Kill(2)
			w.Kill(4)
			w.Step(time.Minute)
			e := w.executor(w.propose(to))
			w.turns(e, settings{Throttle: 50 * mb}, back)
			w.Start(2)
			if back > 0 { // else it stays down
				w.Start(4)
			}
			if got, _ := w.run(e, settings{Throttle: 50 * mb}); got.Finished != got.Partitions {
				t.Errorf("%+v", got)
			}
			w.wantThrottled("broker 2: leader 7000000", "broker 4: leader 7000000")
		})
	}
}

// A broker did not answer when the proposal was made, and nothing is copied from it yet: a
// process that follows must not take the throttle of the run for one that somebody had set.
func TestRestartedExecutorDoesNotMistakeItsOwnThrottleForOneSetByTheUser(t *testing.T) {
	t.Parallel()
	for silent := range 2 {
		w := newWorld(t, simulated.Options{Brokers: brokers(3, 1000*gb)})
		w.Create("t", [][]int32{{0}, {1}}, gb)
		p := w.propose(map[string]lists{"t": {0: {2}, 1: {2}}})
		p.Brokers[silent].Capacity = 0
		s := settings{Throttle: 50 * mb, MovesPerBroker: 1}
		w.turns(w.executor(p), s, 2)
		w.run(w.executor(p), s)
		w.wantThrottled()
	}
}

// Only the user knows whether entries that were there before are still needed.
func TestThrottlesSetByOthersSurviveTheRebalance(t *testing.T) {
	t.Parallel()
	w, to := drained(t)
	w.Create("other", [][]int32{{0, 1}}, gb)
	w.throttleReplicas("other", "0:0", "0:1")
	w.throttleReplicas("orders", "2:2")
	w.setRate(1, 7*mb)
	e := w.executor(w.propose(to))
	w.turns(e, settings{Throttle: 50 * mb}, 3)
	w.throttleReplicas("other", "0:2")
	w.run(e, settings{Throttle: 50 * mb})
	w.wantThrottled("broker 1: leader 7000000", "topic orders: leaders 2:2", "topic other: leaders 0:0,0:1,0:2")
}

func TestThrottleOfAnotherRunningReassignmentIsKept(t *testing.T) {
	t.Parallel()
	w, to := drained(t)
	w.Create("other", [][]int32{{0, 1}}, 100*gb)
	w.throttleReplicas("other", "0:0")
	w.setRate(0, mb)
	if _, err := w.Cluster.Reassign(context.Background(), map[string]map[int32][]int32{"other": {0: {0, 2}}}); err != nil {
		t.Fatal(err)
	}
	w.run(w.executor(w.propose(to)), settings{Throttle: 50 * mb})
	w.wantThrottled("broker 0: leader 1000000", "topic other: leaders 0:0")
}

func TestThrottleCanBeChangedDuringARebalance(t *testing.T) {
	t.Parallel()
	w, to := drained(t)
	e := w.executor(w.propose(to))
	for _, rate := range []int64{50 * mb, 10 * mb, 80 * mb, 1} {
		w.turns(e, settings{Throttle: rate}, 1)
		for id := range int32(5) {
			got, err := w.ThrottleRates(context.Background(), id)
			if want := max(rate, mb); err != nil || got.Leader == nil || *got.Leader != want || *got.Follower != want {
				t.Errorf("broker %d has %v, not %d", id, got, want)
			}
		}
	}
}

// A leader holds back all followers of a listed partition that are out of sync.
func TestRestartedBrokersCatchUpWithoutThrottle(t *testing.T) {
	t.Parallel()
	w := newWorld(t, simulated.Options{Brokers: brokers(4, 1000*gb)})
	w.Create("t", [][]int32{{0, 1, 2}}, 100*gb)
	w.Write("t", 0, 20*mb)
	e := w.executor(w.propose(map[string]lists{"t": {0: {0, 1, 3}}}))
	w.turns(e, settings{Throttle: 5 * mb}, 3)
	w.Kill(1)
	w.turns(e, settings{Throttle: 5 * mb}, 20)
	w.Start(1)
	began := w.clock.Now()
	for !slices.Contains(w.partition("t", 0).InSync, 1) {
		w.turns(e, settings{Throttle: 5 * mb}, 1)
		if w.clock.Since(began) > time.Minute {
			t.Fatalf("broker 1 does not catch up: %q", w.Throttled())
		}
	}
	w.turns(e, settings{Throttle: 5 * mb}, 2)
	if got := w.Throttled(); !slices.ContainsFunc(got, func(s string) bool { return strings.HasPrefix(s, "topic t: leaders") }) {
		t.Errorf("the leader is not throttled again: %q", got)
	}
}

// Copies end though more is written than the throttle allows.
func TestExecutorAddsTheProduceRateToTheReplicationThrottle(t *testing.T) {
	t.Parallel()
	w := newWorld(t, simulated.Options{Brokers: brokers(3, 1000*gb)})
	w.Create("t", [][]int32{{0, 1}}, gb)
	w.Write("t", 0, 20*mb)
	if got, took := w.run(w.executor(w.propose(map[string]lists{"t": {0: {0, 2}}})), settings{Throttle: 10 * mb}); got.Finished != 1 || took > 10*time.Minute {
		t.Errorf("%+v after %s", got, took)
	}
}

// Without a throttle of the user's the rate rises, and falls where followers that are not
// being moved suffer.
func TestDefaultThrottleAdaptsToFollowerLag(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		bandwidth int64
		want      func(rate int64) bool
	}{
		"a fast network": {gb, func(rate int64) bool { return rate == 100*mb }},
		"a slow network": {40 * mb, func(rate int64) bool { return rate < 100*mb }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			all := brokers(4, 10_000*gb)
			for i := range 3 {
				all[i].Bandwidth = tc.bandwidth
			}
			w := newWorld(t, simulated.Options{Brokers: all})
			w.Create("busy", [][]int32{{0, 1}, {1, 2}, {2, 0}}, 200*gb)
			for id := range int32(3) {
				w.Write("busy", id, 15*mb)
			}
			var from [][]int32
			to := lists{}
			for i := range int32(9) {
				from, to[i] = append(from, []int32{i % 3, (i + 1) % 3}), []int32{i % 3, 3}
			}
			w.Create("t", from, 50*gb)
			e := w.executor(w.propose(map[string]lists{"t": to}))
			if got := w.turns(e, settings{}, 60); !tc.want(got.Throttle) || got.Rate == 0 || got.Left == 0 {
				t.Errorf("%+v", got)
			}
			for id := range int32(3) {
				if p := w.partition("busy", id); len(p.InSync) < 2 {
					t.Errorf("%+v", p)
				}
			}
		})
	}
}

// The throttle of a broker that is down cannot be read, and is lifted all the same.
func TestThrottleIsRemovedFromABrokerThatDiesDuringTheRebalance(t *testing.T) {
	t.Parallel()
	for _, sharesDisk := range []bool{false, true} {
		w, to := drained(t)
		p := w.propose(to)
		if sharesDisk { // a proposal has no capacity for such a broker
			p.Brokers[4].Capacity = 0
		}
		w.turns(w.executor(p), settings{Throttle: 100 * mb}, 3)
		w.Kill(4)
		w.Step(time.Minute)
		if got, _ := w.run(w.executor(p), settings{Throttle: 100 * mb}); got.Finished != got.Partitions {
			t.Errorf("%+v", got)
		}
		w.wantThrottled()
	}
}

// A plan that is made right after a run would take a rate that a broker still shows for the user's own.
func TestRebalanceEndsOnlyWhenTheRestoredThrottleRatesAreVisible(t *testing.T) {
	t.Parallel()
	w, to := drained(t)
	w.Delay(0, 5*time.Second)
	if got, _ := w.run(w.executor(w.propose(to)), settings{Throttle: 50 * mb}); got.State != executor.Done || len(got.Warnings) > 0 {
		t.Fatalf("%+v", got)
	}
	for id, rates := range w.propose(nil).Throttles.Rates {
		t.Errorf("the next plan would leave broker %d with a rate of %d", id, *rates.Leader)
	}
}

func TestExecutorSetsTheThrottleEvenIfABrokerStillReportsADeletedOne(t *testing.T) {
	t.Parallel()
	w, to := drained(t)
	p, rate := w.propose(to), 50*mb
	w.Delay(0, 5*time.Second)
	// As a process does that is stopped.
	for _, rates := range []observed.ThrottleRates{{Leader: &rate, Follower: &rate}, {}} {
		w.Step(10 * time.Second)
		if err := w.SetThrottleRates(t.Context(), 0, rates); err != nil {
			t.Fatal(err)
		}
	}
	if got := w.turns(w.executor(p), settings{Throttle: rate}, 1); got.InFlight == 0 {
		t.Fatalf("%+v", got)
	}
	w.wantInForce()
}
