package cluster

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/connection"
	"github.com/sluice-kafka/sluice/controllers/cluster/fake"
	"github.com/sluice-kafka/sluice/controllers/cluster/objects"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// judgeEviction answers an eviction as the API server does (pkg/registry/core/pod/storage/eviction.go in Kubernetes'
// sources), assuming that the status of each PDB is always up to date.
func (e *env) judgeEviction(ctx context.Context, c client.Client, name string, eviction *policyv1.Eviction) error {
	var pod corev1.Pod
	if err := c.Get(ctx, clusterKey{Namespace: eviction.Namespace, Name: name}, &pod); err != nil {
		return err
	}
	if uid := eviction.DeleteOptions.Preconditions.UID; *uid != pod.UID {
		return apierrors.NewConflict(corev1.Resource("pods"), name, fmt.Errorf("the UID is %s and not %s", pod.UID, *uid))
	}
	var budgets policyv1.PodDisruptionBudgetList
	if err := c.List(ctx, &budgets, client.InNamespace(pod.Namespace)); err != nil {
		return err
	}
	selected := slices.DeleteFunc(budgets.Items, func(b policyv1.PodDisruptionBudget) bool {
		return !e.selector(b).Matches(labels.Set(pod.Labels))
	})
	if len(selected) == 0 {
		return nil
	}
	if len(selected) > 1 {
		return &apierrors.StatusError{ErrStatus: metav1.Status{
			Code: http.StatusInternalServerError, Message: "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.",
		}}
	}
	var pods corev1.PodList
	if err := c.List(ctx, &pods, client.InNamespace(pod.Namespace), client.MatchingLabelsSelector{Selector: e.selector(selected[0])}); err != nil {
		return err
	}
	healthy, needed := 0, selected[0].Spec.MinAvailable.IntValue()
	for i := range pods.Items {
		if isReady(&pods.Items[i]) {
			healthy++
		}
	}
	always := ptr.Deref(selected[0].Spec.UnhealthyPodEvictionPolicy, "") == policyv1.AlwaysAllow
	if healthy > needed || !isReady(&pod) && (always || healthy == needed && needed > 0) {
		return nil
	}
	refusal := apierrors.NewTooManyRequests("Cannot evict pod as it would violate the pod's disruption budget.", 0)
	refusal.ErrStatus.Details.Causes = []metav1.StatusCause{{
		Type:    policyv1.DisruptionBudgetCause,
		Message: fmt.Sprintf("The disruption budget %s needs %d healthy pods and has %d currently", selected[0].Name, needed, healthy),
	}}
	return refusal
}

func (e *env) selector(b policyv1.PodDisruptionBudget) labels.Selector {
	selector, err := metav1.LabelSelectorAsSelector(b.Spec.Selector)
	e.must(err)
	return selector
}

// slowKafka runs a callback after it has read the partitions and before it returns them.
type slowKafka struct {
	*fake.Kafka
	meanwhile func()
}

func (k slowKafka) Partitions(ctx context.Context) ([]observed.Partition, error) {
	defer k.meanwhile()
	return k.Kafka.Partitions(ctx)
}

// The cluster changes between the observation and the restart that follows from it. The operator reads everything again
// after the dry run of the next pod, but does not read the pods again after Kafka's second answer.
func TestRestartIsCanceledIfAnotherBrokerFailsJustBeforeThePodIsEvicted(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		// late is set if the change happens during Kafka's second answer rather than during the dry run.
		late      bool
		meanwhile func(*env)
		// condition is empty if another node is to be restarted instead.
		condition string
	}{
		"a broker dies":         {false, func(e *env) { e.kill(2, "c-brokers-2") }, ""},
		"a broker falls behind": {false, func(e *env) { e.kafka.SetInSync("data", 0, 0, 1) }, ""},
		"a pod is deleted":      {false, func(e *env) { e.must(e.store.Delete(e.byKubelet(), e.podOf("c-brokers-2"))) }, "is terminating"},
		"a pod is no longer ready when its neighbour is evicted": {
			true, func(e *env) { e.ready(e.byKubelet(), e.podOf("c-brokers-2"), false) }, "The disruption budget c-kafka needs 5 healthy pods and has 5",
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := running(t, 3)
			e.kafka.Place("data", 0, 0, 1, 2)
			e.turns(1)
			answers, meanwhile := 0, sync.OnceFunc(func() { tc.meanwhile(e) })
			e.refusePod = func(*corev1.Pod) error {
				if !tc.late {
					meanwhile()
				}
				return nil
			}
			e.admins = connection.NewClients(func(connection.Endpoints) (connection.Admin, error) {
				return slowKafka{e.kafka, func() {
					if answers++; answers == 2 {
						meanwhile()
					}
				}}, nil
			})
			e.addVolume()
			e.eventReasons()
			e.turns(1)
			if n := count(e.eventReasons(), "Restarting"); n > 0 {
				t.Errorf("%d nodes were stopped", n)
			}
			if message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonRestartWaits); !strings.Contains(message, tc.condition) {
				t.Errorf("condition %q", message)
			}
		})
	}
}

func TestSecondPDBThatBlocksARestartIsReported(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	theirs := &policyv1.PodDisruptionBudget{ObjectMeta: metav1.ObjectMeta{Namespace: theKey.Namespace, Name: "theirs"}}
	theirs.Spec.MinAvailable = &intstr.IntOrString{IntVal: 1}
	theirs.Spec.Selector = &metav1.LabelSelector{MatchLabels: map[string]string{apiv1.LabelCluster: "c"}}
	e.must(e.store.Create(e.byKubelet(), theirs))
	e.addVolume()
	e.turns(3)
	if message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonRestartWaits); !strings.Contains(message, "more than one PodDisruptionBudget, which the eviction subresource does not support. To restart it anyway") {
		t.Errorf("condition %q\n%s", message, e.describe())
	}
	e.must(e.store.Delete(e.byKubelet(), theirs))
	e.until("all have the volume", func() bool {
		return len(e.podNames()) == 6 && !slices.ContainsFunc(e.podNames(), func(name string) bool { return e.secretOf(name) == "" })
	})
}

// denyEvictions has a webhook deny every eviction.
func (e *env) denyEvictions(webhook string) {
	e.writers = objects.NewWriters(interceptor.NewClient(e.store, interceptor.Funcs{
		SubResourceCreate: func(context.Context, client.Client, string, client.Object, client.Object, ...client.SubResourceCreateOption) error {
			return &apierrors.StatusError{ErrStatus: metav1.Status{
				Code: http.StatusInternalServerError, Message: fmt.Sprintf("admission webhook %q denied the request: not now", webhook),
			}}
		},
	}), e.store)
}

func TestSafeRestartsContinueWhenDrainCleanerDeniesEvictions(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.kafka.Place("data", 0, 0, 1, 2)
	e.requestRestart("c-brokers-0")
	e.denyEvictions("policy.example.org")
	e.turns(2)
	if message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonRestartWaits); !strings.Contains(message, "policy.example.org") {
		t.Fatalf("another webhook does not hold the restart:\n%s", e.describe())
	}
	e.denyEvictions("strimzi-drain-cleaner.strimzi.io")
	e.kafka.SetInSync("data", 0, 0, 1)
	e.turns(2)
	if count(e.eventReasons(), "Restarting") > 0 {
		t.Fatal("a broker was restarted while another was behind")
	}
	e.kafka.SetInSync("data", 0, 0, 1, 2)
	e.until("broker 0 is restarted", func() bool { return e.kafka.Starts(0) == 2 })
}
