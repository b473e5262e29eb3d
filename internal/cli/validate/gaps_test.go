package validate_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
)

func wantIncomplete(t *testing.T, report *validate.Report, what string, n int) {
	t.Helper()
	if !maps.Equal(report.PartlyCheckedByReason, map[string]int{what: n}) {
		t.Errorf("incomplete are %v, want %d of %s", report.PartlyCheckedByReason, n, what)
	}
	wantSaid(t, report, "checked only in part")
}

func TestTemplateVariablesInAManifestAreSkippedAndItsLiteralValuesAreChecked(t *testing.T) {
	t.Parallel()
	for _, form := range []string{
		"${N}", "${N:=6}", "${n:-6}", "${var.n}", "$NAME", "$name", "$(NAME)", "{name}", `"{name}"`, "{{ .Values.n | quote }}", `"{{ n }}"`,
		"${{N}}", "<%= n %>", "<name>", "__NAME__", "%NAME%", "@name@", "#{Name}#", "#@ data.values.n", "($name)", "{name}-a", "a-{{ .n }}",
	} {
		t.Run(form, func(t *testing.T) {
			t.Parallel()
			text := strings.NewReplacer("orders", form, "shop", form).Replace(topicHead) +
				"spec:\n  partitions: " + form + "\n  replicas: 0\n  config:\n    retention.ms: " + form + "\n"
			report := repository{"f.yaml": text}.check(t)
			wantProblems(t, report, "f.yaml:9 error topic-replicas-range")
			wantSaid(t, report, "checked only in part")
		})
	}
}

func TestLiteralValuesAreNotMistakenForPlaceholders(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"${secrets:ns/name:key}", "${env:NAME}", "Outer$Inner", "a-{nodeId}"} {
		report := repository{"f.yaml": topicHead + "spec:\n  topicName: " + name + "\n"}.check(t)
		wantProblems(t, report, "f.yaml:8 error topic-name-illegal")
		if len(report.PartlyCheckedByReason) > 0 {
			t.Errorf("%s: %v", name, report.PartlyCheckedByReason)
		}
	}
	volumes := "  template:\n    pod:\n      templatedVolumes:\n      - {name: creds, secret: {secretName: 'a-{nodeID}'}}\n"
	wantSaid(t, repository{"f.yaml": wholePool + volumes}.check(t), "[templated-volume-placeholder]")
}

func TestTemplateVariableInOneManifestCausesNoErrorInAnother(t *testing.T) {
	t.Parallel()
	small := strings.NewReplacer("nodes", "small", "replicas: 3", "replicas: 1").Replace(wholePool)
	for name, files := range map[string]repository{
		"the size of a pool":    {"k.yaml": wholeKafka, "p.yaml": strings.Replace(wholePool, "3", "${N}", 1)},
		"the roles of a pool":   {"k.yaml": wholeKafka, "p.yaml": strings.Replace(wholePool, "[broker, controller]", `["${ROLE}"]`, 1)},
		"the cluster of a pool": {"k.yaml": wholeKafka, "p.yaml": strings.Replace(wholePool, "shop", "${CLUSTER}", 1), "s.yaml": small},
		"the type of storage":   {"p.yaml": strings.Replace(wholePool, "persistent-claim", "${TYPE}", 1)},
		"a port":                {"k.yaml": strings.Replace(wholeKafka, "9092", "${PORT}", 1), "p.yaml": wholePool},
		"the names of topics": {
			"a.yaml": topicHead + "spec:\n  topicName: {{ .name }}\n",
			"b.yaml": strings.Replace(topicHead, "orders", "b", 1) + "spec:\n  topicName: {{ .name }}\n",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			wantProblems(t, files.check(t))
		})
	}
	t.Run("a placeholder that does not matter", func(t *testing.T) {
		t.Parallel()
		wantSaid(t, repository{"k.yaml": wholeKafka, "p.yaml": strings.Replace(small, "1Gi", `"${SIZE}"`, 1)}.check(t), "[join-replication-factor]")
	})
}

func TestUnconditionalPartsOfHelmAndJinjaTemplatesAreChecked(t *testing.T) {
	t.Parallel()
	for name, text := range map[string]string{
		"Helm": `{{- range .Values.pools }}
{{- /* One for
each zone. */}}
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata:
  name: {{ include "name" . }}
  labels: {{- include "labels" . | nindent 4 }}
spec:
  replicas: -1
  roles:
  {{- toYaml .roles | nindent 2 }}
  storage:
    {{- if .disk }}
    type: persistent-claim
    {{- else }}
    type: none
    {{- end }}
    size: {{ if .big }}9Gi{{ else }}1Gi{{ end }}
{{- end }}
`,
		"Jinja": "{# pools #}\n{% for p in pools %}\n{% set n = 1 %}\n" + strings.Replace(poolHead, "  labels:\n    strimzi.io/cluster: shop\n", "  {{ labels }}\n", 1) +
			"spec:\n  replicas: -1\n{% if p.roles %}\n  roles: none\n{% endif %}\n{% endfor %}\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			report := repository{"f.yaml": text, "k.yaml": wholeKafka}.check(t)
			wantProblems(t, report, "f.yaml:10 error pool-replicas-negative")
			wantIncomplete(t, report, "template", 1)
		})
	}
}

