package rebalance

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func TestKafkaRebalanceLifecycleIsTheSameWithTheBuiltinEngineAndCruiseControl(t *testing.T) {
	for name, scenario := range map[string]func(*testing.T, string){
		"a proposal is shown, approved and carried out": proposalIsShownApprovedAndCarriedOut,
		"progress is written rarely":                    progressIsWrittenRarely,
		"the operator dies at every write":              operatorDiesAtEveryWrite,
		"an early approval never counts":                earlyApprovalNeverCounts,
		"a restart goes on with what was approved":      restartGoesOnWithWhatWasApproved,
		"actions while it moves":                        actionsWhileItMoves,
		"a rejected action is reported":                 rejectedActionIsSaidWhileItMoves,
		"a new throttle applies":                        throttleAppliesAtOnce,
		"a deletion stops it":                           deletionStopsIt,
		"foreign ConfigMaps are left alone":             foreignConfigMapsAreLeftAlone,
		"one rebalance at a time":                       oneMoverAtATime,
		"taken back while Kafka does not answer":        takenBackWhileKafkaDoesNotAnswer,
		"no metrics while the Kafka is gone":            nothingIsMeasuredWhileTheKafkaIsGone,
		"a deleted one keeps nobody waiting":            deletedMoverKeepsNobodyWaiting,
		"Strimzi's clusters are left alone":             standsBackFromStrimzi,
		"it goes on once the Kafka is there":            goesOnOnceTheKafkaIsThere,
		"brokers are emptied and filled":                brokersAreEmptiedAndFilled,
		"cordoned brokers get nothing":                  cordonedBrokersGetNothing,
		"other reassignments are not cancelled":         otherReassignmentsAreNotCancelled,
		"earlier throttles are restored":                earlierThrottlesAreRestored,
		"the rest is planned again":                     restIsPlannedAgain,
		"new proposals are limited":                     newProposalsAreLimited,
		"a hidden topic is not overlooked":              hiddenTopicIsNotOverlooked,
		"a result that is not known":                    resultThatIsNotKnown,
		"a broker that shows its logs late":             brokerThatShowsItsLogsLate,
		"a broker to fill has not started":              brokerToFillHasNotStarted,
		"a broker is removed after the proposal":        brokerIsRemovedAfterTheProposal,
		"a paused Kafka starts nothing":                 pausedKafkaStartsNothing,
		"a paused Kafka interrupts a run":               pausedKafkaInterruptsARun,
		"a stop ends without Kafka":                     stopEndsWithoutKafka,
		"a stop ends beside an offline partition":       stopEndsBesideAnOfflinePartition,
		"a run keeps its engine":                        runKeepsItsEngine,
		"another engine needs another approval":         anotherEngineNeedsAnotherApproval,
	} {
		for _, engine := range []string{apiv1.EngineBuiltin, apiv1.EngineCruiseControl} {
			t.Run(name+"/"+engine, func(t *testing.T) { scenario(t, engine) })
		}
	}
}

