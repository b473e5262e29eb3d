package validate_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cli/validate"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/validation/fields"
)

// fakeCluster is a live cluster with the objects that a test gives it, in the namespace shop.
type fakeCluster struct {
	objects []metav1.Object
	kinds   []string
	full    []*unstructured.Unstructured // the same objects with all fields
	schema  fields.Schema                // of all kinds
	noCRDs  bool                         // reading the schemas is forbidden
	facts   map[string]facts.Cluster
	there   []string // kind/name
	denied  string   // a kind that the user may not read
	err     error
	// noCertManager reports that cert-manager is not installed.
	noCertManager bool
}

func (c *fakeCluster) HasCertManager() (bool, error) {
	if c.denied == "Certificate" {
		return false, validate.ErrDataUnavailable
	}
	return !c.noCertManager, nil
}

func (c *fakeCluster) Objects(_ context.Context, kind, namespace string) ([]metav1.Object, error) {
	if kind == c.denied {
		return nil, validate.ErrDataUnavailable
	}
	var list []metav1.Object
	for i, o := range c.objects {
		if c.kinds[i] == kind && o.GetNamespace() == namespace {
			list = append(list, o)
		}
	}
	return list, c.err
}

func (c *fakeCluster) Facts(_ context.Context, namespace string) (map[string]facts.Cluster, error) {
	if namespace != "shop" {
		return nil, nil
	}
	return c.facts, nil
}

func (c *fakeCluster) Exists(_ context.Context, kind, namespace, name string) (bool, error) {
	if kind == c.denied {
		return false, validate.ErrDataUnavailable
	}
	return namespace == "shop" && slices.Contains(c.there, kind+"/"+name), nil
}

func (c *fakeCluster) Object(_ context.Context, kind, namespace, name string) (*unstructured.Unstructured, error) {
	for i, o := range c.objects {
		if c.kinds[i] == kind && o.GetNamespace() == namespace && o.GetName() == name {
			return c.full[i], nil
		}
	}
	return nil, validate.ErrDataUnavailable
}

func (c *fakeCluster) Schema(context.Context, string) (fields.Schema, error) {
	if c.noCRDs {
		return fields.Schema{}, validate.ErrDataUnavailable
	}
	return c.schema, nil
}

func (c *fakeCluster) has(t *testing.T, kind, text string) {
	t.Helper()
	object := map[string]metav1.Object{
		apiv1.KindKafka: &apiv1.Kafka{}, apiv1.KindKafkaNodePool: &apiv1.KafkaNodePool{}, apiv1.KindKafkaTopic: &apiv1.KafkaTopic{},
	}[kind]
	if err := yaml.Unmarshal([]byte(text), object); err != nil {
		t.Fatal(err)
	}
	object.SetNamespace("shop")
	full := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(text), &full.Object); err != nil {
		t.Fatal(err)
	}
	c.objects, c.kinds, c.full = append(c.objects, object), append(c.kinds, kind), append(c.full, full)
}

const connectWithCreds = `apiVersion: kafka.strimzi.io/v1
kind: KafkaConnect
metadata:
  name: my-connect
spec:
  replicas: 2
  template:
    pod:
      templatedVolumes:
      - name: creds
        secret: {secretName: "creds-{nodeId}"}
      - name: more
        secret: {secretName: "more-{nodeId}", optional: true}
    connectContainer:
      volumeMounts:
      - {name: creds, mountPath: /mnt/creds}
      - {name: more, mountPath: /mnt/more}
  bootstrapServers: my-cluster-kafka-bootstrap:9092
  groupId: connect
  configStorageTopic: configs
  offsetStorageTopic: offsets
  statusStorageTopic: status
`

const encrypted = `kind: Kafka
apiVersion: kafka.strimzi.io/v1
metadata:
  name: my-cluster
  annotations:
    sluice.dev/encryption: "true"
    sluice.dev/managed: "true"
spec:
  kafka:
    listeners: [{name: plain, port: 9092, type: internal, tls: false}]
`

