package rebalance

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// wantUnreached expects NotReady, and that nothing claims a success.
func (e *env) wantUnreached(name, reason string, says ...string) {
	e.t.Helper()
	r := e.settle(name)
	for _, text := range says {
		e.wantCondition(name, apiv1.RebalanceNotReady, reason, text)
	}
	finished := slices.ContainsFunc(e.events, func(event string) bool { return strings.HasPrefix(event, "RebalanceFinished") })
	if finished || r.Status.Progress.Moved == "100%" || e.configMap(name).Data["completedByteMovementPercentage"] == "100" || len(r.Finalizers) > 0 {
		e.t.Errorf("ConfigMap %v: %s", e.configMap(name).Data, e.describe(name))
	}
}

func (e *env) wantWarning(name, reason, says string) {
	e.t.Helper()
	if text, there := message(e.get(name), apiv1.ConditionWarning, reason); !there || !strings.Contains(text, says) {
		e.t.Fatalf("want the warning %s with %q: %s", reason, says, e.describe(name))
	}
}

func TestBrokerRemovalFailsWithTheCauseWhenOtherBrokersAreFullOrCordoned(t *testing.T) {
	for cause, prepare := range map[string]func(*simulated.Cluster){
		"too full": func(c *simulated.Cluster) {
			c.Add(simulated.Broker{ID: 3, LogDirs: []simulated.LogDir{{Path: "/d", Total: 60e9}}})
			c.Kill(2)
			c.Unregister(2)
		},
		"broker 1, which is cordoned": func(c *simulated.Cluster) { c.Cordon(1, "*") },
	} {
		t.Run(cause, func(t *testing.T) {
			e := newEnv(t, newRemoval("it", 0))
			prepare(e.kafka)
			e.settle("it")
			e.restart()
			e.writes = nil
			e.wantUnreached("it", "GoalNotMet", fmt.Sprintf("broker 0 still holds %d replicas", e.held(0)), cause, "strimzi.io/rebalance=refresh")
			if e.wantWarning("it", "ProposalIncomplete", cause); len(e.writes) > 0 {
				t.Errorf("writes after its end: %v", e.writes)
			}
		})
	}
}

func restIsPlannedAgain(t *testing.T, engine string) {
	r := newRemoval("it", 0)
	delete(r.Annotations, approved)
	e := newEnvWith(t, engine, r)
	e.settle("it")
	e.annotate("it", apiv1.RebalanceApprove)
	e.untilInFlight("it")
	e.kafka.Create("late", [][]int32{{0}}, 1e9)
	e.settle("it")
	if e.wantCondition("it", apiv1.RebalanceProposalReady, "", "has not reached the goal"); e.held(0) != 1 {
		t.Fatalf("broker 0 has %d replicas before the second approval", e.held(0))
	}
	e.annotate("it", apiv1.RebalanceApprove)
	e.wantEmptied("it", byEngine(engine, 0, 2))
}

// Kafka creates a replica on the broker during each run.
func newProposalsAreLimited(t *testing.T, engine string) {
	e := newEnvWith(t, engine, newRemoval("it", 0))
	for n := range 4 {
		e.until("it", apiv1.RebalanceRebalancing)
		e.untilInFlight("it")
		e.kafka.Create(fmt.Sprint("late-", n), [][]int32{{0}}, 5e9)
		e.until("it", map[bool]apiv1.RebalanceState{true: apiv1.RebalancePendingProposal, false: apiv1.RebalanceNotReady}[n < 3])
	}
	e.wantUnreached("it", "GoalNotMet", "after 4 proposals", "broker 0 still holds 1 replica (late-3-0)")
	e.annotate("it", apiv1.RebalanceRefresh)
	e.wantEmptied("it", byEngine(engine, 0, 5))
}

func hiddenTopicIsNotOverlooked(t *testing.T, engine string) {
	e := newEnvWith(t, engine, newRemoval("it", 0))
	e.kafka.Create("secret", [][]int32{{0}}, 1)
	e.kafka.Hide("secret", true)
	e.wantUnreached("it", "GoalNotMet", "secret-0", "DESCRIBE")

	e.edit("it", func(r *apiv1.KafkaRebalance) { r.Spec.Mode, r.Spec.Brokers = apiv1.ModeFull, nil })
	e.settle("it")
	e.restart()
	e.settle("it")
	e.wantCondition("it", apiv1.RebalanceReady, "", "")
	e.wantWarning("it", "ResultIncomplete", "secret")
}

// hideLogsOnceEmpty makes the brokers stop to list their logs when no partition names broker 0 any more.
func (e *env) hideLogsOnceEmpty(name string) {
	e.t.Helper()
	for range 1000 {
		if e.held(0) == 0 {
			e.kafka.Fail(func(c simulated.Call) (f simulated.Fault) {
				if c.Name == "Replicas" {
					f.Err = errors.New("no answer")
				}
				return f
			})
			return
		}
		_, err := e.reconcile(name)
		e.must(err)
	}
	e.t.Fatalf("broker 0 is not emptied: %s", e.describe(name))
}

func resultThatIsNotKnown(t *testing.T, engine string) {
	e := newEnvWith(t, engine, newRemoval("it", 0))
	e.hideLogsOnceEmpty("it")
	e.wantUnreached("it", "GoalUnknown", "broker 0 does not say which logs it has")
}

