package validate_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
)

func topic(name, topicName string) string {
	return fmt.Sprintf(`apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: %s
  labels: {strimzi.io/cluster: my-cluster}
spec:
  topicName: %s
`, name, topicName)
}

// kafka returns a Kafka that mounts a volume. Unless the volume is passed as the argument, none of its pools defines it.
func kafka(volume string) string {
	pod := "{}"
	if volume != "" {
		pod = fmt.Sprintf(`{templatedVolumes: [{name: %s, secret: {secretName: "x-{nodeId}"}}]}`, volume)
	}
	return fmt.Sprintf(`apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata:
  name: my-cluster
spec:
  kafka:
    template:
      pod: %s
      kafkaContainer:
        volumeMounts: [{name: creds, mountPath: /mnt/creds}]
    listeners: [{name: plain, port: 9092, type: internal, tls: false}]
`, pod)
}

const pool = `apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata:
  name: brokers
  labels: {strimzi.io/cluster: my-cluster}
spec:
  replicas: 3
  roles: [broker, controller]
  storage: {type: persistent-claim, size: 1Gi}
`

// threeReplicas needs more brokers than onePool has.
const threeReplicas = `apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata:
  name: my-cluster
spec:
  kafka:
    config: {default.replication.factor: 3}
    listeners: [{name: plain, port: 9092, type: internal, tls: false}]
`

var onePool = strings.NewReplacer("name: brokers", "name: one", "replicas: 3", "replicas: 1").Replace(pool)

// TestConflictsBetweenRelatedManifestsAreFoundAcrossFiles checks which objects in a set of files are validated
// together. The constant dangling is part of the message for a mount without a volume, and claimed is part of the message for a
// topic that another resource manages.
func TestConflictsBetweenRelatedManifestsAreFoundAcrossFiles(t *testing.T) {
	t.Parallel()
	const dangling, claimed, ambiguous = "creds", "manages this topic already", "unclear which"
	tests := map[string]struct {
		files map[string]string
		want  []string // file: severity: part of the text, in any order
	}{
		"a pool waits for its Kafka": {
			files: map[string]string{"pool.yaml": pool},
		},
		"a Kafka waits for its pools": {
			files: map[string]string{"kafka.yaml": kafka("")},
		},
		"a set that holds both sides is refused": {
			files: map[string]string{"kafka.yaml": kafka(""), "pool.yaml": pool},
			want:  []string{"kafka.yaml: error: " + dangling, "pool.yaml: error: " + dangling},
		},
		"both sides in one file are refused": {
			files: map[string]string{"all.yaml": kafka("") + "---\n" + pool},
			want:  []string{"all.yaml: error: " + dangling, "all.yaml: error: " + dangling},
		},
		"in another namespace is another cluster": {
			files: map[string]string{"kafka.yaml": kafka(""), "pool.yaml": strings.Replace(pool, "name: brokers", "name: brokers\n  namespace: other", 1)},
		},
		"brokers are counted": {
			files: map[string]string{"kafka.yaml": threeReplicas, "pool.yaml": onePool},
			want:  []string{"kafka.yaml: error: have 1 broker", "pool.yaml: error: would have 1 broker"},
		},
		"brokers are not counted if one pool has alternatives": {
			files: map[string]string{"kafka.yaml": threeReplicas, "pool.yaml": onePool, "dev/pool.yaml": pool, "prod/pool.yaml": pool},
			want:  []string{"kafka.yaml: note: " + ambiguous},
		},
		"nor if one pool cannot be read": {
			files: map[string]string{"kafka.yaml": threeReplicas, "pool.yaml": onePool, "b.yaml": strings.Replace(pool, "replicas: 3", "replicas: three", 1)},
			want:  []string{"b.yaml: error: whole number"},
		},
		"of alternatives the one of the same file counts": {
			files: map[string]string{
				"a.yaml": kafka("creds") + "---\n" + pool,
				"b.yaml": kafka("") + "---\n" + pool,
			},
			want: []string{"b.yaml: error: " + dangling, "b.yaml: error: " + dangling},
		},
		"a pool whose Kafka is not settled waits": {
			files: map[string]string{"a.yaml": kafka("creds"), "b.yaml": kafka("creds"), "pool.yaml": pool},
			want:  []string{"pool.yaml: note: " + ambiguous},
		},
		"a Kafka in two files takes a pool that belongs to neither": {
			files: map[string]string{"a.yaml": kafka(""), "b.yaml": kafka("creds"), "pool.yaml": pool},
			want:  []string{"a.yaml: error: " + dangling, "pool.yaml: note: " + ambiguous},
		},
		"a pool beside another alternative is not this Kafka's": {
			files: map[string]string{"a.yaml": kafka(""), "b.yaml": kafka("creds") + "---\n" + pool},
		},
		"two topics of one name in Kafka": {
			files: map[string]string{"a.yaml": topic("a", "orders"), "b.yaml": topic("b", "orders")},
			want:  []string{"a.yaml: error: " + claimed, "b.yaml: error: " + claimed},
		},
		"topics that metrics cannot tell apart": {
			files: map[string]string{"a.yaml": topic("a", "shop.orders"), "b.yaml": topic("b", "shop_orders")},
			want:  []string{"a.yaml: error: metrics", "b.yaml: error: metrics"},
		},
		"one topic in two overlays": {
			files: map[string]string{"dev/t.yaml": topic("a", "orders"), "prod/t.yaml": topic("a", "orders")},
		},
		"one topic twice in a file": {
			files: map[string]string{"t.yaml": topic("a", "orders") + "---\n" + topic("a", "orders")},
			want:  []string{"t.yaml: warning: line 1 of this file defines the same object"},
		},
		"a topic that only one of two alternatives clashes with": {
			files: map[string]string{"dev.yaml": topic("a", "orders"), "prod.yaml": topic("a", "other"), "b.yaml": topic("b", "orders")},
			want:  []string{"dev.yaml: error: " + claimed, "b.yaml: note: " + ambiguous},
		},
		"the topic of the same overlay clashes": {
			files: map[string]string{
				"dev.yaml":  topic("a", "orders") + "---\n" + topic("b", "orders"),
				"prod.yaml": topic("a", "orders") + "---\n" + topic("b", "payments"),
			},
			want: []string{"dev.yaml: error: " + claimed, "dev.yaml: error: " + claimed},
		},
		"a topic with a typo in the name of its Kafka": {
			files: map[string]string{"kafka.yaml": kafka("creds"), "t.yaml": strings.Replace(topic("a", "orders"), "my-cluster", "my-clutser", 1)},
			want:  []string{`t.yaml: warning: did you mean "my-cluster"?`},
		},
		"a topic of a Kafka in two files": {
			files: map[string]string{"a.yaml": kafka("creds"), "b.yaml": kafka("creds"), "t.yaml": topic("a", "orders")},
		},
		"a topic of a Kafka that is somewhere else": {
			files: map[string]string{"kafka.yaml": kafka("creds"), "t.yaml": strings.Replace(topic("a", "orders"), "my-cluster", "payments", 1)},
		},
		"a related object that cannot be read is not known": {
			files: map[string]string{"kafka.yaml": kafka(""), "pool.yaml": strings.Replace(pool, "replicas: 3", "replicas: three", 1)},
			want:  []string{"pool.yaml: error: whole number"},
		},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			report, err := validate.Run(t.Context(), validate.Request{Files: folder(t, texts(tc.files))})
			if err != nil {
				t.Fatal(err)
			}
			missing := slices.Clone(tc.want)
			for _, m := range report.Messages {
				i := slices.IndexFunc(missing, func(w string) bool {
					place, part, _ := strings.Cut(w, ": ")
					severity, part, _ := strings.Cut(part, ": ")
					return m.File == place && string(m.Severity) == severity && strings.Contains(m.Text, part)
				})
				if i < 0 {
					t.Errorf("unwanted: %s", m)
					continue
				}
				missing = slices.Delete(missing, i, i+1)
			}
			if len(missing) > 0 {
				t.Errorf("missing: %q", missing)
			}
		})
	}
}

