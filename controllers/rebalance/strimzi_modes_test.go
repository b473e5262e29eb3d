package rebalance

import (
	"strings"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/strimziscaling"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

const waitsForUser = "Waiting: the scale-down waits for you to empty broker 1, because the annotation sluice.dev/auto-rebalance lacks remove-brokers"

func (e *strimziEnv) setModes(modes string) {
	e.t.Helper()
	e.editKafka(func(k *apiv1.Kafka) { k.Annotations[apiv1.AnnotationAutoRebalance] = modes })
}

// withModes is a cluster at rest.
func withModes(t *testing.T, modes string) *strimziEnv {
	t.Helper()
	e := newStrimziEnv(t)
	e.setModes(modes)
	e.until("no broker needs to be emptied")
	return e
}

func (e *strimziEnv) addBroker3() {
	e.t.Helper()
	e.kafka.Add(simulated.Broker{ID: 3})
	e.editPool(func(p *apiv1.KafkaNodePool) { p.Spec.Replicas, p.Status.NodeIDs = new(int64(4)), []int64{0, 1, 2, 3} })
}

func (e *strimziEnv) wantNoMoves(when string) {
	e.t.Helper()
	before := e.kafka.Writes()
	e.reconcileFor(10 * time.Minute)
	if e.kafka.Writes() > before {
		e.t.Errorf("%s, Sluice writes to Kafka: %s", when, e.message())
	}
}

func TestStrimziScaleDownWaitsForTheUserIfRemoveBrokersIsDisabled(t *testing.T) {
	e := withModes(t, "none")
	e.scale(2)
	e.wantNoMoves("without the mode")
	e.wantSaid(waitsForUser)
	e.wantSaid(" -n " + namespace + " --remove-brokers 1")
	if reason, events := e.configMap(ownConfigMap).Data["reason"], e.reasons(); reason != strimziscaling.ReasonHeld || events != "ScaleDownHeld" {
		t.Errorf("reason %q, events %q", reason, events)
	}
	e.writes = nil
	if e.reconcileFor(time.Hour); len(e.writes)+len(e.events) > 0 {
		t.Errorf("while nothing changes: writes %v, events %q", e.writes, e.events)
	}

	e.kafka.Delete("orders") // the user empties the broker
	e.until("Idle: Emptying broker 1: it is empty, and Strimzi removes it")
	if reason := e.configMap(ownConfigMap).Data["reason"]; reason != "" {
		t.Errorf("the reason %s stays", reason)
	}
}

func TestStrimziScaleDownThatNeverStartedIsCanceledWithoutMoves(t *testing.T) {
	e := withModes(t, "add-brokers")
	e.editPool(func(p *apiv1.KafkaNodePool) { p.Annotations = nil }) // broker 2 leaves, which lacks its share
	e.kafka.Create("payments", [][]int32{{2, 0}}, 1000)
	for range 2 {
		e.scale(2)
		e.until("waits for you to empty broker 2")
		e.scale(3)
		e.wantNoMoves("after the cancellation")
	}
	if got := e.reasons(); got != "ScaleDownHeld ScaleDownHeld" {
		t.Errorf("events %s", got)
	}
}

func TestEnablingAddBrokersModeMovesNoReplicasToBrokersAddedEarlier(t *testing.T) {
	e := withModes(t, "remove-brokers")
	e.addBroker3()
	e.wantNoMoves("without the mode")
	e.setModes("add-brokers,remove-brokers")
	e.restart()
	e.wantNoMoves("with the mode")
	e.wantSaid("Idle: no broker needs to be emptied")
}

func TestSluiceIgnoresAScaleUpAlreadyInProgressIfAddBrokersModeIsOff(t *testing.T) {
	e := newStrimziEnv(t)
	e.setModes("none")
	e.editPool(func(p *apiv1.KafkaNodePool) { p.Spec.Replicas, p.Status.NodeIDs = new(int64(4)), []int64{0, 1, 2, 3} })
	e.must(e.reconcile())
	e.wantSaid("Idle: no broker needs to be emptied")
}

func TestNewBrokerGetsReplicasWhileALeavingBrokerMustBeEmptiedManually(t *testing.T) {
	e := withModes(t, "add-brokers")
	e.addBroker3()
	e.scale(3)
	e.must(e.reconcile())
	e.wantSaid("FillingBrokers")
	if e.until(waitsForUser); e.held(3) < 10 || e.held(1) == 0 {
		t.Errorf("%d replicas on the new broker, and %d on the leaving one", e.held(3), e.held(1))
	}
}

func TestStrimziScaleDownPausesWhileTheRemoveBrokersModeIsDisabled(t *testing.T) {
	e := withModes(t, "remove-brokers")
	e.scale(2)
	e.until("% of")
	e.setModes("none")
	e.until(waitsForUser)
	e.settled("without the mode")
	if e.held(1) == 0 || !strings.Contains(strings.Join(e.events, "\n"), "RebalanceStopped: Emptying broker 1: stopped: the annotation sluice.dev/auto-rebalance lacks") {
		t.Errorf("%d replicas on the leaving broker; events %q", e.held(1), e.events)
	}
	e.setModes("remove-brokers")
	e.until("it is empty")
	e.settled("after the drain")
}

func TestDisablingAddBrokersModeStopsMovingReplicasToANewBroker(t *testing.T) {
	e := withModes(t, "add-brokers")
	e.addBroker3()
	e.until("% of")
	e.setModes("none")
	e.until("Filling broker 3: stopped: the annotation sluice.dev/auto-rebalance lacks add-brokers")
	e.settled("without the mode")
	e.setModes("add-brokers")
	e.wantNoMoves("with the mode")
}

func TestNewBrokerGetsReplicasWhenAnAutoRebalanceTypoIsCorrected(t *testing.T) {
	e := withModes(t, "add-brokers")
	e.setModes("add-broker")
	e.addBroker3()
	e.wantNoMoves("with a mistyped mode")
	e.wantSaid(`Paused: annotation sluice.dev/auto-rebalance: there is no mode "add-broker"`)
	if got := e.reasons(); got != "InvalidResource" {
		t.Errorf("events %s", got)
	}
	e.setModes("add-brokers")
	e.until("it has its share")
}

func TestRebalanceCanBeRequestedWhileAllAutoRebalanceModesAreOff(t *testing.T) {
	e := withModes(t, "none")
	e.editKafka(func(k *apiv1.Kafka) { k.Annotations[apiv1.AnnotationRebalanceRequest] = "full" })
	e.until("ProposalReady")
}
