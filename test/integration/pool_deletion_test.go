package integration

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/fstest"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
)

// newClusterOfStrimzi is a cluster of which Sluice has observed nothing.
func newClusterOfStrimzi(t *testing.T, in *harness.Installation, ns string) cluster {
	t.Helper()
	c := newCluster(t, in, ns)
	if err := c.patch(t, c.kafka, `{"metadata":{"annotations":null}}`)(); err != nil {
		t.Fatal(err)
	}
	return c
}

func (c cluster) deleteBrokers(t *testing.T) func() error {
	return func() error { return c.Delete(t.Context(), c.brokers) }
}

const scaleToZeroFirst = "scale the pool to 0 first"

func aPoolOfStrimziIsScaledToZeroFirst(t *testing.T, in *harness.Installation) {
	c := newClusterOfStrimzi(t, in, "scaled-to-zero")
	c.refuses(t, c.deleteBrokers(t), "metadata.name", scaleToZeroFirst)
	if err := c.scale(t, c.brokers, 0)(); err != nil {
		t.Fatal(err)
	}
	c.refuses(t, c.deleteBrokers(t), "metadata.name", "once its brokers are gone")
	c.setNodeIDs(t, c.brokers)
	if r, w, err := c.ask(c.deleteBrokers(t)); err != nil || len(r)+len(w) > 0 {
		t.Errorf("got %q, %q, %v", r, w, err)
	}
}

// setNodeIDs writes the status of a pool as its operator does.
func (c cluster) setNodeIDs(t *testing.T, pool *apiv1.KafkaNodePool, ids ...int64) {
	t.Helper()
	if err := c.Get(t.Context(), client.ObjectKeyFromObject(pool), pool); err != nil {
		t.Fatal(err)
	}
	pool.Status = apiv1.KafkaNodePoolStatus{NodeIDs: ids, Roles: pool.Spec.Roles}
	if err := c.Status().Update(t.Context(), pool); err != nil {
		t.Fatal(err)
	}
}

func aPoolOfStrimziIsDeletedOnRequest(t *testing.T, in *harness.Installation) {
	c := newClusterOfStrimzi(t, in, "deleted-on-request")
	c.refuses(t, c.deleteBrokers(t), "metadata.name", apiv1.AnnotationSkipScaleDownCheck+"=true")
	if err := c.patch(t, c.kafka, `{"metadata":{"annotations":{"`+apiv1.AnnotationSkipScaleDownCheck+`":"true"}}}`)(); err != nil {
		t.Fatal(err)
	}
	c.warns(t, c.deleteBrokers(t), "metadata.name", "the data is lost")
	gone(t, c, c.brokers)
}

// The namespace controller deletes the kinds in no fixed order. Here the Kafka stays until its pools are gone.
func theNamespaceOfAClusterOfStrimziIsDeleted(t *testing.T, in *harness.Installation) {
	c := newClusterOfStrimzi(t, in, "namespace-deleted")
	c.refuses(t, c.deleteBrokers(t), "metadata.name", scaleToZeroFirst)
	if err := c.patch(t, c.kafka, `{"metadata":{"finalizers":["example.com/last"]}}`)(); err != nil {
		t.Fatal(err)
	}
	ns := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: c.namespace}}
	if err := c.Delete(t.Context(), ns); err != nil {
		t.Fatal(err)
	}
	gone(t, c, c.brokers)
	gone(t, c, c.controllers)
	if err := c.patch(t, c.kafka, `{"metadata":{"finalizers":null}}`)(); err != nil {
		t.Fatal(err)
	}
	gone(t, c, ns)
}

// Helm sorts kinds that it does not know by name (lessByKind), so it deletes a Kafka before its pools,
// whatever their order in the chart.
func helmUninstallsAWholeCluster(t *testing.T, in *harness.Installation) {
	const pool = `apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: ROLEs, labels: {strimzi.io/cluster: my-cluster}}
spec: {replicas: 1, roles: [ROLE], storage: {type: persistent-claim, size: 1Gi}}`
	chart := t.TempDir()
	if err := os.CopyFS(chart, fstest.MapFS{
		"Chart.yaml":                 {Data: []byte("{apiVersion: v2, name: cluster, version: 1.0.0}")},
		"templates/brokers.yaml":     {Data: []byte(strings.ReplaceAll(pool, "ROLE", apiv1.RoleBroker))},
		"templates/controllers.yaml": {Data: []byte(strings.ReplaceAll(pool, "ROLE", apiv1.RoleController))},
		"templates/kafka.yaml":       {Data: []byte("apiVersion: kafka.strimzi.io/v1\nkind: Kafka\nmetadata: {name: my-cluster}\nspec: {kafka: {}}")},
	}); err != nil {
		t.Fatal(err)
	}
	program, _, err := harness.Helm(t.Context(), os.Stderr)
	if err != nil {
		t.Fatal(err)
	}
	const ns = "helm-cluster"
	helm := func(args ...string) {
		t.Helper()
		out, err := exec.CommandContext(t.Context(), program, append(args, "--namespace", ns, "--kubeconfig", in.Kubeconfig)...).CombinedOutput()
		if err != nil {
			t.Fatalf("helm %s: %v\n%s", args[0], err, out)
		}
	}
	c := cluster{
		asker: newAsker(t, in.Config), namespace: ns, kafka: &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: "my-cluster"}},
		controllers: nodePool(ns, "controllers", 1, apiv1.RoleController), brokers: nodePool(ns, "brokers", 1, apiv1.RoleBroker),
	}
	helm("install", "cluster", chart, "--create-namespace")
	c.setNodeIDs(t, c.brokers, 0)
	c.setNodeIDs(t, c.controllers, 1)
	if err := c.Status().Patch(t.Context(), c.kafka, client.RawPatch(client.Merge.Type(), []byte(`{"status":{"clusterId":"abc"}}`))); err != nil {
		t.Fatal(err)
	}
	c.refuses(t, c.deleteBrokers(t), "metadata.name", scaleToZeroFirst)
	c.refuses(t, func() error { return c.Delete(t.Context(), c.controllers) }, "metadata.name", "has the controllers")

	helm("uninstall", "cluster")
	for _, o := range []client.Object{c.kafka, c.controllers, c.brokers} {
		gone(t, c, o)
	}
}
