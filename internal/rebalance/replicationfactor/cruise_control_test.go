package replicationfactor_test

import (
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
	"github.com/sluice-kafka/sluice/test/cruisecontrol/stub"
)

// withCruiseControl selects one, and fails the test if the builtin engine moves replicas while it is selected.
func (e *engine) withCruiseControl() *stub.Server {
	balancer := &stub.Server{Kafka: e.kafka.Cluster, Clock: e.clock, Throttle: 100_000_000}
	server := httptest.NewServer(balancer)
	e.limits.CruiseControl.URL = server.URL
	before := e.kafka.reassigns
	e.t.Cleanup(func() {
		server.Close()
		if e.limits.CruiseControl.URL != "" && e.kafka.reassigns > before {
			e.t.Error("the builtin engine moved replicas")
		}
	})
	return balancer
}

func TestTopicsAreSentToCruiseControlInBatches(t *testing.T) {
	e := newEngine(t, 3)
	balancer := e.withCruiseControl()
	e.topic("a.b", gb, []int32{0}, []int32{1})
	e.topic("a-b", gb, []int32{0})
	e.topic("lower", gb, []int32{0, 1, 2})
	session := e.begin("a.b", 3)
	e.topic("higher", gb, []int32{0})
	e.begin("higher", 2)
	e.begin("lower", 2)
	e.turns(0)
	e.wantProgress("a.b", session, replicationfactor.Done)
	for topic, factor := range map[string]int{"a.b": 3, "a-b": 1, "higher": 2, "lower": 2} {
		e.wantFactor(topic, factor)
	}
	// One adds replicas, and one removes some.
	if sent := balancer.Requests("topic_configuration?dryrun=false"); len(sent) != 2 || !strings.HasPrefix(session, "cruise-control:") || e.store.data != nil {
		t.Errorf("session %s, requests %q, stored %s", session, sent, e.store.data)
	}
	asked := len(balancer.Requests(""))
	if calls := e.calls(func() { e.turns(1) }); len(calls) > 0 || len(balancer.Requests("")) > asked {
		t.Errorf("it goes on after the end: %v", calls)
	}
}

func TestFactorChangeWaitsForAnUnavailableOrBusyCruiseControlAndReportsWhy(t *testing.T) {
	for says, fault := range map[string]stub.Fault{
		"unavailable": {Down: true}, "HTTP 500": {Starting: true}, "load samples": {Refusal: "not-enough-windows"},
		"another execution": {Refusal: "refused-execution-in-progress"}, "too many open requests": {Answer: "refused-too-many-active-tasks"},
	} {
		e := newEngine(t, 3)
		balancer := e.withCruiseControl()
		balancer.Fail(fault)
		for _, topic := range []string{"t", "reverted", "recreated"} {
			e.topic(topic, gb, []int32{0, 1, 2})
			e.wantWrites(0, func() { e.begin(topic, 1) })
		}
		e.wantWrites(0, func() { e.turns(60) })
		e.wantProgress("t", e.followed["t"], replicationfactor.Waiting, says)

		e.Withdraw("reverted")
		e.kafka.Delete("recreated")
		e.topic("recreated", gb, []int32{0, 1, 2})
		balancer.Fail(stub.Fault{})
		e.turns(0)
		for topic, factor := range map[string]int{"t": 1, "reverted": 3, "recreated": 3} {
			e.wantFactor(topic, factor)
		}
	}
}

func TestTopicRefusedByCruiseControlDoesNotBlockOtherTopics(t *testing.T) {
	for _, slow := range []bool{false, true} {
		e := newEngine(t, 3)
		e.withCruiseControl().Fail(stub.Fault{Refusal: "topic-configuration-rf-too-high", RefusedTopic: "t2", Slow: slow})
		for i := range 8 {
			e.topic(fmt.Sprint("t", i), 1, []int32{0})
			e.begin(fmt.Sprint("t", i), 2)
		}
		var refusal error
		for range 60 { // it is requested again and again
			e.turns(1)
			if err := e.change("t2", 2).Err; err != nil {
				refusal = err
			}
		}
		if refusal == nil || !strings.Contains(refusal.Error(), "Unable to change") {
			t.Errorf("refusal: %v", refusal)
		}
		for _, i := range []int{0, 1, 3, 4, 5, 6, 7} {
			e.wantFactor(fmt.Sprint("t", i), 2)
		}
	}
}

