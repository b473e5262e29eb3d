package rebalance

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/test/cruisecontrol/stub"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// Each fault lasts for ten minutes, before the proposal and again after the approval.
func TestRebalanceRecoversFromTemporaryCruiseControlFailures(t *testing.T) {
	for name, tc := range map[string]struct {
		fault        stub.Fault
		reason, says string
	}{
		"it does not answer":           {stub.Fault{Down: true}, "CruiseControlUnavailable", "unavailable at http://"},
		"a 500 while it restarts":      {stub.Fault{Starting: true}, "CruiseControlUnavailable", "HTTP 500"},
		"not enough windows":           {stub.Fault{Refusal: "not-enough-windows"}, "CruiseControlNotReady", "load samples"},
		"not ready for a new broker":   {stub.Fault{Refusal: "refused-unknown-broker-remove"}, "CruiseControlNotReady", "does not exist"},
		"another execution came first": {stub.Fault{Refusal: "refused-execution-in-progress"}, "CruiseControlBusy", "another execution"},
		"too many open requests":       {stub.Fault{Answer: "refused-too-many-active-tasks"}, "CruiseControlBusy", "max.active.user.tasks"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRemoval("it", 0)
			delete(r.Annotations, approved)
			e := newEnvWith(t, apiv1.EngineCruiseControl, r)
			for _, state := range []apiv1.RebalanceState{apiv1.RebalancePendingProposal, apiv1.RebalanceRebalancing} {
				e.balancer.Fail(tc.fault)
				e.pass("it", time.Minute)
				e.writes = nil
				e.pass("it", 9*time.Minute)
				e.wantCondition("it", state, tc.reason, tc.says)
				if e.kafka.Writes() > 0 || len(e.writes) > 0 {
					t.Fatalf("%d writes to Kafka, and %v", e.kafka.Writes(), e.writes)
				}
				e.balancer.Fail(stub.Fault{})
				e.settle("it")
				e.annotate("it", apiv1.RebalanceApprove)
			}
			e.wantEmptied("it", 1)
		})
	}
}

func TestCruiseControlRefusalsAreReported(t *testing.T) {
	for recording, says := range map[string]string{
		"refused-unknown-goal": "Goals [NoSuchGoal] are not supported", "refused-hard-goals-missing": "Missing hard goals", "refused-unknown-parameter": "Unrecognized",
	} {
		for _, slow := range []bool{false, true} {
			e := newEnvWith(t, apiv1.EngineCruiseControl, newRebalance("early"), newRebalance("late"))
			e.settle("late")
			e.annotate("late", apiv1.RebalanceApprove)
			e.balancer.Fail(stub.Fault{Refusal: recording, Slow: slow})
			for name, reason := range map[string]string{"early": apiv1.ReasonInvalidResourceException, "late": "CruiseControlFailed"} {
				if r := e.settle(name); len(r.Finalizers) > 0 {
					t.Errorf("it is not released: %s", e.describe(name))
				}
				e.wantCondition(name, apiv1.RebalanceNotReady, reason, says)
			}
		}
	}
}

func TestUnknownBrokerMakesACruiseControlRebalanceNotReady(t *testing.T) {
	r := newRemoval("it", 99)
	r.Spec.Mode = apiv1.ModeAddBrokers
	e := newEnvWith(t, apiv1.EngineCruiseControl, r)
	e.settle("it")
	e.wantCondition("it", apiv1.RebalanceNotReady, apiv1.ReasonInvalidResourceException, "Broker [99] does not exist")
}

func TestSluiceStartsNoDuplicateTaskWhenCruiseControlRespondsLateOrNever(t *testing.T) {
	for name, fault := range map[string]stub.Fault{"it calculates for long": {Slow: true}, "the answer is lost": {LostAnswer: true}} {
		t.Run(name, func(t *testing.T) {
			e := newEnvWith(t, apiv1.EngineCruiseControl, newRemoval("it", 0))
			e.balancer.Fail(fault)
			e.wantEmptied("it", 1)
			if tasks, err := e.remote.Tasks(t.Context()); err != nil || len(tasks) != 2 {
				t.Errorf("want a dry run and an execution: %+v, %v", tasks, err)
			}
		})
	}
}

