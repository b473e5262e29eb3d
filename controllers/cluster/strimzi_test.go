package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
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

func TestNewClusterWaitsForStrimziToBegin(t *testing.T) {
	t.Parallel()
	both := newPool("both", 3, apiv1.RoleBroker, apiv1.RoleController)
	t.Run("it does not", func(t *testing.T) {
		e := newEnv(t, newKafka())
		e.servePodSets()
		e.turns(24) // two minutes without pools, in which neither can begin
		e.must(e.store.Create(e.byKubelet(), both.DeepCopy()))
		e.takeWrites()
		e.turns(12)
		if w := e.takeWrites(); !slices.Equal(w, []string{"patch Kafka c/status"}) {
			t.Fatalf("within the minute it wrote %v", w)
		}
		if text, ok := e.condition(apiv1.ConditionNotReady, plan.ReasonAwaitsStrimzi); !ok || !strings.Contains(text, "Strimzi") {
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
