package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/kube/podsets"
)

// servePodSets has the API server serve Strimzi's pod sets from now on.
func (e *env) servePodSets() {
	served := meta.NewDefaultRESTMapper([]schema.GroupVersion{podSetKind.GroupVersion()})
	served.Add(podSetKind, meta.RESTScopeNamespace)
	e.served = served
	e.restartOperator()
}

// createPodSet does what Strimzi does when it begins with a cluster.
func (e *env) createPodSet() *unstructured.Unstructured {
	e.t.Helper()
	set := &unstructured.Unstructured{}
	set.SetGroupVersionKind(podSetKind)
	set.SetNamespace(theKey.Namespace)
	set.SetName("c-brokers")
	set.SetLabels(map[string]string{apiv1.LabelCluster: "c", apiv1.LabelKind: apiv1.KindKafka})
	e.must(e.store.Create(e.byKubelet(), set))
	return set
}

func TestClusterCreationWaitsAMinuteIfStrimziIsInstalled(t *testing.T) {
	t.Parallel()
	both := newPool("both", 3, apiv1.RoleBroker, apiv1.RoleController)
	t.Run("it does not", func(t *testing.T) {
		e := newEnv(t, newKafka())
		e.servePodSets()
		e.turns(24) // two minutes without pools, in which neither operator can create the cluster
		e.must(e.store.Create(e.byKubelet(), both.DeepCopy()))
		e.takeWrites()
		e.turns(12)
		if w := e.takeWrites(); !slices.Equal(w, []string{"patch Kafka c/status"}) {
			t.Fatalf("within the minute it wrote %v", w)
		}
		if text, ok := e.unready(plan.ReasonAwaitsStrimzi); !ok || !strings.Contains(text, "Strimzi") {
			t.Errorf("no condition says what is waited for:\n%s", e.describe())
		}
		if e.last.RequeueAfter != 5*time.Second {
			t.Errorf("is requeued after %v, want the 5 s that are left", e.last.RequeueAfter)
		}
		e.turns(5)
		if !e.isReady() {
			t.Errorf("did not begin:\n%s", e.describe())
		}
	})
	t.Run("it does", func(t *testing.T) {
		e := newEnv(t, newKafka(), both.DeepCopy())
		e.servePodSets()
		e.turns(5)
		e.createPodSet()
		e.turns(20)
		if pods := e.podNames(); len(pods) > 0 {
			t.Errorf("began beside Strimzi: %v", pods)
		}
		if _, ok := e.condition(apiv1.ConditionWarning, plan.ReasonStrimziPodSetExists); !ok {
			t.Errorf("does not say why:\n%s", e.describe())
		}
	})
	t.Run("a cluster that runs waits for nothing", func(t *testing.T) {
		e := running(t, 3)
		e.servePodSets()
		e.scale("brokers", 4)
		e.turns(1)
		if len(e.podNames()) != 7 {
			t.Errorf("the new broker waits:\n%s", e.describe())
		}
	})
}

// asStrimzi gives an object of a node the metadata that Strimzi writes.
func asStrimzi(o client.Object, pool string) {
	o.SetLabels(map[string]string{apiv1.LabelCluster: "c", apiv1.LabelName: "c-kafka",
		apiv1.LabelPoolName: pool, apiv1.LabelManagedBy: podsets.ManagedByStrimzi})
	o.SetAnnotations(nil)
	o.SetOwnerReferences([]metav1.OwnerReference{{APIVersion: apiv1.GroupVersion.String(), Kind: apiv1.KindKafkaNodePool, Name: pool, UID: "the-pool"}})
}

// overwrite does to the ConfigMaps and PVCs of all nodes what Strimzi does before it creates pod sets.
func (e *env) overwrite() {
	e.t.Helper()
	for _, name := range e.podNames() {
		cm, claim := get[corev1.ConfigMap](e, name), get[corev1.PersistentVolumeClaim](e, "data-"+name)
		cm.Data = map[string]string{"server.config": "Strimzi's", "listeners.config": "PLAIN_9092"}
		for _, o := range []client.Object{cm, claim} {
			asStrimzi(o, o.GetLabels()[apiv1.LabelPoolName])
			e.must(e.store.Update(e.byKubelet(), o))
		}
	}
}

// strimzisPod creates a pod of a component as Strimzi does. The env's kubelet does not start it.
func (e *env) strimzisPod(name, component string) *corev1.Pod {
	e.t.Helper()
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: theKey.Namespace, Name: name, Labels: map[string]string{
		apiv1.LabelCluster: "c", apiv1.LabelName: "c-" + component, apiv1.LabelManagedBy: podsets.ManagedByStrimzi,
	}}}
	e.must(e.store.Create(e.byKubelet(), pod))
	return pod
}