// The list of tasks shows such a refusal like an execution that failed.
func TestApprovedRebalanceIsRetriedIfCruiseControlLacksMetricWindows(t *testing.T) {
	e := newEnvWith(t, apiv1.EngineCruiseControl, newRemoval("it", 0))
	e.until("it", apiv1.RebalanceRebalancing)
	e.balancer.Fail(stub.Fault{Refusal: "not-enough-windows", Slow: true})
	e.pass("it", time.Minute)
	e.restart()
	e.balancer.Fail(stub.Fault{})
	e.wantEmptied("it", 1)
}

func TestThrottlesAreRemovedAfterCruiseControlForgetsItsTask(t *testing.T) {
	for name, tc := range map[string]struct{ restart, stop bool }{
		"alone": {}, "with the operator": {restart: true}, "and is stopped": {stop: true}, "with the operator, and is stopped": {true, true},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnvWith(t, apiv1.EngineCruiseControl, newRemoval("it", 0))
			before := e.presetThrottles()
			e.untilInFlight("it")
			during := e.kafka.Throttled()
			e.balancer.Restart()
			e.balancer.Fail(stub.Fault{Refusal: "not-enough-windows"})
			if tc.restart {
				e.restart()
			}
			if tc.stop {
				e.annotate("it", apiv1.RebalanceStop)
			}
			e.pass("it", time.Minute)
			e.wantCondition("it", apiv1.RebalanceRebalancing, "", "partitions that Cruise Control does not know of")
			if now := e.kafka.Throttled(); !slices.Equal(now, during) || slices.Equal(now, before) {
				t.Fatalf("copies in flight have the throttles %v, want %v", now, during)
			}
			e.pass("it", 15*time.Minute)
			if now := e.kafka.Throttled(); !slices.Equal(now, before) {
				t.Fatalf("throttles %v, want %v", now, before)
			}
			if tc.stop {
				e.wantCondition("it", apiv1.RebalanceStopped, "", "")
				return
			}
			e.wantCondition("it", apiv1.RebalanceRebalancing, "CruiseControlNotReady", "")
			e.balancer.Fail(stub.Fault{})
			e.wantEmptied("it", 2)
		})
	}
}

func TestRebalanceWaitsWhileCruiseControlRunsAnotherTask(t *testing.T) {
	e := newEnvWith(t, apiv1.EngineCruiseControl, newRebalance("stopped"), newRemoval("it", 0))
	e.settle("stopped")
	_, err := e.remote.Submit(t.Context(), cruisecontrol.Request{Endpoint: cruisecontrol.Rebalance, Execute: true}, "")
	e.must(err)
	e.annotate("stopped", apiv1.RebalanceApprove)
	e.pass("stopped", time.Minute)
	e.wantCondition("stopped", apiv1.RebalanceRebalancing, "", "another execution")
	e.restart()
	e.annotate("stopped", apiv1.RebalanceStop)
	if r := e.settle("stopped"); r.State() != apiv1.RebalanceStopped || len(e.balancer.Requests("stop_")) > 0 || len(e.kafka.Throttled()) == 0 {
		t.Fatalf("the other execution was disturbed: %v: %s", e.balancer.Requests("POST"), e.describe("stopped"))
	}
	e.pass("it", time.Minute)
	e.wantCondition("it", apiv1.RebalancePendingProposal, "CruiseControlBusy", "another execution")
	e.wantEmptied("it", 2)
}

func TestRebalanceFailsIfSomeoneElseStopsItsCruiseControlTask(t *testing.T) {
	e := newEnvWith(t, apiv1.EngineCruiseControl, newRemoval("it", 0))
	e.untilInFlight("it")
	e.must(e.remote.Stop(t.Context()))
	e.restart()
	e.settle("it")
	e.wantCondition("it", apiv1.RebalanceNotReady, "CruiseControlFailed", "somebody stopped it")
}

