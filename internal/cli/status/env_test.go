package status

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	clienttesting "k8s.io/client-go/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrlfake "sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/words"
)

var now = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

// healthy holds the objects of an idle operator and of a healthy Kafka that Strimzi runs. Objects are in the namespace kafka and
// belong to the cluster shop, unless they say otherwise.
var healthy = map[string]string{
	"namespace": `{apiVersion: v1, kind: Namespace, metadata: {name: kafka, namespace: ""}}`,
	"deployment": `{apiVersion: apps/v1, kind: Deployment,
		metadata: {name: sluice, namespace: sluice, labels: {app.kubernetes.io/name: sluice}, annotations: {sluice.dev/reports-health: "true"}},
		spec: {replicas: 2, selector: {}, template: {spec: {containers: [{image: "registry:5000/sluice:0.6.0", args: [operator, "--controllers=topic,rebalance"]}]}}}}`,
	"lease": `{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: sluice-leader, namespace: sluice},
		spec: {holderIdentity: a, leaseDurationSeconds: 15, renewTime: "2026-01-01T11:59:58.000000Z"}}`,
	"validating": `{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: sluice, namespace: ""},
		webhooks: [{clientConfig: {caBundle: Y2E=, service: {namespace: sluice, name: sluice}},
		namespaceSelector: {matchExpressions: [{key: sluice.dev/admission, operator: NotIn, values: [disabled]}]}}]}`,
	"mutating": `{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration, metadata: {name: sluice, namespace: ""}}`,
	"endpoints": `{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: a, namespace: sluice, labels: {kubernetes.io/service-name: sluice}},
		endpoints: [{conditions: {ready: true}}, {}, {conditions: {ready: false}}]}`,
	"kafka": `{kind: Kafka, metadata: {name: shop, annotations: {sluice.dev/rebalance: "true", sluice.dev/topics: "true"}},
		spec: {kafka: {listeners: [{name: tls, authentication: {type: tls}}]}}, status: {clusterId: id, conditions: [{type: Ready, status: "True"}]}}`,
	"podset":      `{apiVersion: core.strimzi.io/v1, kind: StrimziPodSet, metadata: {name: shop-brokers, labels: {strimzi.io/kind: Kafka}}}`,
	"pool":        `{kind: KafkaNodePool, metadata: {name: brokers}, spec: {replicas: 4, roles: [broker]}, status: {nodeIds: [0, 1, 2, 3], roles: [broker]}}`,
	"controllers": `{kind: KafkaNodePool, metadata: {name: controllers}, spec: {replicas: 1, roles: [controller]}}`,
	"pod0":        readyPod("shop-brokers-0"),
	"pod1":        readyPod("shop-brokers-1"),
	"pod2":        readyPod("shop-brokers-2"),
	"pod3":        readyPod("shop-brokers-3"),
	"topic":       `{kind: KafkaTopic, metadata: {name: orders}, status: {conditions: [{type: Ready, status: "True"}]}}`,
	"health":      `{apiVersion: v1, kind: ConfigMap, metadata: {name: shop-sluice-health}, data: {state: Healthy, since: "2025-12-29T12:00:00Z", observedAt: "2026-01-01T11:59:20Z", problems: "[]"}}`,
	"scaling":     `{apiVersion: v1, kind: ConfigMap, metadata: {name: shop-sluice-rebalance}, data: {state: Idle, since: "2026-01-01T11:48:00Z"}}`,
}

func readyPod(name string) string {
	return `{apiVersion: v1, kind: Pod, metadata: {name: ` + name + `, labels: {strimzi.io/name: shop-kafka}}, status: ` + podIsReady + `}`
}

// changes are merged into the objects of healthy, or add objects. An empty change deletes its object.
type changes map[string]string

func merge(into, change map[string]any) {
	for key, value := range change {
		inner, isMap := value.(map[string]any)
		if before, wasMap := into[key].(map[string]any); isMap && wasMap {
			merge(before, inner)
		} else if value == nil {
			delete(into, key)
		} else {
			into[key] = value
		}
	}
}

type fakeKubernetes struct {
	reader client.Reader
	// refuse, if set, returns the error with which a request fails, or nil to let it succeed.
	refuse func(Query) error
	// v1beta2Error is the result of a list in that version.
	v1beta2Error error
	dryRun       dryRun
}