func proposalIsShownApprovedAndCarriedOut(t *testing.T, engine string) {
	e := newEnvWith(t, engine, newRebalance("even"))
	r := e.settle("even")
	text, _ := message(r, "ProposalReady", "")
	if r.State() != apiv1.RebalanceProposalReady || !strings.Contains(text, "kubectl annotate kafkarebalance even -n kafka strimzi.io/rebalance=approve") {
		t.Fatalf("not proposed: %s", e.describe("even"))
	}
	if len(r.Finalizers) > 0 || e.kafka.Writes() > 0 {
		t.Errorf("finalizers %v and %d writes to Kafka before the approval", r.Finalizers, e.kafka.Writes())
	}
	var result struct {
		DataToMoveMB             int64
		AfterBeforeLoadConfigMap string
		Proposal                 []string
	}
	e.must(json.Unmarshal(r.Status.OptimizationResult.Raw, &result))
	if result.DataToMoveMB < 50_000 || result.AfterBeforeLoadConfigMap != "even" || recordedEngine(r) != engine ||
		engine == apiv1.EngineBuiltin && !strings.Contains(strings.Join(result.Proposal, "\n"), "BROKER") {
		t.Errorf("result %+v", result)
	}
	var load map[string]map[string]map[string]float64
	e.must(json.Unmarshal([]byte(e.configMap("even").Data["brokerLoad.json"]), &load))
	if replicas := load["2"]["replicas"]; replicas["before"] != 0 || replicas["after"] < 10 || replicas["diff"] != replicas["after"] {
		t.Errorf("broker 2: %v", load["2"])
	}

	e.annotate("even", apiv1.RebalanceApprove)
	e.until("even", apiv1.RebalanceRebalancing)
	// Cruise Control counts only complete replicas.
	for range byEngine(engine, 30, 45) {
		_, err := e.reconcile("even")
		e.must(err)
	}
	r = e.get("even")
	if _, waits := r.Annotations[apiv1.AnnotationRebalance]; waits || !slices.Contains(r.Finalizers, apiv1.FinalizerRebalance) {
		t.Errorf("annotations %v, finalizers %v while it moves", r.Annotations, r.Finalizers)
	}
	if p := r.Status.Progress; p.Moved == "0%" || p.Rate == "" || p.TimeLeft == "" || p.RebalanceProgressConfigMap != "even" {
		t.Errorf("progress %+v", p)
	}
	if data := e.configMap("even").Data; data["completedByteMovementPercentage"] == "0" || data["estimatedTimeToCompletionInMinutes"] == "" ||
		!strings.Contains(data["executorState.json"], "IN_PROGRESS") || data["brokerLoad.json"] == "" {
		t.Errorf("ConfigMap %v", data)
	}

	r = e.settle("even")
	if held, inFlight := e.replicas(2); r.State() != apiv1.RebalanceReady || len(r.Finalizers) > 0 || held < 10 || inFlight > 0 {
		t.Errorf("%d replicas on broker 2, %d in flight: %s", held, inFlight, e.describe("even"))
	}
	if left := e.kafka.Throttled(); len(left) > 0 {
		t.Errorf("throttles are left: %v", left)
	}
	if got := e.reasons(); got != "ProposalReady RebalanceStarted RebalanceFinished" {
		t.Errorf("events %s", got)
	}

	e.writes = nil
	before := e.kafka.Writes()
	e.settle("even")
	if len(e.writes) > 0 || e.kafka.Writes() > before {
		t.Errorf("writes once it is done: %v", e.writes)
	}
}

func progressIsWrittenRarely(t *testing.T, engine string) {
	e := newEnvWith(t, engine, newRebalance("even", approved, "true"))
	e.until("even", apiv1.RebalanceRebalancing)
	began := e.clock.Now()
	e.writes = nil
	e.settle("even")
	took := e.clock.Since(began)
	if bound := 4 + 2*int(took/driver.ProgressInterval); took < time.Minute || len(e.writes) > bound {
		t.Errorf("%d writes in %s, want %d at most", len(e.writes), took, bound)
	}
}

// Whatever write the operator dies at, another one brings the rebalance to its end.
func operatorDiesAtEveryWrite(t *testing.T, engine string) {
	for n := 1; ; n++ {
		r := newRebalance("even", approved, "true")
		r.Spec.ReplicationThrottle = simulated.DefaultBandwidth // few writes, as it takes little time
		e := newEnvWith(t, engine, r)
		died, writes := false, 0
		e.beforeWrite = func(string) error {
			if writes++; writes == n {
				died = true
				return errors.New("the operator dies")
			}
			return nil
		}
		for range 1000 {
			result, err := e.reconcile("even")
			if err != nil {
				e.restart()
			} else if result.RequeueAfter == 0 {
				break
			}
		}
		r = e.get("even")
		if held, inFlight := e.replicas(2); r.State() != apiv1.RebalanceReady || len(r.Finalizers) > 0 || held < 10 || inFlight > 0 || len(e.kafka.Throttled()) > 0 {
			t.Fatalf("it dies at write %d: %d replicas on broker 2, %d in flight, throttled %v: %s", n, held, inFlight, e.kafka.Throttled(), e.describe("even"))
		}
		if e.balancer.Executions() > 1 {
			t.Fatalf("it dies at write %d, and Cruise Control starts again", n)
		}
		if !died {
			return
		}
	}
}

// An approval that comes before the proposal approves nothing, whatever write the operator
// dies at.
func earlyApprovalNeverCounts(t *testing.T, engine string) {
	for n := 1; ; n++ {
		e := newEnvWith(t, engine, newRebalance("even", apiv1.AnnotationRebalance, apiv1.RebalanceApprove))
		writes := 0
		e.beforeWrite = func(string) error {
			if writes++; writes == n {
				return errors.New("the operator dies")
			}
			return nil
		}
		for range 20 {
			if _, err := e.reconcile("even"); err != nil {
				e.restart()
			}
		}
		r := e.get("even")
		if _, there := r.Annotations[apiv1.AnnotationRebalance]; there || r.State() != apiv1.RebalanceProposalReady || e.kafka.Writes() > 0 {
			t.Errorf("it dies at write %d, and %d writes to Kafka follow: %s", n, e.kafka.Writes(), e.describe("even"))
		}
		if writes < n {
			return
		}
	}
}

