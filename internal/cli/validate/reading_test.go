package validate_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
)

// Complete and valid manifests, and the first lines of manifests that tests complete.
const (
	topicHead  = "apiVersion: kafka.strimzi.io/v1\nkind: KafkaTopic\nmetadata:\n  name: orders\n  labels:\n    strimzi.io/cluster: shop\n" // 6 lines
	poolHead   = "apiVersion: kafka.strimzi.io/v1\nkind: KafkaNodePool\nmetadata:\n  name: nodes\n  labels:\n    strimzi.io/cluster: shop\n"
	wholePool  = poolHead + "spec:\n  replicas: 3\n  roles: [broker, controller]\n  storage: {type: persistent-claim, size: 1Gi}\n"
	wholeKafka = "apiVersion: kafka.strimzi.io/v1\nkind: Kafka\nmetadata:\n  name: shop\nspec:\n  kafka:\n    listeners:\n" +
		"    - name: plain\n      port: 9092\n      type: internal\n      tls: false\n    config:\n      default.replication.factor: 3\n" // 13 lines
	zeroPartitions = topicHead + "spec:\n  partitions: 0\n"
)

// repository maps file names to their contents.
type repository map[string]string

func (r repository) check(t *testing.T) *validate.Report {
	t.Helper()
	report, err := validate.Run(t.Context(), validate.Request{Files: folder(t, texts(r))})
	if err != nil {
		t.Fatal(err)
	}
	return report
}

// wantProblems compares the errors and warnings of a report, as "file:line severity rule".
func wantProblems(t *testing.T, report *validate.Report, want ...string) {
	t.Helper()
	var got []string
	for _, m := range report.Messages {
		if m.Severity != validate.Note {
			got = append(got, fmt.Sprintf("%s:%d %s %s", m.File, m.Line, m.Severity, m.Rule))
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("(-want +got):\n%s%v", cmp.Diff(want, got), report.Messages)
	}
}

func wantSaid(t *testing.T, report *validate.Report, part string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(report.Messages), part) {
		t.Errorf("missing %q in %v", part, report.Messages)
	}
}

func TestFilesThatAreNotForStrimziNeverCauseErrors(t *testing.T) {
	t.Parallel()
	for name, text := range map[string]string{
		"another chart":            "{{- if .Values.on }}\napiVersion: v1\nkind: Service\nmetadata:\n  name: {{ .Release.Name }}\n{{- end }}\n",
		"JSON with comments":       "{\n  // two\n  \"tabs\": 2,\n}\n}",
		"broken YAML":              "a: b: c\n",
		"binary":                   "\x00\x01\xff\xfe\x89PNG\x00",
		"a mention of Strimzi":     "image: strimzi/kafka\n# apiVersion: kafka.strimzi.io/v1\na: b: c\n",
		"a reference to a Kafka":   "apiVersion: keda.sh/v1alpha1\nkind: ScaledObject\nspec:\n  ref:\n    apiVersion: kafka.strimzi.io/v1\n a: b: c\n",
		"another operator's topic": "apiVersion: kafka.example.com/v1\nkind: KafkaTopic\na: b: c\n",
		"values with a kind":       "kind: Kafka\nreplicas: 3\n",
		"a large file":             `["` + strings.Repeat("x", 5<<20) + `"]`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			report := repository{"f.yaml": text, "t.yaml": zeroPartitions}.check(t)
			wantProblems(t, report, "t.yaml:8 error topic-partitions-range")
			if len(report.Skipped) != 1 {
				t.Errorf("counted as %v", report.Skipped)
			}
		})
	}
}

func TestBrokenManifestsFailAndNameTheCause(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		text string
		line int
		says string
	}{
		"wrong indentation":          {topicHead + "spec:\n  partitions: 3\n replicas: 3\n", 9, "not valid YAML"},
		"beside a placeholder":       {topicHead + "spec:\n  partitions: ${N}\n  a: b: c\n", 9, "not valid YAML"},
		"beside a value of Helm":     {topicHead + "spec:\n  partitions: {{ .Values.n }}\n  a: b: c\n", 9, "not valid YAML"},
		"in the line of apiVersion":  {strings.Replace(zeroPartitions, "apiVersion:", "apiVersion", 1), 2, "not valid YAML"},
		"in a list":                  {"apiVersion: v1\nkind: List\nitems:\n- apiVersion: kafka.strimzi.io/v1\n  a: b: c\n", 5, "not valid YAML"},
		"JSON that is cut off":       {`{"apiVersion": "kafka.strimzi.io/v1", "kind": "KafkaTopic"`, 1, "not valid YAML"},
		"a tab":                      {topicHead + "spec:\n\tpartitions: 3\n", 8, "a tab"},
		"no-break spaces":            {topicHead + "spec:\n\u00a0\u00a0partitions: 3\n", 8, "no-break space"},
		"a no-break space after key": {topicHead + "spec:\n  partitions:\u00a03\n  replicas: 3\n", 8, "no-break space"},
		"the end of a file of DOS":   {topicHead + "spec: {}\n\x1a", 8, "U+001A"},
		"a fence of Markdown":        {"```yaml\n" + zeroPartitions + "```\n", 1, "remove the fences"},
		"a fence with tildes":        {"~~~yaml\n" + zeroPartitions + "~~~\n", 1, "remove the fences"},
		"only the closing fence":     {zeroPartitions + "```\n", 9, "remove the fences"},
		"a fence after a sentence":   {"Apply this:\n\n```\n" + zeroPartitions + "```\n", 3, "remove the fences"},
		"a fence in a string":        {topicHead + "  annotations:\n    a: |\n      ```\nspec: a: b\n", 10, "mapping values"},
		"null as a key":              {topicHead + "spec: {~: 1}\n", 1, "YAML: keys must be strings;"},
		"an alias of a map as a key": {topicHead + "spec: &a {b: c}\n*a : 1\n", 1, "YAML: keys must be strings;"},
		"infinity":                   {topicHead + "spec: {partitions: .inf}\n", 1, "YAML: .inf and .nan are"},
		"text after the dashes":      {topicHead + "spec: {}\n--- {a: b}\n", 8, "only a comment can follow"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			report := repository{"f.yaml": tc.text}.check(t)
			wantProblems(t, report, fmt.Sprintf("f.yaml:%d error manifest-syntax", tc.line))
			wantSaid(t, report, tc.says)
		})
	}
}

