package integration

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/test/cases"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// asker sends requests to the API server and keeps the warnings of the last.
type asker struct {
	client.Client
	mu       sync.Mutex
	warnings []cases.Said
}

func newAsker(t *testing.T, config *rest.Config) *asker {
	t.Helper()
	a := &asker{}
	config = rest.CopyConfig(config)
	config.WarningHandler = a
	c, err := client.New(config, client.Options{Scheme: harness.Scheme()})
	if err != nil {
		t.Fatal(err)
	}
	a.Client = c
	return a
}

// HandleWarningHeader records a warning.
func (a *asker) HandleWarningHeader(_ int, _, text string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.warnings = append(a.warnings, cases.Warning(text))
}

// ask makes one request. Any error other than a refusal of the object fails the test.
func (a *asker) ask(request func() error) (refusals, warnings []cases.Said, err error) {
	a.mu.Lock()
	a.warnings = nil
	a.mu.Unlock()
	err = request()
	a.mu.Lock()
	defer a.mu.Unlock()
	if rule.IsRefusal(err) {
		var status apierrors.APIStatus
		errors.As(err, &status)
		if details := status.Status().Details; details != nil {
			for _, c := range details.Causes {
				refusals = append(refusals, cases.Said{Path: c.Field, Text: c.Field + ": " + c.Message})
			}
		}
		err = nil
	}
	return refusals, a.warnings, err
}

func TestAdmissionWebhooksRefuseInvalidResourcesOnARealAPIServer(t *testing.T) {
	suite.Declare(t, suite.Quick, suite.Admission)
	t.Parallel()
	in, op := install(t, harness.ControlPlaneOptions{}, nil, "--metrics-secure=true")
	namespace(t, in.Client, "kafka", nil)
	for name, test := range map[string]func(*testing.T, *harness.Installation){
		"cases":                            admissionCases,
		"changes that delete records":      changesGetTheirVerdicts,
		"dry runs are judged alike":        dryRunsAreJudgedAlike,
		"fields of the CRD exist":          fieldsOfTheCRDExist,
		"fields beside spec":               fieldsBesideSpecAreRefused,
		"many warnings arrive, bounded":    manyWarningsArriveBounded,
		"all refusals come with a cause":   refusalsNameAllFaults,
		"no valid object":                  invalidObjectsAreRefused,
		"nonsense":                         theWebhookSurvivesInvalidRequests,
		"pods get their templated volumes": podsGetTheirTemplatedVolumes,
	} {
		t.Run(name, func(t *testing.T) { test(t, in) })
	}
	t.Run("metrics require permission", func(t *testing.T) { metricsRequirePermission(t, in, op) })
	noPanic(t, op)
	if err := op.Stop(); err != nil {
		t.Error(err)
	}
}

func TestOnlyRequestsThatNeedAWebhookAreBlockedWhileNoOperatorRuns(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Admission)
	t.Parallel()
	in := installation(t, harness.ControlPlaneOptions{}, nil)
	t.Run("only pods that lack a volume wait", func(t *testing.T) { onlyPodsThatLackAVolumeWait(t, in) })
	t.Run("irrelevant requests pass", func(t *testing.T) { irrelevantRequestsPass(t, in) })
	t.Run("only deletions of protected topics wait", func(t *testing.T) { onlyProtectedDeletionsWait(t, in) })
	t.Run("users, connectors and bridges never wait", func(t *testing.T) { optionalKindsNeverWait(t, in) })
}

func admissionCases(t *testing.T, in *harness.Installation) {
	all, err := cases.Admission()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range all {
		t.Run(c.Name, func(t *testing.T) {
			a := newAsker(t, in.Config)
			ns := "case-" + c.Name
			namespace(t, a, ns, nil)
			for _, doc := range c.Existing {
				if err := a.Create(t.Context(), object(t, doc, ns)); err != nil {
					t.Fatal(err)
				}
			}
			request := func(opts ...client.CreateOption) error {
				return a.Create(t.Context(), object(t, c.Object, ns), opts...)
			}
			if c.Before != nil {
				stored := store(t, a, object(t, c.Before, ns))
				request = func(...client.CreateOption) error {
					return a.Update(t.Context(), changed(stored, object(t, c.Object, ns)))
				}
			}
			if len(c.Existing) > 0 {
				// New objects reach the operator's cache after a short delay.
				eventually(t, func() error {
					refusals, warnings, err := a.ask(func() error { return request(client.DryRunAll) })
					return errors.Join(err, asError(c.Verdict(refusals, warnings)))
				})
			}
			refusals, warnings, err := a.ask(func() error { return request() })
			if err != nil {
				t.Fatal(err)
			}
			if fault := c.Verdict(refusals, warnings); fault != "" {
				t.Error(fault)
			}
		})
	}
}

