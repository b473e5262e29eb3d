package strimzi

import (
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Invented is a value that only the CRDs from NewerCRDs allow.
const Invented = "invented"

// NewerCRDs returns the CRDs of an imaginary later Strimzi, by kind. Every enum also allows Invented, and a templated volume also
// has the sources csi and Invented. table is the content of internal/validation/fields/strimzi.txt, which is generated from
// Strimzi's CRDs. Only its fields, types and enums are used.
func NewerCRDs(table string) map[string]*unstructured.Unstructured {
	schemas := schemasByName{"any": {keepsUnknown: true}, "intOrString": {"x-kubernetes-int-or-string": true}, "object": anyObject()}
	crds := map[string]*unstructured.Unstructured{}
	_, table, _ = strings.Cut(table, "\n")
	for line := range strings.Lines(table) {
		parts := strings.Fields(line)
		if parts[0] == "templatedVolumes" {
			parts = append(parts, "csi:object", Invented+":object")
		}
		schema := schemas.get(parts[1])
		for _, part := range parts[2:] {
			schemas.addTo(schema, part)
		}
		schemas[parts[0]] = schema
		if kind, isResource := strings.CutSuffix(parts[0], "@v1"); isResource {
			schemas.addTo(schema, "status:object")
			crds[kind] = newCRD(apiv1.GroupVersion.Group, kind, schema)
			versionOf(crds[kind])["subresources"] = map[string]any{"status": map[string]any{}}
		}
	}
	return crds
}

type schemasByName map[string]map[string]any

// get returns a copy of the schema of an earlier line of the table, or the schema of a list or a basic type.
func (all schemasByName) get(name string) map[string]any {
	if item, isList := strings.CutPrefix(name, "[]"); isList {
		return map[string]any{"type": "array", "items": all.get(item)}
	}
	if all[name] == nil {
		return map[string]any{"type": name}
	}
	return runtime.DeepCopyJSON(all[name])
}

// addTo adds a field (name:schema) or a constraint (key=value) to a schema.
func (all schemasByName) addTo(schema map[string]any, part string) {
	separator := strings.IndexAny(part, "=:")
	switch key, value := part[:separator], part[separator+1:]; {
	case part[separator] == ':':
		delete(schema, keepsUnknown)
		child(schema, "properties", map[string]any{})[strings.TrimSuffix(key, "!")] = all.get(value)
	case key == "of" && schema["type"] == "array":
		schema["items"] = all.get(value)
	case key == "enum":
		enum := []any{Invented}
		for known := range strings.SplitSeq(value, ",") {
			enum = append(enum, known)
		}
		schema["enum"] = enum
	}
}
