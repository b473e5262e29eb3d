package rebalance

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// These scenarios of TestKafkaRebalanceLifecycleIsTheSameWithTheBuiltinEngineAndCruiseControl involve
// other resources, brokers and tools.

// A KafkaRebalance may have the name of any ConfigMap of its namespace.
func foreignConfigMapsAreLeftAlone(t *testing.T, engine string) {
	bundle := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "kube-root-ca.crt"}, Data: map[string]string{"ca.crt": "PEM"}}
	e := newEnvWith(t, engine, newRebalance("kube-root-ca.crt"), bundle)
	r := e.settle("kube-root-ca.crt")
	if _, warned := message(r, apiv1.ConditionWarning, "NameTaken"); !warned || r.State() != apiv1.RebalanceProposalReady {
		t.Errorf("no warning: %s", e.describe("kube-root-ca.crt"))
	}
	if cm := e.configMap("kube-root-ca.crt"); len(cm.Data) != 1 || len(cm.OwnerReferences) > 0 {
		t.Errorf("it became %+v", cm)
	}
}

func oneMoverAtATime(t *testing.T, engine string) {
	e := newEnvWith(t, engine, newRebalance("first", approved, "true"), newRebalance("second", approved, "true"))
	e.until("first", apiv1.RebalanceRebalancing)
	for restarted := range 2 {
		if restarted == 1 {
			e.restart()
		}
		for range 3 {
			_, err := e.reconcile("second")
			e.must(err)
		}
		r := e.get("second")
		if text, _ := message(r, "PendingProposal", ""); !strings.Contains(text, "KafkaRebalance kafka/first") || r.Status.Progress == nil || r.Status.Progress.WaitingFor == "" {
			t.Errorf("it does not say whom it waits for: %s", e.describe("second"))
		}
	}
	e.settle("first")
	if r := e.settle("second"); r.State() != apiv1.RebalanceReady {
		t.Errorf("the second never ran: %s", e.describe("second"))
	}
}

func takenBackWhileKafkaDoesNotAnswer(t *testing.T, engine string) {
	e := newEnvWith(t, engine, newRebalance("even", approved, "true"))
	e.until("even", apiv1.RebalanceRebalancing)
	_, err := e.reconcile("even")
	e.must(err)
	e.editKafka(func(k *apiv1.Kafka) { delete(k.Annotations, apiv1.AnnotationSluiceManaged) })
	e.kafka.Fail(func(simulated.Call) simulated.Fault { return simulated.Fault{Err: errors.New("unreachable")} })
	if r := e.settle("even"); r.State() != apiv1.RebalanceNotReady || len(r.Finalizers) > 0 {
		t.Errorf("it was not let go: %s", e.describe("even"))
	}
}

func nothingIsMeasuredWhileTheKafkaIsGone(t *testing.T, engine string) {
	e := newEnvWith(t, engine, newRebalance("even", approved, "true"))
	measured := prometheus.NewRegistry()
	e.shared.Metrics = metrics.NewRebalance(measured)
	e.until("even", apiv1.RebalanceRebalancing)
	for _, want := range []bool{true, false} {
		_, err := e.reconcile("even")
		e.must(err)
		if got, err := measured.Gather(); err != nil || len(got) > 0 != want {
			t.Errorf("%v, %v; want some: %v", got, err, want)
		}
		e.must(client.IgnoreNotFound(e.store.Delete(e.user(), newKafka())))
	}
}

// What a user's finalizer keeps after it has stopped is nobody to wait for.
func deletedMoverKeepsNobodyWaiting(t *testing.T, engine string) {
	first := newRebalance("first", approved, "true")
	first.Finalizers = []string{"example.com/audit"}
	e := newEnvWith(t, engine, first, newRebalance("second", approved, "true"))
	e.until("first", apiv1.RebalanceRebalancing)
	e.must(e.store.Delete(e.user(), e.get("first")))
	e.settle("first")
	if e.get("first") == nil {
		t.Fatal("the finalizer did not keep it")
	}
	e.until("second", apiv1.RebalanceReady)
}

func standsBackFromStrimzi(t *testing.T, engine string) {
	set := &unstructured.Unstructured{}
	set.SetGroupVersionKind(podSetKind)
	set.SetNamespace(namespace)
	set.SetName("my-cluster-brokers")
	set.SetLabels(map[string]string{apiv1.LabelCluster: "my-cluster", apiv1.LabelKind: apiv1.KindKafka})
	e := newEnvWith(t, engine, newRebalance("even", approved, "true"))
	e.kinds.Add(podSetKind, meta.RESTScopeNamespace)
	e.must(e.store.Create(e.user(), set))
	for range 3 {
		_, err := e.reconcile("even")
		e.must(err)
	}
	if got := e.reasons(); got != "RebalanceIgnored" || len(e.writes) > 0 || len(e.kafka.Calls()) > 0 {
		t.Errorf("events %s, writes %v, calls %v", got, e.writes, e.kafka.Calls())
	}
}