func TestManifestsAreCheckedAsUpdatesOfTheMatchingOldObjects(t *testing.T) {
	t.Parallel()
	was := topic("a", "orders") + "status: {topicName: orders, partitions: 6}\n"
	tests := map[string]struct {
		files, old map[string]string
		want       string
	}{
		"a new name for a topic that exists": {
			files: map[string]string{"t.yaml": topic("a", "payments")}, old: map[string]string{"t.yaml": was},
			want: "t.yaml:7: error: KafkaTopic/a: spec.topicName",
		},
		"the status of the file does not count": {
			files: map[string]string{"t.yaml": topic("a", "orders") + "status: {topicName: payments}\n"}, old: map[string]string{"t.yaml": was},
		},
		"a topic that claims the old name": {
			files: map[string]string{"t.yaml": topic("a", "payments"), "u.yaml": topic("b", "orders")}, old: map[string]string{"t.yaml": was},
			want: "u.yaml:7: error: KafkaTopic/b: spec.topicName",
		},
		"the old file has another name": {
			files: map[string]string{"new.yaml": topic("a", "payments")}, old: map[string]string{"old.yaml": was},
			want: "new.yaml:7: error",
		},
		"of old alternatives that of the same file": {
			files: map[string]string{"dev/t.yaml": topic("a", "payments"), "prod/t.yaml": topic("a", "payments")},
			old:   map[string]string{"dev/t.yaml": was, "prod/t.yaml": topic("a", "orders")},
			want:  "dev/t.yaml:7: error",
		},
		"old alternatives of which none has that file": {
			files: map[string]string{"t.yaml": topic("a", "payments")},
			old:   map[string]string{"dev/t.yaml": was, "prod/t.yaml": was},
			want:  "t.yaml:1: note: KafkaTopic/a: several old manifests define this object",
		},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			lines := reportLines(t, validate.Request{Files: folder(t, texts(tc.files)), Old: folder(t, texts(tc.old))})
			if !slices.ContainsFunc(lines, func(l string) bool { return strings.HasPrefix(l, tc.want) && (l == "") == (tc.want == "") }) {
				t.Errorf("want %q, got\n%s", tc.want, strings.Join(lines, "\n"))
			}
		})
	}
}
