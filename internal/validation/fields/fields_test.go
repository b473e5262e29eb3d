package fields

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/test/bench/workload"
	"github.com/sluice-kafka/sluice/test/cases"
)

var newestStrimzi = "Strimzi " + loadCRDTable().strimziReleases["v1"]

func parse(t testing.TB, text string) *unstructured.Unstructured {
	t.Helper()
	if text == "" {
		return nil
	}
	o := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(text), &o.Object); err != nil {
		t.Fatal(err)
	}
	if o.GetAPIVersion() == "" {
		o.SetAPIVersion("kafka.strimzi.io/v1")
	}
	return o
}

// said returns "path: message" of each finding; that of a warning begins with "warn ".
func said(found []rule.Finding) []string {
	var all []string
	for _, f := range found {
		text := f.Path.String() + ": " + f.Message
		if f.Severity == rule.Warn {
			text = "warn " + text
		}
		all = append(all, text)
	}
	return all
}

func TestMisspellingAnyFieldOfStrimzisCRDsIsRefused(t *testing.T) {
	t.Parallel()
	all, err := cases.MisspeltFields("strimzi.txt")
	if err != nil {
		t.Fatal(err)
	}
	count := 0
	for _, m := range all {
		var refused []string
		for _, f := range FindUnknown(&unstructured.Unstructured{Object: m.Object}, nil, Schema{}) {
			if f.Severity == rule.Refuse {
				refused = append(refused, f.Message)
			}
		}
		if missing := m.Missing(refused); len(missing) > 0 {
			t.Errorf("%s: %q", m.Kind, missing)
		}
		count += len(m.Meant)
	}
	t.Logf("%d misspelt fields", count)
}

