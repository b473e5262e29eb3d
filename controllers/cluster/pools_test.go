package cluster

import (
	"errors"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/kafka"
)

func TestDeletedPoolStaysUntilItsBrokersAreEmpty(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.addPool(newPool("others", 2, apiv1.RoleBroker))
	e.until("all five brokers run", func() bool { return len(e.kafka.Registered()) == 5 })
	e.kafka.Place("data", 0, 0, 3)
	e.kafka.Place("data", 1, 4, 1)
	e.turns(2)
	e.must(e.store.Delete(e.byKubelet(), get[apiv1.KafkaNodePool](e, "others")))
	e.turns(5)
	if pool := get[apiv1.KafkaNodePool](e, "others"); pool == nil || !slices.Equal(pool.Status.NodeIDs, []int64{3, 4}) {
		t.Fatalf("the pool is %v", pool)
	}
	if !e.kafka.Cordoned(3) || !e.kafka.Cordoned(4) || e.kafka.Cordoned(0) {
		t.Error("not those that go are cordoned")
	}
	e.kafka.Drain(3, 4)
	e.until("the pool is gone", func() bool { return get[apiv1.KafkaNodePool](e, "others") == nil })
	e.gone(3, 4)
}

func TestLastBrokerPoolCanBeDeletedWithoutUnregisteringItsBrokers(t *testing.T) {
	t.Parallel()
	e := running(t, 2)
	e.must(e.store.Delete(e.byKubelet(), get[apiv1.KafkaNodePool](e, "brokers")))
	e.until("the pool is gone", func() bool { return get[apiv1.KafkaNodePool](e, "brokers") == nil })
	if got := e.objectNames()["claims"]; len(got) != 3 {
		t.Errorf("claims %v", got)
	}
}

func (e *env) addPool(p *apiv1.KafkaNodePool) {
	e.t.Helper()
	e.must(e.store.Create(e.byKubelet(), p))
}

func TestPoolFinalizersAreRemovedAtOnceWhenTheKafkaIsGone(t *testing.T) {
	t.Parallel()
	tests := map[string]func(e *env){
		"the Kafka is gone": func(e *env) {
			e.must(e.store.Delete(e.byKubelet(), e.kafkaResource()))
		},
		"the Kafka is being deleted": func(e *env) {
			edit(e, "c", func(k *apiv1.Kafka) { k.Finalizers = []string{"foregroundDeletion"} })
			e.must(e.store.Delete(e.byKubelet(), e.kafkaResource()))
		},
		"the Kafka is not handed to the operator any more": func(e *env) {
			e.annotate("c", apiv1.AnnotationSluiceManaged, "")
		},
	}
	for name, let := range tests {
		t.Run(name, func(t *testing.T) {
			e := running(t, 3)
			e.spread(3)
			let(e)
			e.turns(2)
			for _, p := range e.poolResources() {
				if len(p.Finalizers) > 0 {
					t.Errorf("pool %s is held by %v", p.Name, p.Finalizers)
				}
			}
			e.takeWrites()
			e.kafka.TakeCalls()
			e.turns(1)
			if w := e.takeWrites(); len(w) > 0 || len(e.kafka.Calls()) > 0 {
				t.Errorf("goes on with %v and %v", w, e.kafka.Calls())
			}
			if len(e.podNames()) != 6 {
				t.Errorf("pods were touched: %v", e.podNames())
			}
		})
	}
}

func TestKafkaWithoutTheManagedAnnotationIsNotChanged(t *testing.T) {
	t.Parallel()
	kafka := newKafka()
	delete(kafka.Annotations, apiv1.AnnotationSluiceManaged)
	e := newEnv(t, kafka, newPool("brokers", 3, apiv1.RoleBroker), newPool("controllers", 3, apiv1.RoleController))
	e.turns(3)
	if w := e.takeWrites(); len(w) > 0 {
		t.Errorf("wrote %v", w)
	}
}

func TestPausedKafkaIsLeftAsItIs(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.annotate("c", apiv1.AnnotationPauseReconciliation, "true")
	e.scale("brokers", 5)
	e.turns(3)
	if got := e.takeWrites(); !slices.Equal(got, []string{"patch Kafka c/status"}) {
		t.Errorf("wrote %v", got)
	}
	if _, ok := e.condition(apiv1.ConditionReconciliationPaused, ""); !ok {
		t.Errorf("not said:\n%s", e.describe())
	}
	e.annotate("c", apiv1.AnnotationPauseReconciliation, "")
	e.until("five brokers run", func() bool { return len(e.kafka.Registered()) == 5 })
}

