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

// Compactor reduces the memory of cached resources, of which there may be tens of thousands. What they have in common is stored
// once, so a compacted resource must not be modified. A Compactor can be used concurrently.
type Compactor struct {
	labels, annotations shared[map[string]string]
	config              shared[apiv1.Config]
	owners              shared[[]metav1.ManagedFieldsEntry]
	finalizers          shared[[]string]
	numbers             shared[*int64]
}

// Compact reduces the size of a resource. Of managedFields, which are nearly half of it, only the owner of Sluice's finalizer
// is kept, because Sluice reads nothing else from them. The annotation in which kubectl keeps a copy of the whole resource is
// removed too.
func (c *Compactor) Compact(t *apiv1.KafkaTopic) {
	owners := compactOwners(t.ManagedFields)
	t.ManagedFields = c.owners.one(owners, textOfOwners(owners))
	for _, s := range []*string{&t.Kind, &t.APIVersion, &t.Namespace} {
		share(s)
	}
	t.Finalizers = c.finalizers.one(slices.Clip(t.Finalizers), fmt.Sprintf("%#v", t.Finalizers))
	for _, n := range []**int64{&t.Spec.Partitions, &t.Spec.Replicas} {
		if *n != nil {
			*n = c.numbers.one(*n, strconv.FormatInt(**n, 10))
		}
	}
	for i := range t.Status.Conditions {
		c := &t.Status.Conditions[i]
		for _, s := range []*string{&c.Type, &c.Status, &c.Reason, &c.LastTransitionTime} {
			share(s)
		}
	}
	joinNames(t)
	t.Labels = c.labels.one(t.Labels, textOf(t.Labels, itself))
	annotations := withoutLastApplied(t.Annotations)
	t.Annotations = c.annotations.one(annotations, textOf(annotations, itself))
	t.Spec.Config = c.config.one(t.Spec.Config, textOf(t.Spec.Config, func(v apiextensionsv1.JSON) string { return string(v.Raw) }))
}

// joinNames packs the strings that are unique to a resource into one allocation, because each garbage collection visits every
// allocation. metadata.name, spec.topicName and status.topicName are usually equal, and are then stored once.
func joinNames(t *apiv1.KafkaTopic) {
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

func itself(s string) string { return s }

// withoutLastApplied returns a copy of the annotations without lastApplied. The argument may be shared, so it is not modified.
func withoutLastApplied(annotations map[string]string) map[string]string {
	var rest map[string]string // even an empty map would take a third of a KiB
	for name, value := range annotations {
		if name == lastApplied {
			continue
		}
		if rest == nil {
			rest = map[string]string{}
		}
		share(&name)
		rest[name] = value
	}
	return rest
}

// lastApplied is LastAppliedConfigAnnotation in k8s.io/api/core/v1.
const lastApplied = "kubectl.kubernetes.io/last-applied-configuration"

// maxShared limits the size of each cache of shared values, because the cached values may no longer be in use.
const maxShared = 1000

// shared deduplicates recently seen values. Most topics follow a few patterns, so their labels, annotations and configs repeat.
type shared[M any] struct {
	mu     sync.Mutex
	byText map[string]M
}

// one returns the cached value with the key text. If there is none, it caches m and returns it.
func (s *shared[M]) one(m M, text string) M {
	s.mu.Lock()
	defer s.mu.Unlock()
	if same, ok := s.byText[text]; ok {
		return same
	}
	if s.byText == nil || len(s.byText) >= maxShared {
		s.byText = map[string]M{} // clear the cache; values in use stay valid
	}
	s.byText[text] = m
	return m
}

// textOf returns a cache key for a map. Two maps have the same key only if they are equal.
func textOf[V any](m map[string]V, text func(V) string) string {
	if m == nil {
		return "" // differs from the key of an empty map
	}
	var b strings.Builder
	for _, k := range slices.Sorted(maps.Keys(m)) {
		fmt.Fprintf(&b, "%q %q\n", k, text(m[k]))
	}
	return "{" + b.String()
}

func compactOwners(all []metav1.ManagedFieldsEntry) []metav1.ManagedFieldsEntry {
	var owners []metav1.ManagedFieldsEntry
	for _, e := range all {
		if !mentionsFinalizers(e) || !coversFinalizer(e) {
			continue
		}
		owners = append(owners, metav1.ManagedFieldsEntry{
			Manager: e.Manager, Operation: e.Operation, FieldsType: fieldsType, FieldsV1: finalizerOwned,
		})
	}
	return slices.Clip(owners)
}

// textOfOwners returns a cache key for a result of compactOwners. Two results have the same key only if they are equal.
func textOfOwners(owners []metav1.ManagedFieldsEntry) string {
	var b strings.Builder
	for _, e := range owners {
		fmt.Fprintf(&b, "%q %q\n", e.Manager, e.Operation)
	}
	return b.String()
}

// fieldsType is the only format of managedFields that Kubernetes supports.
const fieldsType = "FieldsV1"

// finalizerOwned replaces the field set of a manager that owns Sluice's finalizer. It is shared and must not be modified.
var finalizerOwned = metav1.NewFieldsV1(`{"f:metadata":{"f:finalizers":{` + strconv.Quote(ownedFinalizer) + `:{}}}}`)

// mentionsFinalizers is a quick check that avoids decoding the many managedFields entries without finalizers.
func mentionsFinalizers(e metav1.ManagedFieldsEntry) bool {
	return e.FieldsV1 != nil && bytes.Contains(e.FieldsV1.GetRawBytes(), []byte("f:finalizers"))
}

// share interns a string, so that equal strings use the same memory.
func share(s *string) {
	if *s != "" {
		*s = unique.Make(*s).Value()
	}
}
