package executor_test

import (
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// wildcard has a busy topic of which somebody has throttled all replicas, and another to move.
func wildcard(t *testing.T, written int64) *world {
	w := newWorld(t, simulated.Options{Brokers: brokers(4, 100_000*gb)})
	w.Create("busy", [][]int32{{0, 1, 2}}, gb)
	w.Create("t", [][]int32{{0, 2}}, 2*gb)
	w.Write("busy", 0, written)
	w.SetLists("busy", "*", "*")
	return w
}

func TestRebalanceIsNotSlowedWhenAnotherBusyTopicIsThrottled(t *testing.T) {
	t.Parallel()
	w := wildcard(t, 30*mb)
	standing := w.Throttled()
	w.wantDone(w.executor(w.propose(map[string]lists{"t": {0: {0, 3}}})), settings{Throttle: 50 * mb}, 2*time.Minute)
	w.wantThrottled(standing...)
}

func TestExecutorDoesNotTightenAnExistingThrottleWhileAFollowerCatchesUp(t *testing.T) {
	t.Parallel()
	for name, rate := range map[string]int64{"at their rate": 500 * mb, "without a rate": 0} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := wildcard(t, 15*mb)
			if rate > 0 {
				w.setRate(0, rate)
			}
			standing := w.Throttled()
			e := w.executor(w.propose(map[string]lists{"t": {0: {0, 3}}}))
			w.turns(e, settings{Throttle: mb}, 2)
			w.Kill(2)
			w.runFor(e, settings{Throttle: mb}, 2*time.Minute)
			w.Start(2)
			if p := w.runFor(e, settings{Throttle: mb}, 30*time.Second); len(w.partition("busy", 0).InSync) < 3 || p.InFlight != 1 {
				t.Errorf("%+v with %q: %+v", w.partition("busy", 0), w.Throttled(), p)
			}
			w.wantDone(e, settings{Throttle: 50 * mb}, 5*time.Minute)
			w.wantThrottled(standing...)
		})
	}
}