// The environment fails the test if the builtin engine moves anything.
func TestBuiltinEngineDoesNotTakeOverFromAnUnreachableCruiseControl(t *testing.T) {
	e := newEnvWith(t, apiv1.EngineCruiseControl, newRemoval("it", 0), newRebalance("next", approved, "true"))
	e.untilInFlight("it")
	e.balancer.Fail(stub.Fault{Down: true})
	e.selectOtherEngine()
	writes := e.kafka.Writes()
	e.pass("it", time.Hour)
	e.pass("next", time.Minute)
	e.wantCondition("it", apiv1.RebalanceRebalancing, "CruiseControlUnavailable", "")
	if e.kafka.Writes() > writes {
		t.Errorf("%d writes to Kafka", e.kafka.Writes()-writes)
	}
	e.balancer.Fail(stub.Fault{})
	e.wantEmptied("it", 1)
}

func TestKafkaRebalanceCanBeDeletedWhenCruiseControlIsUnreachable(t *testing.T) {
	for _, fault := range []stub.Fault{{Down: true}, {Hung: true}} {
		e := newEnvWith(t, apiv1.EngineCruiseControl, newRemoval("it", 0))
		e.untilInFlight("it")
		e.reasons()
		e.balancer.Fail(fault)
		e.must(e.store.Delete(e.user(), e.get("it")))
		if e.pass("it", 16*time.Minute); e.get("it") != nil || e.reasons() != "RebalanceAbandoned" {
			t.Errorf("%+v: %s", fault, e.describe("it"))
		}
	}
}

func TestKafkaRebalanceCanBeDeletedWhenCruiseControlHangsWhilePlanning(t *testing.T) {
	e := newEnvWith(t, apiv1.EngineCruiseControl, newRemoval("it", 0))
	e.until("it", apiv1.RebalanceRebalancing)
	e.balancer.Fail(stub.Fault{Hung: true})
	e.pass("it", time.Minute)
	e.reasons()
	e.must(e.store.Delete(e.user(), e.get("it")))
	if e.pass("it", 16*time.Minute); e.get("it") != nil || e.reasons() != "RebalanceAbandoned" || len(e.balancer.Requests("stop_")) > 0 {
		t.Errorf("requests %q: %s", e.balancer.Requests("stop_"), e.describe("it"))
	}
}

func TestCruiseControlRebalanceCanBeDeletedWhileAnotherReassignmentIsStuck(t *testing.T) {
	e := newEnvWith(t, apiv1.EngineCruiseControl, newRemoval("it", 0))
	e.until("it", apiv1.RebalanceRebalancing)
	e.kafka.Kill(2)
	_, err := e.kafka.Reassign(t.Context(), map[string]map[int32][]int32{"orders": {0: {1, 2}}})
	e.must(err)
	e.pass("it", time.Minute)
	e.restart()
	e.must(e.store.Delete(e.user(), e.get("it")))
	if e.pass("it", 11*time.Minute); e.get("it") != nil || !strings.Contains(e.events[len(e.events)-1], "they go on") {
		t.Errorf("%q: %s", e.events, e.describe("it"))
	}
}

func TestRebalanceResultIsStillDeterminedAfterCruiseControlForgetsItsTask(t *testing.T) {
	for stopped, want := range map[bool]apiv1.RebalanceState{false: apiv1.RebalanceReady, true: apiv1.RebalanceNotReady} {
		e := newEnvWith(t, apiv1.EngineCruiseControl, newRebalance("it", approved, "true"))
		e.untilInFlight("it")
		if stopped {
			e.must(e.remote.Stop(t.Context()))
		}
		e.kafka.Step(25 * time.Hour)
		if e.settle("it").State() != want || len(e.balancer.Requests("dryrun=false")) != 1 {
			t.Errorf("requests %q: %s", e.balancer.Requests("POST"), e.describe("it"))
		}
	}
}