func restartGoesOnWithWhatWasApproved(t *testing.T, engine string) {
	e := newEnvWith(t, engine, newRebalance("even", approved, "true"))
	e.until("even", apiv1.RebalanceRebalancing)
	session := e.get("even").Status.SessionID
	for range 20 {
		_, err := e.reconcile("even")
		e.must(err)
		e.restart()
	}
	if r := e.settle("even"); r.State() != apiv1.RebalanceReady || r.Status.SessionID != session || e.balancer.Executions() > 1 {
		t.Errorf("session %s became %s: %s", session, r.Status.SessionID, e.describe("even"))
	}
}

func actionsWhileItMoves(t *testing.T, engine string) {
	tests := map[string]struct {
		do     func(*env)
		want   apiv1.RebalanceState
		events string
	}{
		"stop": {func(e *env) { e.annotate("even", apiv1.RebalanceStop) }, apiv1.RebalanceStopped, "RebalanceStopped"},
		"pause": {func(e *env) {
			e.edit("even", func(r *apiv1.KafkaRebalance) { r.Annotations[apiv1.AnnotationPauseReconciliation] = "true" })
		}, apiv1.RebalancePaused, "RebalanceStopped"},
		"refresh": {func(e *env) { e.annotate("even", apiv1.RebalanceRefresh) }, apiv1.RebalanceProposalReady, "ProposalOutOfDate ProposalReady"},
		"other mode": {func(e *env) {
			e.edit("even", func(r *apiv1.KafkaRebalance) { r.Spec.Mode, r.Spec.Brokers = apiv1.ModeAddBrokers, []int64{2} })
		}, apiv1.RebalanceProposalReady, "ProposalOutOfDate ProposalReady"},
		"invalid mode": {func(e *env) {
			e.edit("even", func(r *apiv1.KafkaRebalance) { r.Spec.Mode = "fill" })
		}, apiv1.RebalanceNotReady, "ProposalOutOfDate InvalidResource"},
		"throttle": {func(e *env) {
			e.edit("even", func(r *apiv1.KafkaRebalance) { r.Spec.ReplicationThrottle = 400_000_000 })
		}, apiv1.RebalanceReady, "RebalanceFinished"},
		"the cluster is taken back from Sluice": {func(e *env) {
			e.editKafka(func(k *apiv1.Kafka) { delete(k.Annotations, apiv1.AnnotationSluiceManaged) })
		}, apiv1.RebalanceNotReady, "RebalanceStopped"},
		"the Kafka is made again": {func(e *env) {
			e.must(e.store.Delete(e.user(), newKafka()))
			_, err := e.reconcile("even")
			e.must(err)
			e.must(e.store.Create(e.user(), e.newKafka()))
		}, apiv1.RebalanceReady, "RebalanceFinished"},
		"the status of the Kafka is lost for a while": {func(e *env) {
			e.editKafka(func(k *apiv1.Kafka) { k.Status.ClusterID = "" })
			_, _ = e.reconcile("even")
			e.editKafka(func(k *apiv1.Kafka) { k.Status.ClusterID = simulated.ClusterID })
		}, apiv1.RebalanceReady, "RebalanceFinished"},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			e := newEnvWith(t, engine, newRebalance("even"))
			e.settle("even")
			e.annotate("even", apiv1.RebalanceApprove)
			e.until("even", apiv1.RebalanceRebalancing)
			for range 5 {
				_, err := e.reconcile("even")
				e.must(err)
			}
			if _, inFlight := e.replicas(2); inFlight == 0 {
				t.Fatal("nothing is in flight")
			}
			e.reasons()
			tc.do(e)
			r := e.settle("even")
			if _, inFlight := e.replicas(2); inFlight > 0 || len(e.kafka.Throttled()) > 0 {
				t.Errorf("%d in flight, throttled: %v", inFlight, e.kafka.Throttled())
			}
			if _, there := r.Annotations[apiv1.AnnotationRebalance]; there || r.State() != tc.want || len(r.Finalizers) > 0 || r.Status.ObservedGeneration != r.Generation {
				t.Errorf("want %s: %s", tc.want, e.describe("even"))
			}
			if got := e.reasons(); got != tc.events {
				t.Errorf("events %s, want %s", got, tc.events)
			}
		})
	}
}

