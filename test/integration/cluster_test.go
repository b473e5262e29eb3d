package integration

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// clusterVersions are the resource versions of all objects of a cluster, by kind and name.
func clusterVersions(t *testing.T, c client.Client, ns string) map[string]string {
	t.Helper()
	versions := map[string]string{}
	for kind, list := range map[string]client.ObjectList{
		"Pod": &corev1.PodList{}, "ConfigMap": &corev1.ConfigMapList{}, "PersistentVolumeClaim": &corev1.PersistentVolumeClaimList{},
		"Service": &corev1.ServiceList{}, "PodDisruptionBudget": &policyv1.PodDisruptionBudgetList{}, "KafkaNodePool": &apiv1.KafkaNodePoolList{},
		"NetworkPolicy": &networkingv1.NetworkPolicyList{},
	} {
		if err := c.List(t.Context(), list, client.InNamespace(ns), client.HasLabels{apiv1.LabelCluster}); err != nil {
			t.Fatal(err)
		}
		items, err := meta.ExtractList(list)
		if err != nil {
			t.Fatal(err)
		}
		for _, item := range items {
			o, err := meta.Accessor(item)
			if err != nil {
				t.Fatal(err)
			}
			versions[kind+" "+o.GetName()] = o.GetResourceVersion()
		}
	}
	return versions
}

func clusterPool(ns, name string, replicas int64, role string) *apiv1.KafkaNodePool {
	pool := &apiv1.KafkaNodePool{
		ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: name, Labels: map[string]string{apiv1.LabelCluster: "c"}},
		Spec:       apiv1.KafkaNodePoolSpec{Replicas: &replicas, Roles: []string{role}},
	}
	pool.Spec.Storage = &apiv1.Storage{SingleVolume: apiv1.SingleVolume{Type: apiv1.StoragePersistentClaim, Size: "1Gi", DeleteClaim: true}}
	return pool
}

// The operator has only the chart's permissions, and the defaults that the API server fills in cause no repeated writes. Broker 2
// gets its PVC but no pod, because a user's ConfigMap has the name of the broker's ConfigMap.
func TestOperatorCreatesAKafkaClusterAndThenWritesNothingMore(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Clusters)
	t.Parallel()
	in, op := install(t, harness.ControlPlaneOptions{}, nil)
	const ns = "kafka"
	namespace(t, in.Client, ns, nil)
	kafka := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: "c", Annotations: map[string]string{apiv1.AnnotationSluiceManaged: "true"}}}
	kafka.Spec.Kafka.Version = "4.3.2"
	kafka.Spec.Kafka.Listeners = []apiv1.KafkaListener{{Name: "plain", Port: 9092, Type: apiv1.ListenerInternal}}
	theirs := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: "c-brokers-2"}, Data: map[string]string{"their": "own"}}
	createAll(t, in, theirs, kafka, clusterPool(ns, "brokers", 3, apiv1.RoleBroker), clusterPool(ns, "controllers", 1, apiv1.RoleController))
	want := []string{"ConfigMap c-brokers-0", "ConfigMap c-brokers-1", "ConfigMap c-controllers-3", "KafkaNodePool brokers", "KafkaNodePool controllers",
		"NetworkPolicy c-network-policy-kafka",
		"PersistentVolumeClaim data-c-brokers-0", "PersistentVolumeClaim data-c-brokers-1", "PersistentVolumeClaim data-c-brokers-2", "PersistentVolumeClaim data-c-controllers-3",
		"Pod c-brokers-0", "Pod c-brokers-1", "Pod c-controllers-3", "PodDisruptionBudget c-kafka",
		"Service c-kafka-bootstrap", "Service c-kafka-brokers"}
	eventually(t, func() error {
		if diff := cmp.Diff(want, slices.Sorted(maps.Keys(clusterVersions(t, in.Client, ns)))); diff != "" {
			return fmt.Errorf("-want +got:\n%s", diff)
		}
		if err := in.Client.Get(t.Context(), client.ObjectKeyFromObject(kafka), kafka); err != nil {
			return err
		}
		if !slices.ContainsFunc(kafka.Status.Conditions, func(c apiv1.Condition) bool {
			return c.Reason == "NameTaken" && strings.Contains(c.Message, "ConfigMap c-brokers-2 has no owner")
		}) {
			return fmt.Errorf("no condition names the user's ConfigMap: %+v", kafka.Status.Conditions)
		}
		return nil
	})
	before := afterReconciliation(t, in, op, kafka, "1")
	after := afterReconciliation(t, in, op, kafka, "2")
	if diff := cmp.Diff(before, after); diff != "" {
		t.Errorf("a reconciliation with nothing to do wrote: -before +after:\n%s", diff)
	}
	version := theirs.ResourceVersion
	if err := in.Client.Get(t.Context(), client.ObjectKeyFromObject(theirs), theirs); err != nil || theirs.ResourceVersion != version {
		t.Errorf("the user's ConfigMap was written: %v, %+v", err, theirs)
	}
	regainOwners(t, in.Client, ns)
	narrowPeers(t, in.Client, kafka)
	keepClaims(t, in.Client, ns)
	restrictLoadBalancers(t, in.Client, kafka)
	log, err := os.ReadFile(op.Log)
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(log), "forbidden") {
		t.Errorf("a right is missing:\n%s", log)
	}
}

