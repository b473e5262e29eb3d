package plan

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// This file decides whether a Kubernetes object needs a server-side apply, by comparing the desired object with the live
// object.

// appendApply appends a change that applies the desired object, unless the live object already matches it.
func appendApply(changes *[]Change, desired, live client.Object) error {
	desired, err := withHash(desired)
	if err != nil {
		return err
	}
	if live == nil {
		*changes = append(*changes, Change{Verb: Apply, Object: desired, Reason: "it does not exist"})
		return nil
	}
	why, err := firstDifferingField(desired, live)
	if err != nil {
		return err
	}
	if why != "" {
		*changes = append(*changes, Change{Verb: Apply, Object: desired, Live: live, Reason: why})
	}
	return nil
}

// withHash returns a copy of an object in which apiv1.AnnotationApplied holds a hash of its labels, annotations and spec.
//
// The hash reveals that a field was removed from the desired object. Comparing fields cannot reveal that, because the leftover
// field in the live object looks like a field that somebody else added. When the hash differs, the object is applied again,
// which removes the field.
//
// ConfigMaps and Secrets get no hash. They have no spec, and a change to the Kafka or a pool can remove nothing from these
// objects but data entries. For a ConfigMap, firstDifferingField finds such a removal by comparing the data exactly.
func withHash(desired client.Object) (client.Object, error) {
	switch desired.(type) {
	case *corev1.ConfigMap, *corev1.Secret:
		return desired, nil
	}
	fields, err := fieldsOf(desired)
	if err != nil {
		return nil, err
	}
	if _, ok := desired.(*policyv1.PodDisruptionBudget); ok {
		delete(fields, "spec") // the spec changes whenever evictions are allowed or blocked; pdbChangesForSpec compares it
	}
	annotations := map[string]string{}
	maps.Copy(annotations, desired.GetAnnotations())
	delete(annotations, apiv1.AnnotationApplied)
	raw, err := json.Marshal([]any{desired.GetLabels(), annotations, fields["spec"]})
	if err != nil {
		return nil, fmt.Errorf("hashing %T %s/%s: %w", desired, desired.GetNamespace(), desired.GetName(), err)
	}
	sum := sha256.Sum256(raw)
	annotations[apiv1.AnnotationApplied] = hex.EncodeToString(sum[:8])
	hashed, _ := desired.DeepCopyObject().(client.Object)
	hashed.SetAnnotations(annotations)
	return hashed, nil
}

// firstDifferingField returns the path of the first field whose live value is not the desired value; empty if there is none.
// Extra fields in the live object, such as defaults, are ignored, with two exceptions that must match exactly:
//
//   - The data of a ConfigMap.
//   - The rules of a NetworkPolicy, where an extra field could open the ports to every client.
func firstDifferingField(desired, live client.Object) (string, error) {
	desiredFields, err := fieldsOf(desired)
	if err != nil {
		return "", err
	}
	liveFields, err := fieldsOf(live)
	if err != nil {
		return "", err
	}
	if a, ok := desired.(*corev1.ConfigMap); ok {
		if b, ok := live.(*corev1.ConfigMap); ok && !maps.Equal(a.Data, b.Data) {
			return "data", nil
		}
	}
	if a, ok := desired.(*networkingv1.NetworkPolicy); ok {
		if b, ok := live.(*networkingv1.NetworkPolicy); ok && !hasSameRules(a.Spec, b.Spec) {
			return ".spec", nil
		}
	}
	delete(desiredFields, "status")
	return firstMismatch(desiredFields, liveFields, ""), nil
}

// hasSameRules reports whether two NetworkPolicies have exactly the same pod selector and ingress rules. A server-side apply
// replaces each of these fields as a whole.
func hasSameRules(a, b networkingv1.NetworkPolicySpec) bool {
	return equality.Semantic.DeepEqual(a.PodSelector, b.PodSelector) && equality.Semantic.DeepEqual(a.Ingress, b.Ingress)
}

// fieldsOf returns an object as generic JSON, without its kind and apiVersion.
func fieldsOf(o client.Object) (map[string]any, error) {
	data, err := json.Marshal(o)
	if err != nil {
		return nil, fmt.Errorf("encoding %T %s/%s: %w", o, o.GetNamespace(), o.GetName(), err)
	}
	fields := map[string]any{}
	if err := json.Unmarshal(data, &fields); err != nil {
		return nil, fmt.Errorf("reading %T %s/%s: %w", o, o.GetNamespace(), o.GetName(), err)
	}
	delete(fields, "kind")
	delete(fields, "apiVersion")
	return fields, nil
}

// firstMismatch returns the path of the first desired field that is missing or different in the live value; empty if there is
// none. Lists are compared item by item.
func firstMismatch(desired, live any, path string) string {
	switch want := desired.(type) {
	case nil:
		return ""
	case map[string]any:
		liveMap, ok := live.(map[string]any)
		if !ok && len(want) > 0 {
			return path
		}
		for _, name := range slices.Sorted(maps.Keys(want)) {
			if at := firstMismatch(want[name], liveMap[name], path+"."+name); at != "" {
				return at
			}
		}
		return ""
	case []any:
		return firstMismatchInList(want, live, path)
	}
	if !reflect.DeepEqual(desired, live) {
		return path
	}
	return ""
}

// sharedLists are the lists in which a server-side apply keeps the items of other field managers.
var sharedLists = []string{".metadata.finalizers", ".metadata.ownerReferences", ".spec.ports"}

// firstMismatchInList is firstMismatch for a list. One of the sharedLists only has to contain the desired items, in any order.
// Any other list must match in length and order.
func firstMismatchInList(desired []any, live any, path string) string {
	liveItems, ok := live.([]any)
	if slices.Contains(sharedLists, path) {
		for _, item := range desired {
			if !slices.ContainsFunc(liveItems, func(other any) bool { return firstMismatch(item, other, path+"[]") == "" }) {
				return path
			}
		}
		return ""
	}
	if !ok || len(liveItems) != len(desired) {
		return path
	}
	for i := range desired {
		if at := firstMismatch(desired[i], liveItems[i], fmt.Sprintf("%s[%d]", path, i)); at != "" {
			return at
		}
	}
	return ""
}
