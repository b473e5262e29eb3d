package topicplan

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unique"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// CacheTransformer reduces the memory of cached KafkaTopics, of which there may be tens of thousands. Equal values, such as labels and
// configs, are stored once and shared, so a compacted KafkaTopic must not be modified. A CacheTransformer can be used concurrently.
type CacheTransformer struct {
	labels, annotations valueCache[map[string]string]
	config              valueCache[apiv1.Config]
	fieldManagers       valueCache[[]metav1.ManagedFieldsEntry]
	finalizers          valueCache[[]string]
	numbers             valueCache[*int64]
}

// ReduceMemory reduces the size of a KafkaTopic. managedFields make up nearly half of that size, and Sluice only needs them to find
// out who added its finalizer, so the rest is dropped. The annotation in which kubectl keeps a copy of the whole resource is
// removed too.
func (c *CacheTransformer) ReduceMemory(t *apiv1.KafkaTopic) {
	fieldManagers := finalizerFieldManagers(t.ManagedFields)
	t.ManagedFields = c.fieldManagers.deduplicate(fieldManagers, fieldManagersCacheKey(fieldManagers))
	for _, s := range []*string{&t.Kind, &t.APIVersion, &t.Namespace} {
		intern(s)
	}
	t.Finalizers = c.finalizers.deduplicate(slices.Clip(t.Finalizers), fmt.Sprintf("%#v", t.Finalizers))
	for _, n := range []**int64{&t.Spec.Partitions, &t.Spec.Replicas} {
		if *n != nil {
			*n = c.numbers.deduplicate(*n, strconv.FormatInt(**n, 10))
		}
	}
	for i := range t.Status.Conditions {
		c := &t.Status.Conditions[i]
		for _, s := range []*string{&c.Type, &c.Status, &c.Reason, &c.LastTransitionTime} {
			intern(s)
		}
	}
	packUniqueStrings(t)
	t.Labels = c.labels.deduplicate(t.Labels, mapCacheKey(t.Labels, identity))
	annotations := withoutLastApplied(t.Annotations)
	t.Annotations = c.annotations.deduplicate(annotations, mapCacheKey(annotations, identity))
	t.Spec.Config = c.config.deduplicate(t.Spec.Config,
		mapCacheKey(t.Spec.Config, func(v apiextensionsv1.JSON) string { return string(v.Raw) }))
}

// packUniqueStrings packs the strings that are unique to a resource into one allocation, because each garbage collection visits
// every allocation. metadata.name, spec.topicName and status.topicName are usually equal, and are then stored once.
func packUniqueStrings(t *apiv1.KafkaTopic) {
	names := []*string{&t.Name, (*string)(&t.UID), &t.ResourceVersion, &t.Status.TopicID, &t.Status.TopicName}
	if t.Spec.TopicName != nil {
		names = append(names, t.Spec.TopicName)
	}
	var joined string
	for _, name := range names {
		if !strings.Contains(joined, *name) {
			joined += *name
		}
	}
	for _, name := range names {
		at := strings.Index(joined, *name)
		*name = joined[at : at+len(*name)]
	}
}

func identity(s string) string { return s }

// withoutLastApplied returns a copy of the annotations without lastAppliedAnnotation. The argument may be shared, so it is not
// modified.
func withoutLastApplied(annotations map[string]string) map[string]string {
	var rest map[string]string // even an empty map would take a third of a KiB
	for name, value := range annotations {
		if name == lastAppliedAnnotation {
			continue
		}
		if rest == nil {
			rest = map[string]string{}
		}
		intern(&name)
		rest[name] = value
	}
	return rest
}

// lastAppliedAnnotation is LastAppliedConfigAnnotation in k8s.io/api/core/v1.
const lastAppliedAnnotation = "kubectl.kubernetes.io/last-applied-configuration"

// maxCachedValues limits the size of each valueCache, which would otherwise keep values that no KafkaTopic uses anymore.
const maxCachedValues = 1000

// valueCache deduplicates recently seen values. Most topics follow a few patterns, so their labels, annotations and configs repeat.
type valueCache[M any] struct {
	mu    sync.Mutex
	byKey map[string]M
}

// deduplicate returns the value that is cached under key. If there is none, it caches the given value and returns it.
func (s *valueCache[M]) deduplicate(value M, key string) M {
	s.mu.Lock()
	defer s.mu.Unlock()
	if cached, ok := s.byKey[key]; ok {
		return cached
	}
	if s.byKey == nil || len(s.byKey) >= maxCachedValues {
		s.byKey = map[string]M{} // clear the cache; values in use stay valid
	}
	s.byKey[key] = value
	return value
}

// mapCacheKey returns a cache key for a map. Two maps have the same key only if they are equal.
func mapCacheKey[V any](m map[string]V, formatValue func(V) string) string {
	if m == nil {
		return "" // differs from the key of an empty map
	}
	var b strings.Builder
	for _, k := range slices.Sorted(maps.Keys(m)) {
		fmt.Fprintf(&b, "%q %q\n", k, formatValue(m[k]))
	}
	return "{" + b.String()
}

// finalizerFieldManagers returns the managedFields entries that own Sluice's finalizer, each reduced to that one field.
func finalizerFieldManagers(all []metav1.ManagedFieldsEntry) []metav1.ManagedFieldsEntry {
	var fieldManagers []metav1.ManagedFieldsEntry
	for _, e := range all {
		if !mentionsFinalizers(e) || !includesSluiceFinalizer(e) {
			continue
		}
		fieldManagers = append(fieldManagers, metav1.ManagedFieldsEntry{
			Manager: e.Manager, Operation: e.Operation, FieldsType: fieldsType, FieldsV1: finalizerOnlyFields,
		})
	}
	return slices.Clip(fieldManagers)
}

// fieldManagersCacheKey returns a cache key for a result of finalizerFieldManagers. Two results have the same key only if they
// are equal.
func fieldManagersCacheKey(fieldManagers []metav1.ManagedFieldsEntry) string {
	var b strings.Builder
	for _, e := range fieldManagers {
		fmt.Fprintf(&b, "%q %q\n", e.Manager, e.Operation)
	}
	return b.String()
}

// fieldsType is the only format of managedFields that Kubernetes supports.
const fieldsType = "FieldsV1"

// finalizerOnlyFields replaces the field set of a manager that owns Sluice's finalizer. It is shared and must not be modified.
var finalizerOnlyFields = metav1.NewFieldsV1(`{"f:metadata":{"f:finalizers":{` + strconv.Quote(finalizerFieldKey) + `:{}}}}`)

// mentionsFinalizers is a quick check that avoids decoding the many managedFields entries without finalizers.
func mentionsFinalizers(e metav1.ManagedFieldsEntry) bool {
	return e.FieldsV1 != nil && bytes.Contains(e.FieldsV1.GetRawBytes(), []byte("f:finalizers"))
}

// intern interns a string, so that equal strings use the same memory.
func intern(s *string) {
	if *s != "" {
		*s = unique.Make(*s).Value()
	}
}