// dryRun is the answer to a dry run.
type dryRun struct {
	warnings string
	err      error
}

func newKubernetes(t *testing.T, changed ...changes) *fakeKubernetes {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := errors.Join(clientgoscheme.AddToScheme(scheme), apiextensionsv1.AddToScheme(scheme), apiv1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	for _, kind := range []schema.GroupVersionKind{apiv1.GroupVersion.WithKind(apiv1.KindKafkaUser), {Group: apiv1.GroupStrimziPodSet, Version: "v1", Kind: apiv1.KindStrimziPodSet}} {
		scheme.AddKnownTypeWithName(kind, &unstructured.Unstructured{})
		scheme.AddKnownTypeWithName(kind.GroupVersion().WithKind(kind.Kind+"List"), &unstructured.UnstructuredList{})
	}
	builder := ctrlfake.NewClientBuilder().WithScheme(scheme).WithObjectTracker(clienttesting.NewObjectTracker(scheme, clientgoscheme.Codecs.UniversalDecoder()))
	all := map[string][]string{}
	for _, layer := range append([]changes{healthy}, changed...) {
		for key, text := range layer {
			all[key] = append(all[key], text)
		}
	}
	for key, layers := range all {
		object := map[string]any{}
		for _, layer := range append([]string{`{apiVersion: kafka.strimzi.io/v1, metadata: {namespace: kafka, labels: {strimzi.io/cluster: shop}}}`}, layers...) {
			var change map[string]any
			if err := yaml.Unmarshal([]byte(strings.ReplaceAll(layer, "\t", " ")), &change); err != nil {
				t.Fatalf("%s: %v", key, err)
			}
			merge(object, change)
		}
		if layers[len(layers)-1] != "" {
			builder.WithObjects(&unstructured.Unstructured{Object: object})
		}
	}
	return &fakeKubernetes{builder.Build(), func(Query) error { return nil }, ErrNotFound, dryRun{err: ErrForbidden}}
}

func (k *fakeKubernetes) DryRunTopic(context.Context, string, string) (string, error) {
	return k.dryRun.warnings, k.dryRun.err
}

func (k *fakeKubernetes) Now() time.Time { return now }

func (k *fakeKubernetes) Get(ctx context.Context, q Query, into Object) error {
	err := cmp.Or(k.refuse(q), k.reader.Get(ctx, client.ObjectKey{Namespace: q.Namespace, Name: q.Name}, into))
	if apierrors.IsNotFound(err) {
		return ErrNotFound
	}
	return err
}

func (k *fakeKubernetes) List(ctx context.Context, q Query, into ObjectList) error {
	if into.GetObjectKind().GroupVersionKind().Version == "v1beta2" {
		return k.v1beta2Error
	}
	if err := k.refuse(q); err != nil {
		return err
	}
	return k.reader.List(ctx, into, client.InNamespace(q.Namespace), client.MatchingLabels(q.Labels))
}

// report reads the status, and also checks that its text fits a terminal.
func (k *fakeKubernetes) report(t *testing.T, kubectlFlags ...string) *Report {
	t.Helper()
	r, err := readReport(t.Context(), k, Options{Namespace: "kafka", KubectlFlags: kubectlFlags,
		Connection: words.Connection{Program: []string{"sluice"}, Args: []string{"--context", "prod"}}})
	if err != nil {
		t.Fatal(err)
	}
	t.Log("\n" + r.text(now))
	for line := range strings.SplitSeq(r.text(now), "\n") {
		if utf8.RuneCountInString(line) > words.PageWidth || words.Line(line) != line {
			t.Errorf("this line is too long, or no plain text: %q", line)
		}
	}
	return r
}

// outline returns the reason of each item in a report, followed by the item's commands.
func outline(r *Report) (lines []string) {
	items := slices.Clone(r.Notes)
	for _, o := range r.Operators {
		items = append(items, o.Problems...)
	}
	for _, c := range r.Clusters {
		items = slices.Concat(items, c.PodDownCauses, c.Health.Problems, c.Topics.NotReady, c.Moving, c.Waiting, c.Warnings)
	}
	for _, item := range items {
		lines = append(lines, item.Reason)
		for _, step := range item.Next {
			if step.Command != "" {
				lines = append(lines, step.Command)
			}
		}
	}
	return lines
}
