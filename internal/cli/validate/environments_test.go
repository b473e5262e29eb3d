package validate_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
)

// shopKafka returns a Kafka with the given default replication factor, which therefore needs that many brokers.
func shopKafka(factor int) string {
	return fmt.Sprintf(`---
apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: shop}
spec:
  kafka:
    listeners: [{name: tls, port: 9093, type: internal, tls: true}]
    config: {default.replication.factor: %d}
`, factor)
}

func shopPool(name string, replicas int) string {
	return fmt.Sprintf(`---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: %s, labels: {strimzi.io/cluster: shop}}
spec: {replicas: %d, roles: [broker, controller], storage: {type: persistent-claim, size: 10Gi}}
`, name, replicas)
}

// shopOrders returns a KafkaTopic with the given name for the topic orders.
func shopOrders(name string) string {
	return fmt.Sprintf(`---
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata: {name: %s, labels: {strimzi.io/cluster: shop}}
spec: {topicName: orders}
`, name)
}

// placesOfMessages returns "FILE SEVERITY" of all messages, each once.
func placesOfMessages(t *testing.T, req validate.Request) (places []string, messages []validate.Message) {
	t.Helper()
	report, err := validate.Run(t.Context(), req)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range report.Messages {
		places = append(places, m.File+" "+string(m.Severity))
	}
	slices.Sort(places)
	return slices.Compact(places), report.Messages
}

func TestManifestsOfDifferentEnvironmentsSuchAsDevAndProdAreValidatedSeparately(t *testing.T) {
	t.Parallel()
	type files = map[string]string
	small, large, one, three := shopKafka(1), shopKafka(3), shopPool("nodes", 1), shopPool("nodes", 3)
	a, b := shopOrders("a"), shopOrders("b")
	vague := strings.Replace(small, "config: {default.replication.factor: 1}", "config: ${CONFIG}", 1)
	tests := map[string]struct {
		files files
		want  []string
	}{
		"each folder is judged as if it were alone": {
			files{"eu/kafka.yaml": small, "eu/pool.yaml": one, "us/kafka.yaml": large, "us/pool.yaml": one},
			[]string{"us/kafka.yaml error", "us/pool.yaml error"},
		},
		"and so are its subfolders": {
			files{"eu/kafka/k.yaml": small, "eu/pools/p.yaml": one, "us/kafka/k.yaml": large, "us/pools/p.yaml": one},
			[]string{"us/kafka/k.yaml error", "us/pools/p.yaml error"},
		},
		"pools of another environment are not counted": {
			files{"eu/kafka.yaml": large, "eu/pool.yaml": shopPool("big", 3), "us/kafka.yaml": large, "us/pool.yaml": one},
			[]string{"us/kafka.yaml error", "us/pool.yaml error"},
		},
		"environments below a folder for each kind": {
			files{"kafka/dev/k.yaml": small, "kafka/prod/k.yaml": large, "pools/dev/p.yaml": one, "pools/production/p.yaml": one},
			[]string{"kafka/prod/k.yaml error", "pools/production/p.yaml error"},
		},
		"environments in the names of files": {
			files{"kafka-dev.yaml": small, "kafka-prod.yaml": large, "pool-dev.yaml": one, "pool-prod.yaml": three}, nil,
		},
		"the only Kafka is of another environment": {files{"prod/kafka.yaml": large, "dev/pool.yaml": one}, nil},
		"a Kafka in the folder is nearer than one in a subfolder": {
			files{"kafka.yaml": small, "pool.yaml": one, "samples/kafka.yaml": large}, nil,
		},
		"a shared Kafka does not add up the pools of its overlays": {
			files{"base/kafka.yaml": small, "overlays/eu/pool.yaml": shopPool("a", 1), "overlays/us/pool.yaml": shopPool("b", 1)}, nil,
		},
		"a pool that cannot be read hides nothing elsewhere": {
			files{"dev/pool.yaml": strings.Replace(one, "replicas: 1", "replicas: one", 1), "prod/kafka.yaml": large, "prod/pool.yaml": one},
			[]string{"dev/pool.yaml error", "prod/kafka.yaml error", "prod/pool.yaml error"},
		},
		"nor does one in a distant folder": {
			files{"chart/pool.yaml": strings.Replace(shopPool("b", 1), "replicas: 1", "replicas: one", 1), "plain/kafka.yaml": large, "plain/pool.yaml": one},
			[]string{"chart/pool.yaml error", "plain/kafka.yaml error", "plain/pool.yaml error"},
		},
		"the Kafka of another environment is not suggested": {
			files{"dev/kafka.yaml": small, "prod/a.yaml": strings.Replace(a, "shop", "shop2", 1)}, nil,
		},
		"one topic in two stages":             {files{"dev/a.yaml": a, "prod-eu/b.yaml": b}, nil},
		"one topic in two overlays":           {files{"overlays/eu/a.yaml": a, "overlays/us/b.yaml": b}, nil},
		"one topic beside each of two Kafkas": {files{"eu/kafka.yaml": small, "eu/a.yaml": a, "us/kafka.yaml": small, "us/b.yaml": b}, nil},
		"even if these have placeholders": {
			files{"eu/kafka.yaml": vague, "eu/a.yaml": a, "us/kafka.yaml": vague, "us/b.yaml": b}, []string{" note"},
		},
		"two teams claim one topic": {
			files{"prod/sales/a.yaml": a, "prod/test-team/b.yaml": b}, []string{"prod/sales/a.yaml error", "prod/test-team/b.yaml error"},
		},
		"an overlay claims a topic of the base": {
			files{"envs/base/a.yaml": a, "envs/prod/b.yaml": b}, []string{"envs/base/a.yaml error", "envs/prod/b.yaml error"},
		},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, messages := placesOfMessages(t, validate.Request{Files: folder(t, texts(tc.files))})
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("-want +got:\n%s%v", diff, messages)
			}
		})
	}
}