func asError(fault string) error {
	if fault == "" {
		return nil
	}
	return errors.New(fault)
}

// object decodes a document and puts it into a namespace.
func object(t *testing.T, doc []byte, namespace string) *unstructured.Unstructured {
	t.Helper()
	o := &unstructured.Unstructured{}
	if err := yaml.Unmarshal(doc, &o.Object); err != nil {
		t.Fatal(err)
	}
	o.SetNamespace(namespace)
	return o
}

// store stores an object with its status while admission is off, so the object may be invalid, like one that predates Sluice.
func store(t *testing.T, a *asker, o *unstructured.Unstructured) *unstructured.Unstructured {
	t.Helper()
	ns := o.GetNamespace()
	status, hasStatus := o.Object["status"]
	switchAdmission(t, a, ns, false)
	if err := a.Create(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	if hasStatus {
		o.Object["status"] = status
		if err := a.Status().Update(t.Context(), o); err != nil {
			t.Fatal(err)
		}
	}
	switchAdmission(t, a, ns, true)
	return o
}

// switchAdmission sets or removes the namespace's emergency label, and waits until the API server honors the change.
func switchAdmission(t *testing.T, c client.Client, name string, on bool) {
	t.Helper()
	value := `"` + apiv1.AdmissionDisabled + `"`
	if on {
		value = "null"
	}
	patch := fmt.Sprintf(`{"metadata":{"labels":{%q:%s}}}`, apiv1.LabelAdmission, value)
	ns := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}
	if err := c.Patch(t.Context(), ns, client.RawPatch(types.MergePatchType, []byte(patch))); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error {
		err := c.Create(t.Context(), faultyTopic(name, "probe"), client.DryRunAll)
		if refused := apierrors.IsInvalid(err); refused != on {
			return fmt.Errorf("admission is not switched to %v yet: %w", on, err)
		}
		return nil
	})
}

func faultyTopic(namespace, name string) *apiv1.KafkaTopic {
	none := int64(0)
	return &apiv1.KafkaTopic{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, Labels: map[string]string{apiv1.LabelCluster: "my-cluster"}},
		Spec:       apiv1.KafkaTopicSpec{Partitions: &none},
	}
}

// changed returns the stored object with the user-editable fields of another object.
func changed(stored, to *unstructured.Unstructured) *unstructured.Unstructured {
	o := stored.DeepCopy()
	o.SetLabels(to.GetLabels())
	o.SetAnnotations(to.GetAnnotations())
	o.Object["spec"] = to.Object["spec"]
	return o
}

// Requests that cannot matter do not depend on Sluice: they pass at once while the
// operator is stopped.
func irrelevantRequestsPass(t *testing.T, in *harness.Installation) {
	op := startOperator(t, in)
	c := in.Client
	namespace(t, c, "kafka", nil)
	topic := &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Namespace: "kafka", Name: "bare"}}
	bareKafka := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": apiv1.GroupVersion.String(), "kind": apiv1.KindKafka,
		"metadata": map[string]any{"namespace": "kafka", "name": "no-spec"},
	}}
	large := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": apiv1.GroupVersion.String(), "kind": apiv1.KindKafkaTopic,
		"metadata": map[string]any{"namespace": "kafka", "name": "large", "labels": map[string]any{apiv1.LabelCluster: "my-cluster"}},
		"spec":     map[string]any{"config": manyOptions(20_000)},
	}}
	for _, o := range []client.Object{topic, bareKafka, large} {
		if err := c.Create(t.Context(), o); err != nil {
			t.Fatal(err)
		}
	}
	if err := op.Stop(); err != nil {
		t.Fatal(err)
	}
	patch := func(o client.Object, patch string) error {
		return c.Patch(t.Context(), o, client.RawPatch(types.MergePatchType, []byte(patch)))
	}
	for _, o := range []client.Object{topic, bareKafka, large} {
		t.Run(o.GetName()+" gets a finalizer and loses it", func(t *testing.T) {
			for _, p := range []string{`{"metadata":{"finalizers":["strimzi.io/topic-operator"]}}`, `{"metadata":{"finalizers":null}}`} {
				if err := patch(o, p); err != nil {
					t.Error(err)
				}
			}
		})
		for name, p := range map[string]string{
			"label":      `{"metadata":{"labels":{"a":"b"}}}`,
			"annotation": `{"metadata":{"annotations":{"a":"b"}}}`,
			"spec":       `{"spec":{"partitions":7,"kafka":{"version":"4.3.2"}}}`,
		} {
			t.Run(o.GetName()+" waits with a new "+name, func(t *testing.T) {
				if err := patch(o, p); !strings.Contains(fmt.Sprint(err), "failed calling webhook") {
					t.Errorf("nobody judged it: %v", err)
				}
			})
		}
	}
	t.Run("a status is written", func(t *testing.T) {
		topic.Status.TopicName = "bare"
		if err := c.Status().Update(t.Context(), topic); err != nil {
			t.Error(err)
		}
	})
	t.Run("an object that is being deleted can be changed", func(t *testing.T) {
		if err := patch(topic, `{"metadata":{"finalizers":["strimzi.io/topic-operator"]}}`); err != nil {
			t.Fatal(err)
		}
		if err := c.Delete(t.Context(), topic); err != nil {
			t.Fatal(err)
		}
		if err := patch(topic, `{"spec":{"partitions":0},"metadata":{"labels":{"a":"b"}}}`); err != nil {
			t.Error(err)
		}
	})
}