func TestScaleDownOfAnInvalidKafkaCordonsBrokersButRemovesNoPod(t *testing.T) {
	t.Parallel()
	e := running(t, 5)
	e.spread(5)
	e.turns(1)
	e.takeWrites()
	edit(e, "c", func(k *apiv1.Kafka) {
		k.Spec.Kafka.Listeners = append(k.Spec.Kafka.Listeners, apiv1.KafkaListener{Name: "plain", Port: 9092, Type: apiv1.ListenerInternal})
	})
	e.scale("brokers", 3)
	e.turns(3)
	for _, w := range e.takeWrites() {
		if !strings.HasSuffix(w, "/status") && w != "apply ConfigMap c-sluice-facts" && w != "create KafkaRebalance "+removal {
			t.Errorf("touched: %s", w)
		}
	}
	if message, ok := e.condition(apiv1.ConditionNotReady, apiv1.ReasonInvalidResourceException); !ok || !strings.Contains(message, "spec.kafka.listeners") {
		t.Errorf("condition %q\n%s", message, e.describe())
	}
	if !e.kafka.Cordoned(3) || !e.kafka.Cordoned(4) {
		t.Error("cordoning stopped")
	}
	e.kafka.Drain(3, 4)
	e.turns(5)
	if len(e.brokerPods()) != 5 {
		t.Errorf("pods went: %v", e.brokerPods())
	}
	edit(e, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Listeners = k.Spec.Kafka.Listeners[:1] })
	e.until("brokers 3 and 4 are forgotten", func() bool { return len(e.kafka.Registered()) == 3 })
	e.turns(2)
	e.gone(3, 4)
}

func TestSkippingTheScaleDownCheckRemovesBrokersAtOnce(t *testing.T) {
	t.Parallel()
	e := running(t, 5)
	e.spread(5)
	e.kafka.SetDynamic(4, "log.cleaner.threads", "2")
	e.turns(2)
	e.kafka.TakeCalls()
	e.annotate("c", apiv1.AnnotationSkipScaleDownCheck, "true")
	e.scale("brokers", 3)
	e.turns(1)
	if got := e.brokerPods(); !slices.Equal(got, podsOf(0, 1, 2)) {
		t.Errorf("pods %v", got)
	}
	e.until("brokers 3 and 4 are forgotten", func() bool { return len(e.kafka.Registered()) == 3 })
	for _, w := range e.kafka.TakeWrites() {
		if strings.Contains(w, "cordoned") {
			t.Errorf("called %s", w)
		}
	}
	for _, id := range []int32{3, 4} {
		if d := e.kafka.Dynamic(id); len(d) > 0 {
			t.Errorf("broker %d would come back with %v", id, d)
		}
	}
}

func TestPoolWithoutStatusTakesItsNodeIDsFromExistingPVCs(t *testing.T) {
	t.Parallel()
	kafka := newKafka()
	kafka.Status.ClusterID = "AAAAAAAAAAAAAAAAAAAAAA"
	controllers := newPool("controllers", 1, apiv1.RoleController)
	controllers.Annotations = map[string]string{apiv1.AnnotationNextNodeIDs: "[100]"}
	e := newEnv(t, kafka, newPool("brokers", 2, apiv1.RoleBroker), controllers, claimOf("c-brokers-4"), claimOf("c-brokers-7"))
	e.turns(4)
	if got := e.brokerPods(); !slices.Equal(got, podsOf(4, 7)) {
		t.Errorf("pods %v", got)
	}
	if got := e.kafkaResource().Status.ClusterID; got != kafka.Status.ClusterID {
		t.Errorf("cluster ID %s", got)
	}
}

func claimOf(pod string) *corev1.PersistentVolumeClaim {
	return &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{
		Namespace: "kafka", Name: "data-" + pod,
		Labels: map[string]string{apiv1.LabelCluster: "c", apiv1.LabelPoolName: "brokers", apiv1.LabelManagedBy: apiv1.FieldManager},
	}}
}

func TestRetainedPVCsDoNotBringRemovedNodesBack(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	edit(e, "brokers", func(p *apiv1.KafkaNodePool) { p.Spec.Storage.DeleteClaim = false })
	e.addPool(newPool("others", 1, apiv1.RoleBroker))
	e.turns(4)
	e.scale("brokers", 0)
	e.until("only broker 3 is registered", func() bool { return slices.Equal(e.kafka.Registered(), []int32{3}) })
	e.turns(3)
	if got := e.objectNames()["claims"]; !slices.Contains(got, "data-c-brokers-0") {
		t.Errorf("claims %v", got)
	}
	if ids := e.nodeIDs("brokers"); len(ids) > 0 {
		t.Errorf("nodes came back: %v", ids)
	}
	e.settled()
}

