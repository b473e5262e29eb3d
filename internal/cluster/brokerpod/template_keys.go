package brokerpod

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// templateKeys records which labels and annotations a PVC got from a template. PVCs are patched rather than server-side
// applied, so this record is the only way to tell a key that was removed from the template from a key that another tool
// added.
type templateKeys struct {
	Labels      []string `json:"labels,omitempty"`
	Annotations []string `json:"annotations,omitempty"`
}

// recordKeys returns the annotation that records a template's keys, or nil if the template has no keys.
func recordKeys(labels, annotations map[string]string) map[string]string {
	if len(labels)+len(annotations) == 0 {
		return nil
	}
	raw, _ := json.Marshal(templateKeys{slices.Sorted(maps.Keys(labels)), slices.Sorted(maps.Keys(annotations))}) // marshaling strings cannot fail
	return map[string]string{apiv1.AnnotationTemplateKeys: string(raw)}
}

// withoutDroppedKeys returns a copy of a live PVC without the keys that were removed from its template, and the names of
// those keys. Sluice's own annotations are kept, because they describe the data on the disk. Nothing is removed if the
// recorded keys cannot be read.
func withoutDroppedKeys(live, desired *corev1.PersistentVolumeClaim) (_ *corev1.PersistentVolumeClaim, dropped []string) {
	var was templateKeys
	c, record := live.DeepCopy(), live.Annotations[apiv1.AnnotationTemplateKeys]
	if record == desired.Annotations[apiv1.AnnotationTemplateKeys] || json.Unmarshal([]byte(record), &was) != nil {
		return c, nil
	}
	drop := func(from, wanted map[string]string, keys ...string) {
		for _, key := range keys {
			_, has := from[key]
			if _, stays := wanted[key]; has && !stays {
				delete(from, key)
				dropped = append(dropped, key)
			}
		}
	}
	drop(c.Labels, desired.Labels, was.Labels...)
	drop(c.Annotations, desired.Annotations, slices.DeleteFunc(was.Annotations, func(key string) bool { return strings.HasPrefix(key, "sluice.dev/") })...)
	drop(c.Annotations, desired.Annotations, apiv1.AnnotationTemplateKeys)
	return c, dropped
}
