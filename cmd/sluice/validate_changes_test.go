package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
	"github.com/sluice-kafka/sluice/test/cases"
)

// inFolder writes files into a new working directory.
func inFolder(t *testing.T, files map[string]string) {
	t.Helper()
	t.Chdir(t.TempDir())
	for name, text := range files {
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}

func validateJSON(t *testing.T, stdin, args string) (messages []validate.Message, code int) {
	t.Helper()
	out, errOut, code := run(t, stdin, strings.Fields("validate -o json "+args)...)
	var report struct{ Messages []validate.Message }
	if err := json.Unmarshal([]byte(out), &report); err != nil {
		t.Fatalf("exit code %d: %s%s", code, out, errOut)
	}
	for _, m := range report.Messages {
		t.Log(m)
	}
	return report.Messages, code
}

func TestValidateFindsUnsafeEditsByComparingWithThePreviousManifests(t *testing.T) {
	all, err := cases.Changes()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range all {
		t.Run(c.Name, func(t *testing.T) {
			before, after := c.Manifests()
			inFolder(t, map[string]string{"old.yaml": strings.Join(before, "\n---\n"), "new.yaml": strings.Join(after, "\n---\n")})
			messages, code := validateJSON(t, "", "-f new.yaml --old old.yaml --strict-config")
			got := map[validate.Severity][]string{}
			for _, m := range messages {
				got[m.Severity] = append(got[m.Severity], m.Rule)
			}
			if !slices.Equal(got[validate.Error], c.Errors) || !slices.Equal(got[validate.Warning], c.Warnings) || code != min(len(c.Errors), 1) {
				t.Errorf("got %v and exit code %d, want the errors %v and the warnings %v", got, code, c.Errors, c.Warnings)
			}
		})
	}
}

func TestValidateDetectsRecordLossWhenTopicConfigAndBrokerDefaultsChangeTogether(t *testing.T) {
	const protect = "sluice.dev/deletion-policy: protect"
	for name, tc := range map[string]struct{ oldKafka, kafka, oldTopic, topic, want string }{
		"the topic is pinned below the old default":     {"", "log.retention.hours: 1", "", "retention.ms: 86400000", "kafka-default-deletes-records topic-retention-shorter"},
		"the topic's value becomes the default":         {"", "log.retention.hours: 720", "retention.ms: 2592000000", "", "topic-retention-shorter"},
		"a protected topic's value becomes the default": {"", "log.retention.hours: 720", protect + ", retention.ms: 2592000000", protect, "topic-protected-change"},
		"another default changes at the same time":      {"log.retention.hours: 720", "log.retention.hours: 720, num.partitions: 3", protect + ", retention.ms: 2592000000", protect, ""},
		"a protected topic is pinned too late":          {"", "log.retention.hours: 1", protect, protect + ", retention.ms: -1", "topic-protected-change"},
		"deletion begins with the new default":          {"log.retention.hours: -1", "", "cleanup.policy: compact", "", "kafka-default-deletes-records topic-cleanup-deletes"},
		"protection is lifted in the same change":       {"", "log.retention.hours: 1", protect, "", "topic-protected-change topic-protection-lifted"},
	} {
		t.Run(name, func(t *testing.T) {
			inFolder(t, map[string]string{
				"old/k.yaml": cases.Short(tc.oldKafka).Kafka(), "old/t.yaml": cases.Short(tc.oldTopic).Topic("a"),
				"new/k.yaml": cases.Short(tc.kafka).Kafka(), "new/t.yaml": cases.Short(tc.topic).Topic("a"),
			})
			messages, _ := validateJSON(t, "", "-f new --old old")
			if !slices.EqualFunc(messages, strings.Fields(tc.want), func(m validate.Message, rule string) bool { return m.Rule == rule }) {
				t.Errorf("want %q", tc.want)
			}
		})
	}
}

func TestValidateWarnsOfDeletedKafkaTopicManifestsButNotOfMovedOrExcludedOnes(t *testing.T) {
	type files = map[string]string
	topic := func(name, fields string) string { return cases.Short(fields).Topic(name) }
	a, b := topic("a", ""), topic("b", "")
	in := func(namespace string) string {
		return strings.Replace(b, `"name"`, `"namespace": "`+namespace+`", "name"`, 1)
	}
	const (
		whole    = "-R -f topics --old .old/topics"
		template = "{{- range .Values.topics }}\napiVersion: kafka.strimzi.io/v1\nkind: KafkaTopic\nmetadata:\n  name: {{ .name }}\n{{- end }}\n"
	)
	both, teams := files{"a.yaml": a, "b.yaml": b}, files{"x/a.yaml": a, "y/b.yaml": b}
	strimzi, retained := cases.Short("entityOperator: {topicOperator: {}}").Kafka(), topic("b", "sluice.dev/deletion-policy: retain")
	handover := cases.Short(`sluice.dev/topics: "true", entityOperator: {topicOperator: {}}`).Kafka()
	for name, tc := range map[string]struct {
		old, now      files
		args, removed string
	}{
		"a file":                            {both, files{"a.yaml": a}, whole, "b"},
		"a document":                        {files{"all.yaml": a + "\n---\n" + b}, files{"all.yaml": a}, whole, "b"},
		"commented out":                     {both, files{"a.yaml": a, "b.yaml": "# " + b}, whole, "b"},
		"the last file":                     {files{"b.yaml": b}, files{"README.md": ""}, whole, "b"},
		"a folder":                          {teams, files{"x/a.yaml": a}, whole, "b"},
		"the whole repository is checked":   {teams, files{"x/a.yaml": a}, "-R -f . --old .old", "b"},
		"more is checked than is old":       {teams, files{"x/a.yaml": a}, "-R -f . --old .old/topics", "b"},
		"renamed":                           {files{"b.yaml": b}, files{"b.yaml": a}, whole, "b"},
		"renamed with the same topic":       {files{"b.yaml": b}, files{"b.yaml": topic("c", "topicName: b")}, whole, "b"},
		"a second claimant":                 {files{"a.yaml": a, "c.yaml": topic("c", "topicName: a")}, files{"a.yaml": a}, whole, "c"},
		"a second claimant, with Sluice":    {files{"a.yaml": a, "c.yaml": topic("c", "topicName: a")}, files{"a.yaml": a}, whole + " --external-cluster my-cluster", ""},
		"unmanaged in capitals":             {files{"k.yaml": strimzi, "b.yaml": topic("b", `strimzi.io/managed: "False"`)}, files{"k.yaml": strimzi}, whole, "b"},
		"retained during a handover":        {files{"k.yaml": handover, "b.yaml": retained}, files{"k.yaml": handover}, whole, "b"},
		"moved":                             {both, teams, whole, ""},
		"moved to a renamed environment":    {files{"overlays/x/b.yaml": b}, files{"overlays/y/b.yaml": b}, whole, ""},
		"from one of two environments":      {files{"dev/b.yaml": b, "prod/b.yaml": b}, files{"dev/b.yaml": b}, whole, "b"},
		"one of two copies":                 {files{"x/b.yaml": b, "y/b.yaml": b}, files{"x/b.yaml": b}, whole, ""},
		"a name that Kubernetes rejects":    {files{"b.yaml": topic("b_1", "")}, files{"b.yaml": b}, whole, ""},
		"moved from prod to dev":            {files{"prod/b.yaml": b}, files{"dev/b.yaml": b}, whole, "b"},
		"while its namesake moves":          {files{"envs/x/b.yaml": b, "envs/y/b.yaml": b}, files{"envs/x/c.yaml": b}, whole, "b"},
		"from one of two clusters":          {files{"x/b.yaml": b, "y/b.yaml": strings.Replace(b, "my-cluster", "y", 1)}, files{"x/b.yaml": b}, whole, "b"},
		"to another namespace":              {files{"b.yaml": in("x")}, files{"b.yaml": in("y")}, whole, "b"},
		"the namespace is left open":        {files{"b.yaml": in("x")}, files{"b.yaml": b}, whole, ""},
		"excluded by its new path":          {teams, teams, whole + " --exclude topics/y/", ""},
		"excluded and deleted":              {teams, files{"x/a.yaml": a}, whole + " --exclude topics/y/", ""},
		"outside of the named file":         {both, both, "-f topics/a.yaml --old .old/topics", ""},
		"outside of the named folder":       {teams, files{"x/a.yaml": a}, "-R -f topics/x --old .old/topics", ""},
		"outside of a new folder":           {both, files{"a.yaml": a, "b.yaml": b, "z/c.yaml": topic("c", "")}, "-R -f topics/z --old .old", ""},
		"inside of the named folder":        {files{"x/a.yaml": a, "x/b.yaml": b, "c.yaml": topic("c", "")}, files{"x/a.yaml": a}, "-R -f topics/x --old .old/topics", "b"},
		"in an old folder beside the named": {teams, teams, "-f topics/x --old .old/topics/x --old .old/topics/y", ""},
		"a named old file that is gone":     {both, files{"a.yaml": a}, "-f topics/a.yaml --old .old/topics/a.yaml --old .old/topics/b.yaml", "b"},
		"a named old file that stays":       {both, both, "-f topics/a.yaml --old .old/topics/a.yaml --old .old/topics/b.yaml", ""},
		"from rendered manifests":           {files{"all.yaml": a + "\n---\n" + b}, nil, "-f - --old .old/topics/all.yaml", "b"},
		"turned into a template":            {both, files{"a.yaml": a, "b.yaml": template}, whole, ""},
		"moved into a new template":         {both, files{"a.yaml": a, "chart/all.yaml": template}, whole, ""},
		"turned into a Jinja file":          {both, files{"a.yaml": a, "b.yaml.j2": b}, whole, ""},
		"beside an old template":            {files{"b.yaml": b, "t.yaml": template}, files{"t.yaml": template}, whole, "b"},
		"a template is deleted":             {files{"a.yaml": a, "t.yaml": template}, files{"a.yaml": a}, whole, ""},
		"broken":                            {both, files{"a.yaml": a, "b.yaml": b[:len(b)-1]}, whole, ""},
		"exempt from pruning":               {files{"b.yaml": topic("b", "argocd.argoproj.io/sync-options: Prune=false")}, files{"a.yaml": a}, whole, ""},
		"retained, which Strimzi ignores":   {files{"k.yaml": strimzi, "b.yaml": retained}, files{"k.yaml": strimzi}, whole, "b"},
	} {
		t.Run(name, func(t *testing.T) {
			all := files{}
			for folder, version := range map[string]files{".old/topics/": tc.old, "topics/": tc.now} {
				for name, text := range version {
					all[folder+name] = text
				}
			}
			inFolder(t, all)
			messages, _ := validateJSON(t, a, tc.args)
			removed := ""
			for _, m := range messages {
				if m.Rule == "topic-removed" && m.Severity == validate.Warning {
					removed += m.Name
				}
			}
			if removed != tc.removed {
				t.Errorf("reported as removed: %q, want %q", removed, tc.removed)
			}
		})
	}
}

func TestGitHubOutputWarnsOfADeletedManifestAtItsPathInTheRepository(t *testing.T) {
	inFolder(t, map[string]string{".old/topics/b.yaml": cases.Short("").Topic("b"), "topics/a.yaml": cases.Short("").Topic("a")})
	out, _, code := run(t, "", strings.Fields("validate -o github -f topics --old .old/topics")...)
	if code != 0 || !strings.HasPrefix(out, "::warning file=topics/b.yaml,title=") {
		t.Errorf("exit code %d: %s", code, out)
	}
}

func TestValidateFindsThePreviousManifestWhenAnEditAddsTheNamespaceField(t *testing.T) {
	now := strings.Replace(cases.Short("retention.ms: 1").Topic("a"), `"name"`, `"namespace": "shop", "name"`, 1)
	for old, want := range map[string]validate.Severity{"retention.ms: 2": validate.Warning, `retention.ms: 2, partitions: "3"`: validate.Note} {
		inFolder(t, map[string]string{"old/a.yaml": cases.Short(old).Topic("a"), "new/a.yaml": now})
		if messages, _ := validateJSON(t, "", "-f new --old old"); len(messages) != 1 || messages[0].Severity != want {
			t.Errorf("%s: want a %s", old, want)
		}
	}
}

func TestValidateReportsGitOpsChangesThatCanDeleteRecords(t *testing.T) {
	type files = map[string]string
	const protect = "sluice.dev/deletion-policy: protect"
	topic := func(name, fields string) string { return cases.Short(fields).Topic(name) }
	pool := func(name, roles string, deleteClaim bool) string {
		return fmt.Sprintf(`{apiVersion: kafka.strimzi.io/v1, kind: KafkaNodePool, metadata: {name: %s, labels: {strimzi.io/cluster: my-cluster}}, `+
			`spec: {replicas: 3, roles: [%s], storage: {type: persistent-claim, size: 1Gi, deleteClaim: %v}}}`, name, roles, deleteClaim)
	}
	kafka, kept, deleted := cases.Short("").Kafka(), pool("nodes", "broker, controller", false), pool("nodes", "broker, controller", true)
	application := func(kind, spec string) string {
		return "{apiVersion: argoproj.io/v1alpha1, kind: " + kind + ", metadata: {name: apps}, spec: " + spec + "}"
	}
	a, variable := topic("a", ""), func(value string) string {
		return `{apiVersion: v1, kind: ConfigMap, metadata: {name: vars}, data: {RETENTION: "` + value + `"}}`
	}
	for name, tc := range map[string]struct {
		both, old, now files
		// want lists the severity and the rule of each message. says is a part of the text of the first error or warning.
		want, says string
	}{
		"a cluster whose PVCs stay": {old: files{"k.yaml": kafka, "p.yaml": kept}, want: "warning kafka-removed warning pool-removed", says: "PVCs stay"},
		"a cluster with an unknown storage type": {
			old: files{"k.yaml": kafka, "p.yaml": strings.ReplaceAll(kept, "persistent-claim", "new")}, want: "warning kafka-removed warning pool-removed", says: "may be deleted",
		},
		"a cluster with its disks": {old: files{"k.yaml": kafka, "p.yaml": deleted}, want: "warning kafka-removed warning pool-removed", says: "deleteClaim: true"},
		"a protected cluster": {
			old: files{"k.yaml": cases.Short(protect).Kafka(), "p.yaml": kept}, want: "error kafka-protected-deletion error pool-protected-deletion",
		},
		"the disks of a protected topic": {
			both: files{"t.yaml": topic("b", protect)}, old: files{"k.yaml": kafka, "p.yaml": deleted}, want: "error kafka-deletion-protected-topics warning pool-removed",
		},
		"a protected topic that only Helm keeps": {old: files{"t.yaml": topic("b", protect+", helm.sh/resource-policy: keep")}, want: "warning topic-protected-deletion"},
		"a protected topic is dropped from a kustomization": {
			both: files{"t.yaml": topic("b", protect)}, old: files{"kustomization.yaml": "resources: [a.yaml, t.yaml]"},
			now: files{"kustomization.yaml": "resources: [a.yaml]"}, want: "note change-not-compared error topic-protected-deletion", says: "no longer included",
		},
		"the controllers move to a new pool": {
			both: files{"k.yaml": kafka}, old: files{"p.yaml": kept}, now: files{"p.yaml": pool("nodes", "broker", false), "q.yaml": pool("quorum", "controller", false)},
			want: "warning kafka-controllers-changed", says: "from 3 in pool nodes to 3 in pool quorum",
		},
		"topics move together": {
			old:  files{"x/b.yaml": topic("b", ""), "x/c.yaml": topic("c", ""), "x/d.yaml": topic("d", protect)},
			now:  files{"y/b.yaml": topic("b", ""), "y/c.yaml": topic("c", ""), "y/d.yaml": topic("d", protect)},
			want: "warning manifest-moved", says: "KafkaTopic/b, KafkaTopic/c from",
		},
		"a retained topic moves": {
			old: files{"x/b.yaml": topic("b", "sluice.dev/deletion-policy: retain")}, now: files{"y/b.yaml": topic("b", "sluice.dev/deletion-policy: retain")},
		},
		"a topic moves between kustomizations": {
			both: files{"shared/b.yaml": topic("b", ""), "shared/kustomization.yaml": "resources: [b.yaml]"},
			old:  files{"x/kustomization.yaml": "resources: [../shared]", "y/kustomization.yaml": "resources: []"},
			now:  files{"y/kustomization.yaml": "resources: [../shared]", "x/kustomization.yaml": "resources: []"}, want: "note change-not-compared warning manifest-moved",
		},
		"a topic moves into a kustomization that renames it": {
			old:  files{"b.yaml": topic("b", ""), "kustomization.yaml": "resources: [a.yaml, b.yaml]"},
			now:  files{"x/b.yaml": topic("b", ""), "x/kustomization.yaml": "{resources: [b.yaml], namePrefix: x-}", "kustomization.yaml": "resources: [a.yaml, x]"},
			want: "note change-not-compared",
		},
		"a new environment": {
			both: files{"base/b.yaml": topic("b", ""), "base/kustomization.yaml": "resources: [b.yaml]"},
			now:  files{"dev/kustomization.yaml": "{resources: [../base], namespace: dev}"}, want: "note change-not-compared",
		},
		"a kustomization is removed with its topics": {
			old: files{"x/b.yaml": topic("b", ""), "x/kustomization.yaml": "{resources: [b.yaml], namespace: x}"}, want: "note change-not-compared warning topic-removed",
		},
		"an unchanged hook":    {both: files{"t.yaml": topic("b", "helm.sh/hook: pre-upgrade")}, want: "warning manifest-recreated"},
		"a hook of helm test":  {both: files{"t.yaml": topic("b", "helm.sh/hook: test")}},
		"Flux forces an apply": {now: files{"t.yaml": topic("b", "label/kustomize.toolkit.fluxcd.io/force: enabled")}, want: "warning manifest-recreated"},
		"an element of an ApplicationSet": {
			both: files{"teams/shop/b.yaml": topic("b", "")}, want: "note change-not-compared",
			old: files{"set.yaml": application("ApplicationSet", "{generators: [{list: {elements: [{team: shop}, {team: web}]}}]}")},
			now: files{"set.yaml": application("ApplicationSet", "{generators: [{list: {elements: [{team: web}]}}]}")},
		},
		"an Application of topics": {
			both: files{"teams/shop/b.yaml": topic("b", "")}, old: files{"app.yaml": application("Application", "{source: {path: teams/shop}}")}, want: "note change-not-compared",
		},
		"an Application of something else": {old: files{"app.yaml": application("Application", "{source: {path: web}}")}, want: "note change-not-compared"},
		"a variable of Flux": {
			both: files{"t.yaml": topic("b", `retention.ms: "${RETENTION}"`)}, old: files{"v.yaml": variable("-1")}, now: files{"v.yaml": variable("1")},
			want: "note change-not-compared",
		},
		"Jsonnet": {old: files{"t.jsonnet": "{kind: 'KafkaTopic'}"}, now: files{"t.jsonnet": "{}"}, want: "note change-not-compared"},
		"a patch of another kind": {
			both: files{"kustomization.yaml": "{resources: [a.yaml], patches: [{path: web.yaml}]}"},
			old:  files{"web.yaml": "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 1}}"},
			now:  files{"web.yaml": "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 2}}"},
			want: "note change-not-compared",
		},
	} {
		t.Run(name, func(t *testing.T) {
			all := files{}
			for folder, version := range map[string]files{"old/": tc.old, "new/": tc.now} {
				for _, part := range []files{{"a.yaml": a}, tc.both, version} {
					for name, text := range part {
						all[folder+name] = text
					}
				}
			}
			inFolder(t, all)
			messages, code := validateJSON(t, "", "-R -f new --old old")
			messages = slices.DeleteFunc(messages, func(m validate.Message) bool { return m.Rule == "" })
			var got []string
			for _, m := range messages {
				got = append(got, string(m.Severity), m.Rule)
			}
			messages = slices.DeleteFunc(messages, func(m validate.Message) bool { return m.Severity == validate.Note })
			if strings.Join(got, " ") != tc.want || (code == 1) != strings.Contains(tc.want, "error") || tc.says != "" && !strings.Contains(messages[0].Text, tc.says) {
				t.Errorf("got %v and the exit code %d, want %s with %q", got, code, tc.want, tc.says)
			}
		})
	}
}