func brokerThatShowsItsLogsLate(t *testing.T, engine string) {
	e := newEnvWith(t, engine, newRemoval("it", 0))
	e.hideLogsOnceEmpty("it")
	e.pass("it", 40*time.Second)
	if e.wantCondition("it", apiv1.RebalanceRebalancing, "", "waiting for Kafka to show the result"); e.get("it").Status.Progress.Moved == "100%" {
		t.Errorf("it is complete too early: %s", e.describe("it"))
	}
	e.kafka.Fail(nil)
	e.wantEmptied("it", byEngine(engine, 0, 1))
}

func brokerToFillHasNotStarted(t *testing.T, engine string) {
	r := newRemoval("it", 3)
	r.Spec.Mode = apiv1.ModeAddBrokers
	e := newEnvWith(t, engine, r)
	e.settle("it")
	e.wantCondition("it", apiv1.RebalanceNotReady, "", byEngine(engine, "broker 3 is not registered; start it", "does not exist"))
	e.kafka.Add(simulated.Broker{ID: 3})
	e.annotate("it", apiv1.RebalanceRefresh)
	if e.settle("it").State() != apiv1.RebalanceReady || e.held(3) < 10 {
		t.Errorf("broker 3 has %d replicas: %s", e.held(3), e.describe("it"))
	}
}

// Before Kafka 4.3 only the published facts say that a broker is being removed.
func brokerIsRemovedAfterTheProposal(t *testing.T, engine string) {
	e := newEnvWith(t, engine, newRebalance("even"))
	e.settle("even")
	e.drain(2)
	e.annotate("even", apiv1.RebalanceApprove)
	if e.settle("even"); e.held(2) > 0 {
		t.Errorf("broker 2 got %d replicas: %s", e.held(2), e.describe("even"))
	}
	if engine == apiv1.EngineBuiltin { // Cruise Control plans again when it starts
		e.wantUnreached("even", "GoalNotMet", "the plan does not show")
	}
}

func TestFinishedKafkaRebalanceEditedToAnInvalidModeDropsItsOldProgress(t *testing.T) {
	e := newEnv(t, newRebalance("it", approved, "true"))
	e.settle("it")
	e.events = nil
	e.edit("it", func(r *apiv1.KafkaRebalance) { r.Spec.Mode = "fill" })
	e.wantUnreached("it", apiv1.ReasonInvalidResourceException, "spec.mode")
}

func TestKafkaRebalanceKeepsTheWarningsOfItsProposalUntilARefresh(t *testing.T) {
	r := newRemoval("it", 2)
	delete(r.Annotations, approved)
	e := newEnv(t, r)
	e.kafka = simulated.New(e.clock, simulated.Options{Brokers: []simulated.Broker{{ID: 0, Rack: "a"}, {ID: 1, Rack: "a"}, {ID: 2, Rack: "b"}}})
	e.kafka.Create("orders", [][]int32{{0, 2}, {1, 2}}, 1e9)
	e.kafka.Create("everywhere", [][]int32{{0, 1, 2}}, 1e9)
	for _, state := range []apiv1.RebalanceState{apiv1.RebalanceProposalReady, apiv1.RebalanceRebalancing} {
		e.until("it", state)
		e.restart()
		_, err := e.reconcile("it")
		e.must(err)
		e.wantWarning("it", "ProposalIncomplete", "everywhere-0")
		e.wantWarning("it", "ProposalHasDrawbacks", "rack")
		e.annotate("it", apiv1.RebalanceApprove)
	}
	e.kafka.Delete("everywhere")
	e.until("it", apiv1.RebalanceReady)
	e.wantWarning("it", "ProposalHasDrawbacks", "rack")
	e.annotate("it", apiv1.RebalanceRefresh)
	if r := e.settle("it"); hasWarning(r) {
		t.Errorf("the next proposal has old warnings: %s", e.describe("it"))
	}
}

func TestLongKafkaRebalanceMessagesFitIntoAKubernetesEvent(t *testing.T) {
	e := newEnv(t, newRemoval("it", 0, 1, 2))
	e.kafka.Create(strings.Repeat("a", 249), [][]int32{{0, 1, 2}}, 1)
	text, _ := message(e.settle("it"), apiv1.ConditionNotReady, "")
	if _, note, _ := strings.Cut(e.events[len(e.events)-1], ": "); len(text) <= 1024 || len(note) > 1024 {
		t.Errorf("%d bytes in the condition, and %d in the Event", len(text), len(note))
	}
}

func TestKafkaRebalanceFailsAndReleasesTheLockIfKafkaDeniesReassignments(t *testing.T) {
	e := newEnv(t, newRemoval("it", 0))
	e.kafka.Fail(func(c simulated.Call) (f simulated.Fault) {
		if c.Name == "Reassign" {
			f.Err = observed.ErrAuthorization
		}
		return f
	})
	// It is an error that is retried until Kafka has repeated it for some seconds.
	for began := e.clock.Now(); e.get("it").State() != apiv1.RebalanceNotReady && e.clock.Since(began) < 2*time.Minute; {
		if _, err := e.reconcile("it"); err != nil {
			if !errors.Is(err, observed.ErrAuthorization) {
				t.Fatal(err)
			}
			e.kafka.Step(time.Second)
		}
	}
	e.wantUnreached("it", "ExecutionFailed", observed.ErrAuthorization.Error())
	e.wantUnlocked()
}

func TestLeftoverThrottlesAreReportedInAWarning(t *testing.T) {
	e := newEnv(t, newRemoval("it", 0))
	e.kafka.Create("audit", [][]int32{{1, 2}}, 1)
	e.kafka.SetLists("audit", "0:1", "0:2")
	e.until("it", apiv1.RebalanceReady)
	e.wantWarning("it", "ProposalHasDrawbacks", "throttled replicas of topic audit")
}
