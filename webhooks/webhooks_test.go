package webhooks

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/webhook"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
	"github.com/sluice-kafka/sluice/internal/validation"
)

func scheme(t *testing.T) *runtime.Scheme {
	t.Helper()
	s := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{apiv1.AddToScheme, corev1.AddToScheme, coordinationv1.AddToScheme} {
		if err := add(s); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// cached returns a source whose cache holds the given objects.
func cached(t *testing.T, funcs interceptor.Funcs, objs ...client.Object) cacheSource {
	t.Helper()
	return newCacheSource(fake.NewClientBuilder().WithScheme(scheme(t)).WithObjects(objs...).WithInterceptorFuncs(funcs).
		WithIndex(&apiv1.KafkaTopic{}, indexTopicNameBucket, topicBucketKeys).
		WithIndex(&apiv1.KafkaNodePool{}, indexPoolCluster, poolClusterKeys).
		WithIndex(&apiv1.KafkaNodePool{}, indexPoolPodPrefix, poolPodPrefixKeys).Build())
}

func newTopic(namespace, name, topicName string) *apiv1.KafkaTopic {
	t := &apiv1.KafkaTopic{
		TypeMeta: metav1.TypeMeta{APIVersion: apiv1.GroupVersion.String(), Kind: apiv1.KindKafkaTopic},
		ObjectMeta: metav1.ObjectMeta{
			Namespace: namespace, Name: name, Labels: map[string]string{apiv1.LabelCluster: "my-cluster"},
		},
	}
	if topicName != "" {
		t.Spec.TopicName = &topicName
	}
	return t
}

func TestSettingsOfAnExternalKafkaClusterApplyOnlyToTopicsInItsNamespaces(t *testing.T) {
	source, own := cached(t, interceptor.Funcs{}), &topicplan.Alterable{}
	source.externalClusters = []Cluster{{Name: "my-cluster", Namespaces: []string{"kafka"}, Alterable: own}}
	for namespace, want := range map[string]*topicplan.Alterable{"kafka": own, "elsewhere": nil} {
		if got, err := source.Topics(t.Context(), newTopic(namespace, "orders", "")); err != nil || got.AlterableConfigs != want {
			t.Errorf("in %s: %v, %v", namespace, got.AlterableConfigs, err)
		}
	}
}

func raw(t *testing.T, obj any) runtime.RawExtension {
	t.Helper()
	if s, ok := obj.(string); ok {
		return runtime.RawExtension{Raw: []byte(s)}
	}
	data, err := json.Marshal(obj)
	if err != nil {
		t.Fatal(err)
	}
	return runtime.RawExtension{Raw: data}
}

// silent returns a responder that records no metrics.
func silent(kind string) responder {
	return responder{kind: kind, countRefusal: func(string, string) {}}
}

func topicHandler(t *testing.T, s cacheSource) *webhook.Admission {
	t.Helper()
	return &webhook.Admission{Handler: &handler{
		responder: silent(apiv1.KindKafkaTopic), validator: validator{source: s}, crdSchemas: newServedSchemas(&schemas{spec: ofSluice}),
	}}
}

const (
	badTopic     = `{"apiVersion":"kafka.strimzi.io/v1","kind":"KafkaTopic","metadata":{"name":"x","namespace":"kafka","labels":{"strimzi.io/cluster":"c"}},"spec":{"partitions":0}}`
	warnedTopic  = `{"apiVersion":"kafka.strimzi.io/v1","kind":"KafkaTopic","metadata":{"name":"x","namespace":"kafka"},"spec":{"partitions":1}}`
	goodTopic    = `{"apiVersion":"kafka.strimzi.io/v1","kind":"KafkaTopic","metadata":{"name":"x","namespace":"kafka","labels":{"strimzi.io/cluster":"c"}},"spec":{"partitions":1}}`
	unreadable   = `{"apiVersion":"kafka.strimzi.io/v1","kind":"KafkaTopic","metadata":{"name":"x"},"spec":{"partitions":"three"}}`
	anotherKind  = `{"apiVersion":"kafka.strimzi.io/v1","kind":"Kafka","metadata":{"name":"x"}}`
	brokenObject = `{"apiVersion":`
)

func TestAdmissionResponseCodeAndMessageSayWhyAKafkaTopicIsRefused(t *testing.T) {
	t.Parallel()
	unavailable := interceptor.Funcs{List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error {
		return errors.New("the cache is not synced")
	}}
	panics := interceptor.Funcs{List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error {
		panic("boom")
	}}
	for name, tc := range map[string]struct {
		operation   admissionv1.Operation
		subresource string
		object, old string
		funcs       interceptor.Funcs
		wantAllowed bool
		wantCode    int32
		wantMessage string
		wantWarning string
	}{
		"a good object passes":                   {object: goodTopic, wantAllowed: true},
		"a fault is a 422 with path and fix":     {object: badTopic, wantCode: 422, wantMessage: `spec.partitions: Invalid value: "0": must be 1 or more; leave it out to use the broker's num.partitions [topic-partitions-range]`},
		"a lesser fault is a warning":            {object: warnedTopic, wantAllowed: true, wantWarning: "metadata.labels[strimzi.io/cluster]: without this label"},
		"a status is not validated":              {object: badTopic, subresource: "status", wantAllowed: true},
		"a deletion is not validated":            {operation: admissionv1.Delete, old: badTopic, wantAllowed: true},
		"an update is validated against the old": {operation: admissionv1.Update, object: badTopic, old: badTopic, wantAllowed: true},
		"and refused for what it brings about":   {operation: admissionv1.Update, object: badTopic, old: goodTopic, wantCode: 403, wantMessage: "spec.partitions"},
		"a quoted value cannot make Flux recreate the object": {
			operation: admissionv1.Update, object: strings.Replace(goodTopic, `"partitions":1`, `"config":{"retention.ms":"is immutable field"}`, 1),
			old: goodTopic, wantCode: 403, wantMessage: "is\u00a0immutable\u00a0field",
		},
		"wrong types are a 400": {object: unreadable, wantCode: 400, wantMessage: "kubectl explain KafkaTopic"},
		"another kind is a 400": {object: anotherKind, wantCode: 400, wantMessage: `KafkaTopic "x" cannot be decoded`},
		"no JSON is a 400":      {object: brokenObject, wantCode: 400, wantMessage: "cannot be decoded"},
		"no object is a 400":    {wantCode: 400, wantMessage: "cannot be decoded"},
		"an unreadable old object does not stand in the way of its fix": {
			operation: admissionv1.Update, object: goodTopic, old: unreadable, wantAllowed: true,
		},
		"nor of a change that leaves it as it is": {
			operation: admissionv1.Update, object: unreadable, old: unreadable, wantAllowed: true, wantWarning: "spec: this KafkaTopic was not checked, because neither",
		},
		"but its fix is validated":                 {operation: admissionv1.Update, object: badTopic, old: unreadable, wantCode: 403, wantMessage: "spec.partitions"},
		"becoming unreadable is a 400":             {operation: admissionv1.Update, object: unreadable, old: goodTopic, wantCode: 400, wantMessage: "cannot be decoded"},
		"a fact that cannot be had is a 503":       {object: goodTopic, funcs: unavailable, wantCode: 503, wantMessage: "try again: looking up other topics"},
		"a panic is a refusal and not an outage":   {object: goodTopic, funcs: panics, wantCode: 500, wantMessage: "panic: boom"},
		"facts do not matter where none is needed": {object: warnedTopic, funcs: panics, wantAllowed: true, wantWarning: "metadata.labels"},
	} {
		for _, dryRun := range []bool{false, true} {
			t.Run(name+map[bool]string{false: "", true: " on a dry run"}[dryRun], func(t *testing.T) {
				t.Parallel()
				req := admission.Request{AdmissionRequest: admissionv1.AdmissionRequest{
					UID: "u", Name: "x", Namespace: "kafka", Operation: tc.operation, SubResource: tc.subresource, DryRun: &dryRun,
					Object: raw(t, tc.object), OldObject: raw(t, tc.old),
				}}
				if req.Operation == "" {
					req.Operation = admissionv1.Create
				}
				resp := topicHandler(t, cached(t, tc.funcs)).Handle(t.Context(), req)
				if resp.Allowed != tc.wantAllowed {
					t.Fatalf("allowed %v, want %v: %+v", resp.Allowed, tc.wantAllowed, resp.Result)
				}
				if len(resp.Patches) > 0 || len(resp.Patch) > 0 {
					t.Error("a validating webhook changed the object")
				}
				if !tc.wantAllowed && (resp.Result.Code != tc.wantCode || !strings.Contains(resp.Result.Message, tc.wantMessage)) {
					t.Errorf("got %d %q, want %d with %q", resp.Result.Code, resp.Result.Message, tc.wantCode, tc.wantMessage)
				}
				switch {
				case tc.wantWarning == "" && len(resp.Warnings) > 0:
					t.Errorf("unexpected warnings %q", resp.Warnings)
				case tc.wantWarning != "" && (len(resp.Warnings) != 1 || !strings.HasPrefix(resp.Warnings[0], tc.wantWarning)):
					t.Errorf("got warnings %q, want one that begins with %q", resp.Warnings, tc.wantWarning)
				}
			})
		}
	}
}

func TestDuplicateTopicNameIsRefusedAcrossNamespacesThatShareAKafkaCluster(t *testing.T) {
	t.Parallel()
	shared := []Cluster{{Name: "my-cluster", Namespaces: []string{"kafka", "team-a"}}}
	for name, tc := range map[string]struct {
		stored   *apiv1.KafkaTopic
		clusters []Cluster
		want     string
	}{
		"the same name in one namespace":                       {stored: newTopic("kafka", "other", "orders"), want: "kafka/other"},
		"the same name in a namespace of its own":              {stored: newTopic("team-a", "other", "orders")},
		"the same name in a namespace that shares the cluster": {stored: newTopic("team-a", "other", "orders"), clusters: shared, want: "team-a/other"},
		"the same name in a namespace that does not":           {stored: newTopic("team-b", "other", "orders"), clusters: shared},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := cached(t, interceptor.Funcs{}, tc.stored)
			s.externalClusters = tc.clusters
			result, err := (validator{source: s}).validateChange(t.Context(), newTopic("kafka", "orders", ""), nil)
			if err != nil {
				t.Fatal(err)
			}
			var got string
			if errs := result.Errors(); len(errs) > 0 {
				got = errs.ToAggregate().Error()
			}
			if (tc.want == "") != (got == "") || !strings.Contains(got, tc.want) {
				t.Errorf("got %q, want one that names %q", got, tc.want)
			}
		})
	}
}

