package integration

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/strimzi"
)

const workerTopics = `groupId: g, configStorageTopic: a, offsetStorageTopic: b, statusStorageTopic: c`

// validSpecs has a spec for each kind, with the fields that must accompany its enums.
var validSpecs = map[string]string{
	apiv1.KindKafka: `{kafka: {listeners: [{name: outside, port: 9094, type: nodeport, tls: true, configuration: {bootstrap: {nodePort: 30000}}}]},
		cruiseControl: {}}`,
	apiv1.KindKafkaNodePool:  `{replicas: 3, roles: [broker], storage: {type: jbod, volumes: [{id: 0, type: persistent-claim, size: 1Gi}]}}`,
	apiv1.KindKafkaTopic:     `{}`,
	apiv1.KindKafkaRebalance: `{}`,
	apiv1.KindKafkaConnect: `{replicas: 1, bootstrapServers: "c:9092", ` + workerTopics + `,
		plugins: [{name: mounted, artifacts: [{type: image, reference: "example.com/plugin:1"}]}],
		build: {output: {type: docker, image: "example.com/connect:1"}, plugins: [{name: built, artifacts: [{type: maven, group: g, artifact: a, version: "1"}]}]}}`,
	apiv1.KindKafkaMirrorMaker2: `{replicas: 1, target: {alias: to, bootstrapServers: "to:9092", ` + workerTopics + `},
		mirrors: [{source: {alias: from, bootstrapServers: "from:9092"}, sourceConnector: {}}]}`,
	apiv1.KindKafkaUser:      `{authorization: {type: simple, acls: [{resource: {type: topic, name: t}, operations: [Read]}]}}`,
	apiv1.KindKafkaConnector: `{class: C}`,
	apiv1.KindKafkaBridge:    `{replicas: 1, bootstrapServers: "c:9092", http: {port: 8080}}`,
}

// setField sets the value at a path, in which [] stands for the first item of a list. It adds what is missing on the way.
func setField(parent any, path string, value any) any {
	if path == "" {
		return value
	}
	fields, exists := parent.(map[string]any)
	if !exists {
		fields = map[string]any{}
	}
	step, rest, _ := strings.Cut(path, ".")
	name, isList := strings.CutSuffix(step, "[]")
	if !isList {
		fields[name] = setField(fields[name], rest, value)
		return fields
	}
	items, exists := fields[name].([]any)
	if !exists {
		items = []any{map[string]any{"name": "extra"}} // the API server drops the name if the item cannot have one
	}
	items[0], fields[name] = setField(items[0], rest, value), items
	return fields
}

