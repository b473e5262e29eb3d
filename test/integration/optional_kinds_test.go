package integration

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
)

// optionalKinds are those that Sluice checks but has no CRD for, each with a spec that a rule refuses.
var optionalKinds = []struct{ kind, spec, rule string }{
	{apiv1.KindKafkaUser, `{quotas: {producerByteRate: 0}}`, "user-quota"},
	{apiv1.KindKafkaConnector, `{class: C, config: {topics: [a]}}`, "client-option-value"},
	{apiv1.KindKafkaBridge, `{replicas: 1, bootstrapServers: "kafka:9092"}`, "bridge-http"},
}

const optionalCRD = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: %[2]s.kafka.strimzi.io}
spec:
  group: kafka.strimzi.io
  scope: Namespaced
  names: {kind: %[1]s, listKind: %[1]sList, plural: %[2]s}
  versions:
    - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
`

const optionalManifest = `
apiVersion: kafka.strimzi.io/v1
kind: %s
metadata: {name: %s, namespace: %s, labels: {strimzi.io/cluster: c}}
spec: %s
`

func decodeOne(t *testing.T, format string, args ...any) *unstructured.Unstructured {
	t.Helper()
	objects, err := harness.DecodeYAML(strings.NewReader(fmt.Sprintf(format, args...)))
	if err != nil {
		t.Fatal(err)
	}
	return objects[0]
}

// optionalKindsNeverWait installs their CRDs after the operator has started, as when Strimzi comes later.
func optionalKindsNeverWait(t *testing.T, in *harness.Installation) {
	op := startOperator(t, in)
	ns := createNamespace(t, in, nil)
	createCluster(t, in, ns)
	for _, k := range optionalKinds {
		if err := in.Install(t.Context(), []*unstructured.Unstructured{decodeOne(t, optionalCRD, k.kind, strings.ToLower(k.kind)+"s")}); err != nil {
			t.Fatal(err)
		}
	}
	a := newAsker(t, in.Config)
	// A webhook that is not called in time is skipped, so a slow machine needs several requests.
	awaitAnswer := func(kind, spec, rule string, refused bool) {
		t.Helper()
		eventually(t, func() error {
			refusals, warnings, err := a.ask(func() error {
				return a.Create(t.Context(), decodeOne(t, optionalManifest, kind, "new", ns, spec), client.DryRunAll)
			})
			if said := fmt.Sprint(refusals, warnings); err == nil && (len(refusals) > 0 != refused || !strings.Contains(said, "["+rule+"]")) {
				return fmt.Errorf("a %s gets %s, want %s", kind, said, rule)
			}
			return err
		})
	}
	for _, k := range optionalKinds {
		awaitAnswer(k.kind, k.spec, k.rule, true)
	}
	awaitAnswer(apiv1.KindKafkaUser, `{authorization: {type: simple, acls: []}}`, "user-without-authorization", false)

	if err := op.Stop(); err != nil {
		t.Fatal(err)
	}
	var stored []client.Object
	for _, k := range optionalKinds {
		stored = append(stored, decodeOne(t, optionalManifest, k.kind, "faulty", ns, k.spec))
	}
	createAll(t, in, stored...)
	optionalKindsAreReadByTheCommand(t, in.Kubeconfig, ns)

	op = startOperator(t, in)
	awaitAnswer(optionalKinds[0].kind, optionalKinds[0].spec, optionalKinds[0].rule, true)
	for _, o := range stored {
		if err := a.Patch(t.Context(), o, client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"labels":{"a":"b"}}}`))); err != nil {
			t.Errorf("an old fault prevents an update: %v", err)
		}
	}
	noPanic(t, op)
	if err := op.Stop(); err != nil {
		t.Error(err)
	}
}

// optionalKindsAreReadByTheCommand checks that the command reports the mistakes of stored resources, but not if a file only
// repeats them.
func optionalKindsAreReadByTheCommand(t *testing.T, kubeconfig, ns string) {
	live := []string{"--kubeconfig", kubeconfig, "--kube-context", "sluice", "-n", ns}
	report, _ := validate(t, live...)
	var manifests []string
	for _, k := range optionalKinds {
		if !strings.Contains(report, "["+k.rule+"]") {
			t.Errorf("the report lacks the stored %s:\n%s", k.kind, report)
		}
		manifests = append(manifests, fmt.Sprintf(optionalManifest, k.kind, "faulty", ns, k.spec))
	}
	file := filepath.Join(t.TempDir(), "m.yaml")
	if err := os.WriteFile(file, []byte(strings.Join(manifests, "---")), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, code := validate(t, append(live, "-f", file)...); code != 0 || !strings.Contains(out, "3 objects checked") {
		t.Errorf("an update without changes exits with %d:\n%s", code, out)
	}
}