func (e *env) wantWarning(reason string, parts ...string) {
	e.t.Helper()
	message, _ := e.condition(apiv1.ConditionWarning, reason)
	for _, part := range parts {
		if !strings.Contains(message, part) {
			e.t.Errorf("the condition %s does not say %q:\n%s", reason, part, e.describe())
		}
	}
}

// wantOwnNodes checks that a cluster is ready with objects that are all Sluice's, and has nothing left to do.
func (e *env) wantOwnNodes() {
	e.t.Helper()
	e.until("the cluster is ready", e.isReady)
	e.turns(2)
	e.takeWrites()
	e.turns(2)
	if w := e.takeWrites(); len(w) > 0 {
		e.t.Errorf("it goes on writing: %v", w)
	}
	for name, o := range e.all() {
		if owners := o.GetOwnerReferences(); len(owners) != 1 || owners[0].Kind != apiv1.KindKafka ||
			o.GetLabels()[apiv1.LabelManagedBy] == podsets.ManagedByStrimzi {
			e.t.Errorf("%s has the owners %v and the labels %v", name, owners, o.GetLabels())
		}
	}
	for _, reason := range []string{plan.ReasonStrimziPodSetExists, plan.ReasonStrimziPodsRemain, plan.ReasonStrimziEntityOperatorRuns, plan.ReasonNameTaken} {
		if message, warns := e.condition(apiv1.ConditionWarning, reason); warns {
			e.t.Errorf("%s: %s", reason, message)
		}
	}
}

func TestChangesWaitWhileStrimziAlsoTriesToRunTheCluster(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	set := e.createPodSet()
	e.servePodSets()
	e.scale("brokers", 1)
	e.addVolume()
	e.turns(3)
	if got := e.takeWrites(); !slices.Equal(got, []string{"patch Kafka c/status"}) {
		t.Errorf("wrote %v", got)
	}
	if w := e.kafka.TakeWrites(); len(w) > 0 {
		t.Errorf("changed in Kafka: %v", w)
	}
	e.wantWarning(plan.ReasonStrimziPodSetExists, "STRIMZI_CUSTOM_RESOURCE_SELECTOR", "watched namespaces", "then kubectl delete strimzipodsets c-brokers -n kafka")
	if reasons := e.eventReasons(); !slices.Equal(reasons, []string{"StrimziPodSetExists"}) {
		t.Errorf("Events %v", reasons)
	}
	e.must(e.store.Delete(e.byKubelet(), set))
	e.wantOwnNodes()
}

func TestMissingPodsAreRecreatedWhileStrimziAlsoTriesToRunTheCluster(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		before func(*env)
		lost   []string
	}{
		"a broker":            {func(*env) {}, []string{"c-brokers-1"}},
		"all pods":            {func(*env) {}, []string{"c-brokers-0", "c-brokers-1", "c-controllers-100"}},
		"of a paused cluster": {func(e *env) { e.annotate("c", apiv1.AnnotationPauseReconciliation, "true") }, []string{"c-brokers-1"}},
		"with disks that are older than the Kafka": {func(e *env) {
			edit(e, "c", func(k *apiv1.Kafka) { k.CreationTimestamp = metav1.Unix(2000, 0) })
		}, []string{"c-brokers-1"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := startedCluster(t, newKafka(), 1, 2)
			tc.before(e)
			was := e.all()
			e.overwrite()
			set := e.createPodSet()
			e.servePodSets()
			for _, pod := range tc.lost {
				e.lose(pod)
			}
			e.turns(3)
			for _, pod := range tc.lost {
				if is := e.podOf(pod); !isReady(is) || brokerpod.Revision(is) != brokerpod.Revision(was["Pod "+pod].(*corev1.Pod)) {
					t.Errorf("pod %s is another or not ready:\n%s", pod, e.describe())
				}
				if diff := cmp.Diff(was["ConfigMap "+pod].(*corev1.ConfigMap).Data, e.mustConfigMap(pod)); diff != "" {
					t.Errorf("the ConfigMap of %s: -was +is\n%s", pod, diff)
				}
			}
			e.must(e.store.Delete(e.byKubelet(), set))
			e.annotate("c", apiv1.AnnotationPauseReconciliation, "")
			e.wantOwnNodes()
		})
	}
}

