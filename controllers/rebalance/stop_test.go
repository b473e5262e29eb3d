package rebalance

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/strimziscaling"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func (e *env) pauseKafka(value string) {
	e.editKafka(func(k *apiv1.Kafka) { k.Annotations[apiv1.AnnotationPauseReconciliation] = value })
}

// wantUnlocked expects that something else may move replicas.
func (e *env) wantUnlocked() {
	e.t.Helper()
	if holder, free := e.shared.Locks.Acquire(simulated.ClusterID, "another"); !free {
		e.t.Fatalf("%s still has the lock", holder)
	}
	e.shared.Locks.Release(simulated.ClusterID, "another")
}

func TestFinishedKafkaRebalanceDoesNotRerunWhenItsKafkaIsUnpausedOrRecreated(t *testing.T) {
	ends := map[apiv1.RebalanceState]func(*env){
		apiv1.RebalanceReady: func(e *env) {
			e.settle("it")
			e.kafka.Create("since", [][]int32{{0}}, 1e9)
		},
		apiv1.RebalanceStopped: func(e *env) {
			e.untilInFlight("it")
			e.annotate("it", apiv1.RebalanceStop)
			e.settle("it")
		},
		apiv1.RebalanceNotReady: func(e *env) {
			e.kafka.Cordon(1, "*")
			e.settle("it")
			e.kafka.Cordon(1)
		},
	}
	gaps := map[string]func(e *env, begins bool){
		"the Kafka is deleted": func(e *env, begins bool) {
			if begins {
				e.must(e.store.Delete(e.user(), newKafka()))
			} else {
				e.must(e.store.Create(e.user(), e.newKafka()))
			}
		},
		"the Kafka is taken back": func(e *env, begins bool) {
			e.editKafka(func(k *apiv1.Kafka) { k.Annotations[apiv1.AnnotationSluiceManaged] = strconv.FormatBool(!begins) })
		},
		"it is paused": func(e *env, begins bool) {
			e.edit("it", func(r *apiv1.KafkaRebalance) {
				r.Annotations[apiv1.AnnotationPauseReconciliation] = strconv.FormatBool(begins)
			})
		},
	}
	for state, end := range ends {
		t.Run(string(state), func(t *testing.T) {
			e := newEnv(t, newRemoval("it", 0))
			end(e)
			writes := e.kafka.Writes()
			for name, gap := range gaps {
				gap(e, true)
				e.settle("it")
				gap(e, false)
				if e.settle("it").State() != state || e.kafka.Writes() > writes {
					t.Fatalf("%s, and %d writes to Kafka follow: %s", name, e.kafka.Writes()-writes, e.describe("it"))
				}
			}
		})
	}
}

func TestRebalanceStaysStoppedWhenTheUserEditsAndThenStopsIt(t *testing.T) {
	e := newEnv(t, newRemoval("it", 2))
	e.settle("it")
	e.edit("it", func(r *apiv1.KafkaRebalance) { r.Spec.Brokers = []int64{0} })
	e.until("it", apiv1.RebalancePendingProposal)
	e.annotate("it", apiv1.RebalanceStop)
	e.settle("it")
	if e.settle("it").State() != apiv1.RebalanceStopped || e.held(0) != 30 {
		t.Errorf("broker 0 has %d replicas: %s", e.held(0), e.describe("it"))
	}
}

func TestStoppedKafkaRebalanceIsNotReplannedIfItsProposalIsMissing(t *testing.T) {
	e := newEnv(t, newRemoval("it", 0))
	e.untilInFlight("it")
	e.restart()
	e.must(e.store.Delete(e.user(), e.configMap("it-plan-0")))
	e.annotate("it", apiv1.RebalanceStop)
	e.settle("it")
	e.wantCondition("it", apiv1.RebalanceStopped, "", "could not be stopped")
	e.wantWarning("it", "CleanupIncomplete", "there is no ConfigMap")
}

// Strimzi leaves no session ID in a resource that is Ready.
func TestRebalanceFinishedByStrimziRunsAgainOnlyAfterAnEdit(t *testing.T) {
	r := newRemoval("it", 1)
	r.Status = apiv1.KafkaRebalanceStatus{ObservedGeneration: 1, Conditions: []apiv1.Condition{{Type: "Ready", Status: "True"}}}
	e := newEnv(t, r)
	if e.settle("it"); e.kafka.Writes() > 0 {
		t.Fatalf("it has run again: %s", e.describe("it"))
	}
	e.edit("it", func(r *apiv1.KafkaRebalance) { r.Spec.Brokers = []int64{0} })
	e.wantEmptied("it", 0)
}

func pausedKafkaStartsNothing(t *testing.T, engine string) {
	r := newRemoval("it", 0)
	delete(r.Annotations, approved)
	e := newEnvWith(t, engine, r)
	e.pauseKafka("True")
	e.settle("it")
	e.annotate("it", apiv1.RebalanceApprove)
	if e.settle("it").State() != apiv1.RebalanceProposalReady || e.kafka.Writes() > 0 {
		t.Fatalf("%d writes to Kafka: %s", e.kafka.Writes(), e.describe("it"))
	}
	e.wantWarning("it", "ClusterPaused", apiv1.AnnotationPauseReconciliation)
	e.pauseKafka("false")
	if e.wantEmptied("it", byEngine(engine, 0, 1)); len(e.get("it").Status.Conditions) != 1 {
		t.Errorf("the warning stays: %s", e.describe("it"))
	}
}

