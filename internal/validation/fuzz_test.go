package validation_test

import (
	"encoding/json"
	"slices"
	"testing"
	"unicode/utf8"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/test/cases"
)

// seed adds the cases of a kind as JSON, as an admission request carries them.
func seed(f *testing.F, kind string) {
	f.Helper()
	all, err := cases.Admission()
	if err != nil {
		f.Fatal(err)
	}
	for _, c := range all {
		var meta metav1.TypeMeta
		decode(f, c.Object, &meta)
		if meta.Kind != kind {
			continue
		}
		object := asJSON(f, c.Object)
		f.Add(object, object)
		for _, other := range append(slices.Clone(c.Existing), c.Before) {
			if other != nil {
				f.Add(object, asJSON(f, other))
			}
		}
	}
}

func asJSON(f *testing.F, doc []byte) []byte {
	f.Helper()
	out, err := yaml.YAMLToJSON(doc)
	if err != nil {
		f.Fatal(err)
	}
	return out
}

// fuzz decodes two objects and checks what must hold for any input: the rules are deterministic, an unchanged object has no
// findings, and the texts stay within their limits.
func fuzz[T any](f *testing.F, validate func(obj, old, other *T) rule.Result) {
	f.Helper()
	f.Fuzz(func(t *testing.T, a, b []byte) {
		var obj, other T
		if json.Unmarshal(a, &obj) != nil || json.Unmarshal(b, &other) != nil {
			return
		}
		once, twice := validate(&obj, nil, &other), validate(&obj, nil, &other)
		if !slices.Equal(said(once), said(twice)) {
			t.Errorf("said different things of one object: %v and %v", said(once), said(twice))
		}
		if same := validate(&obj, &obj, &other); len(same.Refusals)+len(same.Warnings) > 0 {
			t.Errorf("faulted an update that changes nothing: %v", said(same))
		}
		update := validate(&obj, &other, &other)
		for _, r := range []rule.Result{once, update} {
			for _, text := range r.WarningTexts() {
				if utf8.RuneCountInString(text) > 256 {
					t.Errorf("a warning is too long: %q", text)
				}
			}
			if n := len(r.WarningTexts()); n > 10 {
				t.Errorf("%d warnings", n)
			}
			for _, e := range r.Errors() {
				if e.Field == "" || e.Detail == "" || len(e.Error()) > 1<<16 {
					t.Errorf("a refusal without a path or a reason, or too long: %q", e.Error())
				}
			}
		}
	})
}

func FuzzKafkaTopic(f *testing.F) {
	seed(f, apiv1.KindKafkaTopic)
	fuzz(f, func(obj, old, other *apiv1.KafkaTopic) rule.Result {
		return validation.Validate(obj, old, withTopics(obj, []apiv1.KafkaTopic{*other}), rule.Options{})
	})
}

func FuzzKafka(f *testing.F) {
	seed(f, apiv1.KindKafka)
	fuzz(f, func(obj, old, other *apiv1.Kafka) rule.Result {
		beside := rule.Related{Pools: []apiv1.KafkaNodePool{{
			ObjectMeta: other.ObjectMeta, Spec: apiv1.KafkaNodePoolSpec{Template: other.Spec.Kafka.Template},
		}}, HasAllPools: true, SluiceClusterFacts: observe(3, 0, 1)}
		return validation.Validate(obj, old, beside, rule.Options{StrictConfig: true})
	})
}

func FuzzKafkaNodePool(f *testing.F) {
	seed(f, apiv1.KindKafkaNodePool)
	fuzz(f, func(obj, old, other *apiv1.KafkaNodePool) rule.Result {
		kafka := &apiv1.Kafka{ObjectMeta: other.ObjectMeta}
		kafka.Spec.Kafka.Template = other.Spec.Template
		kafka.Status.ClusterID = "abc"
		known := rule.Related{Kafka: kafka, Pools: []apiv1.KafkaNodePool{*other}, HasAllPools: true, SluiceClusterFacts: observe(3, 0, 1)}
		validation.ValidateDeletion(obj, known)
		return validation.Validate(obj, old, known, rule.Options{})
	})
}

func FuzzKafkaRebalance(f *testing.F) {
	seed(f, apiv1.KindKafkaRebalance)
	fuzz(f, func(obj, old, _ *apiv1.KafkaRebalance) rule.Result {
		return validation.Validate(obj, old, rule.Related{SluiceClusterFacts: observe(3, 0, 1)}, rule.Options{})
	})
}

func FuzzKafkaConnect(f *testing.F) {
	seed(f, apiv1.KindKafkaConnect)
	fuzz(f, func(obj, old, _ *apiv1.KafkaConnect) rule.Result {
		return validation.Validate(obj, old, rule.Related{}, rule.Options{})
	})
}

func FuzzKafkaMirrorMaker2(f *testing.F) {
	seed(f, apiv1.KindKafkaMirrorMaker2)
	fuzz(f, func(obj, old, _ *apiv1.KafkaMirrorMaker2) rule.Result {
		return validation.Validate(obj, old, rule.Related{}, rule.Options{})
	})
}