func TestCruiseControlAddsNoReplicasWhileABrokerIsCordoned(t *testing.T) {
	e := newEngine(t, 4)
	e.withCruiseControl()
	e.topic("higher", gb, []int32{0})
	e.topic("lower", gb, []int32{0, 1})
	e.begin("higher", 2)
	e.limits.Cordons = moves.ClosedBrokers{3: moves.Draining}
	e.begin("lower", 1)
	e.turns(0)
	e.wantFactor("higher", 1)
	e.wantFactor("lower", 1)
	if err := e.change("higher", 3).Err; err == nil || !strings.Contains(err.Error(), "broker 3, which is being removed") {
		t.Error(err)
	}
}

func TestCruiseControlIsStoppedIfTheTargetBrokerIsCordoned(t *testing.T) {
	e := newEngine(t, 2)
	e.withCruiseControl()
	e.topic("t", 30*gb, []int32{0})
	e.begin("t", 2)
	e.turns(2)
	e.wantReplicas("t", []int32{0, 1})
	e.limits.Cordons = moves.ClosedBrokers{1: moves.CordonedByAnnotation}
	e.turns(0)
	e.wantFactor("t", 1)
}

func TestWithdrawingAFactorDecreaseStopsCruiseControlFromRemovingReplicas(t *testing.T) {
	e := newEngine(t, 3)
	e.withCruiseControl()
	e.topic("first", 1, slices.Repeat([][]int32{{0, 1, 2}}, 80)...)
	e.topic("mistake", gb, []int32{0, 1, 2})
	e.begin("first", 2)
	e.begin("mistake", 1)
	e.turns(1)
	e.Withdraw("mistake")
	e.turns(0)
	e.wantFactor("first", 2)
	e.wantFactor("mistake", 3)
}

func TestCruiseControlRemovesNoReplicaIfTheUserRevertsJustInTime(t *testing.T) {
	e := newEngine(t, 3)
	e.withCruiseControl()
	e.topic("mistake", gb, []int32{0, 1, 2})
	e.begin("mistake", 1)
	e.store.saving = func() { e.Withdraw("mistake") }
	e.turns(0)
	e.wantFactor("mistake", 3)
}

func TestCruiseControlDoesNotLowerTheFactorWhileAReplicaIsOutOfSync(t *testing.T) {
	e := newEngine(t, 3)
	e.withCruiseControl()
	e.topic("t", gb, []int32{0, 1, 2})
	e.kafka.Kill(1)
	e.kafka.Step(time.Minute)
	e.begin("t", 2)
	e.wantWrites(0, func() { e.turns(1) })
	if err := e.change("t", 2).Err; err == nil || !strings.Contains(err.Error(), "in sync") {
		t.Error(err)
	}
}

func TestCruiseControlFactorChangeSurvivesRestarts(t *testing.T) {
	for name, restart := range map[string]func(*engine, *stub.Server){
		"the operator":                 func(e *engine, _ *stub.Server) { e.restart() },
		"the operator without a store": func(e *engine, _ *stub.Server) { e.store.data = nil; e.restart() },
		"Cruise Control":               func(_ *engine, s *stub.Server) { s.Restart() },
		"both":                         func(e *engine, s *stub.Server) { e.restart(); s.Restart() },
	} {
		t.Run(name, func(t *testing.T) {
			e := newEngine(t, 4)
			balancer := e.withCruiseControl()
			e.topic("other", gb, []int32{0, 1})
			e.topic("a", 3*gb, []int32{0}, []int32{1}, []int32{2})
			e.topic("b", gb, []int32{3, 0})
			e.begin("a", 3)
			if e.turns(1); len(e.kafka.Throttled()) == 0 {
				t.Fatal("it has not begun")
			}
			restart(e, balancer)
			e.follow(never)
			e.wantChanged(nil)
			if n := balancer.Executions(); n != 2 {
				t.Errorf("%d executions for two topics", n)
			}
		})
	}
}

func TestAddingReplicasWithCruiseControlIsSuspendedDuringARebalance(t *testing.T) {
	e := newEngine(t, 3)
	e.withCruiseControl()
	e.topic("t", 30*gb, []int32{0})
	e.begin("t", 2)
	e.turns(2)
	for turns := 0; ; turns++ {
		if _, ok := e.locks.Acquire(e.clusterID(), aRebalance); ok {
			break
		}
		if e.turns(1); turns == 6 {
			t.Fatal("the rebalance has waited for a minute")
		}
	}
	e.wantReplicas("t", []int32{0})
	e.locks.Release(e.clusterID(), aRebalance)
	e.turns(0)
	e.wantFactor("t", 2)
}