func TestMissingDocumentSeparatorIsReported(t *testing.T) {
	t.Parallel()
	for name, second := range map[string]string{
		"another topic": topicHead + "spec: {}\n",
		"another kind":  "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: c}\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			report := repository{"f.yaml": topicHead + "spec: {}\n" + second}.check(t)
			wantProblems(t, report, "f.yaml:8 warning manifest-key-twice")
			wantSaid(t, report, "add a line with ---")
		})
	}
}

func TestMisspelledAPIVersionOrKindIsAnError(t *testing.T) {
	t.Parallel()
	for header, says := range map[string]string{
		"apiVersion: kafka.strimzi.com/v1\nkind: KafkaTopic":     "write kafka.strimzi.io/v1",
		"apiVersion: kafka.stirmzi.io/v1\nkind: KafkaUser":       "write kafka.strimzi.io/v1",
		"apiVersion: strimzi.io/v1\nkind: Topic":                 "write kafka.strimzi.io/v1",
		"apiVersion: kafka.strimzi.io\nkind: Kafka":              "write kafka.strimzi.io/v1",
		"apiVersion: kafka.strimzi.io/V1\nkind: Kafka":           "write kafka.strimzi.io/v1",
		"apiVersion: ' kafka.strimzi.io/v1'\nkind: Kafka":        "write kafka.strimzi.io/v1",
		"apiversion: kafka.strimzi.io/v1\nkind: KafkaTopic":      "apiVersion: Required value",
		"apiVersion: kafka.strimzi.io/v1":                        "kind: Required value",
		"apiVersion: kafka.strimzi.io/v1\nkind: Topic":           `did you mean "KafkaTopic"`,
		"apiVersion: kafka.strimzi.io/v1\nkind: ' KafkaTopic '":  `write "KafkaTopic"`,
		"apiVersion: kafka.strimzi.io/v1\nkind: Ｋａｆｋａ":           `write "Kafka"`,
		"apiVersion: kafka.strimzi.io/v1\nkind: Kafka Node Pool": `write "KafkaNodePool"`,
	} {
		report := repository{"f.yaml": header + "\nmetadata: {name: a}\nspec: {}\n"}.check(t)
		if report.Count(validate.Error) != 1 {
			t.Errorf("%s: %v", header, report.Messages)
		}
		wantSaid(t, report, says)
	}
}

func TestWholeNumbersWithADecimalPointAreAcceptedInJSON(t *testing.T) {
	t.Parallel()
	const topic = `{"apiVersion": "kafka.strimzi.io/v1", "kind": "KafkaTopic", "metadata": {"name": "a", "labels": {"strimzi.io/cluster": "c"}}, "spec": %s}`
	wantProblems(t, repository{"f.json": fmt.Sprintf(topic, `{"partitions": 12.0, "config": {"retention.ms": 6e5}}`)}.check(t))
	wantProblems(t, repository{"f.json": fmt.Sprintf(topic, `{"partitions": 0.0}`)}.check(t), "f.json:1 error topic-partitions-range")
	wantProblems(t, repository{"f.json": fmt.Sprintf(topic, `{"partitions": 1.5}`)}.check(t), "f.json:1 error manifest-wrong-type")
}

func TestTopicConfigWithoutAValueOnlyCausesAWarning(t *testing.T) {
	t.Parallel()
	wantProblems(t, repository{"f.yaml": topicHead + "spec:\n  config:\n    retention.ms:\n"}.check(t), "f.yaml:9 warning topic-config-shape")
	wantProblems(t, repository{"f.yaml": topicHead + "spec:\n  config:\n    retention.ms: {a: b}\n"}.check(t), "f.yaml:9 error topic-config-shape")
}

func TestLargeFileIsCheckedWhenItsFirstDocumentIsNotAStrimziResource(t *testing.T) {
	t.Parallel()
	item := "- " + strings.ReplaceAll(strings.TrimSpace(zeroPartitions), "\n", "\n  ") + "\n"
	padding := strings.Repeat("# "+strings.Repeat("x", 1<<20)+"\n", 5)
	text := "apiVersion: v1\nkind: Namespace\nmetadata: {name: shop}\n---\napiVersion: v1\nitems:\n" + item + padding + "kind: List\n"
	wantProblems(t, repository{"all.yaml": text}.check(t), "all.yaml:14 error topic-partitions-range")
}

func TestTopicWithoutSpecIsAnErrorOnlyIfStrimziRunsItsCluster(t *testing.T) {
	t.Parallel()
	wantProblems(t, repository{"topic.yaml": topicHead}.check(t), "topic.yaml:1 warning field-required")
	wantProblems(t, repository{"topic.yaml": topicHead, "kafka.yaml": wholeKafka + "---\n" + wholePool}.check(t), "topic.yaml:1 error field-required")
}
