package executor_test

import (
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func onKafka3(t *testing.T, test func(w *world)) {
	for name, release := range simulated.Kafka3 {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, simulated.Options{Brokers: brokers(4, 1000*gb), Release: release})
			test(w)
			w.wantNoDamage()
			w.wantThrottled()
		})
	}
}

func TestReassignmentWaitsWhenItsEmptyTargetBrokerIsDownOnKafka3(t *testing.T) {
	onKafka3(t, func(w *world) {
		w.Create("orders", [][]int32{{0, 1}}, gb)
		e := w.executor(w.propose(map[string]lists{"orders": {0: {0, 3}}}))
		w.Kill(3)
		w.Step(time.Minute)
		w.wantWait(w.runFor(e, settings{}, 5*time.Minute), executor.BrokerDown, "broker 3")
		w.Start(3)
		w.wantDone(e, settings{}, time.Hour)
		w.wantReplicas("orders", lists{0: {0, 3}})
	})
}

func TestReassignmentOnKafka3FinishesAfterItsTargetBrokerRestarts(t *testing.T) {
	onKafka3(t, func(w *world) {
		w.Create("orders", [][]int32{{0, 1}, {1, 0}}, 10*gb)
		e := w.executor(w.propose(map[string]lists{"orders": {0: {0, 3}, 1: {3, 0}}}))
		w.turns(e, settings{}, 3)
		w.wantInForce()
		w.Kill(3)
		w.wantWait(w.runFor(e, settings{}, 5*time.Minute), executor.BrokerDown, "broker 3")
		w.Start(3)
		w.wantDone(e, settings{}, time.Hour)
		w.wantReplicas("orders", lists{0: {0, 3}, 1: {3, 0}})
	})
}

// Only a controller accepts a change for a broker that is down, and the client knows none here.
func TestResumedRebalanceWarnsOfALeftoverThrottleIfABrokerIsDownOnKafka3(t *testing.T) {
	for name, release := range simulated.Kafka3 {
		w := newWorld(t, simulated.Options{Brokers: brokers(4, 1000*gb), Release: release})
		w.Create("orders", [][]int32{{0, 1, 2}}, 10*gb)
		p := w.propose(map[string]lists{"orders": {0: {0, 1, 3}}})
		w.turns(w.executor(p), settings{}, 3)
		w.Kill(2)
		w.Step(time.Minute)
		got, _ := w.run(w.executor(p), settings{})
		if got.State != executor.Done || len(got.Warnings) != 1 || !strings.Contains(got.Warnings[0], "broker 2") {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// With ZooKeeper, Kafka would accept the cancellation, and delete the only replica in sync.
func TestStoppingARebalanceOnKafka3DoesNotDeleteTheOnlyInSyncReplica(t *testing.T) {
	onKafka3(t, func(w *world) {
		w.Create("orders", [][]int32{{0, 1}}, gb)
		e := w.executor(w.propose(map[string]lists{"orders": {0: {3, 1}}}))
		w.Kill(1)
		w.Step(time.Minute)
		w.wantWait(w.runFor(e, settings{}, 10*time.Minute), executor.OutOfSync, "broker 1")
		w.Kill(0)
		w.Step(time.Minute)
		w.runFor(e, settings{Stop: true}, time.Minute)
		if p := w.partition("orders", 0); p.Leader != 3 {
			w.t.Errorf("the partition is %+v", p)
		}
		w.Start(0)
		w.Start(1)
		w.run(e, settings{Stop: true})
	})
}
