package cluster

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/connection"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
)

// withData is a cluster of three brokers that share a partition.
func withData(t *testing.T) *env {
	t.Helper()
	e := running(t, 3)
	e.kafka.Place("data", 0, 0, 1, 2)
	e.kafka.MinISR["data"] = 2
	e.turns(1)
	e.takeWrites()
	e.evictable(e.podNames()...)
	return e
}

// evictable fails unless a drain could evict any one of these pods, and no other.
func (e *env) evictable(want ...string) {
	e.t.Helper()
	got := slices.DeleteFunc(e.podNames(), func(name string) bool {
		pod := e.podOf(name)
		return e.judgeEviction(e.t.Context(), e.store, name, &policyv1.Eviction{
			ObjectMeta: pod.ObjectMeta, DeleteOptions: &metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &pod.UID}},
		}) != nil
	})
	if !slices.Equal(got, want) {
		e.t.Fatalf("a drain may evict %v, want %v\n%s", got, want, e.describe())
	}
}

func TestPDBRefusesEvictionsWhileReplicasAreOutOfSync(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		prepare   func(*env)
		condition string
	}{
		"as usual": {func(*env) {}, apiv1.ConditionEvictionsWait},
		"paused":   {func(e *env) { e.annotate("c", apiv1.AnnotationPauseReconciliation, "true") }, apiv1.ConditionReconciliationPaused},
		"invalid, with a node that is not created": {func(e *env) {
			e.annotate("c", apiv1.AnnotationCordon, "nonsense")
			e.scale("brokers", 4)
		}, apiv1.ConditionEvictionsWait},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := withData(t)
			tc.prepare(e)
			e.kafka.SetInSync("data", 0, 1, 2)
			e.turns(1)
			e.evictable("c-brokers-0")
			if message, _ := e.condition(tc.condition, ""); !strings.Contains(message, "for node 0: it is not in sync") || e.last.RequeueAfter != pollInterval {
				t.Errorf("requeued after %v\n%s", e.last.RequeueAfter, e.describe())
			}
			e.takeWrites()
			e.turns(1)
			if w := e.takeWrites(); len(w) > 0 {
				t.Errorf("wrote %v while nothing changed", w)
			}
			e.kafka.SetInSync("data", 0, 0, 1, 2)
			e.turns(1)
			e.evictable(e.podNames()...)
			if message, _ := e.condition(tc.condition, ""); strings.Contains(message, "evicted") {
				t.Errorf("the condition stays: %s", message)
			}
		})
	}
}

func TestPDBBlocksEvictionsForAWhileAfterAPodGetsANewIP(t *testing.T) {
	t.Parallel()
	e := withData(t)
	e.opts.SettleTime = time.Minute
	e.clock.Step(time.Hour)
	e.gotAddress("c-brokers-0")
	e.turns(11)
	e.evictable()
	e.turns(1)
	e.evictable(e.podNames()...)
}

func TestKubernetesNodeDrainContinuesWhileAnEvictedPodWithALocalVolumeIsUnschedulable(t *testing.T) {
	t.Parallel()
	e := withData(t)
	e.must(e.store.Create(e.byKubelet(), &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "drained"}, Spec: corev1.NodeSpec{Unschedulable: true}}))
	broker := e.podOf("c-brokers-1")
	broker.Spec.NodeName = "drained"
	e.must(e.store.Update(e.byKubelet(), broker))

	const evicted = "c-controllers-101"
	e.lose(evicted)
	e.busy = func(pod string) bool { return pod == evicted }
	e.turns(1)
	pod := e.podOf(evicted)
	pod.Status.Conditions = []corev1.PodCondition{{
		Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonUnschedulable,
		Message: "0/3 nodes are available: 1 node(s) were unschedulable, 2 node(s) didn't match PersistentVolume's node affinity.",
	}}
	e.must(e.store.Status().Update(e.byKubelet(), pod))
	e.turns(1)
	e.pdbGuard.checkAll(t.Context())
	e.evictable("c-brokers-1")

	e.kafka.SetInSync("data", 0, 0, 1)
	e.pdbGuard.checkAll(t.Context())
	e.evictable()
}

