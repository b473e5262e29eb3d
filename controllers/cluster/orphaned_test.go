package cluster

import (
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// orphan deletes the Kafka as `kubectl delete --cascade=orphan` does: all that it owned
// runs on.
func (e *env) orphan() {
	e.t.Helper()
	e.must(e.store.Delete(e.byKubelet(), e.kafkaResource()))
	for _, list := range []client.ObjectList{
		&corev1.PodList{}, &corev1.ConfigMapList{}, &corev1.PersistentVolumeClaimList{}, &corev1.ServiceList{},
		&policyv1.PodDisruptionBudgetList{}, &networkingv1.NetworkPolicyList{}, &appsv1.ControllerRevisionList{},
	} {
		e.must(e.store.List(e.t.Context(), list, client.InNamespace(theKey.Namespace)))
		items, err := meta.ExtractList(list)
		e.must(err)
		for _, item := range items {
			o := item.(client.Object)
			o.SetOwnerReferences(nil)
			e.must(e.store.Update(e.byKubelet(), o))
		}
	}
}

func TestNodesThatOutlivedTheirKafkaAreRecreatedWhileTheNextIsRefused(t *testing.T) {
	t.Parallel()
	for name, refusedAtOnce := range map[string]bool{"refused at once": true, "refused later": false} {
		t.Run(name, func(t *testing.T) {
			e := running(t, 3)
			e.orphan()
			k := secondKafka()
			if refusedAtOnce {
				addDuplicateListener(k)
			}
			e.must(e.store.Create(e.byKubelet(), k))
			e.turns(3)
			if !refusedAtOnce {
				edit(e, "c", addDuplicateListener)
				e.turns(1)
			}
			e.lose("c-brokers-1")
			e.turns(2)
			if got := e.brokerPods(); !slices.Equal(got, podsOf(0, 1, 2)) {
				t.Fatalf("pods %v\n%s", got, e.describe())
			}
			if !metav1.IsControlledBy(e.podOf("c-brokers-1"), e.kafkaResource()) {
				t.Errorf("owned by %v", e.podOf("c-brokers-1").OwnerReferences)
			}
			for _, id := range []int32{0, 2} {
				if e.kafka.Starts(id) != 1 {
					t.Errorf("broker %d was restarted", id)
				}
			}
			edit(e, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Listeners = k.Spec.Kafka.Listeners[:1] })
			e.turns(4)
			e.settled()
		})
	}
}