func TestManifestsAreCheckedAgainstTheObjectsOfALiveCluster(t *testing.T) {
	t.Parallel()
	tests := map[string]struct {
		cluster func(t *testing.T) *fakeCluster
		files   map[string]string
		want    string // the only expected line; empty if none is expected
	}{
		"a topic that a live one claims": {
			cluster: func(t *testing.T) *fakeCluster {
				c := &fakeCluster{}
				c.has(t, apiv1.KindKafkaTopic, topic("b", "orders"))
				return c
			},
			files: map[string]string{"t.yaml": topic("a", "orders")},
			want:  "t.yaml:7: error: KafkaTopic/a: spec.topicName: Invalid value: \"orders\": KafkaTopic shop/b manages",
		},
		"a live topic that a file replaces": {
			cluster: func(t *testing.T) *fakeCluster {
				c := &fakeCluster{}
				c.has(t, apiv1.KindKafkaTopic, topic("b", "orders"))
				return c
			},
			files: map[string]string{"t.yaml": topic("a", "orders"), "u.yaml": topic("b", "payments")},
		},
		"an update of a live topic": {
			cluster: func(t *testing.T) *fakeCluster {
				c := &fakeCluster{}
				c.has(t, apiv1.KindKafkaTopic, topic("a", "orders")+"status: {topicName: orders}\n")
				return c
			},
			files: map[string]string{"t.yaml": topic("a", "payments")},
			want:  "t.yaml:7: error: KafkaTopic/a: spec.topicName: Invalid value: \"payments\": a topic cannot be renamed, and this one exists",
		},
		"a live pool may be followed by another Kafka": {
			cluster: func(t *testing.T) *fakeCluster {
				c := &fakeCluster{}
				c.has(t, apiv1.KindKafkaNodePool, pool)
				return c
			},
			files: map[string]string{"k.yaml": kafka("")},
			want:  "k.yaml:10: warning: Kafka/my-cluster: spec.kafka.template.kafkaContainer.volumeMounts[0].name: the pods of pool brokers",
		},
		"a live topic has the same misspelt field": {
			cluster: func(t *testing.T) *fakeCluster {
				c := &fakeCluster{}
				c.has(t, apiv1.KindKafkaTopic, topic("a", "orders")+"  partition: 1\n")
				return c
			},
			files: map[string]string{"t.yaml": topic("a", "orders") + "  partition: 12\n"},
		},
		"a live topic does not have the misspelt field": {
			cluster: func(t *testing.T) *fakeCluster {
				c := &fakeCluster{}
				c.has(t, apiv1.KindKafkaTopic, topic("a", "orders"))
				return c
			},
			files: map[string]string{"t.yaml": topic("a", "orders") + "  partition: 12\n"},
			want:  `t.yaml:8: error: KafkaTopic/a: spec.partition: Forbidden: unknown field "partition": did you mean "partitions"?`,
		},
		"the live CRD is newer": {
			cluster: func(*testing.T) *fakeCluster {
				spec := fields.Schema{Properties: map[string]fields.Schema{"partition": {}}}
				return &fakeCluster{schema: fields.Schema{Properties: map[string]fields.Schema{"spec": spec}}}
			},
			files: map[string]string{"t.yaml": topic("a", "orders") + "  partition: 12\n"},
		},
		"a Secret that is not there": {
			cluster: func(*testing.T) *fakeCluster { return &fakeCluster{there: []string{"Secret/creds-0"}} },
			files:   map[string]string{"c.yaml": connectWithCreds},
			want:    "c.yaml:11: warning: KafkaConnect/my-connect: spec.template.pod.templatedVolumes[0].secret.secretName: for node 1 it is Secret creds-1",
		},
		"all Secrets are there": {
			cluster: func(*testing.T) *fakeCluster {
				return &fakeCluster{there: []string{"Secret/creds-0", "Secret/creds-1"}}
			},
			files: map[string]string{"c.yaml": connectWithCreds},
		},
		"Secrets that may not be read": {
			cluster: func(*testing.T) *fakeCluster { return &fakeCluster{denied: "Secret"} },
			files:   map[string]string{"c.yaml": strings.Replace(connectWithCreds, "replicas: 2", "replicas: 1", 1)},
			want:    "c.yaml:1: note: KafkaConnect/my-connect: cannot check whether Secret creds-0 exists",
		},
		"cert-manager is missing": {
			cluster: func(*testing.T) *fakeCluster { return &fakeCluster{noCertManager: true} },
			files:   map[string]string{"k.yaml": encrypted},
			want:    "k.yaml:6: error: Kafka/my-cluster: metadata.annotations[sluice.dev/encryption]: Invalid value: \"true\": needs certificates, but cert-manager is not installed",
		},
		"cert-manager is installed": {
			cluster: func(*testing.T) *fakeCluster { return &fakeCluster{} },
			files:   map[string]string{"k.yaml": encrypted},
		},
		"nobody knows of cert-manager": {
			cluster: func(*testing.T) *fakeCluster { return &fakeCluster{denied: "Certificate"} },
			files:   map[string]string{"k.yaml": encrypted},
		},
		"a kind that may not be read": {
			cluster: func(*testing.T) *fakeCluster { return &fakeCluster{denied: apiv1.KindKafkaRebalance} },
			files:   map[string]string{"t.yaml": topic("a", "orders")},
			want:    "note: the objects of kind KafkaRebalance in namespace shop could not be read",
		},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			lines := reportLines(t, validate.Request{Files: folder(t, texts(tc.files)), Namespace: "shop", Cluster: tc.cluster(t)})
			if len(lines) != 1 || !strings.HasPrefix(lines[0], tc.want) || (lines[0] == "") != (tc.want == "") {
				t.Errorf("want %q, got\n%s", tc.want, strings.Join(lines, "\n"))
			}
		})
	}
	t.Run("the CRDs cannot be read", func(t *testing.T) {
		t.Parallel()
		files := map[string]string{"t.yaml": topic("a", "orders") + "  partition: 12\n", "u.yaml": topic("b", "payments") + "  partition: 12\n"}
		lines := reportLines(t, validate.Request{Files: folder(t, texts(files)), Namespace: "shop", Cluster: &fakeCluster{noCRDs: true}})
		slices.Sort(lines)
		want := []string{"note: the fields of the cluster's CRDs could not be read", "t.yaml:8: warning: ", "u.yaml:8: warning: "}
		if !slices.EqualFunc(lines, want, strings.HasPrefix) {
			t.Errorf("want %q, got\n%s", want, strings.Join(lines, "\n"))
		}
	})
	failing := errors.New("no route")
	report, err := validate.Run(t.Context(), validate.Request{
		Files: folder(t, texts(map[string]string{"t.yaml": topic("a", "orders")})), Cluster: &fakeCluster{err: failing},
	})
	if report != nil || !errors.Is(err, failing) {
		t.Errorf("a cluster that fails gives %v, %v", report, err)
	}
}