func TestManifestIsNotComparedWithThePreviousVersionOfAnotherOverlay(t *testing.T) {
	t.Parallel()
	big := shopPool("nodes", 3)
	shrunk := strings.Replace(big, "10Gi", "1Gi", 1)
	// below lists a folder that was given by name.
	below := func(name, file, text string) []validate.File {
		files, err := validate.Folder(texts(map[string]string{file: text}), true, func(s string) string { return name + "/" + s }, nil)
		if err != nil {
			t.Fatal(err)
		}
		return files
	}
	tests := map[string]struct {
		files, old []validate.File
		want       []string
	}{
		"a new environment updates nothing": {
			slices.Concat(below("new", "eu/p.yaml", big), below("new", "us/p.yaml", shrunk)), below("old", "eu/p.yaml", big), nil,
		},
		"a file that has moved is an update": {below("new", "us/p.yaml", shrunk), below("old", "eu/p.yaml", big), []string{"new/us/p.yaml error"}},
		"each environment is given by name": {
			slices.Concat(below("eu", "p.yaml", shrunk), below("us", "p.yaml", shrunk)),
			slices.Concat(below("old/eu", "p.yaml", shrunk), below("old/us", "p.yaml", big)),
			[]string{"us/p.yaml error"},
		},
	}
	for name, tc := range tests {
		if got, messages := placesOfMessages(t, validate.Request{Files: tc.files, Old: tc.old}); !slices.Equal(got, tc.want) {
			t.Errorf("%s: want %q, got %v", name, tc.want, messages)
		}
	}
}

func TestObjectDefinedTwiceInOneFileCausesAWarning(t *testing.T) {
	t.Parallel()
	a := shopOrders("a")
	generated := strings.Replace(a, "name: a", "generateName: a-", 1)
	tests := map[string]struct {
		text string
		want []int
	}{
		"each repetition":   {a + a + a, []int{9, 14}},
		"another namespace": {a + strings.Replace(a, "name: a", "name: a, namespace: other", 1), nil},
		"another kind":      {a + shopPool("a", 3), nil},
		"a generated name":  {generated + generated, nil},
	}
	for name, tc := range tests {
		_, messages := placesOfMessages(t, validate.Request{Files: folder(t, texts(map[string]string{"t.yaml": tc.text}))})
		var lines []int
		for _, m := range messages {
			if m.Rule == "manifest-object-twice" && m.Severity == validate.Warning {
				lines = append(lines, m.Line)
			}
		}
		if !slices.Equal(lines, tc.want) {
			t.Errorf("%s: want warnings in the lines %v, got %v", name, tc.want, messages)
		}
	}
}