func TestUnknownFieldMessagesSuggestTheIntendedField(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		object string
		want   []string
	}{
		"all fields exist": {object: `{kind: KafkaTopic, metadata: {labels: {a: b}}, spec: {partitions: 1, config: {any: 1}}, status: {any: 1}}`},
		"one letter is missing": {
			object: `{kind: KafkaTopic, spec: {partition: 12}}`,
			want:   []string{`spec.partition: unknown field "partition": did you mean "partitions"?`},
		},
		"several are as likely": {
			object: `{kind: Kafka, spec: {kafka: {jvmOptions: {-Xm: 1g}}}}`,
			want:   []string{`spec.kafka.jvmOptions.-Xm: unknown field "-Xm": did you mean "-Xms" or "-Xmx"?`},
		},
		"a field that is given is not meant": {
			object: `{kind: Kafka, spec: {kafka: {jvmOptions: {-Xm: 1g, -Xms: 1g}}}}`,
			want:   []string{`spec.kafka.jvmOptions.-Xm: unknown field "-Xm": did you mean "-Xmx"?`},
		},
		"one level too high": {
			object: `{kind: KafkaTopic, config: {}, spec: {partitions: 1}}`,
			want:   []string{`config: unknown field "config": did you mean spec.config?`},
		},
		"one level too low": {
			object: `{kind: KafkaNodePool, spec: {storage: {roles: [broker]}}}`,
			want:   []string{`warn spec.storage.roles: unknown field "roles": did you mean spec.roles?`},
		},
		"an option that is not indented": {
			object: `{kind: KafkaTopic, spec: {config: null, retention.ms: 1}}`,
			want:   []string{`spec[retention.ms]: unknown field "retention.ms": did you mean spec.config[retention.ms]?`},
		},
		"an object of a newer Strimzi may have it": {
			object: `{kind: KafkaMirrorMaker2, spec: {tls: {}}}`,
			want:   []string{`warn spec.tls: unknown field "tls": did you mean spec.target.tls?`},
		},
		"two levels too high": {
			object: `{kind: Kafka, spec: {kafka: {affinity: {}}}}`,
			want:   []string{`warn spec.kafka.affinity: unknown field "affinity": did you mean spec.kafka.template.pod.affinity?`},
		},
		"too many levels have it": {
			object: `{apiVersion: kafka.strimzi.io/v1beta2, kind: Kafka, spec: {logging: {}}}`,
			want:   []string{`warn spec.logging: unknown field "logging": ` + newestStrimzi + ` and older ignore it: correct its name or indentation, or remove it`},
		},
		"a related name": {
			object: `{kind: KafkaTopic, spec: {numPartitions: 12, replicationFactor: 3}}`,
			want: []string{
				`warn spec.numPartitions: unknown field "numPartitions": did you mean "partitions"?`,
				`warn spec.replicationFactor: unknown field "replicationFactor": did you mean "replicas"?`,
			},
		},
		"a name with more words": {
			object: `{kind: KafkaNodePool, spec: {storage: {storageClassName: fast}}}`,
			want:   []string{`warn spec.storage.storageClassName: unknown field "storageClassName": did you mean "class"?`},
		},
		"a small part of a name": {
			object: `{kind: Kafka, spec: {kafka: {listeners: [{reusePortWhenIdle: true}]}}}`,
			want:   []string{`warn spec.kafka.listeners[0].reusePortWhenIdle: unknown field "reusePortWhenIdle": ` + newestStrimzi + ` and older ignore it: correct its name or indentation, or remove it`},
		},
		"a list that is not given": {
			object: `{kind: KafkaNodePool, spec: {template: {pod: {name: a}}}}`,
			want:   []string{`warn spec.template.pod.name: unknown field "name": ` + newestStrimzi + ` and older ignore it: correct its name or indentation, or remove it`},
		},
		"one level too low, and set above": {
			object: `{kind: Kafka, spec: {kafka: {listeners: [{configuration: {allocateLoadBalancerNodePorts: false, brokers: [{allocateLoadBalancerNodePorts: false}]}}]}}}`,
			want: []string{`warn spec.kafka.listeners[0].configuration.brokers[0].allocateLoadBalancerNodePorts: unknown field "allocateLoadBalancerNodePorts": ` +
				`it belongs at spec.kafka.listeners[0].configuration.allocateLoadBalancerNodePorts, where it is set already: write it only there`},
		},
		"one level too high, and set below": {
			object: `{kind: KafkaNodePool, spec: {size: 1Gi, storage: {size: 1Gi}}}`,
			want:   []string{`warn spec.size: unknown field "size": it belongs at spec.storage.size, where it is set already: write it only there`},
		},
		"a name that repeats that of its object": {
			object: `{kind: KafkaNodePool, spec: {template: {pod: {volumes: [{name: a, secret: {name: b}}]}}}}`,
			want:   []string{`warn spec.template.pod.volumes[0].secret.name: unknown field "name": did you mean "secretName"?`},
		},
		"no field is similar": {
			object: `{kind: KafkaTopic, spec: {team: shop}}`,
			want:   []string{`warn spec.team: unknown field "team": ` + newestStrimzi + ` and older ignore it: correct its name or indentation, or remove it`},
		},
		"a removed field": {
			object: `{kind: Kafka, spec: {zookeeper: {}, kafka: {replicas: 3}}}`,
			want: []string{
				`spec.kafka.replicas: unknown field "replicas": set spec.replicas of a KafkaNodePool instead`,
				`spec.zookeeper: unknown field "zookeeper": it was removed in version v1 of the API: delete it`,
			},
		},
		"a removed field with a successor": {
			object: `{kind: KafkaMirrorMaker2, spec: {mirrors: [{sourceCluster: a}]}}`,
			want:   []string{`spec.mirrors[0].sourceCluster: unknown field "sourceCluster": it was removed in version v1 of the API: use source instead`},
		},
		"a type of authentication that was removed": {
			object: `{kind: KafkaConnect, spec: {authentication: {type: oauth, clientId: a}}}`,
			want:   []string{`spec.authentication.clientId: unknown field "clientId": it was removed in version v1 of the API: use type: custom instead`},
		},
		"an issuer of cert-manager": {object: `{kind: Kafka, spec: {clusterCa: {type: cert-manager.io, certManager: {issuerRef: {name: company}}}}}`},
		"a field that Kubernetes has in the same place": {
			object: `{kind: Kafka, spec: {kafka: {template: {pod: {nodeSelector: {}}}}}}`,
			want:   []string{`warn spec.kafka.template.pod.nodeSelector: unknown field "nodeSelector": use affinity instead`},
		},
		"the old version of the API": {
			object: `{apiVersion: kafka.strimzi.io/v1beta2, kind: Kafka, spec: {zookeeper: {replica: 3}, kafka: {template: {pod: {templatedVolumes: []}}}}}`,
			want: []string{
				`spec.kafka.template.pod.templatedVolumes: unknown field "templatedVolumes": only version v1 of the API has it`,
				`spec.zookeeper.replica: unknown field "replica": did you mean "replicas"?`,
			},
		},
		"fields of Kubernetes that Strimzi does not have": {
			object: `{kind: Kafka, spec: {kafka: {template: {kafkaContainer: {env: [{name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}]}}}}}`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := said(FindUnknown(parse(t, tc.object), nil, Schema{})); !slices.Equal(got, tc.want) {
				t.Errorf("got  %s\nwant %s", strings.Join(got, "\n     "), strings.Join(tc.want, "\n     "))
			}
		})
	}
}