func pausedKafkaInterruptsARun(t *testing.T, engine string) {
	r := newRemoval("it", 0)
	delete(r.Annotations, approved)
	e := newEnvWith(t, engine, r)
	before := e.presetThrottles()
	e.settle("it")
	e.annotate("it", apiv1.RebalanceApprove)
	e.untilInFlight("it")
	e.pauseKafka("true")
	e.settle("it")
	e.wantCondition("it", apiv1.RebalanceRebalancing, "ClusterPaused", apiv1.AnnotationPauseReconciliation)
	e.wantUnlocked()
	if held, inFlight := e.replicas(0); held == 0 || inFlight > 0 || !slices.Equal(e.kafka.Throttled(), before) {
		t.Fatalf("%d replicas on broker 0, %d in flight, throttles %v", held, inFlight, e.kafka.Throttled())
	}
	e.restart()
	e.writes = nil
	if e.settle("it"); len(e.writes) > 0 {
		t.Errorf("writes during the pause: %v", e.writes)
	}
	e.pauseKafka("false")
	if e.wantEmptied("it", byEngine(engine, 0, 2)); !slices.Equal(e.kafka.Throttled(), before) || len(e.configMaps()) != 2 {
		t.Errorf("throttles %v, ConfigMaps %v", e.kafka.Throttled(), e.configMaps())
	}
}

func stopEndsWithoutKafka(t *testing.T, engine string) {
	for action, want := range map[string]apiv1.RebalanceState{apiv1.RebalanceStop: apiv1.RebalanceStopped, apiv1.RebalanceRefresh: apiv1.RebalancePendingProposal} {
		e := newEnvWith(t, engine, newRemoval("it", 0))
		e.untilInFlight("it")
		e.kafka.Fail(func(simulated.Call) simulated.Fault { return simulated.Fault{Err: errors.New("unreachable")} })
		e.annotate("it", action)
		e.pass("it", time.Minute)
		e.wantCondition("it", apiv1.RebalanceRebalancing, "", "stopping, because")
		began := e.clock.Now()
		if e.until("it", want); e.clock.Since(began) > moves.UnansweredStopTimeout {
			t.Errorf("%s takes %s", action, e.clock.Since(began))
		}
		e.wantWarning("it", "CleanupIncomplete", "unreachable")
		e.wantUnlocked()
	}
}

// Kafka cancels no reassignment of a partition that has no replica in sync.
func stopEndsBesideAnOfflinePartition(t *testing.T, engine string) {
	for name, end := range map[string]func(*env){
		"refresh":  func(e *env) { e.annotate("it", apiv1.RebalanceRefresh) },
		"deletion": func(e *env) { e.must(e.store.Delete(e.user(), e.get("it"))) },
	} {
		e := newEnvWith(t, engine, newRemoval("it", 0))
		e.kafka.Delete("orders")
		e.kafka.Create("single", [][]int32{{0}}, 100e9)
		e.untilInFlight("it")
		e.kafka.Kill(0)
		e.kafka.Step(time.Minute)
		end(e)
		e.pass("it", 12*time.Minute)
		if r := e.get("it"); r != nil && r.State() == apiv1.RebalanceRebalancing || !strings.Contains(strings.Join(e.events, "\n"), "single-0") {
			t.Errorf("%s: Events %q: %s", name, e.events, e.describe("it"))
		}
		e.wantUnlocked()
	}
}

// untilState reconciles until the ConfigMap has a state.
func (e *strimziEnv) untilState(state string) {
	e.t.Helper()
	for range 1000 {
		if _ = e.reconcile(); strings.HasPrefix(e.message(), state+": ") {
			return
		}
		e.kafka.Step(time.Second)
	}
	e.t.Fatalf("want the state %s, got %s", state, e.message())
}

func TestSluiceReleasesTheClusterLockWhenStoppingAScaleDownTimesOut(t *testing.T) {
	e := newEvenEnv(t)
	e.resize(3)
	e.untilState(strimziscaling.StateOf(apiv1.ModeRemoveBrokers))
	e.must(e.reconcile())
	e.kafka.Fail(func(simulated.Call) simulated.Fault { return simulated.Fault{Err: kafka.ErrUnreachable} })
	e.set(apiv1.AnnotationSluiceRebalance, "")
	for began := e.clock.Now(); e.clock.Since(began) <= moves.UnansweredStopTimeout; e.kafka.Step(time.Minute) {
		_ = e.reconcile()
		if _, free := e.shared.Locks.Acquire(simulated.ClusterID, "another"); free {
			t.Fatalf("it gives up after %s", e.clock.Since(began))
		}
	}
	e.untilState(strimziscaling.Idle)
	if holder, free := e.shared.Locks.Acquire(simulated.ClusterID, "another"); !free {
		t.Errorf("%s has the lock", holder)
	}
	if !strings.Contains(strings.Join(e.events, "\n"), string(driver.ReasonRebalanceAbandoned)) {
		t.Errorf("no Event names what is left behind: %q", e.events)
	}
}