func TestFieldsAreCheckedOnlyOutsideTheConditionalBlocksOfATemplate(t *testing.T) {
	t.Parallel()
	for name, section := range map[string]string{
		"if and else":           "  {#if large}\n  partitions: 0\n  {#else if small}\n  partitions: -1\n  {#else}\n  partitions: none\n  {/if}\n",
		"a loop":                "  config:\n  {#for c in configs}\n    {c.key}: {c.value}\n  {/for}\n",
		"an end without a name": "  {#each sizes}\n  partitions: 0\n  {/}\n",
		"cases":                 "  {#when size}\n  {#is 'large'}\n  partitions: 0\n  {#is 'small'}\n  partitions: 0\n  {/when}\n",
		"within a line":         "  partitions: {#if large}12{#else}3{/if}\n",
		"an included file":      "  {#include sizes /}\n",
		"a default":             "  {#let n=3 /}\n  partitions: {n ?: 3}\n",
		"a comment":             "  {@java.lang.Integer n}\n  {! one\n  two: !}\n  partitions: {n.or(3)}\n",
		"Handlebars":            "  {{#if large}}\n  partitions: 0\n  {{else}}\n  partitions: 0\n  {{/if}}\n",
		"Mustache":              "  {{^large}}\n  partitions: 0\n  {{/large}}\n",
		"a comment of Jinja":    "  {#if it grows, add more#}\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			report := repository{"f.yaml": topicHead + "spec:\n" + section + "  replicas: 0\n"}.check(t)
			wantProblems(t, report, fmt.Sprintf("f.yaml:%d error topic-replicas-range", 8+strings.Count(section, "\n")))
			wantIncomplete(t, report, "template", 1)
		})
	}
	t.Run("within a string", func(t *testing.T) {
		t.Parallel()
		report := repository{"f.yaml": topicHead + "spec:\n  topicName: orders{#if test}-test{/if}\n"}.check(t)
		wantProblems(t, report)
		wantIncomplete(t, report, "placeholder", 1)
	})
}

func TestUnparsableHelmTemplatesAreCountedAsUncheckedAndCauseNoError(t *testing.T) {
	t.Parallel()
	report := repository{
		"a.yaml": strings.Replace(zeroPartitions, "kafka.strimzi.io/v1", `{{ include "api" . }}`, 1),
		"b.yaml": topicHead + "spec:\n  a: b\n{{ include \"list\" . }}\n  - c\n",
	}.check(t)
	wantProblems(t, report)
	wantIncomplete(t, report, "unreadTemplate", 2)
}

func TestKustomizePatchesAreNotCheckedAsCompleteObjects(t *testing.T) {
	t.Parallel()
	const patch = "apiVersion: kafka.strimzi.io/v1\nkind: KafkaNodePool\nmetadata:\n  name: nodes\nspec:\n  replicas: 5\n"
	for name, tc := range map[string]struct{ kustomization, patch string }{
		"patches":         {"patches:\n- path: ./p.yaml\n", patch},
		"the older field": {"patchesStrategicMerge: [p.yaml]\n", patch},
		"with a target":   {"patches:\n- {path: p.yaml, target: {kind: KafkaNodePool}}\n", strings.Replace(patch, "nodes", "'.*'", 1)},
		"a directive":     {"", patch + "$patch: delete\n"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			files := repository{
				"base/kustomization.yaml": "resources: [k.yaml, p.yaml]\n", "base/k.yaml": wholeKafka, "base/p.yaml": wholePool,
				"prod/kustomization.yaml": "resources: [../base]\n" + tc.kustomization, "prod/p.yaml": tc.patch,
			}
			report := files.check(t)
			wantProblems(t, report)
			wantIncomplete(t, report, "patch", 1)

			files["prod/p.yaml"] = strings.Replace(tc.patch, "5", "-5", 1)
			wantProblems(t, files.check(t), "prod/p.yaml:6 error pool-replicas-negative")
		})
	}
}