func goesOnOnceTheKafkaIsThere(t *testing.T, engine string) {
	e := newEnvWith(t, engine, newRebalance("even"))
	e.must(e.store.Delete(e.user(), newKafka()))
	r := e.settle("even")
	if text, _ := message(r, apiv1.ConditionNotReady, ""); !strings.Contains(text, "there is no Kafka my-cluster") {
		t.Fatalf("it does not say so: %s", e.describe("even"))
	}
	e.must(e.store.Create(e.user(), e.newKafka()))
	if r := e.settle("even"); r.State() != apiv1.RebalanceProposalReady {
		t.Errorf("it has not gone on: %s", e.describe("even"))
	}
}

func brokersAreEmptiedAndFilled(t *testing.T, engine string) {
	e := newEnvWith(t, engine, newRemoval("it", 0))
	if r := e.settle("it"); r.State() != apiv1.RebalanceReady || e.held(0) != 0 {
		t.Fatalf("%d replicas are left: %s", e.held(0), e.describe("it"))
	}
	copied := e.kafka.Copied()
	e.annotate("it", apiv1.RebalanceRefresh)
	if r := e.settle("it"); r.State() != apiv1.RebalanceReady || e.kafka.Copied() != copied || len(e.balancer.Requests("dryrun=false")) > 1 {
		t.Fatalf("an empty broker was emptied again: %s", e.describe("it"))
	}
	e.edit("it", func(r *apiv1.KafkaRebalance) { r.Spec.Mode = apiv1.ModeAddBrokers })
	if r := e.settle("it"); r.State() != apiv1.RebalanceReady || e.held(0) < 10 {
		t.Errorf("%d replicas came back: %s", e.held(0), e.describe("it"))
	}
}

func cordonedBrokersGetNothing(t *testing.T, engine string) {
	filling := newRemoval("it", 2, 3)
	filling.Spec.Mode = apiv1.ModeAddBrokers
	for r, want := range map[*apiv1.KafkaRebalance]apiv1.RebalanceState{
		newRebalance("it", approved, "true"): apiv1.RebalanceReady, newRemoval("it", 0): apiv1.RebalanceReady, filling: apiv1.RebalanceNotReady,
	} {
		e := newEnvWith(t, engine, r)
		e.kafka.Add(simulated.Broker{ID: 3})
		e.drain(3)
		if e.settle("it").State() != want || e.held(3) > 0 || e.held(2) == 0 {
			t.Errorf("mode %q: brokers 2 and 3 have %d and %d replicas: %s", r.Spec.Mode, e.held(2), e.held(3), e.describe("it"))
		}
	}
}

func otherReassignmentsAreNotCancelled(t *testing.T, engine string) {
	r := newRebalance("even")
	r.Spec.ExcludedTopics = "payments"
	e := newEnvWith(t, engine, r)
	e.kafka.Create("payments", [][]int32{{0}}, 20e9)
	e.settle("even")
	_, err := e.kafka.Reassign(t.Context(), map[string]map[int32][]int32{"payments": {0: {1}}})
	e.must(err)
	e.annotate("even", apiv1.RebalanceApprove)
	if r := e.settle("even"); r.State() != apiv1.RebalanceReady || e.kafka.Calls()["CancelReassignments"] > 0 {
		t.Errorf("calls %v: %s", e.kafka.Calls(), e.describe("even"))
	}
}

func earlierThrottlesAreRestored(t *testing.T, engine string) {
	e := newEnvWith(t, engine, newRebalance("even", approved, "true"))
	before := e.presetThrottles()
	if r := e.settle("even"); r.State() != apiv1.RebalanceReady || !slices.Equal(e.kafka.Throttled(), before) {
		t.Errorf("throttles %v became %v: %s", before, e.kafka.Throttled(), e.describe("even"))
	}
}

func runKeepsItsEngine(t *testing.T, engine string) {
	e := newEnvWith(t, engine, newRebalance("even", approved, "true"))
	e.untilInFlight("even")
	e.selectOtherEngine()
	e.restart()
	if r := e.settle("even"); r.State() != apiv1.RebalanceReady || recordedEngine(r) != engine {
		t.Errorf("the engine is %q: %s", recordedEngine(r), e.describe("even"))
	}
}

func anotherEngineNeedsAnotherApproval(t *testing.T, engine string) {
	e := newEnvWith(t, engine, newRebalance("even"))
	e.settle("even")
	e.engine = e.selectOtherEngine()
	e.annotate("even", apiv1.RebalanceApprove)
	if r := e.settle("even"); r.State() != apiv1.RebalanceProposalReady || recordedEngine(r) != e.engine || e.kafka.Writes() > 0 {
		t.Errorf("the engine is %q, and there were %d writes to Kafka: %s", recordedEngine(r), e.kafka.Writes(), e.describe("even"))
	}
}
