package validate_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
	"github.com/sluice-kafka/sluice/test/cases"
)

func TestEveryMisspelledFieldIsAnError(t *testing.T) {
	t.Parallel()
	all, err := cases.MisspeltFields("../../validation/fields/strimzi.txt")
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for i, m := range all {
		text, err := json.Marshal(m.Object)
		if err != nil {
			t.Fatal(err)
		}
		files[fmt.Sprintf("%d.json", i)] = string(text)
	}
	errs := map[string][]string{}
	for _, line := range reportLines(t, validate.Request{Files: folder(t, texts(files))}) {
		if file, _, _ := strings.Cut(line, ":"); strings.Contains(line, "error: ") {
			errs[file] = append(errs[file], line)
		}
	}
	for i, m := range all {
		if missing := m.Missing(errs[fmt.Sprintf("%d.json", i)]); len(missing) > 0 {
			t.Errorf("%s: %.300q", m.Kind, missing)
		}
	}
}

func TestKindAndAPIVersionDecideWhetherADocumentIsChecked(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		apiVersion, kind string
		want             string
	}{
		"the current version":                   {apiVersion: "kafka.strimzi.io/v1", kind: "KafkaTopic", want: "t.yaml:7: error: KafkaTopic/x: spec.partition: "},
		"the last version":                      {apiVersion: "kafka.strimzi.io/v1beta2", kind: "KafkaTopic", want: "t.yaml:7: error: KafkaTopic/x: spec.partition: "},
		"an old version of topics":              {apiVersion: "kafka.strimzi.io/v1alpha1", kind: "KafkaTopic", want: "t.yaml:7: error: KafkaTopic/x: spec.partition: "},
		"an old version of other kinds":         {apiVersion: "kafka.strimzi.io/v1beta1", kind: "Kafka", want: `t.yaml:1: error: Kafka/x: apiVersion: Invalid value: "kafka.strimzi.io/v1beta1": Strimzi has removed this version, and has changed fields since: convert the fields too, and write kafka.strimzi.io/v1 [manifest-kind]`},
		"the oldest version":                    {apiVersion: "kafka.strimzi.io/v1alpha1", kind: "KafkaBridge", want: `t.yaml:1: error: KafkaBridge/x: apiVersion: Invalid value: "kafka.strimzi.io/v1alpha1": Strimzi has removed`},
		"a version that the kind never had":     {apiVersion: "kafka.strimzi.io/v1beta1", kind: "KafkaNodePool", want: `t.yaml:1: error: KafkaNodePool/x: apiVersion: Invalid value: "kafka.strimzi.io/v1beta1": write`},
		"a newer version":                       {apiVersion: "kafka.strimzi.io/v2", kind: "Kafka", want: "t.yaml:1: warning: Kafka/x: apiVersion: not checked"},
		"a misspelt kind":                       {apiVersion: "kafka.strimzi.io/v1", kind: "KafkaTopics", want: `t.yaml:2: error: KafkaTopics/x: kind: Invalid value: "KafkaTopics": did you mean "KafkaTopic"? [manifest-kind]`},
		"a misspelt kind without rules":         {apiVersion: "kafka.strimzi.io/v1", kind: "Kafkauser", want: `t.yaml:2: error: Kafkauser/x: kind: Invalid value: "Kafkauser": did you mean "KafkaUser"? [manifest-kind]`},
		"a kind without a group":                {apiVersion: "v1", kind: "KafkaTopic", want: `t.yaml:1: error: KafkaTopic/x: apiVersion: Invalid value: "v1": write kafka.strimzi.io/v1 [manifest-kind]`},
		"no apiVersion":                         {apiVersion: `""`, kind: "KafkaTopic", want: "t.yaml:1: error: KafkaTopic/x: apiVersion: Required value"},
		"a kind that is only similar to others": {apiVersion: "kafka.strimzi.io/v1beta2", kind: "KafkaMirrorMaker", want: "note: 1 object of kafka.strimzi.io/v1beta2 KafkaMirrorMaker not checked"},
		"a kind that a newer Strimzi may have":  {apiVersion: "kafka.strimzi.io/v1", kind: "KafkaShareGroup", want: "t.yaml:2: warning: KafkaShareGroup/x: kind: not checked"},
		"a kind of another operator":            {apiVersion: "kafka.example.com/v1", kind: "KafkaTopic"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			text := "apiVersion: " + tc.apiVersion + "\nkind: " + tc.kind + "\nmetadata:\n  name: x\n  labels: {strimzi.io/cluster: c}\nspec:\n  partition: 1\n"
			lines := reportLines(t, validate.Request{Files: folder(t, texts(map[string]string{"t.yaml": text}))})
			if !slices.ContainsFunc(lines, func(l string) bool { return strings.HasPrefix(l, tc.want) && (l == "") == (tc.want == "") }) {
				t.Errorf("got %q, want %q", lines, tc.want)
			}
		})
	}
}

func TestSchemaCheckDoesNotRepeatTheFindingsOfOtherRules(t *testing.T) {
	t.Parallel()
	const topic = "apiVersion: kafka.strimzi.io/v1\nkind: KafkaTopic\nmetadata: {name: t, labels: {strimzi.io/cluster: c}}\n"
	for name, tc := range map[string]struct{ manifest, want string }{
		"the whole value has the wrong type": {topic + "spec: [{partition: 1}]\n", "manifest-wrong-type"},
		"a value has the wrong type":         {topic + "spec: {partitions: x}\n", "manifest-wrong-type"},
		"another rule refuses the value":     {topic + "spec: {partitions: 0}\n", "topic-partitions-range"},
		"the key around it is given twice":   {topic + "spec: {}\nspec: {partition: 1}\n", "manifest-key-twice field-unknown"},
	} {
		t.Run(name, func(t *testing.T) {
			var rules []string
			for _, line := range reportLines(t, validate.Request{Files: folder(t, texts(map[string]string{"t.yaml": tc.manifest}))}) {
				if _, rule, ok := strings.Cut(line, " ["); ok {
					rules = append(rules, strings.TrimSuffix(strings.TrimSpace(rule), "]"))
				}
			}
			if got := strings.Join(rules, " "); got != tc.want {
				t.Errorf("rules %q, want %q", got, tc.want)
			}
		})
	}
}

func TestViolationOfStrimzisSchemaIsOnlyAWarningInAClusterThatSluiceRuns(t *testing.T) {
	t.Parallel()
	const manifests = `apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: c, annotations: {sluice.dev/managed: "%t"}}
spec: {kafka: {listeners: [{name: plain, port: 9092, type: internal}]}}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: p, labels: {strimzi.io/cluster: c}}
spec: {roles: [broker, controller], storage: {type: persistent-claim, size: 1Gi}}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata: {name: t, labels: {strimzi.io/cluster: c}}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaRebalance
metadata: {name: r, labels: {strimzi.io/cluster: c}}
`
	for managed, severity := range map[bool]string{true: "warning", false: "error"} {
		files := folder(t, texts(map[string]string{"t.yaml": fmt.Sprintf(manifests, managed)}))
		said := strings.Join(reportLines(t, validate.Request{Files: files}), "\n")
		for _, want := range []string{"Kafka/c: spec.kafka.listeners[0].tls: ", "KafkaNodePool/p: spec.replicas: ", "KafkaTopic/t: spec: ", "KafkaRebalance/r: spec: "} {
			if !strings.Contains(said, severity+": "+want) {
				t.Errorf("no %s for %s in\n%s", severity, want, said)
			}
		}
	}
}