// Strimzi creates the first pod of a pod set if it is faster.
func TestStrimziPodInASluiceClusterIsReported(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.overwrite()
	set := e.createPodSet()
	e.servePodSets()
	e.lose("c-brokers-0")
	pod := e.strimzisPod("c-brokers-0", "kafka")
	e.turns(2)
	e.wantWarning(plan.ReasonStrimziPodSetExists, "cannot join the others: c-brokers-0")
	e.must(e.store.Delete(e.byKubelet(), set))
	e.turns(2)
	e.wantWarning(plan.ReasonStrimziPodsRemain, "c-brokers-0", "Delete them")
	if _, taken := e.condition(apiv1.ConditionWarning, plan.ReasonNameTaken); taken || e.mustConfigMap(pod.Name)["listeners.config"] == "" {
		t.Errorf("its ConfigMap was replaced, or the advice is to rename:\n%s", e.describe())
	}
	e.must(e.store.Delete(e.byKubelet(), pod))
	e.wantOwnNodes()
}

// givenToStrimzi is a cluster that Sluice once ran, with the pod set and the pods from which Strimzi runs it now.
func givenToStrimzi(t *testing.T) (*env, *unstructured.Unstructured, []*corev1.Pod) {
	t.Helper()
	e := startedCluster(t, newKafka(), 1, 2)
	e.overwrite()
	e.servePodSets()
	var pods []*corev1.Pod
	for _, name := range e.podNames() {
		e.lose(name)
		pods = append(pods, e.strimzisPod(name, "kafka"))
	}
	return e, e.createPodSet(), pods
}

func TestClusterThatStrimziRunsIsLeftAlone(t *testing.T) {
	t.Parallel()
	for name, gone := range map[string]int{"with all pods": 0, "while one restarts": 1, "while all restart": 3} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e, set, pods := givenToStrimzi(t)
			set.Object["status"] = map[string]any{"pods": int64(2)}
			e.must(e.store.Update(e.byKubelet(), set))
			for _, pod := range pods[:gone] {
				e.must(e.store.Delete(e.byKubelet(), pod))
			}
			before := e.all()
			e.turns(3)
			if diff := cmp.Diff(before, e.all()); diff != "" {
				t.Errorf("its objects changed: -was +is\n%s", diff)
			}
			if len(e.kafka.Calls()) > 0 {
				t.Errorf("called %v", e.kafka.Calls())
			}
			e.wantWarning(plan.ReasonStrimziPodSetExists, "Strimzi runs this cluster", "STRIMZI_CUSTOM_RESOURCE_SELECTOR", "c-brokers -n kafka --cascade=orphan", "outage")
			if reasons := e.eventReasons(); !slices.Equal(reasons, []string{"StrimziPodSetExists"}) {
				t.Errorf("Events %v", reasons)
			}
		})
	}
}

func TestClusterIsTakenOverWhenAllPodsOfStrimziAreGone(t *testing.T) {
	t.Parallel()
	e, set, pods := givenToStrimzi(t)
	e.addVolume() // while Strimzi ran it
	entityOperator := e.strimzisPod("c-entity-operator-abc", "entity-operator")
	const deleteIt = "kubectl delete deployment c-entity-operator -n kafka"
	e.turns(1)
	e.wantWarning(plan.ReasonStrimziPodSetExists, deleteIt)

	e.must(e.store.Delete(e.byKubelet(), set))
	for _, pod := range pods {
		e.turns(1)
		e.wantWarning(plan.ReasonStrimziPodsRemain, pod.Name, "brokers first")
		if w := e.takeWrites(); slices.ContainsFunc(w, func(write string) bool {
			return strings.HasPrefix(write, "create") || strings.HasPrefix(write, "apply")
		}) {
			t.Fatalf("beside pod %s it wrote %v", pod.Name, w)
		}
		e.must(e.store.Delete(e.byKubelet(), pod))
	}
	if e.last.RequeueAfter != pollInterval {
		t.Errorf("the outage is noticed after %v", e.last.RequeueAfter)
	}
	e.eventReasons()
	e.turns(1)
	if e.secretOf("c-brokers-0") == "" {
		t.Error("a pod was created as it was before Strimzi ran the cluster")
	}
	e.turns(2)
	e.wantWarning(plan.ReasonStrimziEntityOperatorRuns, deleteIt)
	if n := count(e.eventReasons(), plan.ReasonStrimziEntityOperatorRuns); n != 1 {
		t.Errorf("the entity operator was reported %d times", n)
	}
	e.must(e.store.Delete(e.byKubelet(), entityOperator))
	e.wantOwnNodes()
}

func TestInvalidKafkaSpecIsReportedWhileStrimziStillRunsTheCluster(t *testing.T) {
	t.Parallel()
	e, _, _ := givenToStrimzi(t)
	edit(e, "c", addDuplicateListener)
	e.turns(1)
	e.wantWarning(plan.ReasonStrimziPodSetExists, "take it over: correct what Sluice cannot run", "9092")
}
