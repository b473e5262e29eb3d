package integration

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// A webhook that fails closed must not block unrelated requests, nor deletions.
func TestWebhooksDoNotBlockDeletingTopicsOrNamespacesWhileTheOperatorIsStopped(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Admission)
	t.Parallel()
	in, op := install(t, harness.ControlPlaneOptions{ControllerManager: true}, nil)
	ctx, c := t.Context(), in.Client
	namespace(t, c, "kafka", nil)
	topic := &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{
		Name: "orders", Namespace: "kafka",
		Labels: map[string]string{apiv1.LabelCluster: "my-cluster"}, Finalizers: []string{apiv1.FinalizerTopic},
	}}
	kafka := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Name: "my-cluster", Namespace: "kafka"}}
	owner := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "kafka", Name: "owner"}}
	for _, o := range []client.Object{topic, nodePool("kafka", "controllers", 3, apiv1.RoleController), kafka, owner} {
		if err := c.Create(ctx, o); err != nil {
			t.Fatal(err)
		}
	}
	owned := nodePool("kafka", "owned", 3, apiv1.RoleController)
	owned.OwnerReferences = []metav1.OwnerReference{{APIVersion: "v1", Kind: "ConfigMap", Name: owner.Name, UID: owner.UID}}
	if err := c.Create(ctx, owned); err != nil {
		t.Fatal(err)
	}
	// The Kafka's controllers must not be deleted while it runs.
	if err := harness.EditStatus(ctx, c, kafka, func() { kafka.Status.ClusterID = "abc" }); err != nil {
		t.Fatal(err)
	}
	if err := op.Stop(); err != nil {
		t.Fatal(err)
	}

	t.Run("an unrelated pod is created", func(t *testing.T) {
		pod := &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Name: "web", Namespace: "kafka"},
			Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "web", Image: "web"}}},
		}
		if err := c.Create(ctx, pod); err != nil {
			t.Error(err)
		}
		// Delete without a grace period, because no kubelet runs here to end the pod.
		zero := int64(0)
		if err := c.Delete(ctx, pod, &client.DeleteOptions{GracePeriodSeconds: &zero}); err != nil {
			t.Error(err)
		}
	})
	t.Run("a new topic is refused with the reason", func(t *testing.T) {
		err := c.Create(ctx, &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Name: "new", Namespace: "kafka"}})
		if err == nil {
			t.Fatal("a topic that nobody judged was let in")
		}
		for _, want := range []string{"failed calling webhook", "sluice"} {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("the refusal does not mention %q: %v", want, err)
			}
		}
	})
	t.Run("only Strimzi can write its automatic rebalance", func(t *testing.T) { onlyStrimzisRebalanceIsAdmitted(t, in.ControlPlane, "kafka") })
	t.Run("a finalizer is taken off by hand", func(t *testing.T) {
		if err := c.Delete(ctx, topic); err != nil {
			t.Fatal(err)
		}
		err := c.Patch(ctx, topic, client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"finalizers":null}}`)))
		if client.IgnoreNotFound(err) != nil {
			t.Fatal(err)
		}
		gone(t, c, topic)
	})
	t.Run("users cannot delete a pool, the garbage collector can", func(t *testing.T) { poolsWithTheOperatorStopped(t, c, "kafka") })
	t.Run("the namespace goes", func(t *testing.T) {
		ns := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "kafka"}}
		if err := c.Delete(ctx, ns); err != nil {
			t.Fatal(err)
		}
		gone(t, c, ns)
	})
}

// accountClient returns a client for a ServiceAccount that may write these resources of Strimzi in its namespace.
func accountClient(t *testing.T, cp *harness.ControlPlane, ns, name string, resources ...string) client.Client {
	t.Helper()
	meta := metav1.ObjectMeta{Namespace: ns, Name: name}
	role := &rbacv1.Role{ObjectMeta: meta, Rules: []rbacv1.PolicyRule{
		{APIGroups: []string{apiv1.Group}, Resources: resources, Verbs: []string{"get", "create", "update", "patch", "delete"}},
	}}
	binding := &rbacv1.RoleBinding{ObjectMeta: meta, RoleRef: rbacv1.RoleRef{Kind: "Role", Name: name},
		Subjects: []rbacv1.Subject{{Kind: "ServiceAccount", Namespace: ns, Name: name}}}
	config := rest.CopyConfig(cp.Config)
	config.Impersonate.UserName = "system:serviceaccount:" + ns + ":" + name
	c, err := client.New(config, client.Options{Scheme: harness.Scheme()})
	if err := errors.Join(err, cp.Client.Create(t.Context(), role), cp.Client.Create(t.Context(), binding)); err != nil {
		t.Fatal(err)
	}
	return c
}

// onlyStrimzisRebalanceIsAdmitted makes the requests of Strimzi's KafkaAutoRebalancingReconciler while the operator is stopped.
func onlyStrimzisRebalanceIsAdmitted(t *testing.T, cp *harness.ControlPlane, ns string) {
	ctx := t.Context()
	operator := accountClient(t, cp, ns, "cluster-operator", "kafkarebalances", "kafkas/status")
	pipeline := accountClient(t, cp, ns, "pipeline", "kafkarebalances", "kafkas")
	automatic := &apiv1.KafkaRebalance{ObjectMeta: metav1.ObjectMeta{
		Namespace: ns, Name: "my-cluster-auto-rebalancing-remove-brokers", Finalizers: []string{apiv1.FinalizerAutoRebalance},
		Labels: map[string]string{apiv1.LabelCluster: "my-cluster"}, Annotations: map[string]string{apiv1.AnnotationRebalanceAutoApproval: "true"},
	}}
	automatic.Spec.Mode, automatic.Spec.Brokers = apiv1.ModeRemoveBrokers, append(automatic.Spec.Brokers, 3)
	ordinary, owned := automatic.DeepCopy(), automatic.DeepCopy()
	ordinary.Finalizers = nil
	owned.OwnerReferences = []metav1.OwnerReference{{APIVersion: apiv1.GroupVersion.String(), Kind: apiv1.KindKafka, Name: "my-cluster", UID: "a"}}
	for name, request := range map[string]struct {
		by        client.Client
		rebalance *apiv1.KafkaRebalance
	}{
		"a pipeline's copy": {pipeline, automatic}, "an administrator's copy": {cp.Client, automatic},
		"an ordinary rebalance": {operator, ordinary}, "a rebalance with an owner": {operator, owned},
	} {
		eventually(t, func() error { // until the roles are in effect
			if err := request.by.Create(ctx, request.rebalance.DeepCopy(), client.DryRunAll); !strings.Contains(fmt.Sprint(err), "failed calling webhook") {
				return errors.Join(fmt.Errorf("%s does not wait for Sluice", name), err)
			}
			return nil
		})
	}

	if err := operator.Create(ctx, automatic); err != nil {
		t.Fatal(err)
	}
	for _, patch := range []string{
		`{"metadata":{"annotations":{"strimzi.io/rebalance":"refresh"}},"spec":{"brokers":[2,3]}}`,
		`{"metadata":{"annotations":{"strimzi.io/rebalance":null}}}`,
		`{"metadata":{"finalizers":null}}`,
	} {
		if err := operator.Patch(ctx, automatic, client.RawPatch(types.MergePatchType, []byte(patch))); err != nil {
			t.Errorf("%s: %v", patch, err)
		}
	}
}

// gone waits until an object does not exist.
func gone(t *testing.T, c client.Client, o client.Object) {
	t.Helper()
	var last error
	err := wait.PollUntilContextTimeout(t.Context(), 200*time.Millisecond, patience, true, func(ctx context.Context) (bool, error) {
		last = c.Get(ctx, client.ObjectKeyFromObject(o), o)
		return apierrors.IsNotFound(last), nil
	})
	if err != nil {
		t.Fatalf("%s is still there: %v; %+v", o.GetName(), errors.Join(err, last), o)
	}
}