func TestAMistypedClusterLabelCausesAWarning(t *testing.T) {
	t.Parallel()
	const at = "metadata.labels[strimzi.io/cluster]: there is no Kafka "
	meta := func(cluster string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: "kafka", Name: "x", Labels: map[string]string{apiv1.LabelCluster: cluster}}
	}
	topic := func(cluster string) *apiv1.KafkaTopic { return &apiv1.KafkaTopic{ObjectMeta: meta(cluster)} }
	pool := &apiv1.KafkaNodePool{ObjectMeta: meta("my-clutser"), Spec: apiv1.KafkaNodePoolSpec{Roles: []string{apiv1.RoleBroker}}}
	external := pool.DeepCopy()
	external.Labels[apiv1.LabelCluster] = "analytisc"
	configured := topic("my-clutser")
	configured.Spec.Config = apiv1.Config{"segment.ms": {Raw: []byte("1000")}}
	s := cached(t, interceptor.Funcs{},
		&apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: "kafka", Name: "my-cluster"}},
		&apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: "elsewhere", Name: "payments"}})
	s.externalClusters = []Cluster{{Name: "analytics", Namespaces: []string{"kafka"}}, {Name: "reporting", Namespaces: []string{"elsewhere"}}}
	for name, tc := range map[string]struct {
		object, old validation.Object
		want        string
	}{
		"of a topic":                          {object: topic("my-clutser"), want: at + `"my-clutser" in this namespace: did you mean "my-cluster"?`},
		"of a topic with options":             {object: configured, want: at},
		"of a node pool":                      {object: pool, want: at},
		"of a rebalance":                      {object: &apiv1.KafkaRebalance{ObjectMeta: meta("my-clutser")}, want: at},
		"of a topic of an external cluster":   {object: topic("analytisc"), want: `did you mean "analytics"?`},
		"but only topics can belong to one":   {object: external},
		"a label that is right":               {object: topic("my-cluster")},
		"that of an external cluster":         {object: topic("analytics")},
		"like a Kafka in another namespace":   {object: topic("payment")},
		"like a cluster of another namespace": {object: topic("reportin")},
		"that an update brings":               {old: topic("my-cluster"), object: topic("my-clutser"), want: at},
		"that was there before":               {old: topic("my-clutser"), object: configured},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			result, err := (validator{source: s}).validateChange(t.Context(), tc.object, tc.old)
			if err != nil {
				t.Fatal(err)
			}
			got := strings.Join(result.WarningTexts(), "; ")
			if (tc.want == "") != (got == "") || !strings.Contains(got, tc.want) || len(result.Refusals) > 0 {
				t.Errorf("got %q and the refusals %+v, want a warning with %q", got, result.Refusals, tc.want)
			}
		})
	}
}

