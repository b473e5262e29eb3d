package webhooks

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
	"sigs.k8s.io/yaml"

	"github.com/sluice-kafka/sluice/internal/kube/deletionhold"
)

// Parts of the manifests below.
const (
	protect       = "sluice.dev/deletion-policy: protect"
	sluiceTopics  = "sluice.dev/topics: 'true'"
	unmanaged     = "strimzi.io/managed: 'false'"
	topicOperator = "entityOperator: {topicOperator: {}}"
	ready         = "observedGeneration: 2, conditions: [{type: Ready, status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z'}]"
	behind        = "observedGeneration: 1, conditions: [{type: Ready, status: 'True'}]"
	oneYear       = "retention.ms: 31536000000"
)

// kafkaYAML returns the Kafka kafka/my-cluster at generation 2.
func kafkaYAML(annotations string, retentionHours int, spec, status string) string {
	return fmt.Sprintf(`{apiVersion: kafka.strimzi.io/v1, kind: Kafka,
		metadata: {namespace: kafka, name: my-cluster, uid: k1, generation: 2, annotations: {%s}}, status: {%s},
		spec: {kafka: {listeners: [{name: plain, port: 9092, type: internal, tls: false}], config: {log.retention.hours: %d}}, %s}}`,
		annotations, status, retentionHours, spec)
}

// topicYAML returns a KafkaTopic that is ready. path is LABEL/NAMESPACE/NAME.
func topicYAML(path, annotations, config string) string {
	parts := strings.Split(path, "/")
	return fmt.Sprintf(`{apiVersion: kafka.strimzi.io/v1, kind: KafkaTopic,
		metadata: {labels: {strimzi.io/cluster: %s}, namespace: %s, name: %s, generation: 2, annotations: {%s}},
		spec: {config: {%s}}, status: {topicName: %[3]s, %[6]s}}`, parts[0], parts[1], parts[2], annotations, config, ready)
}

func poolYAML(storage string) string {
	return `{apiVersion: kafka.strimzi.io/v1, kind: KafkaNodePool, metadata: {namespace: kafka, name: p, labels: {strimzi.io/cluster: my-cluster}},
		spec: {replicas: 2, roles: [broker], storage: {` + storage + `}}, status: {nodeIds: [0, 1]}}`
}

func parse(t *testing.T, manifest string) *unstructured.Unstructured {
	t.Helper()
	o := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(strings.ReplaceAll(manifest, "\t", " ")), o); err != nil {
		t.Fatalf("%v in %s", err, manifest)
	}
	return o
}

// env is one replica of the webhooks, with a fake API server that is also its cache.
type env struct {
	t   *testing.T
	api client.WithWatch
	validator
	dryRun bool
}

func newEnv(t *testing.T, clusters []Cluster, manifests ...string) *env {
	t.Helper()
	var objects []client.Object
	for _, manifest := range manifests {
		objects = append(objects, parse(t, manifest))
	}
	source := cached(t, interceptor.Funcs{}, objects...)
	source.externalClusters = clusters
	e := &env{t: t, api: source.reader.(client.WithWatch)}
	e.validator = validator{source: source, cache: e.api, externalClusters: linksOf(clusters), namespace: "sluice"}
	return e.replica(interceptor.Funcs{})
}

// replica returns another replica, whose calls to the API server pass through funcs.
func (e env) replica(funcs interceptor.Funcs) *env {
	api := interceptor.NewClient(e.api, funcs)
	e.apiServer, e.holds = api, deletionhold.New(api, api, types.NamespacedName{Namespace: "sluice", Name: deletionhold.LeaseName})
	return &e
}

// store replaces a stored object without admission.
func (e *env) store(manifest string) {
	e.t.Helper()
	o, stored := parse(e.t, manifest), parse(e.t, manifest)
	err := e.api.Get(e.t.Context(), client.ObjectKeyFromObject(o), stored)
	if o.SetResourceVersion(stored.GetResourceVersion()); err == nil {
		err = e.api.Update(e.t.Context(), o)
	}
	if err != nil {
		e.t.Fatal(err)
	}
}

// review sends an update, a creation if old is empty, or a deletion if manifest is empty.
func (e *env) review(old, manifest string) admission.Response {
	e.t.Helper()
	req, kind := admissionv1.AdmissionRequest{Operation: admissionv1.Delete, DryRun: &e.dryRun}, ""
	if old != "" {
		req.OldObject, kind = raw(e.t, parse(e.t, old)), parse(e.t, old).GetKind()
	}
	if manifest != "" {
		req.Operation, req.Object, kind = admissionv1.Update, raw(e.t, parse(e.t, manifest)), parse(e.t, manifest).GetKind()
	}
	if old == "" {
		req.Operation = admissionv1.Create
	}
	h := &handler{responder: silent(kind), validator: e.validator, crdSchemas: newServedSchemas(&schemas{spec: ofSluice})}
	return h.Handle(context.WithoutCancel(e.t.Context()), admission.Request{AdmissionRequest: req})
}

var ruleInMessage = regexp.MustCompile(` \[([a-z-]+)\]`)

// outcome returns "refused by RULES", "warned by RULES", "unavailable" or "accepted".
func outcome(resp admission.Response) string {
	verdict, text := "warned by", strings.Join(resp.Warnings, "\n")
	switch {
	case !resp.Allowed && resp.Result.Code == 503:
		return "unavailable"
	case !resp.Allowed:
		verdict, text = "refused by", resp.Result.Message
	case text == "":
		return "accepted"
	}
	var rules []string
	for _, match := range ruleInMessage.FindAllStringSubmatch(text, -1) {
		rules = append(rules, match[1])
	}
	return strings.Join(append([]string{verdict}, slices.Compact(rules)...), " ")
}

func (e *env) want(what, want string, resp admission.Response) {
	e.t.Helper()
	if got := outcome(resp); got != want {
		e.t.Errorf("%s: %s, want %s: %s %q", what, got, want, resp.Result.Message, resp.Warnings)
	}
}