func rejectedActionIsSaidWhileItMoves(t *testing.T, engine string) {
	e := newEnvWith(t, engine, newRebalance("even", approved, "true"))
	e.until("even", apiv1.RebalanceRebalancing)
	e.annotate("even", "halt")
	_, err := e.reconcile("even")
	e.must(err)
	if text, _ := message(e.get("even"), apiv1.ConditionWarning, "InvalidAnnotation"); !strings.Contains(text, `"halt"`) {
		t.Errorf("no warning: %s", e.describe("even"))
	}
}

// The throttle of a run is the one that the resource has now.
func throttleAppliesAtOnce(t *testing.T, engine string) {
	r := newRebalance("even", approved, "true")
	r.Spec.ReplicationThrottle = 20_000_000
	e := newEnvWith(t, engine, r)
	e.until("even", apiv1.RebalanceRebalancing)
	for _, want := range []int64{20_000_000, 35_000_000} {
		e.edit("even", func(r *apiv1.KafkaRebalance) { r.Spec.ReplicationThrottle = want })
		for range byEngine(engine, 3, 5) { // Cruise Control has to stop and start again
			_, err := e.reconcile("even")
			e.must(err)
		}
		rates, err := e.kafka.ThrottleRates(t.Context(), 2)
		e.must(err)
		if rates.Follower == nil || *rates.Follower != want {
			t.Errorf("broker 2 copies at %v, want %d", rates.Follower, want)
		}
	}
}

func deletionStopsIt(t *testing.T, engine string) {
	tests := map[string]struct {
		meanwhile func(*env)
		patience  time.Duration
		// left reports that nobody could tidy up.
		left   bool
		events string
	}{
		"Kafka answers":         {func(*env) {}, time.Minute, false, "RebalanceStopped"},
		"the operator restarts": {func(e *env) { e.restart() }, time.Minute, false, "RebalanceStopped"},
		"Kafka fails to answer once, and there was no reconciliation for long": {func(e *env) {
			e.restart()
			e.clock.Step(moves.UnansweredStopTimeout + time.Minute)
			e.kafka.Fail(func(simulated.Call) simulated.Fault { return simulated.Fault{Err: errors.New("unreachable")} })
			_, _ = e.reconcile("even")
			e.kafka.Fail(nil)
		}, time.Minute, false, "RebalanceStopped"},
		"the Kafka is gone": {func(e *env) { e.must(e.store.Delete(e.user(), newKafka())) }, time.Second, true, ""},
		"Kafka does not answer any more": {func(e *env) {
			e.kafka.Fail(func(simulated.Call) simulated.Fault { return simulated.Fault{Err: errors.New("unreachable")} })
		}, moves.UnansweredStopTimeout + time.Minute, true, "RebalanceAbandoned"},
		// Cruise Control does not need it, but the throttles from before the run are not known any more.
		"the proposal is gone": {func(e *env) {
			e.restart()
			e.must(e.store.Delete(e.user(), e.configMap("even-plan-0")))
		}, byEngine(engine, time.Second, time.Minute), byEngine(engine, true, false), byEngine(engine, "RebalanceAbandoned", "CleanupIncomplete RebalanceStopped")},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			e := newEnvWith(t, engine, newRebalance("even", approved, "true"))
			e.until("even", apiv1.RebalanceRebalancing)
			for range 5 {
				_, err := e.reconcile("even")
				e.must(err)
			}
			e.reasons()
			e.must(e.store.Delete(e.user(), e.get("even")))
			tc.meanwhile(e)
			began := e.clock.Now()
			for e.get("even") != nil {
				if e.clock.Since(began) > tc.patience {
					t.Fatalf("still there after %s: %s", e.clock.Since(began), e.describe("even"))
				}
				_, _ = e.reconcile("even")
			}
			_, err := e.reconcile("even")
			e.must(err)
			e.kafka.Fail(nil)
			if _, inFlight := e.replicas(2); !tc.left && (inFlight > 0 || len(e.kafka.Throttled()) > 0) {
				t.Errorf("%d in flight, throttled: %v", inFlight, e.kafka.Throttled())
			}
			if got := e.reasons(); got != tc.events {
				t.Errorf("events %s, want %s", got, tc.events)
			}
		})
	}
}