func TestPDBBlocksEvictionsWhenABrokerFailsBetweenReconciliations(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		fault func(*env)
		// sick are the unhealthy pods, which may be evicted after the next reconciliation.
		sick []string
	}{
		"a broker is fenced, and its pod stays ready": {func(e *env) { e.kafka.Stop(1) }, []string{"c-brokers-1"}},
		"a broker falls behind":                       {func(e *env) { e.kafka.SetInSync("data", 0, 0, 1) }, []string{"c-brokers-2"}},
		"Kafka does not answer":                       {func(e *env) { e.kafka.Unreachable = errors.New("timed out") }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := withData(t)
			e.kafka.TakeCalls()
			e.pdbGuard.checkAll(t.Context())
			if w, calls := e.takeWrites(), e.kafka.TakeCalls(); len(w) > 0 || len(calls) != 3 {
				t.Errorf("for a healthy cluster it wrote %v and called %v", w, calls)
			}
			tc.fault(e)
			e.pdbGuard.checkAll(t.Context())
			e.evictable()
			e.turns(1)
			e.evictable(tc.sick...)
		})
	}
}

func TestPDBOfAnUnmanagedClusterIsNotUpdatedWhenABrokerFails(t *testing.T) {
	t.Parallel()
	e := withData(t)
	e.annotate("c", apiv1.AnnotationSluiceManaged, "")
	e.turns(1)
	e.takeWrites()
	e.kafka.Stop(1)
	e.pdbGuard.checkAll(t.Context())
	if w := e.takeWrites(); len(w) > 0 {
		t.Errorf("wrote %v", w)
	}
}

func TestPDBBlocksEvictionsIfTheOperatorDiesRightAfterRecreatingAPod(t *testing.T) {
	t.Parallel()
	e := withData(t)
	e.lose("c-brokers-0")
	created := false
	e.beforeWrite = func(write string) error {
		if created {
			return errKilled
		}
		created = write == "create Pod c-brokers-0"
		return nil
	}
	if err := e.turn(); !errors.Is(err, errKilled) || !isReady(e.podOf("c-brokers-0")) {
		t.Fatalf("the pod is not back, or the operator lives: %v", err)
	}
	e.evictable()
}

func TestPodsThatAreDownStayEvictableUntilTheyRecover(t *testing.T) {
	t.Parallel()
	e := withData(t)
	e.kill(0, "c-brokers-0")
	e.kill(1, "c-brokers-1")
	e.turns(1)
	e.evictable("c-brokers-0", "c-brokers-1")
	// The operator is down by then.
	e.ready(e.byKubelet(), e.podOf("c-brokers-0"), true)
	e.ready(e.byKubelet(), e.podOf("c-brokers-1"), true)
	e.evictable()
}

func TestPDBProtectsHealthyPodsWhenABrokerStopsDuringAReconciliation(t *testing.T) {
	t.Parallel()
	e := withData(t)
	e.kafka.SetInSync("data", 0, 1, 2)
	e.turns(1)
	e.kafka.SetInSync("data", 0, 0, 1, 2)
	e.admins = connection.NewClients(func(connection.Endpoints) (connection.Admin, error) {
		return slowKafka{e.kafka, func() { e.kafka.Stop(2) }}, nil
	})
	e.turns(1)
	e.evictable("c-brokers-2")
}

func TestOperatorRestartsABrokerThatIsSafeToStopWhileThePDBBlocksEvictions(t *testing.T) {
	t.Parallel()
	e := withData(t)
	e.kafka.Place("stale", 0, 0, 7) // broker 7 is gone, so broker 0 must stay
	e.kafka.SetInSync("stale", 0, 0)
	e.turns(1)
	e.evictable()
	if message, _ := e.condition(apiv1.ConditionEvictionsWait, plan.ReasonEvictionUnsafe); !strings.Contains(message, "without node 0") {
		t.Errorf("condition %q", message)
	}
	e.requestRestart("c-brokers-1")
	e.until("broker 1 is restarted", func() bool { return e.kafka.Starts(1) == 2 })
}