func manyOptions(n int) map[string]any {
	config := make(map[string]any, n)
	for i := range n {
		config[fmt.Sprintf("option.number.%d", i)] = int64(i)
	}
	return config
}

// A dry run gets the same answer and stores nothing.
func dryRunsAreJudgedAlike(t *testing.T, in *harness.Installation) {
	a := newAsker(t, in.Config)
	for _, opts := range [][]client.CreateOption{{client.DryRunAll}, nil} {
		refusals, _, err := a.ask(func() error { return a.Create(t.Context(), faultyTopic("kafka", "orders"), opts...) })
		if err != nil || len(refusals) != 1 || refusals[0].Path != "spec.partitions" {
			t.Errorf("got %v, %v", refusals, err)
		}
	}
	unlabelled := &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Namespace: "kafka", Name: "orders"}}
	_, warnings, err := a.ask(func() error { return a.Create(t.Context(), unlabelled, client.DryRunAll) })
	if err != nil || len(warnings) != 1 || !strings.HasPrefix(warnings[0].Path, "metadata.labels") {
		t.Errorf("got %v, %v", warnings, err)
	}
	if err := a.Get(t.Context(), client.ObjectKeyFromObject(unlabelled), unlabelled); !apierrors.IsNotFound(err) {
		t.Errorf("a dry run left something behind: %v", err)
	}
}

// Even a very large number of warnings stays within the size that the API server passes on.
func manyWarningsArriveBounded(t *testing.T, in *harness.Installation) {
	a := newAsker(t, in.Config)
	kafka := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": apiv1.GroupVersion.String(), "kind": apiv1.KindKafka,
		"metadata": map[string]any{"namespace": "kafka", "name": "my-cluster"},
	}}
	config := map[string]any{}
	for i := range 500 {
		config[fmt.Sprintf("ssl.%s.%d", strings.Repeat("ü", 300), i)] = "x"
	}
	listeners := []any{map[string]any{"name": "plain", "port": int64(9092), "type": "internal", "tls": false}}
	kafka.Object["spec"] = map[string]any{"kafka": map[string]any{"config": config, "listeners": listeners}}
	refusals, warnings, err := a.ask(func() error { return a.Create(t.Context(), kafka) })
	if err != nil || len(refusals) > 0 {
		t.Fatalf("refused: %v, %v", refusals, err)
	}
	if len(warnings) != 10 {
		t.Fatalf("got %d warnings, want 10", len(warnings))
	}
	if last := warnings[9].Text; !strings.Contains(last, "491 more warnings") {
		t.Errorf("the last does not count the others: %s", last)
	}
	for _, w := range warnings {
		if !strings.Contains(w.Text, " (Kafka kafka/my-cluster)") {
			t.Errorf("a warning does not name the resource, or the API server has cut it: %s", w.Text)
		}
	}
}

// All faults of an object come at once, each with path, value, reason and fix.
func refusalsNameAllFaults(t *testing.T, in *harness.Installation) {
	topic := faultyTopic("kafka", "many-faults")
	name, none := "a b", int64(0)
	topic.Spec.TopicName, topic.Spec.Replicas = &name, &none
	err := in.Client.Create(t.Context(), topic)
	for _, want := range []string{
		`admission webhook "kafkatopics.sluice.dev" denied the request`,
		`spec.partitions: Invalid value: "0": must be 1 or more`,
		`spec.replicas: Invalid value: "0": must be 1 to 32767`,
		`spec.topicName: Invalid value: "a b": must have only letters, digits`,
		" [topic-partitions-range]", " [topic-replicas-range]", " [topic-name-illegal]",
	} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("the refusal lacks %q: %v", want, err)
		}
	}
}