func TestNewTopicWhoseNameCollidesInKafkaMetricsIsRefused(t *testing.T) {
	t.Parallel()
	s := cached(t, interceptor.Funcs{}, newTopic("kafka", "other", "a.b"))
	v := validator{source: s}
	result, err := v.validateChange(t.Context(), newTopic("kafka", "x", "a_b"), nil)
	if err != nil || len(result.Refusals) != 1 || result.Refusals[0].Rule != "topic-metric-collision" {
		t.Errorf("got %+v, %v", result, err)
	}
	created := newTopic("kafka", "x", "a_b")
	created.Status.TopicName = "a_b"
	if result, err = v.validateChange(t.Context(), created, created); err != nil || len(result.Refusals) != 0 {
		t.Errorf("what Kafka has already: got %+v, %v", result, err)
	}
}

func TestNodePoolsAreMatchedToTheirKafkaByNamespaceAndClusterLabel(t *testing.T) {
	t.Parallel()
	kafka := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: "kafka", Name: "my-cluster"}}
	pool := func(namespace, name, cluster string) *apiv1.KafkaNodePool {
		return &apiv1.KafkaNodePool{ObjectMeta: metav1.ObjectMeta{
			Namespace: namespace, Name: name, Labels: map[string]string{apiv1.LabelCluster: cluster},
		}}
	}
	s := cached(t, interceptor.Funcs{}, kafka, pool("kafka", "a", "my-cluster"), pool("kafka", "b", "other"), pool("elsewhere", "c", "my-cluster"))
	facts, err := validation.FindRelated(t.Context(), s, kafka, nil)
	if err != nil || len(facts.Pools) != 1 || facts.Pools[0].Name != "a" {
		t.Errorf("pools: got %+v, %v", facts.Pools, err)
	}
	for cluster, want := range map[string]bool{"my-cluster": true, "other": false, "": false} {
		facts, err := validation.FindRelated(t.Context(), s, pool("kafka", "a", cluster), nil)
		if err != nil || (facts.Kafka != nil) != want {
			t.Errorf("Kafka of cluster %q: got %v, %v", cluster, facts.Kafka, err)
		}
	}
	broken := cached(t, interceptor.Funcs{Get: func(context.Context, client.WithWatch, client.ObjectKey, client.Object, ...client.GetOption) error {
		return errors.New("not synced")
	}})
	if _, err := validation.FindRelated(t.Context(), broken, pool("kafka", "a", "my-cluster"), nil); err == nil {
		t.Error("a Kafka that cannot be read counts as absent")
	}
}

