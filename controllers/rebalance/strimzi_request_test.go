package rebalance

import (
	"errors"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// request asks for a rebalance, and returns the ID of its proposal.
func (e *strimziEnv) request(text string) string {
	e.t.Helper()
	e.set(apiv1.AnnotationRebalanceRequest, text)
	return e.proposalID()
}

func (e *strimziEnv) proposalID() string {
	e.t.Helper()
	e.until("ProposalReady: ")
	return e.configMap(ownConfigMap).Data["proposalId"]
}

func (e *strimziEnv) untilReady() {
	e.t.Helper()
	if e.until("Ready: "); !strings.HasPrefix(e.message(), "Ready: ") {
		e.t.Fatalf("it ends as %s", e.message())
	}
}

// newRunningRequest has an approved full rebalance with copies in flight.
func newRunningRequest(t *testing.T) (e *strimziEnv, id string) {
	t.Helper()
	e = newStrimziEnv(t)
	e.set(apiv1.AnnotationReplicationThrottle, "100MB")
	id = e.request("full")
	e.set(apiv1.AnnotationRebalanceApprove, id)
	e.until("% of")
	e.wantSaid("Rebalancing: ")
	return e, id
}

// wantRest expects that nothing is written for an hour.
func (e *strimziEnv) wantRest() {
	e.t.Helper()
	e.writes = nil
	before := e.kafka.Writes()
	e.restart()
	if e.reconcileFor(time.Hour); len(e.writes) > 0 || e.kafka.Writes() > before {
		e.t.Errorf("%d writes to Kafka, and %v: %s", e.kafka.Writes()-before, e.writes, e.message())
	}
}

func TestRebalanceRequestAnnotationRunsOneRebalanceAfterItsApproval(t *testing.T) {
	e := newStrimziEnv(t)
	id := e.request("full")
	e.wantSaid("to start: kubectl annotate kafka my-cluster -n kafka sluice.dev/rebalance-approve=" + id + " --overwrite")
	if table := e.configMap(ownConfigMap).Data["proposal"]; !strings.Contains(table, "19 partitions to change") {
		t.Errorf("the proposal is shown as:\n%s", table)
	}
	e.wantRest()
	e.set(apiv1.AnnotationRebalanceApprove, id)
	e.until("Rebalancing: ")
	for _, write := range e.writes {
		if !strings.Contains(write, "ConfigMap") {
			t.Errorf("it writes more than ConfigMaps: %s", write)
		}
	}
	e.untilReady()
	e.settled("in the end")
	if got := e.reasons(); e.held(2) != 19 || got != "ProposalReady RebalanceStarted RebalanceFinished" || len(e.configMaps()) != 1 {
		t.Errorf("%d replicas on the empty broker; events %s; ConfigMaps %v", e.held(2), got, e.configMaps())
	}
	e.kafka.Create("payments", [][]int32{{0}, {0}, {0}, {0}}, 1e10)
	e.wantRest()

	if again := e.request("full@2"); again == id {
		t.Errorf("the next proposal has the same ID %s", id)
	}
	e.wantSaid("does not have the ID of this proposal")
	e.wantRest()
	e.set(apiv1.AnnotationRebalanceRequest, "")
	e.until("Idle: ")
	if data := e.configMap(ownConfigMap).Data; data["proposal"]+data["proposalId"]+data["request"] != "" || len(e.configMaps()) != 1 {
		t.Errorf("%v is left, in %v", data, e.configMaps())
	}
}

func TestSluicePlansAnEditedRebalanceRequestWhenRebalancingIsUnpaused(t *testing.T) {
	e, _ := newRunningRequest(t)
	e.untilReady()
	e.set(apiv1.AnnotationPauseRebalance, "true")
	e.set(apiv1.AnnotationRebalanceRequest, "full@2")
	e.until("Paused: ")
	e.set(apiv1.AnnotationPauseRebalance, "")
	e.until("Ready: ")
	e.wantSaid("nothing needs to be moved")
}

func TestRequestedRebalanceCanBeLimitedToDisksAboveAUsageThreshold(t *testing.T) {
	for request, want := range map[string]int{"relieve": 30, "relieve:5%": 16} {
		t.Run(request, func(t *testing.T) {
			e := newStrimziEnv(t)
			e.kafka.Add(simulated.Broker{ID: 3})
			e.set(apiv1.AnnotationRebalanceApprove, e.request(request))
			e.until("Rebalancing: ")
			if e.untilReady(); e.held(0) != want {
				t.Errorf("%d replicas are left: %s", e.held(0), e.message())
			}
		})
	}
}

func TestScaleDownProceedsWhenTheRebalanceRequestAnnotationCannotBeFulfilled(t *testing.T) {
	for request, test := range map[string]struct{ says, events string }{
		"everything":    {`annotation sluice.dev/rebalance-request: "everything" is not a request`, "InvalidResource"},
		"relieve:0.01%": {"to try again, change the annotation sluice.dev/rebalance-request", "RebalanceIncomplete"},
	} {
		t.Run(request, func(t *testing.T) {
			e := newStrimziEnv(t)
			e.set(apiv1.AnnotationRebalanceRequest, request)
			e.until("NotReady: ")
			e.wantSaid(test.says)
			e.wantRest()
			if got := e.reasons(); got != test.events {
				t.Errorf("events %s", got)
			}
			e.scale(2)
			e.until("it is empty")
		})
	}
}

func TestRebalanceRequestIsNotReadyIfKafkaDeniesReassignments(t *testing.T) {
	e := newStrimziEnv(t)
	e.kafka.Fail(func(c simulated.Call) (f simulated.Fault) {
		if c.Name == "Reassign" {
			f.Err = kafka.ErrAuthorization
		}
		return f
	})
	e.set(apiv1.AnnotationRebalanceApprove, e.request("full"))
	for range 100 {
		if err := e.reconcile(); err != nil {
			e.kafka.Step(5 * time.Second)
		}
	}
	e.wantSaid("NotReady: ")
	e.settled("after the failure")
}

func TestWithdrawnRebalanceRequestStopsAndLeavesNoThrottle(t *testing.T) {
	for name, test := range map[string]struct{ annotation, value, ends string }{
		"it is removed":             {apiv1.AnnotationRebalanceRequest, "", "Idle: no broker"},
		"it is changed":             {apiv1.AnnotationRebalanceRequest, "full@2", "ProposalReady: "},
		"Sluice is to move nothing": {apiv1.AnnotationSluiceRebalance, "", "Idle: no replica is moved, because the Kafka lacks"},
	} {
		t.Run(name, func(t *testing.T) {
			e, _ := newRunningRequest(t)
			e.restart()
			e.set(test.annotation, test.value)
			e.until(test.ends)
			e.settled("after the stop")
			if got := e.reasons(); e.held(2) >= 19 || !strings.Contains(got, "RebalanceStopped") || strings.Contains(got, "RebalanceFinished") {
				t.Errorf("%d replicas were moved; events %s", e.held(2), got)
			}
		})
	}
}

func TestRebalanceRequestedByAnnotationNeedsNoNewApprovalAfterAPause(t *testing.T) {
	e, _ := newRunningRequest(t)
	e.set(apiv1.AnnotationRebalanceApprove, "")
	e.set(apiv1.AnnotationPauseRebalance, "true")
	e.until("Paused: ")
	e.settled("during the pause")
	e.wantRest()
	e.set(apiv1.AnnotationPauseRebalance, "")
	e.untilReady()
	if got := e.reasons(); e.held(2) != 19 || got != "ProposalReady RebalanceStarted RebalanceStopped RebalanceStarted RebalanceFinished" {
		t.Errorf("%d replicas were moved; events %s", e.held(2), got)
	}
}

func TestRunningRebalanceNeedsANewApprovalAfterAScaleUpInterruptsIt(t *testing.T) {
	e, id := newRunningRequest(t)
	e.editPool(func(p *apiv1.KafkaNodePool) { p.Annotations = nil })
	e.resize(4)
	e.apply(pace{gap: 15 * time.Second}, e.strimzi())
	next := e.proposalID()
	e.settled("after the scaling")
	const want = "ProposalReady:Request Started:Request Stopped:Request Started:Filling Finished:Filling ProposalReady:Request"
	if got := e.story(); next == id || got != want {
		t.Errorf("proposal %s after %s; events %s", next, id, got)
	}
	e.wantRest()
}

// Strimzi removes an empty broker at once, perhaps while Sluice is down.
func TestApprovedProposalIsReplacedIfABrokerWasRemovedSinceItWasMade(t *testing.T) {
	e := newStrimziEnv(t)
	id := e.request("full")
	e.editPool(func(p *apiv1.KafkaNodePool) { p.Annotations = nil })
	e.resize(2)
	e.apply(pace{}, e.strimzi())
	e.set(apiv1.AnnotationRebalanceApprove, id)
	if next := e.proposalID(); next == id || e.kafka.Writes() > 0 {
		t.Errorf("proposal %s after %s, and %d writes to Kafka", next, id, e.kafka.Writes())
	}
}

func TestStaleProposalIsReplacedByOneThatNeedsApproval(t *testing.T) {
	e := newStrimziEnv(t)
	e.kafka.Create("payments", [][]int32{{0}, {0}, {0}, {0}, {0}, {1}, {1}, {1}, {1}, {1}}, 2e10)
	id := e.request("full")
	e.kafka.Delete("payments")
	e.set(apiv1.AnnotationRebalanceApprove, id)
	e.until("Rebalancing: ")
	next := e.proposalID()
	e.settled("before the next approval")
	e.set(apiv1.AnnotationRebalanceApprove, next)
	e.until("Rebalancing: ")
	e.untilReady()
	if got := e.reasons(); next == id || got != "ProposalReady RebalanceStarted ProposalOutOfDate ProposalReady RebalanceStarted RebalanceFinished" {
		t.Errorf("proposal %s after %s; events %s", next, id, got)
	}
}

func TestRebalanceRequestAnnotationCausesAWarningIfRebalancingIsNotEnabled(t *testing.T) {
	e := newStrimziEnv(t)
	e.set(apiv1.AnnotationRebalanceRequest, "full")
	e.set(apiv1.AnnotationSluiceRebalance, "")
	e.must(e.reconcile())
	e.must(e.reconcile())
	if got := e.reasons(); got != "RebalanceIgnored" || len(e.writes) > 0 {
		t.Errorf("events %s, writes %v", got, e.writes)
	}
}

// Whatever write the operator dies at, the one approval leads to the end.
func TestRebalanceRequestedByAnnotationFinishesWheneverTheOperatorCrashes(t *testing.T) {
	for n, died := 1, true; died; n++ {
		e := newStrimziEnv(t)
		e.kafka.Delete("orders")
		e.kafka.Create("payments", [][]int32{{0, 1}, {1, 0}, {0, 1}}, 100_000_000)
		writes, approved := 0, false
		e.beforeWrite = func(string) error {
			if writes++; writes == n {
				return errors.New("the operator dies")
			}
			return nil
		}
		e.set(apiv1.AnnotationRebalanceRequest, "full")
		for range 100 {
			if err := e.reconcile(); err != nil {
				e.restart()
			}
			if !approved && strings.HasPrefix(e.message(), "ProposalReady") {
				approved = true
				e.set(apiv1.AnnotationRebalanceApprove, e.configMap(ownConfigMap).Data["proposalId"])
			}
		}
		if !strings.HasPrefix(e.message(), "Ready") || e.held(2) != 2 || len(e.configMaps()) != 1 {
			t.Fatalf("it dies at write %d: %d replicas were moved, ConfigMaps %v: %s", n, e.held(2), e.configMaps(), e.message())
		}
		e.settled("it dies")
		died = writes >= n
	}
}

// The release db6c007b executes whatever proposal the key "plan" names.
func TestUnapprovedProposalCannotBeExecutedByADowngradedOperator(t *testing.T) {
	e := newStrimziEnv(t)
	id := e.request("full")
	if plan := e.configMap(ownConfigMap).Data["plan"]; kafkarebalance.ParsePlanLocation(plan).ConfigMapCount > 0 {
		t.Errorf("the key plan names the proposal %s before its approval", plan)
	}
	e.set(apiv1.AnnotationRebalanceApprove, id)
	e.untilReady()
}

func TestApprovalCommandNamesV1beta2WhileThatVersionIsServed(t *testing.T) {
	e := newStrimziEnv(t)
	e.must(e.store.Create(t.Context(), &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "kafka.strimzi.io/v1beta2", "kind": apiv1.KindKafka, "metadata": map[string]any{"namespace": "kafka", "name": "my-cluster"},
	}}))
	e.request("full")
	e.wantSaid("kubectl annotate kafka.v1beta2.kafka.strimzi.io my-cluster ")
}
