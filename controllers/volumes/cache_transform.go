package volumes

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// The controller caches every StrimziPodSet and namespace. To save memory, the cache transforms in this file drop the fields
// that the controller does not read.

// stripMetadata removes an object's managedFields and annotations. An input without metadata is a tombstone
// (DeletedFinalStateUnknown), whose object was already transformed, and is returned as it is.
func stripMetadata(in any) (any, error) {
	object, err := meta.Accessor(in)
	if err != nil {
		return in, nil //nolint:nilerr // a tombstone, whose object was already transformed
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
			pods[i] = stripPodDefinition(pod)
		}
	}
	set.Object["spec"] = map[string]any{"pods": pods}
	delete(set.Object, "status")
	return set, nil
}

// stripPodDefinition reduces one entry of a StrimziPodSet's spec.pods to the pod's name, labels, revision annotation and
// volumes, and the names and volume mounts of its containers.
func stripPodDefinition(pod map[string]any) map[string]any {
	metadata := nestedMap(pod, "metadata")
	out := map[string]any{"metadata": copyFields(metadata, "name", "labels")}
	if revision, ok := nestedMap(metadata, "annotations")[apiv1.AnnotationRevision]; ok {
		nestedMap(out, "metadata")["annotations"] = map[string]any{apiv1.AnnotationRevision: revision}
	}
	spec := nestedMap(pod, "spec")
	strippedSpec := copyFields(spec, "volumes")
	for _, field := range []string{"initContainers", "containers"} {
		containers, ok := spec[field].([]any)
		if !ok {
			continue
		}
		var strippedContainers []any
		for _, c := range containers {
			if c, ok := c.(map[string]any); ok {
				strippedContainers = append(strippedContainers, copyFields(c, "name", "volumeMounts"))
			}
		}
		strippedSpec[field] = strippedContainers
	}
	out["spec"] = strippedSpec
	return out
}

// decodePodDefinition decodes one pod from spec.pods of a StrimziPodSet. It returns the pod's name even if the rest is invalid.
func decodePodDefinition(entry any) (name string, pod *corev1.Pod, err error) {
	content, ok := entry.(map[string]any)
	if !ok {
		return "", nil, fmt.Errorf("it is a %T, not an object", entry)
	}
	name, _ = nestedMap(content, "metadata")["name"].(string)
	pod = &corev1.Pod{}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(stripPodDefinition(content), pod); err != nil {
		return name, nil, err
	}
	return name, pod, nil
}

func nestedMap(m map[string]any, field string) map[string]any {
	c, _ := m[field].(map[string]any)
	return c
}

func copyFields(m map[string]any, fields ...string) map[string]any {
	out := map[string]any{}
	for _, f := range fields {
		if v, ok := m[f]; ok {
			out[f] = v
		}
	}
	return out
}
