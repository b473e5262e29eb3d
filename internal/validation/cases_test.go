package validation_test

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/fields"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	topicrules "github.com/sluice-kafka/sluice/internal/validation/topic"
	"github.com/sluice-kafka/sluice/test/cases"
)

// TestSampleManifestsGetTheExpectedRefusalsAndWarnings runs every shared admission case directly against the rules, without a webhook.
func TestSampleManifestsGetTheExpectedRefusalsAndWarnings(t *testing.T) {
	t.Parallel()
	all, err := cases.Admission()
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for _, c := range all {
		seen[c.Name] = true
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			r := validateCase(t, c).WithSchemaFindings(fields.FindUnknown(content(t, c.Object), content(t, c.Before), fields.Schema{}))
			var refusals, warnings []cases.Said
			for _, e := range r.Errors() {
				refusals = append(refusals, cases.Said{Path: e.Field, Text: e.Error()})
			}
			for _, text := range r.WarningTexts() {
				warnings = append(warnings, cases.Warning(text))
			}
			if fault := c.Verdict(refusals, warnings); fault != "" {
				t.Error(fault)
			}
		})
	}
	for name := range cases.Pending {
		if !seen[name] {
			t.Errorf("cases.Pending names %s, and there is no such case", name)
		}
	}
}

func validateCase(t *testing.T, c cases.Case) rule.Result {
	t.Helper()
	var meta metav1.TypeMeta
	decode(t, c.Object, &meta)
	switch meta.Kind {
	case apiv1.KindKafka:
		obj, old := objects[apiv1.Kafka](t, c)
		if old != nil {
			obj.Status, obj.Generation = old.Status, old.Generation
		}
		return validation.Validate(obj, old, rule.Related{}, rule.Options{})
	case apiv1.KindKafkaNodePool:
		obj, old := objects[apiv1.KafkaNodePool](t, c)
		if old != nil {
			obj.Status, obj.Generation = old.Status, old.Generation
		}
		return validation.Validate(obj, old, rule.Related{PoolsWithSamePodPrefix: existing[apiv1.KafkaNodePool](t, c)}, rule.Options{})
	case apiv1.KindKafkaTopic:
		obj, old := objects[apiv1.KafkaTopic](t, c)
		if old != nil {
			obj.Status, obj.Generation = old.Status, old.Generation
		}
		return validation.Validate(obj, old, withTopics(obj, existing[apiv1.KafkaTopic](t, c)), rule.Options{})
	case apiv1.KindKafkaConnect:
		obj, old := objects[apiv1.KafkaConnect](t, c)
		return validation.Validate(obj, old, rule.Related{}, rule.Options{})
	case apiv1.KindKafkaMirrorMaker2:
		obj, old := objects[apiv1.KafkaMirrorMaker2](t, c)
		return validation.Validate(obj, old, rule.Related{}, rule.Options{})
	case apiv1.KindKafkaRebalance:
		obj, old := objects[apiv1.KafkaRebalance](t, c)
		return validation.Validate(obj, old, rule.Related{}, rule.Options{})
	}
	t.Fatalf("no rules for kind %q", meta.Kind)
	return rule.Result{}
}

// content returns all fields of an object, or nil if there is none.
func content(t *testing.T, doc []byte) *unstructured.Unstructured {
	t.Helper()
	if doc == nil {
		return nil
	}
	o := &unstructured.Unstructured{}
	decode(t, doc, &o.Object)
	return o
}

func objects[T any](t *testing.T, c cases.Case) (obj, old *T) {
	t.Helper()
	obj = new(T)
	decode(t, c.Object, obj)
	if c.Before != nil {
		old = new(T)
		decode(t, c.Before, old)
	}
	return obj, old
}

func decode(t testing.TB, data []byte, into any) {
	t.Helper()
	if err := yaml.Unmarshal(data, into); err != nil {
		t.Fatalf("decoding a case: %v", err)
	}
}

// existing returns the case's other objects of the same kind as the validated object.
func existing[T any](t *testing.T, c cases.Case) []T {
	t.Helper()
	var all []T
	for _, doc := range c.Existing {
		var o T
		decode(t, doc, &o)
		all = append(all, o)
	}
	return all
}

// withTopics returns the related topics that the webhook's index would find among others.
func withTopics(topic *apiv1.KafkaTopic, others []apiv1.KafkaTopic) rule.Related {
	var related rule.Related
	name := topicrules.MetricName(topic.ClaimedName())
	for _, o := range others {
		if o.Labels[apiv1.LabelCluster] == topic.Labels[apiv1.LabelCluster] && topicrules.MetricName(o.ClaimedName()) == name {
			related.Topics = append(related.Topics, o)
		}
	}
	return related
}