func TestUpdateReportsOnlyNewUnknownFields(t *testing.T) {
	t.Parallel()
	many := func(n int) string {
		text := "kind: KafkaTopic\nspec:\n"
		for i := range n {
			text += fmt.Sprintf("  x%d: 1\n", i)
		}
		return text
	}
	for name, tc := range map[string]struct {
		old, object string
		want        int
	}{
		"a field that was there":             {`{kind: KafkaTopic, spec: {partition: 1}}`, `{kind: KafkaTopic, spec: {partition: 2}}`, 0},
		"the field that was meant is gone":   {`{kind: KafkaTopic, spec: {partition: 1, partitions: 1}}`, `{kind: KafkaTopic, spec: {partition: 1}}`, 0},
		"another field":                      {`{kind: KafkaTopic, spec: {partition: 1}}`, `{kind: KafkaTopic, spec: {partition: 1, replica: 1}}`, 1},
		"a list in another order":            {`{kind: Kafka, spec: {kafka: {listeners: [{prot: a}, {port: b}]}}}`, `{kind: Kafka, spec: {kafka: {listeners: [{port: b}, {prot: a}]}}}`, 0},
		"one more in a list":                 {`{kind: Kafka, spec: {kafka: {listeners: [{prot: a}, {port: b}]}}}`, `{kind: Kafka, spec: {kafka: {listeners: [{prot: a}, {prot: b}]}}}`, 1},
		"one of very many is removed":        {many(maxFindings + 1), many(maxFindings), 0},
		"an object that is being deleted":    {"", `{kind: KafkaTopic, metadata: {deletionTimestamp: "2026-01-31T12:00:00Z"}, spec: {partition: 1}}`, 0},
		"very many fields in a new resource": {"", many(10 * maxFindings), maxFindings},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := said(FindUnknown(parse(t, tc.object), parse(t, tc.old), Schema{})); len(got) != tc.want {
				t.Errorf("got %d, want %d: %q", len(got), tc.want, got)
			}
		})
	}
}

// This test takes minutes if the work is quadratic in the size of the object.
func TestHugeAndDeeplyNestedObjectsAreCheckedInBoundedTime(t *testing.T) {
	t.Parallel()
	const size = 3 << 20
	var many strings.Builder
	for i := 0; many.Len() < size; i++ {
		fmt.Fprintf(&many, `"x%d":1,`, i)
	}
	const depth = 9000
	for name, tc := range map[string]struct {
		kafka string
		found int
	}{
		"a long name":        {`{"` + strings.Repeat("a", size) + `":1}`, 1},
		"many unknown names": {`{` + many.String() + `"x":1}`, maxFindings},
		// Each unknown name would get a path with the indexes of all enclosing lists.
		"unknown names in lists of lists": {strings.Repeat("[", depth) + `{"x":1,"y":1}` + strings.Repeat("]", depth), 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			text := `{"apiVersion":"kafka.strimzi.io/v1","kind":"Kafka","spec":{"kafka":` + tc.kafka + `}}`
			o := &unstructured.Unstructured{}
			if err := json.Unmarshal([]byte(text), &o.Object); err != nil {
				t.Fatal(err)
			}
			start := time.Now()
			conforms, found, violations := Conforms("Kafka", v1, []byte(text)), FindUnknown(o, nil, Schema{}), FindInvalidValues(o, nil, Schema{}, false)
			// It takes less than a second, or some hundred times as long with the race detector on a busy machine.
			if took := time.Since(start); took > 3*time.Minute {
				t.Errorf("took %v", took)
			}
			if conforms || len(found) != tc.found || len(violations) != 1 {
				t.Errorf("found %d, want %d; conforms: %v, %d violations", len(found), tc.found, conforms, len(violations))
			}
		})
	}
}