func TestBaseManifestMayOmitFieldsThatAKustomizationSets(t *testing.T) {
	t.Parallel()
	base := strings.NewReplacer("  labels:\n    strimzi.io/cluster: shop\n", "", "  roles: [broker, controller]\n", "").Replace(wholePool)
	const labels = "labels:\n- pairs: {strimzi.io/cluster: shop}\n"
	const roles = "patches:\n- target: {kind: KafkaNodePool, name: nodes}\n  patch: '[{op: add, path: /spec/roles, value: [broker]}]'\n"
	for kustomization, fails := range map[string]bool{
		"resources: [../p.yaml]\n" + labels + roles:                                       false,
		"resources: [../p.yaml]\n" + labels:                                               true,
		"resources: [../p.yaml]\n" + labels + strings.Replace(roles, "nodes", "other", 1): true,
		"resources: [other.yaml]\n" + labels + roles:                                      true,
	} {
		report := repository{"p.yaml": base, "prod/kustomization.yaml": kustomization}.check(t)
		if report.Count(validate.Error) > 0 != fails {
			t.Errorf("%swant errors: %t, got %v", kustomization, fails, report.Messages)
		}
	}
}

func TestMissingFieldsAreAllowedInAssertionFilesOfTestTools(t *testing.T) {
	t.Parallel()
	const partial = "apiVersion: kafka.strimzi.io/v1\nkind: KafkaNodePool\nmetadata:\n  name: nodes\n"
	report := repository{
		"kuttl/00-assert.yaml": partial + "status: {replicas: 3}\n", "kuttl/01-scale.yaml": partial + "spec: {replicas: 5}\n",
		"chainsaw/ready.yaml": partial + "status:\n  (conditions[?type == 'Ready']): [{status: 'True'}]\n",
	}.check(t)
	wantProblems(t, report)
	wantIncomplete(t, report, "assertion", 3)
	if report := (repository{"01-errors.yaml": partial}).check(t); report.Count(validate.Error) == 0 {
		t.Error("a numbered file outside of a test counts as partial")
	}
}

func TestReplacingATemplateVariableWithALiteralIsNotReportedAsAChange(t *testing.T) {
	t.Parallel()
	old := repository{"p.yaml": strings.Replace(wholePool, "size: 1Gi", `size: 1Gi, class: "${CLASS}"`, 1)}
	now := repository{"p.yaml": strings.Replace(wholePool, "size: 1Gi", "size: 1Gi, class: fast", 1)}
	report, err := validate.Run(t.Context(), validate.Request{Files: folder(t, texts(now)), Old: folder(t, texts(old))})
	if err != nil {
		t.Fatal(err)
	}
	wantProblems(t, report)
}

func TestMistakesInLiteralValuesAreFoundInUnrenderedManifests(t *testing.T) {
	t.Parallel()
	const mistakes = "      cordoned.log.dirs: '*'\n    template:\n      pod:\n        volumes:\n        - {name: aa, emptyDir: {}}\n        - {name: aa, emptyDir: {}}\n"
	for name, text := range map[string]string{
		"a version":  wholeKafka + mistakes + "    version: ${VERSION}\n",
		"a port":     strings.Replace(wholeKafka, "9092", "${PORT}", 1) + mistakes,
		"a template": wholeKafka + mistakes + "    {{- toYaml .Values.more | nindent 4 }}\n",
		"a patch":    wholeKafka + mistakes + "$patch: merge\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			wantProblems(t, repository{"k.yaml": text}.check(t), "k.yaml:14 error kafka-cordoned-log-dirs", "k.yaml:19 error volume-name-duplicate")
		})
	}
	const branches = "    template:\n      pod:\n        volumes:\n{{ if .a }}\n        - {name: aa, emptyDir: {}}\n{{ else }}\n        - {name: aa, emptyDir: {}}\n{{ end }}\n"
	wantProblems(t, repository{"k.yaml": wholeKafka + branches}.check(t))
}

func TestPlaceholderSuppressesOnlyTheFindingsThatDependOnIt(t *testing.T) {
	t.Parallel()
	route := strings.Replace(wholeKafka, "internal", "route", 1)
	for name, text := range map[string]string{
		"the version":      route + "    version: ${VERSION}\n    metadataVersion: 4.1-IV1\n",
		"another listener": strings.Replace(route, "    config:", "    - {name: b, port: 9093, type: route, tls: '${TLS}'}\n    config:", 1),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			wantProblems(t, repository{"k.yaml": text}.check(t), "k.yaml:11 error kafka-listener-incomplete")
		})
	}
	topic := topicHead + "spec:\n  config: {retention.ms: 1000}\n"
	wantProblems(t, repository{"k.yaml": wholeKafka + "    version: ${VERSION}\n", "p.yaml": wholePool, "t.yaml": topic}.check(t))
}
