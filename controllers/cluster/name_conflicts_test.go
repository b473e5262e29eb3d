package cluster

import (
	"context"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/objects"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
)

// The pods of pool x-brokers in Kafka c have the same names as the pods of pool brokers in Kafka c-x.
func TestExistingClusterIsUnchangedWhenANewClusterNeedsItsPodNames(t *testing.T) {
	t.Parallel()
	e := newEnv(t, newKafka(), newPool("x-brokers", 1, apiv1.RoleBroker, apiv1.RoleController))
	e.turns(4)
	before := e.all()
	other, pool := newKafka(), newPool("brokers", 2, apiv1.RoleBroker, apiv1.RoleController)
	other.Name, other.UID = "c-x", "the-other"
	pool.Labels[apiv1.LabelCluster] = "c-x"
	e.must(e.store.Create(e.byKubelet(), other))
	e.must(e.store.Create(e.byKubelet(), pool))
	for range 3 {
		if _, err := e.Reconcile(t.Context(), clusterKey{Namespace: "kafka", Name: "c-x"}); err != nil {
			t.Fatal(err)
		}
		e.turns(1)
	}
	for name, was := range before {
		if diff := cmp.Diff(was, e.all()[name]); diff != "" {
			t.Errorf("%s of the first cluster changed: -was +is\n%s", name, diff)
		}
	}
	if !e.isReady() {
		t.Errorf("the first cluster is not ready:\n%s", e.describe())
	}
	message := ""
	for _, c := range get[apiv1.Kafka](e, "c-x").Status.Conditions {
		if c.Reason == plan.ReasonNameTaken {
			message = c.Message
		}
	}
	for _, want := range []string{"PersistentVolumeClaim data-c-x-brokers-0", "Kafka c"} {
		if !strings.Contains(message, want) {
			t.Errorf("the second cluster's condition does not name %q: %q", want, message)
		}
	}
	if get[corev1.Pod](e, "c-x-brokers-1") == nil {
		t.Errorf("the second cluster's other node was not created: %v", e.podNames())
	}
}

// The second cluster is created after the first cluster has checked that a name is free, and before it writes the object.
func TestFirstClusterKeepsAPodNameWhenTwoClustersRaceForIt(t *testing.T) {
	t.Parallel()
	other, pool := newKafka(), newPool("brokers", 1, apiv1.RoleBroker, apiv1.RoleController)
	other.Name, other.UID = "c-x", "the-other"
	pool.Labels[apiv1.LabelCluster] = "c-x"
	e := newEnv(t, newKafka(), newPool("x-brokers", 1, apiv1.RoleBroker, apiv1.RoleController), other, pool)
	interrupted := false
	e.writers = objects.NewWriters(interceptor.NewClient(e.store, interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
			if o.GetName() == "data-c-x-brokers-0" && !interrupted {
				interrupted = true
				if _, err := e.Reconcile(t.Context(), clusterKey{Namespace: "kafka", Name: "c-x"}); err != nil {
					t.Error(err)
				}
			}
			return c.Create(ctx, o, opts...)
		},
	}), e.store)
	e.turns(3)
	for _, o := range []client.Object{get[corev1.ConfigMap](e, "c-x-brokers-0"), e.podOf("c-x-brokers-0")} {
		if owner := metav1.GetControllerOf(o); owner.Name != "c" {
			t.Errorf("%T belongs to %s", o, owner.Name)
		}
	}
	if !interrupted || !e.isReady() {
		t.Errorf("the first cluster is not ready:\n%s", e.describe())
	}
}

// all returns all objects that clusters consist of, by kind and name.
func (e *env) all() map[string]client.Object {
	all := map[string]client.Object{}
	for kind, names := range e.objectNames() {
		for _, name := range names {
			switch kind {
			case "pods":
				all["Pod "+name] = get[corev1.Pod](e, name)
			case "configMaps":
				all["ConfigMap "+name] = get[corev1.ConfigMap](e, name)
			case "claims":
				all["PersistentVolumeClaim "+name] = get[corev1.PersistentVolumeClaim](e, name)
			case "services":
				all["Service "+name] = get[corev1.Service](e, name)
			case "budgets":
				all["PodDisruptionBudget "+name] = get[policyv1.PodDisruptionBudget](e, name)
			case "policies":
				all["NetworkPolicy "+name] = get[networkingv1.NetworkPolicy](e, name)
			}
		}
	}
	return all
}

