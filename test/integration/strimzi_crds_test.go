package integration

import (
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/scaledown"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/test/harness"
)

// Versions of Strimzi whose CRDs differ in what matters here.
const (
	strimzi11 = "1.1" // without templatedVolumes
	strimzi12 = "1.2"
)

// strimziCRDs are CRDs in the shape that Strimzi's have
// (https://github.com/strimzi/strimzi-kafka-operator, install/cluster-operator): unknown
// fields are pruned, a spec is required, a topic's status lacks the observed numbers, and what Sluice
// writes of rebalances has a list of allowed values.
func strimziCRDs(t *testing.T, version string) []*unstructured.Unstructured {
	t.Helper()
	crds, err := harness.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	for _, crd := range crds {
		crd.SetAnnotations(nil)
		crd.SetLabels(map[string]string{"app": "strimzi", "strimzi.io/crd-install": "true"})
		versions, _, err := unstructured.NestedSlice(crd.Object, "spec", "versions")
		if err != nil || len(versions) != 1 {
			t.Fatalf("the CRD has %d versions, want one: %v", len(versions), err)
		}
		served := versions[0].(map[string]any)
		schema := served["schema"].(map[string]any)["openAPIV3Schema"].(map[string]any)
		schema["required"] = []any{"spec"}
		properties := schema["properties"].(map[string]any)
		prune(schema)
		if version == strimzi11 {
			dropTemplatedVolumes(schema)
		}
		if strings.HasPrefix(crd.GetName(), "kafkatopics.") {
			dropObservedNumbers(t, served, properties["status"].(map[string]any)["properties"].(map[string]any))
		}
		for path, values := range strimziEnums[crd.GetName()] {
			restrict(t, schema, path, values)
		}
		if err := unstructured.SetNestedSlice(crd.Object, versions, "spec", "versions"); err != nil {
			t.Fatal(err)
		}
	}
	return crds
}

// strimziEnums are the values that Strimzi allows in fields that Sluice writes, by CRD and path.
var strimziEnums = map[string]map[string][]any{
	"kafkas.kafka.strimzi.io": {
		"status.autoRebalance.state":      {"Idle", "RebalanceOnScaleDown", "RebalanceOnScaleUp"},
		"status.autoRebalance.modes.mode": {"add-brokers", "remove-brokers"},
	},
	"kafkanodepools.kafka.strimzi.io":  {"status.roles": {"controller", "broker"}},
	"kafkarebalances.kafka.strimzi.io": {"spec.mode": {"full", "add-brokers", "remove-brokers", "remove-disks"}},
}

// restrict sets the allowed values of a field, or of its items.
func restrict(t *testing.T, schema map[string]any, path string, values []any) {
	t.Helper()
	for name := range strings.SplitSeq(path, ".") {
		properties, _ := schema["properties"].(map[string]any)
		var there bool
		if schema, there = properties[name].(map[string]any); !there {
			t.Fatalf("our own CRD has no field %s", path)
		}
		if items, isList := schema["items"].(map[string]any); isList {
			schema = items
		}
	}
	schema["enum"] = values
}

// Strimzi's CRD refuses the whole status for one value that it does not know.
func TestStrimzisCRDsAcceptTheStatusOfAutoRebalance(t *testing.T) {
	t.Parallel()
	cp := controlPlane(t, harness.ControlPlaneOptions{})
	if err := cp.Install(t.Context(), strimziCRDs(t, strimzi12)); err != nil {
		t.Fatal(err)
	}
	kafka := kafkaOf("default", map[string]string{apiv1.AnnotationAutoRebalance: "imbalance,add-brokers,remove-brokers"})
	if err := cp.Client.Create(t.Context(), kafka); err != nil {
		t.Fatal(err)
	}
	seen := observed.Cluster{
		At: time.Now(), Registration: observed.Known(observed.Registration{Brokers: []observed.Broker{{ID: 0}, {ID: 1}, {ID: 2}}}),
		LogDirs: map[int32]observed.Value[[]observed.LogDir]{
			0: observed.Known([]observed.LogDir{{Total: 1e12, Usable: 9e11}}), 1: observed.Known([]observed.LogDir{{Total: 1e12, Usable: 1e11}}),
		},
	}
	for mode, input := range map[string]autorebalance.Input{
		apiv1.ModeImbalance:     {},
		apiv1.ModeAddBrokers:    {Gained: []int32{1}},
		apiv1.ModeRemoveBrokers: {Gained: []int32{1}, ScaleDown: scaledown.Decision{Cordon: []int32{2}, Drain: []int32{2}}},
	} {
		input.Kafka, input.Staying, input.Observed, input.ScaleDown.Observed = kafka.DeepCopy(), []int32{0, 1}, seen, true
		input.Kafka.Status = apiv1.KafkaStatus{KafkaVersion: "4.3.1", AutoRebalance: &apiv1.AutoRebalanceStatus{State: apiv1.AutoRebalanceIdle}}
		d := autorebalance.Decide(input)
		if r := d.Action.Rebalance; r == nil || r.Name != autorebalance.Name(kafka.Name, mode) {
			t.Fatalf("%s: %+v", mode, d)
		}
		if err := harness.EditStatus(t.Context(), cp.Client, kafka, func() { kafka.Status.AutoRebalance = d.Status }); err != nil {
			t.Errorf("%s: %v", mode, err)
		}
	}
	err := harness.EditStatus(t.Context(), cp.Client, kafka, func() { kafka.Status.AutoRebalance.State = apiv1.AutoRebalanceOnImbalance })
	if !apierrors.IsInvalid(err) {
		t.Errorf("another state is not refused: %v", err)
	}
}

// prune has a schema drop unknown fields, except where it names no fields at all.
func prune(schema map[string]any) {
	properties, ok := schema["properties"].(map[string]any)
	if ok {
		delete(schema, "x-kubernetes-preserve-unknown-fields")
	}
	for _, p := range properties {
		prune(p.(map[string]any))
	}
	if items, ok := schema["items"].(map[string]any); ok {
		prune(items)
	}
}

// dropTemplatedVolumes removes the field templatedVolumes from a schema and everything
// below it.
func dropTemplatedVolumes(schema map[string]any) {
	properties, _ := schema["properties"].(map[string]any)
	delete(properties, "templatedVolumes")
	for _, p := range properties {
		dropTemplatedVolumes(p.(map[string]any))
	}
	if items, ok := schema["items"].(map[string]any); ok {
		dropTemplatedVolumes(items)
	}
}

func dropObservedNumbers(t *testing.T, version, status map[string]any) {
	t.Helper()
	if status["partitions"] == nil || status["replicas"] == nil {
		t.Fatal("our own CRD lacks what should be removed")
	}
	delete(status, "partitions")
	delete(status, "replicas")
	var columns []any
	for _, c := range version["additionalPrinterColumns"].([]any) {
		if path := c.(map[string]any)["jsonPath"]; path != ".status.partitions" && path != ".status.replicas" {
			columns = append(columns, c)
		}
	}
	version["additionalPrinterColumns"] = columns
}
