package brokerpod

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// templateKeys lists the labels and annotations that a PVC got from the user's PVC template. It is stored as JSON in the
// PVC's AnnotationTemplateKeys.
//
// Sluice patches PVCs instead of using server-side apply, so Kubernetes does not remove keys for Sluice. Without this list, a
// key that the user removed from the template would look like a key that another tool added.
type templateKeys struct {
	Labels      []string `json:"labels,omitempty"`
	Annotations []string `json:"annotations,omitempty"`
}

// recordTemplateKeys returns the annotation that records a template's keys, or nil if the template has no keys.
func recordTemplateKeys(labels, annotations map[string]string) map[string]string {
	if len(labels)+len(annotations) == 0 {
		return nil
	}
	raw, _ := json.Marshal(templateKeys{slices.Sorted(maps.Keys(labels)), slices.Sorted(maps.Keys(annotations))}) // marshaling strings cannot fail
	return map[string]string{apiv1.AnnotationTemplateKeys: string(raw)}
}

// withoutMetadataRemovedFromTemplate returns a copy of a live PVC without the keys that were removed from its template, and
// the names of those keys. Sluice's own annotations are kept, because they describe the data on the disk. Nothing is removed
// if the recorded keys cannot be read.
func withoutMetadataRemovedFromTemplate(live, desired *corev1.PersistentVolumeClaim) (_ *corev1.PersistentVolumeClaim, dropped []string) {
	var recordedKeys templateKeys
	pvc, recordedJSON := live.DeepCopy(), live.Annotations[apiv1.AnnotationTemplateKeys]
	if recordedJSON == desired.Annotations[apiv1.AnnotationTemplateKeys] || json.Unmarshal([]byte(recordedJSON), &recordedKeys) != nil {
		return pvc, nil
	}
	drop := func(from, wanted map[string]string, keys ...string) {
		for _, key := range keys {
			_, has := from[key]
			if _, isWanted := wanted[key]; has && !isWanted {
				delete(from, key)
				dropped = append(dropped, key)
			}
		}
	}
	drop(pvc.Labels, desired.Labels, recordedKeys.Labels...)
	drop(pvc.Annotations, desired.Annotations, slices.DeleteFunc(recordedKeys.Annotations,
		func(key string) bool { return strings.HasPrefix(key, "sluice.dev/") })...)
	drop(pvc.Annotations, desired.Annotations, apiv1.AnnotationTemplateKeys)
	return pvc, dropped
}
