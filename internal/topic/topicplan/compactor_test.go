package topicplan

import (
	"encoding/json"
	"reflect"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// stored is a resource as the API server sends it.
const stored = `{"apiVersion":"kafka.strimzi.io/v1","kind":"KafkaTopic","metadata":{"name":"orders","namespace":"kafka",
"labels":{"strimzi.io/cluster":"east"},"annotations":{"team":"a"},"finalizers":["strimzi.io/topic-operator"],"generation":2,"uid":"u","resourceVersion":"7",
"managedFields":[
{"manager":"kubectl","operation":"Apply","apiVersion":"kafka.strimzi.io/v1","time":"2026-03-01T12:00:00Z","fieldsType":"FieldsV1","fieldsV1":{"f:spec":{"f:partitions":{}}}},
{"manager":"sluice","operation":"Update","apiVersion":"kafka.strimzi.io/v1","time":"2026-03-01T12:00:00Z","fieldsType":"FieldsV1","fieldsV1":{"f:metadata":{"f:finalizers":{".":{},"v:\"strimzi.io/topic-operator\"":{}}}}},
{"manager":"other","operation":"Update","apiVersion":"kafka.strimzi.io/v1","fieldsType":"FieldsV1","fieldsV1":{"f:metadata":{"f:finalizers":{"v:\"example.com/other\"":{}}}}},
{"manager":"sluice","operation":"Update","subresource":"status","apiVersion":"kafka.strimzi.io/v1","fieldsType":"FieldsV1","fieldsV1":{"f:status":{"f:conditions":{}}}}]},
"spec":{"topicName":"orders","partitions":3,"config":{"retention.ms":1000,"cleanup.policy":"compact"}},
"status":{"conditions":[{"type":"Ready","status":"True","lastTransitionTime":"2026-03-01T12:00:00Z"}],"observedGeneration":2,"topicName":"orders","topicId":"id"}}`

func decoded(t *testing.T) *apiv1.KafkaTopic {
	t.Helper()
	kt := &apiv1.KafkaTopic{}
	if err := json.Unmarshal([]byte(stored), kt); err != nil {
		t.Fatal(err)
	}
	return kt
}

func TestCacheTransformPreservesEverythingButManagedFields(t *testing.T) {
	kt, want := decoded(t), decoded(t)
	new(CacheTransformer).ReduceMemory(kt)
	if !FinalizerAddedBySluice(kt) {
		t.Error("it no longer shows that our finalizer is our own")
	}
	if len(kt.ManagedFields) != 1 || kt.ManagedFields[0].Manager != apiv1.FieldManager {
		t.Errorf("managedFields: %+v, want the owner of our finalizer", kt.ManagedFields)
	}
	kt.ManagedFields, want.ManagedFields = nil, nil
	if diff := cmp.Diff(want, kt); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestCacheTransformKeepsTheFieldManagerOfTheFinalizer(t *testing.T) {
	kt := decoded(t)
	kt.ManagedFields[1].Manager = "somebody"
	new(CacheTransformer).ReduceMemory(kt)
	if FinalizerAddedBySluice(kt) || len(kt.ManagedFields) != 1 || kt.ManagedFields[0].Manager != "somebody" {
		t.Errorf("managedFields: %+v, want somebody's", kt.ManagedFields)
	}
	// A second time changes nothing.
	again := kt.DeepCopy()
	new(CacheTransformer).ReduceMemory(again)
	if diff := cmp.Diff(kt, again); diff != "" {
		t.Errorf("(-first +second):\n%s", diff)
	}
}

func TestCacheTransformAddsNothingToAnObjectWithoutFields(t *testing.T) {
	kt := &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{ManagedFields: []metav1.ManagedFieldsEntry{{Manager: apiv1.FieldManager}}}}
	new(CacheTransformer).ReduceMemory(kt)
	if diff := cmp.Diff(&apiv1.KafkaTopic{}, kt); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestCachedKafkaTopicsShareTheMemoryOfEqualLabelsConfigsAndFinalizers(t *testing.T) {
	c := new(CacheTransformer)
	a, b, other := decoded(t), decoded(t), decoded(t)
	other.Labels["strimzi.io/cluster"] = "west"
	other.Spec.Config["retention.ms"] = apiextensionsv1.JSON{Raw: []byte("2000")}
	for _, kt := range []*apiv1.KafkaTopic{a, b, other} {
		c.ReduceMemory(kt)
	}
	same := func(x, y any) bool { return reflect.ValueOf(x).Pointer() == reflect.ValueOf(y).Pointer() }
	if !same(a.Labels, b.Labels) || !same(a.Spec.Config, b.Spec.Config) || !same(a.ManagedFields, b.ManagedFields) || !same(a.Annotations, b.Annotations) {
		t.Error("equal values are held twice")
	}
	if !same(a.Finalizers, b.Finalizers) || !same(a.Spec.Partitions, b.Spec.Partitions) {
		t.Error("equal finalizers or numbers are held twice")
	}
	if other.Labels["strimzi.io/cluster"] != "west" || string(other.Spec.Config["retention.ms"].Raw) != "2000" {
		t.Errorf("another's maps were taken for its own: %v %v", other.Labels, other.Spec.Config)
	}
}

func TestCacheTransformDropsTheLastAppliedAnnotation(t *testing.T) {
	c := new(CacheTransformer)
	alone, beside := decoded(t), decoded(t)
	alone.Annotations = map[string]string{corev1.LastAppliedConfigAnnotation: stored}
	beside.Annotations[corev1.LastAppliedConfigAnnotation] = stored
	c.ReduceMemory(alone)
	c.ReduceMemory(beside)
	if alone.Annotations != nil {
		t.Errorf("a map is held for the annotations %v", alone.Annotations)
	}
	if diff := cmp.Diff(map[string]string{"team": "a"}, beside.Annotations); diff != "" {
		t.Errorf("other annotations (-want +got):\n%s", diff)
	}
}

func TestCacheTransformDoesNotMixUpTheFieldManagersOfTwoObjects(t *testing.T) {
	c := new(CacheTransformer)
	ours, foreign := decoded(t), decoded(t)
	foreign.ManagedFields[1].Manager = "somebody"
	c.ReduceMemory(ours)
	c.ReduceMemory(foreign)
	if !FinalizerAddedBySluice(ours) || FinalizerAddedBySluice(foreign) {
		t.Errorf("owners %+v and %+v, want ours and somebody's", ours.ManagedFields, foreign.ManagedFields)
	}
}

func TestCacheForDeduplicatingLabelsHasASizeLimit(t *testing.T) {
	c := new(CacheTransformer)
	for i := range 3 * maxCachedValues {
		kt := &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{"n": strconv.Itoa(i)}}}
		c.ReduceMemory(kt)
		if kt.Labels["n"] != strconv.Itoa(i) {
			t.Fatalf("labels of number %d: %v", i, kt.Labels)
		}
	}
	if n := len(c.labels.byKey); n > maxCachedValues {
		t.Errorf("%d maps are held", n)
	}
}