func TestFullCruiseControlRebalanceIsRefusedWhileABrokerIsCordoned(t *testing.T) {
	e := newEnvWith(t, apiv1.EngineCruiseControl, newRebalance("it"))
	e.drain(1)
	e.settle("it")
	e.wantCondition("it", apiv1.RebalanceNotReady, apiv1.ReasonInvalidResourceException, "broker 1 is cordoned")
}

func TestBrokerCordonedDuringACruiseControlRebalanceEndsUpWithoutReplicas(t *testing.T) {
	e := newEnvWith(t, apiv1.EngineCruiseControl, newRemoval("it", 0))
	e.kafka.Add(simulated.Broker{ID: 3})
	e.untilInFlight("it")
	if e.held(3) == 0 {
		t.Fatal("nothing moves to broker 3")
	}
	e.drain(3)
	if e.wantEmptied("it", 2); e.held(3) > 0 {
		t.Errorf("broker 3 has %d replicas", e.held(3))
	}
}

func TestBrokerRemovalWithCruiseControlAlsoMovesATopicCreatedMeanwhile(t *testing.T) {
	e := newEnvWith(t, apiv1.EngineCruiseControl, newRemoval("it", 0))
	e.untilInFlight("it")
	e.kafka.Create("late", [][]int32{{0}}, 1)
	e.wantEmptied("it", 2)
}

func TestRebalanceIsRefusedIfCruiseControlBelongsToAnotherKafka(t *testing.T) {
	e := newEnvWith(t, apiv1.EngineCruiseControl, newRemoval("it", 0))
	e.balancer.Host = "other-brokers-0.other-kafka-brokers.kafka.svc"
	e.settle("it")
	e.wantCondition("it", apiv1.RebalanceNotReady, apiv1.ReasonInvalidResourceException, "belongs to Kafka kafka/other")

	e.editKafka(func(k *apiv1.Kafka) {
		k.Annotations[apiv1.AnnotationCruiseControlURL] = "http://balancer.neighbour.svc:9090"
	})
	e.pass("it", time.Minute)
	e.wantCondition("it", apiv1.RebalancePendingProposal, "CruiseControlUnavailable", "not in neighbour")
}

func TestSpecGoalsArePassedToCruiseControl(t *testing.T) {
	e := newEnvWith(t, apiv1.EngineCruiseControl, newRebalance("it"))
	e.settle("it")
	e.edit("it", func(r *apiv1.KafkaRebalance) { r.Spec.Goals = []string{"RackAwareGoal", "DiskCapacityGoal"} })
	if r := e.settle("it"); hasWarning(r) || len(e.balancer.Requests("goals=RackAwareGoal,DiskCapacityGoal")) != 1 {
		t.Errorf("requests %q: %s", e.balancer.Requests("POST"), e.describe("it"))
	}
	e.wantCondition("it", apiv1.RebalanceProposalReady, "", "Cruise Control proposes")
}

func TestKafkaRebalanceCanBeStoppedWhenCruiseControlIsUnreachable(t *testing.T) {
	for says, fault := range map[string]stub.Fault{"may still be moving": {Down: true}, "restart it": {Hung: true}} {
		e := newEnvWith(t, apiv1.EngineCruiseControl, newRemoval("it", 0))
		e.untilInFlight("it")
		e.balancer.Fail(fault)
		e.annotate("it", apiv1.RebalanceStop)
		e.pass("it", 11*time.Minute)
		e.wantCondition("it", apiv1.RebalanceStopped, "", "")
		e.wantWarning("it", "CleanupIncomplete", says)
		e.wantUnlocked()
	}
}