func newerCRDsDecide(t *testing.T, in *harness.Installation) {
	table, err := os.ReadFile("../../internal/validation/fields/strimzi.txt")
	if err != nil {
		t.Fatal(err)
	}
	crds := strimzi.NewerCRDs(string(table))
	if err := in.Install(t.Context(), slices.Collect(maps.Values(crds))); err != nil {
		t.Fatal(err)
	}
	op, a, ns := startOperator(t, in), newAsker(t, in.Config), createNamespace(t, in, nil)
	valid := func(kind string) *unstructured.Unstructured {
		return decodeOne(t, optionalManifest, kind, "new", ns, validSpecs[kind])
	}
	with := func(kind, path string, value any) *unstructured.Unstructured {
		o := valid(kind)
		setField(o.Object, path, value)
		return o
	}
	create := func(o *unstructured.Unstructured) func() error {
		return func() error { return a.Create(t.Context(), o.DeepCopy(), client.DryRunAll) }
	}
	const refuses, warns = true, false
	await := func(request func() error, rule string, refused bool) {
		t.Helper()
		eventually(t, func() error {
			refusals, said, err := a.ask(request)
			if refused {
				said = refusals
			}
			if err == nil && (len(refusals) > 0 != refused || !strings.Contains(fmt.Sprint(said), "["+rule+"]")) {
				return fmt.Errorf("got %v and the refusals %v, want %s", said, refusals, rule)
			}
			return err
		})
	}

	// The API server needs a moment to publish the schemas. The Kafka does not exist yet.
	listener := with(apiv1.KindKafka, "spec.kafka.listeners[].type", strimzi.Invented)
	storage := with(apiv1.KindKafkaNodePool, "spec.storage.volumes[].type", strimzi.Invented)
	mode := with(apiv1.KindKafkaRebalance, "spec.mode", strimzi.Invented)
	await(create(listener), "kafka-listener-type-unknown", warns)
	await(create(storage), "pool-storage-type-unknown", warns)
	await(create(mode), "rebalance-mode-unknown", warns)
	for _, kind := range []string{apiv1.KindKafkaNodePool, apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2} {
		for _, source := range []string{"csi", strimzi.Invented} {
			await(create(with(kind, "spec.template.pod.templatedVolumes[]."+source+".driver", "d")), "templated-volume-source", warns)
		}
	}
	for _, k := range optionalKinds {
		await(create(decodeOne(t, optionalManifest, k.kind, "new", ns, k.spec)), k.rule, refuses)
	}

	kafka, pool := with(apiv1.KindKafka, "metadata.name", "c"), with(apiv1.KindKafkaNodePool, "metadata.name", "stored")
	createAll(t, in, kafka, pool)
	tried := 0
	for kind, crd := range crds {
		for path := range strimzi.AllowedValues(crd) {
			tried++
			if refusals, _, err := a.ask(create(with(kind, path, strimzi.Invented))); err != nil || len(refusals) > 0 {
				t.Errorf("%s with a new value in %s: %v, %v", kind, path, refusals, err)
			}
		}
	}
	t.Logf("tried %d enums of %d kinds", tried, len(crds))

	manifest, err := mode.MarshalJSON()
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "rebalance.json")
	if err := os.WriteFile(file, manifest, 0o600); err != nil {
		t.Fatal(err)
	}
	for want, flags := range map[int][]string{0: {"--kubeconfig", in.Kubeconfig, "--kube-context", "sluice"}, 1: nil} {
		if out, code := validate(t, append(flags, "-f", file)...); code != want || !strings.Contains(out, "[rebalance-mode-unknown]") {
			t.Errorf("sluice validate %v exits with %d, want %d:\n%s", flags, code, want, out)
		}
	}

	// The guards of data still refuse.
	if err := harness.EditStatus(t.Context(), in.Client, pool, func() {
		pool.Object["status"] = map[string]any{"observedGeneration": pool.GetGeneration(), "nodeIds": []any{int64(0), int64(1), int64(2)}}
	}); err != nil {
		t.Fatal(err)
	}
	retyped := pool.DeepCopy()
	retyped.Object["spec"] = storage.Object["spec"]
	await(func() error {
		return a.Patch(t.Context(), retyped.DeepCopy(), client.MergeFrom(pool), client.DryRunAll)
	}, "pool-storage-type-changed", refuses)

	// So do all rules where Sluice acts on the value.
	annotated := valid(apiv1.KindKafkaNodePool)
	annotated.SetAnnotations(map[string]string{apiv1.AnnotationPodTemplatedVolumes: "[{name: extra, csi: {driver: d}}]"})
	await(create(annotated), "templated-volume-source", refuses)
	inCluster := func(name string, o *unstructured.Unstructured) func() error {
		o.SetLabels(map[string]string{apiv1.LabelCluster: name})
		return create(o)
	}
	for name, annotation := range map[string]string{"rebalanced": apiv1.AnnotationSluiceRebalance, "managed": apiv1.AnnotationSluiceManaged} {
		k := kafkaOf(ns, map[string]string{annotation: "true", apiv1.AnnotationPauseReconciliation: "true"})
		k.Name = name
		createAll(t, in, k)
		await(inCluster(name, with(apiv1.KindKafkaNodePool, "spec.roles[]", strimzi.Invented)), "pool-role-unknown", refuses)
		await(inCluster(name, with(apiv1.KindKafkaNodePool, "spec.roles", []any{apiv1.RoleBroker, strimzi.Invented})), "pool-role-unknown", k.HandedOver())
		await(inCluster(name, storage), "pool-storage-type-unknown", k.HandedOver())
		await(inCluster(name, mode), "rebalance-mode-unknown", k.HandedOver())
	}
	listener.SetAnnotations(map[string]string{apiv1.AnnotationSluiceManaged: "true"})
	await(create(listener), "kafka-listener-type-unknown", refuses)
	noPanic(t, op)
}