func TestDifferentStringMapsNeverShareAKeyInTheDeduplicationCache(t *testing.T) {
	texts := map[string]map[string]string{}
	for _, m := range []map[string]string{nil, {}, {"a": "b"}, {"a": "b", "c": "d"}, {"a": "b\"\n\"c\" \"d"}, {"a b": ""}, {"a": "b "}} {
		text := mapCacheKey(m, identity)
		if other, ok := texts[text]; ok {
			t.Errorf("%v and %v have one text", m, other)
		}
		texts[text] = m
	}
}

func TestReduceMemoryKeepsNamesThatAreSubstringsOfEachOther(t *testing.T) {
	for _, names := range [][5]string{
		{"orders-1", "1", "orders", "s-11", "Orders_1"},
		{"a", "", "aa", "", "aaa"},
		{"ab", "cd", "bc", "abcd", "d"},
	} {
		kt := &apiv1.KafkaTopic{}
		kt.Name, kt.ResourceVersion, kt.Status.TopicName, kt.Status.TopicID, kt.Spec.TopicName = names[0], names[1], names[2], names[3], new(names[4])
		want := kt.DeepCopy()
		new(CacheTransformer).ReduceMemory(kt)
		if diff := cmp.Diff(want, kt); diff != "" {
			t.Errorf("%q (-want +got):\n%s", names, diff)
		}
	}
}