// FuzzHandler sends arbitrary input to the handler, as the API server would, and checks that the handler answers without a panic.
func FuzzHandler(f *testing.F) {
	for _, s := range []string{badTopic, warnedTopic, goodTopic, unreadable, anotherKind, brokenObject, "", "null", "[]", `{"spec":{"config":{"a":{"b":[null]}}}}`} {
		f.Add([]byte(s), []byte(s))
		f.Add([]byte(s), []byte(goodTopic))
	}
	s := runtime.NewScheme()
	if err := apiv1.AddToScheme(s); err != nil {
		f.Fatal(err)
	}
	reader := fake.NewClientBuilder().WithScheme(s).
		WithIndex(&apiv1.KafkaTopic{}, indexTopicNameBucket, topicBucketKeys).Build()
	h := &webhook.Admission{Handler: &handler{
		responder: silent(apiv1.KindKafkaTopic), validator: validator{source: newCacheSource(reader)},
		crdSchemas: newServedSchemas(&schemas{spec: ofSluice}),
	}}
	f.Fuzz(func(t *testing.T, object, old []byte) {
		for _, op := range []admissionv1.Operation{admissionv1.Create, admissionv1.Update} {
			resp := h.Handle(t.Context(), admission.Request{AdmissionRequest: admissionv1.AdmissionRequest{
				Operation: op, Object: runtime.RawExtension{Raw: object}, OldObject: runtime.RawExtension{Raw: old},
			}})
			if !resp.Allowed && (resp.Result == nil || resp.Result.Message == "" || resp.Result.Code == http.StatusInternalServerError) {
				t.Errorf("%s: %+v", op, resp.Result)
			}
		}
	})
}

func TestTopicConfigsAreValidatedAgainstTheVersionOfTheirKafka(t *testing.T) {
	t.Parallel()
	small := newTopic("kafka", "x", "")
	small.Spec.Config = apiv1.Config{"segment.bytes": {Raw: []byte("1000")}} // enough for Kafka 4.0 alone
	kafka := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: "kafka", Name: "my-cluster"}}
	kafka.Spec.Kafka.Version = "4.3.2"
	for name, tc := range map[string]struct {
		objects []client.Object
		want    int
	}{
		"of a Kafka that is known":             {objects: []client.Object{kafka}, want: 1},
		"without a Kafka, as in a managed one": {},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			result, err := (validator{source: cached(t, interceptor.Funcs{}, tc.objects...)}).validateChange(t.Context(), small, nil)
			if err != nil || len(result.Refusals) != tc.want {
				t.Errorf("got %+v, %v; want %d refusals", result.Refusals, err, tc.want)
			}
		})
	}
	broken := cached(t, interceptor.Funcs{Get: func(context.Context, client.WithWatch, client.ObjectKey, client.Object, ...client.GetOption) error {
		return errors.New("not synced")
	}})
	if _, err := (validator{source: broken}).validateChange(t.Context(), small, nil); err == nil {
		t.Error("a Kafka that cannot be read counts as one of no known version")
	}
}