func TestRebalanceIsNotReadyIfCruiseControlFinishesWithoutEmptyingTheDisk(t *testing.T) {
	r := newRebalance("disk", approved, "true")
	r.Spec.Mode, r.Spec.MoveReplicasOffVolumes = apiv1.ModeRemoveDisks, []apiv1.BrokerVolumes{{BrokerID: new(int64), VolumeIDs: []int64{1}}}
	e := newEnvWith(t, apiv1.EngineCruiseControl, r)
	dirs := []simulated.LogDir{{Path: otherDir, Total: 1e12}, {Path: fullDir, Total: 1e12}}
	e.kafka = simulated.New(e.clock, simulated.Options{Brokers: []simulated.Broker{{ID: 0, LogDirs: dirs}}})
	e.kafka.Create("orders", [][]int32{{0}, {0}}, 1e9)
	e.kafka.Cordon(0, otherDir)
	e.balancer.Kafka = e.kafka
	e.wantUnreached("disk", "GoalNotMet", fullDir+" of broker 0 still holds 1 replica")
}

// The operator has not received the answer with the moves, or no longer knows it.
func TestCruiseControlRebalanceIsVerifiedEvenIfTheOperatorMissesTheResponse(t *testing.T) {
	for name, fault := range map[string]stub.Fault{"after a restart": {}, "it calculates for long": {Slow: true}, "the answer is lost": {LostAnswer: true}} {
		t.Run(name, func(t *testing.T) {
			e := newEnvWith(t, apiv1.EngineCruiseControl, newRebalance("it"))
			e.settle("it")
			e.annotate("it", apiv1.RebalanceApprove)
			e.balancer.Fail(fault)
			e.untilInFlight("it")
			partitions, err := e.kafka.Partitions(t.Context())
			e.must(err)
			undone := partitions[slices.IndexFunc(partitions, func(p observed.Partition) bool { return len(p.Adding) > 0 })].ID
			_, err = e.kafka.CancelReassignments(t.Context(), []observed.TopicPartition{{Topic: "orders", Partition: undone}})
			e.must(err)
			if fault == (stub.Fault{}) {
				e.restart()
			}
			e.until("it", apiv1.RebalancePendingProposal)
			e.wantCondition("it", apiv1.RebalancePendingProposal, "GoalNotMet", fmt.Sprintf("1 partition (orders-%d)", undone))
		})
	}
}

func TestRebalanceCannotBeVerifiedIfCruiseControlDoesNotListItsMoves(t *testing.T) {
	e := newEnvWith(t, apiv1.EngineCruiseControl, newRebalance("it", approved, "true"))
	e.until("it", apiv1.RebalanceRebalancing)
	e.balancer.Fail(stub.Fault{LongList: true})
	e.wantUnreached("it", "GoalUnknown", "does not list the moves")
}

func TestCruiseControlCannotAddOrRemoveBrokersWhileAnUnrelatedBrokerIsCordoned(t *testing.T) {
	for mode, broker := range map[string]int64{apiv1.ModeRemoveBrokers: 0, apiv1.ModeAddBrokers: 2} {
		r := newRemoval("it", broker)
		r.Spec.Mode = mode
		e := newEnvWith(t, apiv1.EngineCruiseControl, r)
		e.drain(1)
		e.kafka.Cordon(1, "*")
		e.settle("it")
		if e.wantCondition("it", apiv1.RebalanceNotReady, apiv1.ReasonInvalidResourceException, "broker 1 is cordoned"); e.balancer.Executions() > 0 {
			t.Errorf("mode %s was executed", mode)
		}
	}
}

func TestCruiseControlRebalanceFailsIfBrokersAreCordonedWhileItRuns(t *testing.T) {
	r := newRemoval("it", 2)
	r.Spec.Mode = apiv1.ModeAddBrokers
	e := newEnvWith(t, apiv1.EngineCruiseControl, r)
	e.untilInFlight("it")
	e.drain(0)
	e.kafka.Cordon(0, "*")
	e.kafka.Cordon(1, "*")
	e.wantUnreached("it", "CruiseControlFailed", "broker 0 is cordoned")
}