// regainOwners removes the owners of a cluster's objects, as a restore does. Setting the owners again requires the permission to
// delete the objects.
func regainOwners(t *testing.T, c client.Client, ns string) {
	t.Helper()
	for _, named := range []struct {
		name string
		client.Object
	}{
		{"c-brokers-0", &corev1.Pod{}}, {"c-brokers-0", &corev1.ConfigMap{}}, {"data-c-brokers-0", &corev1.PersistentVolumeClaim{}},
		{"c-kafka-bootstrap", &corev1.Service{}}, {"c-kafka", &policyv1.PodDisruptionBudget{}}, {"c-network-policy-kafka", &networkingv1.NetworkPolicy{}},
	} {
		o := named.Object
		o.SetNamespace(ns)
		o.SetName(named.name)
		if err := c.Patch(t.Context(), o, client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"ownerReferences":null}}`))); err != nil {
			t.Fatal(err)
		}
		uid := o.GetUID()
		eventually(t, func() error {
			if err := c.Get(t.Context(), client.ObjectKeyFromObject(o), o); err != nil {
				return err
			}
			if o.GetUID() != uid || metav1.GetControllerOf(o) == nil {
				return fmt.Errorf("%T %s was replaced, or has no owner", o, o.GetName())
			}
			return nil
		})
	}
}

// narrowPeers opens a listener to all namespaces, and then to its own only.
func narrowPeers(t *testing.T, c client.Client, kafka *apiv1.Kafka) {
	t.Helper()
	for _, peer := range []string{`{"podSelector":{},"namespaceSelector":{}}`, `{"podSelector":{}}`} {
		patch := `[{"op":"add","path":"/spec/kafka/listeners/0/networkPolicyPeers","value":[` + peer + `]}]`
		if err := c.Patch(t.Context(), kafka, client.RawPatch(types.JSONPatchType, []byte(patch))); err != nil {
			t.Fatal(err)
		}
		eventually(t, func() error {
			policy := &networkingv1.NetworkPolicy{}
			if err := c.Get(t.Context(), client.ObjectKey{Namespace: kafka.Namespace, Name: "c-network-policy-kafka"}, policy); err != nil {
				return err
			}
			if from := policy.Spec.Ingress[1].From; len(from) == 0 || (from[0].NamespaceSelector != nil) != strings.Contains(peer, "namespaceSelector") {
				return fmt.Errorf("the listener admits %v, want %s", from, peer)
			}
			return nil
		})
	}
}

// keepClaims sets deleteClaim: false for the controllers. Their PVC must lose its owner, or Kubernetes would still delete it with
// the Kafka.
func keepClaims(t *testing.T, c client.Client, ns string) {
	t.Helper()
	key, claim := client.ObjectKey{Namespace: ns, Name: "data-c-controllers-3"}, &corev1.PersistentVolumeClaim{}
	if err := c.Get(t.Context(), key, claim); err != nil || len(claim.OwnerReferences) != 1 {
		t.Fatalf("the claim has the owners %v, want the Kafka: %v", claim.OwnerReferences, err)
	}
	pool := &apiv1.KafkaNodePool{ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: "controllers"}}
	if err := c.Patch(t.Context(), pool, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"storage":{"deleteClaim":false}}}`))); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error {
		now := &corev1.PersistentVolumeClaim{}
		if err := c.Get(t.Context(), key, now); err != nil {
			return err
		}
		if now.UID != claim.UID || len(now.OwnerReferences) > 0 || now.Annotations[apiv1.AnnotationDeleteClaim] != "false" {
			return fmt.Errorf("the claim %s is not kept: %+v", claim.UID, now.ObjectMeta)
		}
		return nil
	})
}

// afterReconciliation triggers a reconciliation of the cluster and waits for its end.
func afterReconciliation(t *testing.T, in *harness.Installation, op *harness.Operator, kafka *apiv1.Kafka, value string) map[string]string {
	t.Helper()
	// The PDB is the last object to change. No kubelet runs, so it eventually allows the eviction of unready pods.
	eventually(t, func() error {
		budget := &policyv1.PodDisruptionBudget{}
		err := in.Client.Get(t.Context(), client.ObjectKey{Namespace: kafka.Namespace, Name: kafka.Name + "-kafka"}, budget)
		if err == nil && budget.Spec.UnhealthyPodEvictionPolicy == nil {
			err = fmt.Errorf("the budget holds pods that are down: %+v", budget.Spec)
		}
		return err
	})
	count := func() float64 {
		m, err := op.Metrics(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return m.Sum("sluice_cluster_reconciliations_total", "result=successful")
	}
	base := kafka.DeepCopy()
	kafka.Annotations["reconcile"] = value
	began := count()
	if err := in.Client.Patch(t.Context(), kafka, client.MergeFrom(base)); err != nil {
		t.Fatal(err)
	}
	// One reconciliation may have been under way.
	eventually(t, func() error {
		if n := count() - began; n < 1 {
			return fmt.Errorf("no reconciliation since number %v", began)
		}
		return nil
	})
	return clusterVersions(t, in.Client, kafka.Namespace)
}