func TestRunningCruiseControlTaskDelaysFactorChangesAfterCruiseControlIsDisabled(t *testing.T) {
	for _, fault := range []stub.Fault{{}, {Down: true}} {
		e := newEngine(t, 3)
		balancer := e.withCruiseControl()
		e.topic("first", 20*gb, []int32{0})
		e.topic("second", gb, []int32{0, 1})
		e.begin("first", 2)
		e.turns(1)
		balancer.Fail(fault)
		e.limits.CruiseControl = cruisecontrol.Location{}
		e.restart()
		for range 10 {
			e.begin("second", 1)
			e.turns(1)
		}
		e.wantFactor("second", 2)
		e.turns(0)
		e.wantFactor("first", 2)
		e.wantFactor("second", 1)
	}
}

func TestSwitchingToCruiseControlDuringAFactorIncreaseLeavesNoThrottlesBehind(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("first", 10*gb, []int32{0})
	e.topic("second", gb, []int32{0})
	old := e.begin("first", 2)
	e.turns(3)
	e.withCruiseControl()
	e.begin("second", 2)
	e.wantProgress("first", old, replicationfactor.Unknown)
	e.begin("first", 2)
	e.turns(0)
	e.wantFactor("first", 2)
	e.wantFactor("second", 2)
	e.wantThrottled()
}

func TestFactorChangeIsRefusedIfCruiseControlServesAnotherKafkaCluster(t *testing.T) {
	for says, tc := range map[string]struct {
		host         string
		theirs, ours []int32
	}{
		"belongs to Kafka kafka/production":                 {"production-a-0.production-kafka-brokers.kafka.svc", []int32{0, 1, 2}, []int32{0, 1, 2}},
		"on broker 3, which this cluster does not have":     {"elsewhere", []int32{3, 1, 2}, []int32{0, 1, 2}},
		"it does not know broker 2; unless that broker is ": {"elsewhere", []int32{0, 1}, []int32{0, 1, 2}},
	} {
		staging, production := newEngine(t, slices.Max(tc.ours)+1), newEngine(t, slices.Max(tc.theirs)+1)
		staging.topic("orders", gb, tc.ours)
		production.topic("orders", gb, tc.theirs)
		server := httptest.NewServer(&stub.Server{Kafka: production.kafka.Cluster, Host: tc.host})
		t.Cleanup(server.Close)
		staging.limits = replicationfactor.Limits{Namespace: "kafka", Name: "staging", CruiseControl: cruisecontrol.Location{URL: server.URL}}
		session := staging.begin("orders", 1)
		staging.turns(1)
		staging.wantProgress("orders", session, replicationfactor.Unknown, "may serve another Kafka cluster", says)
		staging.turns(5)
		production.wantFactor("orders", len(tc.theirs))
	}
}

func TestCruiseControlIsNotAskedIfTheTargetAssignmentWouldNameACordonedBroker(t *testing.T) {
	e := newEngine(t, 3)
	e.withCruiseControl()
	e.topic("t", gb, []int32{0, 1, 2})
	e.kafka.Cordon(1, "*")
	if err := e.change("t", 2).Err; err == nil || !strings.Contains(err.Error(), "partition 0 on broker 1, which is cordoned, and Kafka refuses that; remove the cordon") {
		t.Error(err)
	}
	e.begin("t", 1) // that takes the replica off it
	e.turns(0)
	e.wantReplicas("t", []int32{0})
}

func TestFactorChangeReleasesTheClusterLockForARebalanceWhileCruiseControlIsDown(t *testing.T) {
	e := newEngine(t, 3)
	balancer := e.withCruiseControl()
	e.topic("t", 30*gb, []int32{0})
	e.begin("t", 2)
	e.turns(2)
	balancer.Fail(stub.Fault{Down: true})
	e.wantLockWithin(20 * time.Minute)
	e.turns(3)
	e.locks.Release(e.clusterID(), aRebalance)
	balancer.Fail(stub.Fault{})
	e.turns(0)
	e.wantFactor("t", 2)
	e.wantThrottled()
}
