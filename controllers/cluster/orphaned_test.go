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

// orphan deletes the Kafka as `kubectl delete --cascade=orphan` does, which leaves all of its objects in place.
func (e *env) orphan() {
	e.t.Helper()
	e.must(e.store.Delete(e.byKubelet(), e.kafkaResource()))
	for _, o := range e.ownedKinds() {
		o.SetOwnerReferences(nil)
		e.must(e.store.Update(e.byKubelet(), o))
	}
}

// ownedKinds are all objects of the kinds that a Kafka owns.
func (e *env) ownedKinds() (all []client.Object) {
	e.t.Helper()
	for _, list := range []client.ObjectList{
		&corev1.PodList{}, &corev1.ConfigMapList{}, &corev1.PersistentVolumeClaimList{}, &corev1.ServiceList{},
		&policyv1.PodDisruptionBudgetList{}, &networkingv1.NetworkPolicyList{}, &appsv1.ControllerRevisionList{},
	} {
		e.must(e.store.List(e.t.Context(), list, client.InNamespace(theKey.Namespace)))
		items, err := meta.ExtractList(list)
		e.must(err)
		for _, item := range items {
			all = append(all, item.(client.Object))
		}
	}
	return all
}

func TestOrphanedPodsStayManagedWhenTheirKafkaIsRecreatedWithAnInvalidSpec(t *testing.T) {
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

// restored is a cluster as Velero restores it: all objects are there, without owners and statuses.
func restored(t *testing.T) *env {
	t.Helper()
	e := running(t, 3)
	e.orphan()
	for _, pool := range e.poolResources() {
		pool.Status = apiv1.KafkaNodePoolStatus{}
		e.must(e.store.Status().Update(e.byKubelet(), &pool))
	}
	e.must(e.store.Create(e.byKubelet(), secondKafka()))
	e.restartOperator()
	return e
}

func TestObjectsRestoredFromABackupGetOwnerReferencesWithoutABrokerRestart(t *testing.T) {
	t.Parallel()
	for name, pending := range map[string]bool{"as they were": false, "while a restart waits": true} {
		t.Run(name, func(t *testing.T) {
			e := restored(t)
			if pending {
				e.addVolume()
				e.kill(0, "c-brokers-0")
			}
			e.turns(3)
			for _, o := range e.ownedKinds() {
				if !metav1.IsControlledBy(o, e.kafkaResource()) {
					t.Errorf("%T %s has the owners %v", o, o.GetName(), o.GetOwnerReferences())
				}
			}
			if !pending {
				e.settled()
			}
			if e.kafka.Starts(1)+e.kafka.Starts(2) != 2 {
				t.Errorf("a broker was restarted:\n%s", e.describe())
			}
		})
	}
}

func TestRecreatedPodDropsInitContainersThatABackupRestoreInjected(t *testing.T) {
	t.Parallel()
	for container, withRevisions := range map[string]bool{"a-hook-of-the-restore": true, "restore-wait": false} {
		t.Run(container, func(t *testing.T) {
			e := restored(t)
			if !withRevisions {
				e.must(e.store.DeleteAllOf(e.byKubelet(), &appsv1.ControllerRevision{}, client.InNamespace(theKey.Namespace)))
			}
			edit(e, "c-brokers-2", func(p *corev1.Pod) { p.Spec.InitContainers = []corev1.Container{{Name: container}} })
			e.addVolume() // so that the pod is recreated from its stored parts, not from the resources
			e.turns(2)
			e.lose("c-brokers-2")
			e.turns(1)
			if got := e.podOf("c-brokers-2").Spec.InitContainers; len(got) > 0 || e.secretOf("c-brokers-2") != "" {
				t.Errorf("the pod has the init containers %v, and the volume %q before its turn", got, e.secretOf("c-brokers-2"))
			}
		})
	}
}