func TestForeignObjectsWithConflictingNamesAreLeftAlone(t *testing.T) {
	t.Parallel()
	named := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: theKey.Namespace, Name: name, Labels: map[string]string{"app": "theirs"}}
	}
	tests := map[string]client.Object{
		"PersistentVolumeClaim data-c-brokers-0": &corev1.PersistentVolumeClaim{ObjectMeta: named("data-c-brokers-0")},
		"ConfigMap c-brokers-0":                  &corev1.ConfigMap{ObjectMeta: named("c-brokers-0"), Data: map[string]string{"a": "b"}},
		"ConfigMap c-sluice-facts":               &corev1.ConfigMap{ObjectMeta: named("c-sluice-facts")},
		"Service c-kafka-bootstrap":              &corev1.Service{ObjectMeta: named("c-kafka-bootstrap")},
		"PodDisruptionBudget c-kafka":            &policyv1.PodDisruptionBudget{ObjectMeta: named("c-kafka")},
		"NetworkPolicy c-network-policy-kafka":   &networkingv1.NetworkPolicy{ObjectMeta: named("c-network-policy-kafka")},
	}
	for name, theirs := range tests {
		for of, change := range map[string]func(client.Object){
			"without an owner": func(client.Object) {},
			"of a Deployment, with the labels of the cluster": func(o client.Object) {
				o.SetLabels(map[string]string{
					apiv1.LabelCluster: "c", apiv1.LabelPoolName: "brokers", apiv1.LabelManagedBy: apiv1.FieldManager, apiv1.LabelFacts: "true",
				})
				yes := true
				o.SetOwnerReferences([]metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "Deployment", Name: "shop", UID: "1", Controller: &yes}})
			},
		} {
			t.Run(name+" "+of, func(t *testing.T) {
				theirs := theirs.DeepCopyObject().(client.Object)
				change(theirs)
				e := newEnv(t, newKafka(), newPool("brokers", 2, apiv1.RoleBroker, apiv1.RoleController), theirs)
				before := e.all()[name]
				e.turns(4)
				if diff := cmp.Diff(before, e.all()[name]); diff != "" {
					t.Errorf("it was changed: -was +is\n%s", diff)
				}
				if message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonNameTaken); !strings.Contains(message, name) {
					t.Errorf("the condition does not name it: %q", message)
				}
				if get[corev1.Pod](e, "c-brokers-1") == nil {
					t.Errorf("the other node was not created: %v", e.podNames())
				}
				e.takeWrites()
				e.turns(2)
				if w := e.takeWrites(); len(w) > 0 {
					t.Errorf("it goes on writing: %v", w)
				}
			})
		}
	}
}

func TestPodWithAnotherOwnerIsNeitherCountedNorDeleted(t *testing.T) {
	t.Parallel()
	theirs := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
		Namespace: theKey.Namespace, Name: "c-brokers-0",
	}}
	e := newEnv(t, newKafka(), newPool("brokers", 2, apiv1.RoleBroker, apiv1.RoleController), theirs)
	e.turns(4)
	if pod := e.podOf("c-brokers-0"); len(pod.OwnerReferences) > 0 || pod.DeletionTimestamp != nil {
		t.Errorf("the pod became %+v", pod.ObjectMeta)
	}
	if message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonNameTaken); !strings.Contains(message, "Pod c-brokers-0") {
		t.Errorf("the condition does not name it: %q", message)
	}
}

// Strimzi leaves behind the disks and the statuses of the Kafka and its pools.
func TestStrimziPVCsAreAdoptedOnlyIfTheyBelongToTheCluster(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		change func(*apiv1.Kafka, *corev1.PersistentVolumeClaim)
		taken  bool
	}{
		"without an owner": {change: func(*apiv1.Kafka, *corev1.PersistentVolumeClaim) {}},
		"owned by the Kafka": {change: func(k *apiv1.Kafka, c *corev1.PersistentVolumeClaim) {
			c.OwnerReferences = []metav1.OwnerReference{{APIVersion: apiv1.GroupVersion.String(), Kind: apiv1.KindKafka, Name: k.Name, UID: k.UID}}
		}},
		"owned by its pool": {change: func(_ *apiv1.Kafka, c *corev1.PersistentVolumeClaim) { asStrimzi(c, "nodes") }},
		"owned by another pool": {taken: true, change: func(_ *apiv1.Kafka, c *corev1.PersistentVolumeClaim) {
			asStrimzi(c, "nodes")
			c.OwnerReferences[0].Name = "other"
		}},
		"older than the Kafka, with the cluster's ID": {change: func(k *apiv1.Kafka, c *corev1.PersistentVolumeClaim) {
			k.CreationTimestamp, c.Annotations = metav1.Unix(2000, 0), map[string]string{apiv1.AnnotationClusterID: k.Status.ClusterID}
		}},
		"of an earlier Kafka": {taken: true, change: func(k *apiv1.Kafka, c *corev1.PersistentVolumeClaim) {
			c.CreationTimestamp = metav1.Unix(1000, 0)
			k.CreationTimestamp = metav1.Unix(2000, 0)
		}},
		"of another cluster": {taken: true, change: func(_ *apiv1.Kafka, c *corev1.PersistentVolumeClaim) { c.Labels[apiv1.LabelCluster] = "other" }},
	} {
		t.Run(name, func(t *testing.T) {
			kafka, pool := newKafka(), newPool("nodes", 1, apiv1.RoleBroker, apiv1.RoleController)
			kafka.Status.ClusterID = "AAAAAAAAAAAAAAAAAAAAAA"
			pool.Status = apiv1.KafkaNodePoolStatus{NodeIDs: []int64{0}, Roles: pool.Spec.Roles, ClusterID: kafka.Status.ClusterID}
			claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{
				Namespace: theKey.Namespace, Name: "data-c-nodes-0", UID: "strimzis",
				Labels: map[string]string{apiv1.LabelCluster: "c", apiv1.LabelManagedBy: "strimzi-cluster-operator"},
			}}
			tc.change(kafka, claim)
			e := newEnv(t, kafka, pool, claim)
			e.metadata[claim.UID] = true
			e.turns(6)
			message, taken := e.condition(apiv1.ConditionWarning, plan.ReasonNameTaken)
			if taken != tc.taken || e.isReady() == tc.taken {
				t.Errorf("taken %t, want %t: %s\n%s", taken, tc.taken, message, e.describe())
			}
			if now := get[corev1.PersistentVolumeClaim](e, claim.Name); now.UID != "strimzis" || (now.Labels[apiv1.LabelManagedBy] == apiv1.FieldManager) == tc.taken {
				t.Errorf("the claim is %+v", now.ObjectMeta)
			}
		})
	}
}
