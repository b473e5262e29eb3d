package rebalance

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/strimziscaling"
	"github.com/sluice-kafka/sluice/test/stored"
)

// releasedEnv has the KafkaRebalance "it" of a release, which empties broker 0, with its ConfigMaps.
func releasedEnv(t *testing.T, engine string) *env {
	t.Helper()
	file := "rebalance-" + engine + ".jsonl"
	objects := []client.Object{stored.Objects[apiv1.KafkaRebalance](t, stored.Second, file)[0]}
	for _, cm := range stored.Objects[corev1.ConfigMap](t, stored.Second, file) {
		objects = append(objects, cm)
	}
	return newEnvWith(t, engine, objects...)
}

func (e *env) storedProposal() bool {
	return slices.ContainsFunc(e.writes, func(w string) bool { return strings.HasPrefix(w, "create ConfigMap") && strings.Contains(w, "-plan-") })
}

// finishReleased fails the test unless the stored proposal is executed, and what describes it stays.
func (e *env) finishReleased(executions int) {
	e.t.Helper()
	before, details := e.get("it"), e.configMap("it").Data
	session := kafkarebalance.ParseSession(before.Status.SessionID)
	if session.String() != before.Status.SessionID || session.Kafka != "my-cluster" || recordedEngine(before) != e.engine {
		e.t.Errorf("the session %q is read as %+v, of the engine %q", before.Status.SessionID, session, recordedEngine(before))
	}
	e.wantEmptied("it", executions)
	after := e.get("it")
	if after.Status.SessionID != before.Status.SessionID || e.storedProposal() {
		e.t.Errorf("another proposal was made: %q", e.writes)
	}
	if diff := cmp.Diff(before.Status.OptimizationResult, after.Status.OptimizationResult); diff != "" {
		e.t.Errorf("status.optimizationResult (-before +after):\n%s", diff)
	}
	const load = "brokerLoad.json"
	if got := e.configMap("it").Data[load]; got == "" || got != details[load] {
		e.t.Errorf("%s was %q, and is %q", load, details[load], got)
	}
}

func TestRunningRebalanceFromAnEarlierSluiceVersionIsFinished(t *testing.T) {
	e := releasedEnv(t, apiv1.EngineBuiltin)
	before := e.presetThrottles()
	// Only the proposal says that broker 1 had other rates before the rebalance.
	e.must(e.kafka.SetThrottleRates(t.Context(), 1, observed.ThrottleRates{Leader: new(int64(1e7)), Follower: new(int64(1e7))}))
	if state := e.get("it").State(); state != apiv1.RebalanceRebalancing {
		t.Fatalf("it is %s", state)
	}
	e.finishReleased(0)
	if got := e.kafka.Throttled(); !slices.Equal(got, before) {
		t.Errorf("throttled are %q, and were %q", got, before)
	}
}

func TestCruiseControlProposalFromAnEarlierSluiceVersionCanBeApproved(t *testing.T) {
	e := releasedEnv(t, apiv1.EngineCruiseControl)
	e.annotate("it", apiv1.RebalanceApprove)
	e.finishReleased(1)
}

func TestSluiceFinishesEmptyingAStrimziBrokerAfterASluiceUpgrade(t *testing.T) {
	e := newStrimziEnv(t)
	for _, cm := range stored.Objects[corev1.ConfigMap](t, stored.Second, "strimzi-scaling.jsonl") {
		cm.ResourceVersion = ""
		e.must(e.store.Create(e.user(), cm))
	}
	data := e.configMap("my-cluster-sluice-rebalance").Data
	s, err := strimziscaling.ParseRecord(data)
	e.must(err)
	if !s.Running() || s.Operation.Mode != apiv1.ModeRemoveBrokers || s.Message == "" ||
		!slices.Equal(s.Operation.Brokers, []int32{1}) || !slices.Equal(s.KnownBrokers, []int32{0, 2}) {
		t.Errorf("%v is read as %+v", data, s)
	}
	e.scale(2)
	e.until("it is empty, and Strimzi removes it")
	if e.held(1) > 0 || e.storedProposal() {
		t.Errorf("%d replicas are left; writes %q", e.held(1), e.writes)
	}
	e.settled("after the removal")
}