func TestCruiseControlRebalanceFinishesWithAWarningIfATopicThrottleCannotBeRemoved(t *testing.T) {
	e := newEnvWith(t, apiv1.EngineCruiseControl, newRemoval("it", 0))
	e.fixedTopic = "audit"
	list := observed.ThrottledReplicas{Followers: []string{"0:1"}}
	for _, topic := range []string{"audit", "billing"} {
		e.kafka.Create(topic, [][]int32{{1}}, 1)
		_, err := e.kafka.AddThrottledReplicas(t.Context(), map[string]observed.ThrottledReplicas{topic: list})
		e.must(err)
	}
	e.pass("it", time.Minute)
	e.wantCondition("it", apiv1.RebalanceRebalancing, "", "a throttle cannot be restored: topic audit")
	e.wantEmptied("it", 1)
	if e.wantWarning("it", "CleanupIncomplete", "topic audit"); len(e.kafka.Throttled()) != 1 {
		t.Errorf("throttles %v", e.kafka.Throttled())
	}
}

func TestExistingThrottleSurvivesACruiseControlRebalance(t *testing.T) {
	e := newEnvWith(t, apiv1.EngineCruiseControl, newRemoval("it", 0))
	e.kafka.Create("audit", [][]int32{{1}}, 1)
	e.kafka.SetLists("audit", "0:1", "")
	rate := int64(500e6)
	e.must(e.kafka.SetThrottleRates(t.Context(), 1, observed.ThrottleRates{Leader: &rate}))
	standing := strings.Join(e.kafka.Throttled(), "; ")
	e.until("it", apiv1.RebalanceReady)
	if got := strings.Join(e.kafka.Throttled(), "; "); got != standing {
		t.Errorf("throttles %q, and before %q", got, standing)
	}
}

// Cruise Control counts nothing for minutes in all cases.
func TestCruiseControlRebalanceReportsWhyAReassignmentHasStalled(t *testing.T) {
	for says, cause := range map[string]func(*simulated.Cluster){
		"":                             func(*simulated.Cluster) {},
		"written faster":               func(c *simulated.Cluster) { c.Write("large", 0, 150e6) },
		"broker 2 does not report its": func(c *simulated.Cluster) { c.Kill(2) },
	} {
		e := newEnvWith(t, apiv1.EngineCruiseControl, newRemoval("it", 0))
		e.kafka.Delete("orders")
		e.kafka.Create("large", [][]int32{{0, 1}}, 100e9)
		measured := prometheus.NewRegistry()
		e.shared.Metrics = metrics.NewRebalance(measured)
		e.untilInFlight("it")
		cause(e.kafka)
		e.pass("it", 4*time.Minute)
		text, warned := message(e.get("it"), apiv1.ConditionWarning, "CopiesStalled")
		if warned != (says != "") || !strings.Contains(text, says) || warned && !strings.Contains(text, "large-0") {
			t.Errorf("want %q: %s", says, e.describe("it"))
		}
		families, err := measured.Gather()
		e.must(err)
		stalled := -1.0
		for _, family := range families {
			if family.GetName() == "sluice_rebalance_stalled_copies" {
				stalled = family.GetMetric()[0].GetGauge().GetValue()
			}
		}
		if stalled != float64(min(1, len(says))) {
			t.Errorf("%q: the metric is %v", says, stalled)
		}
	}
}

func TestCruiseControlRebalanceWarnsWhenProducersWriteFasterThanReplicasAreCopied(t *testing.T) {
	e := newEnvWith(t, apiv1.EngineCruiseControl, newRemoval("it", 0))
	e.kafka.Delete("orders")
	e.kafka.Create("large", [][]int32{{0, 1}}, 100e9)
	e.untilInFlight("it")
	for range 3 {
		e.kafka.Write("large", 0, 400e6)
		e.pass("it", 30*time.Second)
		e.kafka.Write("large", 0, 0)
		e.pass("it", time.Minute)
	}
	e.wantWarning("it", "CopiesStalled", "large-0")
}
