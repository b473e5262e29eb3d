package strimzi

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
)

// Versions of Strimzi whose CRDs differ in what matters here.
const (
	Version11 = "1.1" // without templatedVolumes
	Version12 = "1.2"
)

const (
	kindUser     = "KafkaUser"
	keepsUnknown = "x-kubernetes-preserve-unknown-fields"
)

// CRDs returns the CRDs of the kinds that Sluice installs, too, in the shape that Strimzi's have
// (https://github.com/strimzi/strimzi-kafka-operator, install/cluster-operator): unknown fields are pruned, a spec is
// required, a topic's status lacks the observed numbers, and fields have their lists of allowed values.
func CRDs(version string) ([]*unstructured.Unstructured, error) {
	crds, err := harness.CRDs()
	if err != nil {
		return nil, err
	}
	for _, crd := range crds {
		crd.SetAnnotations(nil)
		crd.SetLabels(map[string]string{"app": "strimzi", "strimzi.io/crd-install": "true"})
		schema := schemaOf(crd)
		schema["required"] = []any{"spec"}
		walk(schema, "", func(_ string, field map[string]any) {
			if field["properties"] != nil {
				delete(field, keepsUnknown)
			}
		})
		if version == Version11 {
			DropTemplatedVolumes(crd)
		}
		if kindOf(crd) == apiv1.KindKafkaTopic {
			if err := dropObservedNumbers(crd); err != nil {
				return nil, err
			}
		}
		restrict(crd)
	}
	return crds, nil
}

// DropTemplatedVolumes removes the field templatedVolumes from everywhere in a CRD.
func DropTemplatedVolumes(crd *unstructured.Unstructured) {
	walk(schemaOf(crd), "", func(_ string, field map[string]any) {
		properties, _ := field["properties"].(map[string]any)
		delete(properties, "templatedVolumes")
	})
}

// PodSetCRD is as Strimzi's where it matters: each pod is an object with whatever is in it.
func PodSetCRD() *unstructured.Unstructured {
	return newCRD(apiv1.GroupStrimziPodSet, apiv1.KindStrimziPodSet, map[string]any{"type": "object", "properties": map[string]any{
		"spec": map[string]any{"type": "object", "properties": map[string]any{
			"selector": anyObject(),
			"pods":     map[string]any{"type": "array", "items": anyObject()},
		}},
		"status": anyObject(),
	}})
}

// AllCRDs returns the result of CRDs, plus the CRDs of StrimziPodSet and KafkaUser.
func AllCRDs() ([]*unstructured.Unstructured, error) {
	users := newCRD(apiv1.GroupVersion.Group, kindUser, anyObject())
	restrict(users)
	versionOf(users)["subresources"] = map[string]any{"status": map[string]any{}}
	crds, err := CRDs(Version12)
	return append(crds, PodSetCRD(), users), err
}

func anyObject() map[string]any { return map[string]any{"type": "object", keepsUnknown: true} }

func newCRD(group, kind string, schema map[string]any) *unstructured.Unstructured {
	singular := strings.ToLower(kind)
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
		"metadata": map[string]any{"name": singular + "s." + group},
		"spec": map[string]any{
			"group": group, "scope": "Namespaced",
			"names":    map[string]any{"kind": kind, "listKind": kind + "List", "plural": singular + "s", "singular": singular},
			"versions": []any{map[string]any{"name": "v1", "served": true, "storage": true, "schema": map[string]any{"openAPIV3Schema": schema}}},
		},
	}}
}

func kindOf(crd *unstructured.Unstructured) string {
	kind, _, _ := unstructured.NestedString(crd.Object, "spec", "names", "kind")
	return kind
}

// versionOf returns the only version of a CRD, not a copy.
func versionOf(crd *unstructured.Unstructured) map[string]any {
	return crd.Object["spec"].(map[string]any)["versions"].([]any)[0].(map[string]any)
}

func schemaOf(crd *unstructured.Unstructured) map[string]any {
	return versionOf(crd)["schema"].(map[string]any)["openAPIV3Schema"].(map[string]any)
}

// walk visits a schema and all below it. In a path, [] stands for the items of a list.
func walk(schema map[string]any, path string, visit func(path string, field map[string]any)) {
	visit(strings.TrimPrefix(path, "."), schema)
	properties, _ := schema["properties"].(map[string]any)
	for name, p := range properties {
		walk(p.(map[string]any), path+"."+name, visit)
	}
	if items, isList := schema["items"].(map[string]any); isList {
		walk(items, path+"[]", visit)
	}
}

func dropObservedNumbers(topics *unstructured.Unstructured) error {
	status := schemaOf(topics)["properties"].(map[string]any)["status"].(map[string]any)["properties"].(map[string]any)
	version := versionOf(topics)
	for _, name := range []string{"partitions", "replicas"} {
		if status[name] == nil {
			return fmt.Errorf("the CRD %s of Sluice has no status.%s to remove", topics.GetName(), name)
		}
		delete(status, name)
		version["additionalPrinterColumns"] = slices.DeleteFunc(version["additionalPrinterColumns"].([]any), func(column any) bool {
			return column.(map[string]any)["jsonPath"] == ".status."+name
		})
	}
	return nil
}

// AddV1beta2 makes a CRD store v1beta2 and serve both versions without conversion, as Strimzi 0.49 to 0.51 do. Unlike v1, the added
// version keeps every field.
func AddV1beta2(crd *unstructured.Unstructured) {
	v1, v1beta2 := versionOf(crd), versionOf(crd.DeepCopy())
	v1["storage"] = false
	v1beta2["name"], v1beta2["deprecated"], v1beta2["schema"] = "v1beta2", true, map[string]any{"openAPIV3Schema": anyObject()}
	crd.Object["spec"].(map[string]any)["versions"] = []any{v1, v1beta2}
}