func TestFieldUnknownToSluiceIsAcceptedIfTheInstalledCRDDefinesIt(t *testing.T) {
	t.Parallel()
	served := Schema{Properties: map[string]Schema{"spec": {Properties: map[string]Schema{"kafka": {Properties: map[string]Schema{
		"listeners": {Items: &Schema{Properties: map[string]Schema{"names": {}}}},
	}}}}}}
	got := said(FindUnknown(parse(t, `{kind: Kafka, spec: {kafka: {listeners: [{names: [a], ports: 1}]}}}`), nil, served))
	if want := []string{`spec.kafka.listeners[0].ports: unknown field "ports": did you mean "port"?`}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// This test finds fields of package api/v1 that would be refused as unknown. Several kinds share Go types, and not every kind has
// each field of such a type.
func TestBuiltInCRDSchemaKnowsEveryFieldOfTheGoAPITypes(t *testing.T) {
	t.Parallel()
	exists := map[string]bool{
		// Other rules refuse these, and say why.
		"OtherPodTemplate.templatedVolumes": true,
		"TemplatedVolume.emptyDir":          true, "TemplatedVolume.csi": true, "TemplatedVolume.image": true,
	}
	var walk func(of reflect.Type, known fieldSet)
	walk = func(of reflect.Type, known fieldSet) {
		for i := range of.NumField() {
			name, _, _ := strings.Cut(of.Field(i).Tag.Get("json"), ",")
			value := of.Field(i).Type
			for value.Kind() == reflect.Pointer || value.Kind() == reflect.Slice {
				value = value.Elem()
			}
			if name == "-" {
				continue
			}
			if name == "" {
				walk(value, known)
				continue
			}
			f, ok := known[name]
			exists[of.Name()+"."+name] = exists[of.Name()+"."+name] || ok
			if f.nestedFields != nil && value.Kind() == reflect.Struct && value.PkgPath() == apiPackagePath {
				walk(value, f.nestedFields)
			}
		}
	}
	for _, s := range specTypes {
		walk(s.spec, loadCRDTable().fieldsByKind[s.kind]["spec"].nestedFields)
	}
	for name, ok := range exists {
		if !ok {
			t.Errorf("the table does not have %s", name)
		}
	}
}

// FuzzConforms compares the fast scanner with the checks of a fully decoded object.
func FuzzConforms(f *testing.F) {
	for _, text := range []string{
		`{}`, `null`, `[]`, `"\\\""`, `{"spec":{"partitions":-1.5e+3,"config":{"a":[{"}":"]\\"}]}}}`,
		`{ "spec" : { "partition" : [ true , false ] } }`, `{"spec":{"p\u0061rtitions":1}}`, `{"spec":[[{"x":1}]]}`, `{"status":{"x":{}},"metadata":{"labels":{"a":"b"}}}`,
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		var content map[string]any
		valid := json.Unmarshal(raw, &content) == nil
		known := Conforms("KafkaTopic", v1, raw) // must also end for invalid JSON
		if !valid || content == nil {
			return
		}
		find := func() int {
			o := &unstructured.Unstructured{Object: maps.Clone(content)}
			o.SetAPIVersion("kafka.strimzi.io/v1")
			o.SetKind("KafkaTopic")
			return len(findUnknownFields(o, Schema{})) + len(runChecker(o, Schema{}, false).found)
		}
		if known && find() > 0 {
			t.Errorf("a fault was not found")
		}
		// Encoding the object again removes escapes and repeated names, so the scanner must now agree exactly.
		if again, err := json.Marshal(content); err != nil || Conforms("KafkaTopic", v1, again) != (find() == 0) {
			t.Errorf("%s: %d faults, %v", again, find(), err)
		}
	})
}

func BenchmarkConforms(b *testing.B) {
	raw, err := json.Marshal(workload.Kafka("bench"))
	if err != nil {
		b.Fatal(err)
	}
	b.SetBytes(int64(len(raw)))
	b.ReportAllocs()
	for b.Loop() {
		if !Conforms("Kafka", v1, raw) {
			b.Fatal("the workload does not conform")
		}
	}
}