func TestScaleUpWaitsForKafkaToSayWhichNodeIDsAreFree(t *testing.T) {
	t.Parallel()
	e := running(t, 2)
	e.addPool(newPool("others", 1, apiv1.RoleBroker))
	e.turns(4)
	e.kafka.Place("single", 0, 2)
	edit(e, "others", func(p *apiv1.KafkaNodePool) { p.Finalizers = nil })
	edit(e, "c-others-2", func(p *corev1.Pod) { p.Finalizers = nil })
	for _, o := range []client.Object{
		get[apiv1.KafkaNodePool](e, "others"), e.podOf("c-others-2"),
		get[corev1.ConfigMap](e, "c-others-2"), get[corev1.PersistentVolumeClaim](e, "data-c-others-2"),
	} {
		e.must(e.store.Delete(e.byKubelet(), o))
	}
	e.kafka.Stop(2)
	e.kafka.Unreachable = kafka.ErrUnreachable
	e.scale("brokers", 3)
	e.turns(3)
	if got := e.nodeIDs("brokers"); !slices.Equal(got, []int64{0, 1}) {
		t.Errorf("brokers %v while Kafka does not answer", got)
	}
	if message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonNewNodesWait); !strings.Contains(message, "brokers") {
		t.Errorf("condition %q", message)
	}
	e.kafka.Unreachable = nil
	e.turns(4)
	if got := e.nodeIDs("brokers"); !slices.Equal(got, []int64{0, 1, 3}) {
		t.Errorf("brokers %v", got)
	}
	if message, waits := e.condition(apiv1.ConditionWarning, plan.ReasonNewNodesWait); waits {
		t.Errorf("condition %q", message)
	}
}

func TestClusterScaledToZeroBrokersCanBeScaledUpAgain(t *testing.T) {
	t.Parallel()
	e := running(t, 2)
	e.scale("brokers", 0)
	e.until("the brokers are gone", func() bool { return len(e.brokerPods()) == 0 })
	e.turns(3)
	e.scale("brokers", 2)
	e.turns(4)
	if got := e.brokerPods(); len(got) != 2 {
		t.Errorf("pods %v\n%s", got, e.describe())
	}
}

func TestForbiddenPatchOfOneKafkaNodePoolDoesNotBlockOtherPools(t *testing.T) {
	t.Parallel()
	for name, refused := range map[string]string{"its finalizer": "patch KafkaNodePool more", "its node IDs": "patch KafkaNodePool more/status"} {
		t.Run(name, func(t *testing.T) {
			e := running(t, 3)
			e.beforeWrite = func(write string) error {
				if write == refused {
					return apierrors.NewForbidden(apiv1.GroupVersion.WithResource("kafkanodepools").GroupResource(), "more", errors.New("a policy"))
				}
				return nil
			}
			e.addPool(newPool("more", 2, apiv1.RoleBroker))
			e.lose("c-brokers-1")
			_ = e.turn()
			if got := e.brokerPods(); !slices.Equal(got, podsOf(0, 1, 2)) {
				t.Errorf("pods %v\n%s", got, e.describe())
			}
			if message, _ := e.unready(plan.ReasonReconciliationFailed); !strings.Contains(message, "KafkaNodePool kafka/more") {
				t.Errorf("condition %q", message)
			}
			e.addVolume()
			for range 20 {
				_ = e.turn()
			}
			for _, name := range e.podNames() {
				if e.secretOf(name) == "" {
					t.Errorf("%s was not restarted\n%s", name, e.describe())
				}
			}
			if got := e.podNames(); len(got) != 6 {
				t.Errorf("pods %v", got)
			}
			e.beforeWrite = nil
			e.until("the new brokers run", func() bool { return len(e.kafka.Registered()) == 5 })
			e.turns(3)
			e.settled()
		})
	}
}

// A removal that is not recorded in the pool's status would be forgotten when the operator restarts.
func TestPoolIsNotScaledDownWhileItsStatusCannotBePatched(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.addPool(newPool("more", 2, apiv1.RoleBroker))
	e.until("all five brokers run", func() bool { return len(e.kafka.Registered()) == 5 })
	e.turns(2)
	e.beforeWrite = func(write string) error {
		if write == "patch KafkaNodePool more/status" {
			return apierrors.NewForbidden(apiv1.GroupVersion.WithResource("kafkanodepools").GroupResource(), "more", errors.New("a policy"))
		}
		return nil
	}
	e.scale("more", 1)
	e.scale("brokers", 2)
	for range 10 {
		_ = e.turn()
	}
	if got := e.podNames(); !slices.Contains(got, "c-more-4") || slices.Contains(got, "c-brokers-2") {
		t.Errorf("pods %v\n%s", got, e.describe())
	}
}
