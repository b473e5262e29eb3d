package volumes

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// stripMetadata is a cache transform that removes an object's managedFields and annotations, to save memory. An input without
// metadata is a tombstone (DeletedFinalStateUnknown), whose object was already transformed, and is returned as it is.
func stripMetadata(in any) (any, error) {
	object, err := meta.Accessor(in)
	if err != nil {
		return in, nil //nolint:nilerr // a tombstone, which holds one that was here before
	}
	object.SetManagedFields(nil)
	object.SetAnnotations(nil)
	return in, nil
}

// stripPodSet drops all fields of a StrimziPodSet that this controller does not read.
func stripPodSet(in any) (any, error) {
	set, ok := in.(*unstructured.Unstructured)
	if !ok {
		return in, nil // a tombstone (DeletedFinalStateUnknown), whose object was already transformed
	}
	set.SetManagedFields(nil)
	set.SetAnnotations(nil)
	pods, _, _ := unstructured.NestedSlice(set.Object, "spec", "pods")
	for i := range pods {
		if pod, ok := pods[i].(map[string]any); ok {
			pods[i] = stripEntry(pod)
		}
	}
	set.Object["spec"] = map[string]any{"pods": pods}
	delete(set.Object, "status")
	return set, nil
}

// stripEntry drops all fields of a pod in a StrimziPodSet that this controller does not read.
func stripEntry(pod map[string]any) map[string]any {
	metadata := child(pod, "metadata")
	out := map[string]any{"metadata": pick(metadata, "name", "labels")}
	if revision, ok := child(metadata, "annotations")[apiv1.AnnotationRevision]; ok {
		child(out, "metadata")["annotations"] = map[string]any{apiv1.AnnotationRevision: revision}
	}
	spec := child(pod, "spec")
	kept := pick(spec, "volumes")
	for _, field := range []string{"initContainers", "containers"} {
		containers, ok := spec[field].([]any)
		if !ok {
			continue
		}
		var names []any
		for _, c := range containers {
			if c, ok := c.(map[string]any); ok {
				names = append(names, pick(c, "name", "volumeMounts"))
			}
		}
		kept[field] = names
	}
	out["spec"] = kept
	return out
}

// readEntry decodes one pod from spec.pods of a StrimziPodSet. It returns the pod's name even if the rest is invalid.
func readEntry(entry any) (name string, pod *corev1.Pod, err error) {
	content, ok := entry.(map[string]any)
	if !ok {
		return "", nil, fmt.Errorf("it is a %T, not an object", entry)
	}
	name, _ = child(content, "metadata")["name"].(string)
	pod = &corev1.Pod{}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(stripEntry(content), pod); err != nil {
		return name, nil, err
	}
	return name, pod, nil
}

func child(m map[string]any, field string) map[string]any {
	c, _ := m[field].(map[string]any)
	return c
}

func pick(m map[string]any, fields ...string) map[string]any {
	out := map[string]any{}
	for _, f := range fields {
		if v, ok := m[f]; ok {
			out[f] = v
		}
	}
	return out
}
