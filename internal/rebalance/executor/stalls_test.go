package executor_test

import (
	"slices"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func TestReassignmentFinishesWhenABusyPartitionIsAtItsRetentionLimit(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		check    time.Duration
		throttle int64
	}{
		"level logs":                       {},
		"logs that rise and drop":          {check: 5 * time.Minute},
		"written faster than the throttle": {throttle: 5 * mb},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, simulated.Options{
				Brokers: brokers(4, 100_000*gb), RetentionCheck: tc.check, Topics: simulated.TopicConfig{RetentionBytes: 2 * gb, RecordBytes: 700},
			})
			w.Create("t", slices.Repeat([][]int32{{0, 1, 2}}, 5), 2*gb)
			to := lists{}
			for id := range int32(5) {
				w.Write("t", id, 8*mb)
				to[id] = []int32{0, 1, 3}
			}
			w.Step(time.Hour)
			w.wantDone(w.executor(w.propose(map[string]lists{"t": to})), settings{Throttle: tc.throttle}, 45*time.Minute)
			w.wantThrottled()
		})
	}
}

func TestStalledCopyIsReportedWithItsCause(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		bandwidth int64
		stops     bool
		says      []string
	}{
		"a network slower than the producers": {bandwidth: 10 * mb, says: []string{"t-0", "broker 1", "producers write about 20 MB/s", "raise the throttle"}},
		"a follower that does not fetch":      {bandwidth: gb, stops: true, says: []string{"t-0", "fetches nothing from broker 0", "restart it"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			all := brokers(2, 1000*gb)
			all[1].Bandwidth = tc.bandwidth
			w := newWorld(t, simulated.Options{Brokers: all})
			w.Create("t", [][]int32{{0}}, 10*gb)
			w.Write("t", 0, 20*mb)
			w.StopFetching("t", 0, 1, tc.stops)
			e := w.executor(w.propose(map[string]lists{"t": {0: {1}}}))
			if p := w.runFor(e, settings{Throttle: 50 * mb}, 100*time.Second); p.Stalled > 0 || len(p.Waits) > 0 {
				t.Errorf("too early: %+v", p)
			}
			p := w.runFor(e, settings{Throttle: 50 * mb}, 45*time.Second)
			if w.wantWait(p, executor.Stalled, tc.says...); p.Stalled != 1 || p.TopicWaits["t"].Reason != executor.Stalled {
				t.Errorf("%+v", p)
			}
			w.Write("t", 0, 0)
			w.StopFetching("t", 0, 1, false)
			if p := w.runFor(e, settings{Throttle: 50 * mb}, 90*time.Second); p.Stalled > 0 {
				t.Errorf("it gains again: %+v", p)
			}
		})
	}
}

func TestProgressSaysForEachTopicWhyItsPartitionsWait(t *testing.T) {
	t.Parallel()
	w := newWorld(t, simulated.Options{Brokers: brokers(2, 1000*gb)})
	w.Create("a", [][]int32{{0}}, gb)
	w.Create("b", [][]int32{{0}}, gb)
	e := w.executor(w.propose(map[string]lists{"a": {0: {0, 1}}, "b": {0: {0, 1}}}))
	w.Kill(1)
	w.Step(time.Minute)
	p := w.turns(e, settings{}, 1)
	for _, topic := range []string{"a", "b"} {
		if got := p.TopicWaits[topic]; got.Reason != executor.BrokerDown || got.Partitions != 1 || !containsAll(got.Message, []string{topic + "-0"}) {
			t.Errorf("topic %s waits for %+v", topic, got)
		}
	}
}

func TestRebalanceSlowsDownForALaggingFollowerOnlyIfItStillFetches(t *testing.T) {
	t.Parallel()
	start := func(bandwidth int64) (*world, *executor.Executor) {
		all := brokers(3, 1000*gb)
		all[2].Bandwidth = bandwidth
		w := newWorld(t, simulated.Options{Brokers: all})
		w.Create("old", [][]int32{{0, 2}}, gb)
		w.Create("t", [][]int32{{0}, {2}}, 50*gb, mb)
		w.Write("old", 0, 5*mb)
		return w, w.executor(w.propose(map[string]lists{"t": {0: {1}, 1: {1}}}))
	}
	w, e := start(gb)
	w.StopFetching("old", 0, 2, true)
	w.wantDone(e, settings{}, 15*time.Minute)

	w, e = start(2 * mb)
	w.wantWait(w.runFor(e, settings{}, 3*time.Minute), executor.Slowed, "1 MB/s", "old-0 on broker 2")
}

// Up to Kafka 4.2 a reassignment waits for every replica, also for one on a broker that is down.
func TestCopiesThatAreInSyncDoNotCountTowardTheConcurrencyLimit(t *testing.T) {
	t.Parallel()
	w := newWorld(t, simulated.Options{Brokers: brokers(4, 1000*gb), WaitsForAllReplicas: true})
	w.Create("blocked", slices.Repeat([][]int32{{0, 1, 2}}, 5), 5*gb)
	w.Create("free", [][]int32{{0, 2}}, 4*gb)
	to := map[string]lists{"blocked": {}, "free": {0: {0, 3}}}
	for id := range int32(5) {
		to["blocked"][id] = []int32{0, 1, 3}
	}
	e := w.executor(w.propose(to))
	w.Kill(1)
	w.Step(time.Minute)
	p := w.runFor(e, settings{Throttle: 100 * mb}, 10*time.Minute)
	w.wantWait(p, executor.OutOfSync, "broker 1")
	if w.wantReplicas("free", to["free"]); p.Stalled > 0 {
		t.Errorf("%+v", p)
	}
}
