package integration

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

func TestOperatorAndUninstallKeepFieldsThatOnlyV1beta2Has(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Operator)
	t.Parallel()
	in := installation(t, harness.ControlPlaneOptions{}, nil)
	installCRDsWithV1beta2(t, in, true)
	op := startOperator(t, in)
	kafka := createAs(t, in.Client, "user", "default", `{apiVersion: kafka.strimzi.io/v1beta2, kind: Kafka,
  metadata: {name: c, annotations: {sluice.dev/managed: "true"}},
  spec: {kafka: {resources: {limits: {memory: 8Gi}}, listeners: [{name: plain, port: 9092, type: internal, tls: false}]}}}`)
	pool := createAs(t, in.Client, "user", "default", `{apiVersion: kafka.strimzi.io/v1beta2, kind: KafkaNodePool,
  metadata: {name: nodes, labels: {strimzi.io/cluster: c}},
  spec: {replicas: 1, roles: [broker, controller], storage: {type: persistent-claim, size: 1Gi, overrides: [{broker: 0, class: fast}]}}}`)
	stored := func(o *unstructured.Unstructured) *unstructured.Unstructured {
		o = o.DeepCopy()
		if err := in.Client.Get(t.Context(), client.ObjectKeyFromObject(o), o); err != nil {
			t.Fatal(err)
		}
		return o
	}
	sluice := func(args ...string) string {
		out, err := exec.CommandContext(t.Context(), in.Executable, append(args, "--kubeconfig", in.Kubeconfig)...).CombinedOutput()
		if err != nil {
			t.Fatalf("sluice %s: %v\n%s", args[0], err, out)
		}
		return string(out)
	}

	eventually(t, func() error {
		if k, p := stored(kafka), stored(pool); k.Object["status"] == nil || p.Object["status"] == nil || len(p.GetFinalizers()) == 0 {
			return fmt.Errorf("a status or the finalizer is missing: %v, %v", k, p)
		}
		return nil
	})
	// With this CRD from the start, the new cluster would have waited a minute for Strimzi.
	installPodSets(t, in.ControlPlane)
	if err := op.Stop(); err != nil {
		t.Fatal(err)
	}
	op = startOperator(t, in)

	// Sluice records the restart of a worker in an annotation of its KafkaConnect.
	ns := createNamespace(t, in, nil)
	connect := createAs(t, in.Client, "user", ns, `{apiVersion: kafka.strimzi.io/v1beta2, kind: KafkaConnect, metadata: {name: c},
  spec: {bootstrapServers: "c:9092", externalConfiguration: {volumes: [{name: keys, secret: {secretName: keys}}]}}}`)
	// Without this status, the fake Strimzi would write one through v1.
	if err := in.Client.Status().Patch(t.Context(), connect, client.RawPatch(types.MergePatchType, []byte(`{"status":{"observedGeneration":1}}`))); err != nil {
		t.Fatal(err)
	}
	annotateKafka(t, in, connect, "old")
	workers := startCreator(t, in, ns, nil, workerPod(ns, apiv1.ComponentKafkaConnect, "c", "c-connect-0", "creds"))
	workers.waitFor(t, each("old"))
	annotateKafka(t, in, connect, "new")
	workers.waitFor(t, each("new"))

	if out := sluice("status", "-A", "-o", "json"); !strings.Contains(out, `"OldAPIVersionStored"`) {
		t.Errorf("the status does not mention the stored version: %s", out)
	}
	helm, chart, err := harness.Helm(t.Context(), os.Stderr)
	if err != nil {
		t.Fatal(err)
	}
	notes, err := exec.CommandContext(t.Context(), helm, "install", "sluice", chart, "--namespace", harness.Namespace, "--kubeconfig", in.Kubeconfig,
		"--dry-run=server", "--take-ownership").CombinedOutput()
	if err != nil || !strings.Contains(string(notes), "kubectl annotate kafka.v1beta2.kafka.strimzi.io ") {
		t.Errorf("the command in the chart's notes does not name v1beta2: %v\n%s", err, notes)
	}
	if err := op.Stop(); err != nil {
		t.Fatal(err)
	}
	if out := sluice("remove-finalizers", "--namespace", "default"); len(stored(pool).GetFinalizers()) > 0 {
		t.Errorf("the pool still has its finalizer: %s", out)
	}
	for _, o := range []*unstructured.Unstructured{kafka, pool, connect} {
		if diff := cmp.Diff(o.Object["spec"], stored(o).Object["spec"]); diff != "" {
			t.Errorf("the spec of the %s has changed, -applied +stored:\n%s", o.GetKind(), diff)
		}
		// Check that these CRDs have the effect of Strimzi's.
		v1 := o.DeepCopy()
		v1.SetAPIVersion("kafka.strimzi.io/v1")
		err := in.Client.Status().Patch(t.Context(), v1, client.RawPatch(types.MergePatchType, []byte(`{"status":{"observedGeneration":99}}`)))
		if err != nil || cmp.Equal(o.Object["spec"], stored(o).Object["spec"]) {
			t.Errorf("a write through v1 erases nothing in the %s: %v", o.GetKind(), err)
		}
	}
}
