package integration

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/test/harness"
)

// A newer Strimzi can have fields that Sluice does not know.
func fieldsOfTheCRDExist(t *testing.T, in *harness.Installation) {
	a := newAsker(t, in.Config)
	create := func() (refused bool, err error) {
		topic := object(t, []byte(`{apiVersion: kafka.strimzi.io/v1, kind: KafkaTopic,
			metadata: {name: new-field, labels: {strimzi.io/cluster: my-cluster}}, spec: {partitionz: 1}}`), "kafka")
		refusals, warnings, err := a.ask(func() error { return a.Create(t.Context(), topic, client.DryRunAll) })
		if err == nil && len(warnings) > 0 {
			err = fmt.Errorf("unexpected warnings: %v", warnings)
		}
		return len(refusals) > 0, err
	}
	if refused, err := create(); err != nil || !refused {
		t.Fatalf("a field that does not exist: refused %v, %v", refused, err)
	}
	crd := &unstructured.Unstructured{}
	crd.SetGroupVersionKind(schema.GroupVersionKind{Group: "apiextensions.k8s.io", Version: "v1", Kind: "CustomResourceDefinition"})
	crd.SetName("kafkatopics.kafka.strimzi.io")
	patch := `[{"op":"add","path":"/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/partitionz","value":{"type":"integer"}}]`
	if err := a.Patch(t.Context(), crd, client.RawPatch(types.JSONPatchType, []byte(patch))); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error {
		refused, err := create()
		if refused {
			err = fmt.Errorf("a field that the CRD has is refused")
		}
		return err
	})
}

// A topic config that is not indented at all must not get lost.
func fieldsBesideSpecAreRefused(t *testing.T, in *harness.Installation) {
	a := newAsker(t, in.Config)
	const want = `config: Forbidden: unknown field "config": did you mean spec.config?`
	topic := func() *unstructured.Unstructured {
		return object(t, []byte(`{apiVersion: kafka.strimzi.io/v1, kind: KafkaTopic,
			metadata: {name: beside-spec, labels: {strimzi.io/cluster: my-cluster}}, spec: {partitions: 1}}`), "kafka")
	}
	created := topic()
	created.Object["config"] = map[string]any{"retention.ms": int64(1)}
	if err := a.Create(t.Context(), created); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("creation: got %v, want %s", err, want)
	}
	updated := topic()
	if err := a.Create(t.Context(), updated); err != nil {
		t.Fatal(err)
	}
	patch := client.RawPatch(types.MergePatchType, []byte(`{"config":{"retention.ms":1}}`))
	if err := a.Patch(t.Context(), updated, patch); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("an update that changes nothing else: got %v, want %s", err, want)
	}
}
