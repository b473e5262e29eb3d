package crds

import (
	"encoding/json"
	"maps"
	"math"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kube/decode"
)

// The API server refuses an update that violates a schema with the status 422, which `kubectl apply --force`, Flux and
// Argo CD can answer by deleting the resource. So Sluice's CRDs must accept whatever Strimzi's CRDs can store.

type schemaProps = apiextensionsv1.JSONSchemaProps

// schemas returns the schema of each kind.
func schemas(t *testing.T) map[string]schemaProps {
	t.Helper()
	all, err := All()
	if err != nil || len(all) == 0 {
		t.Fatalf("found no CRDs: %v", err)
	}
	byKind := map[string]schemaProps{}
	for _, crd := range all {
		byKind[crd.Spec.Names.Kind] = *crd.Spec.Versions[0].Schema.OpenAPIV3Schema
	}
	return byKind
}

// items stands for the items of a list in a path, and values for the values of a map.
const items, values = "[]", ".*"

// children returns the schemas directly within a schema, by what they add to its path.
func children(s schemaProps) map[string]schemaProps {
	all := map[string]schemaProps{}
	for name, field := range s.Properties {
		all["."+name] = field
	}
	if s.Items != nil {
		all[items] = *s.Items.Schema
	}
	if s.AdditionalProperties != nil {
		all[values] = *s.AdditionalProperties.Schema
	}
	return all
}

func TestCRDSchemasValidateOnlyTheTypesOfFields(t *testing.T) {
	var check func(path string, s schemaProps)
	check = func(path string, s schemaProps) {
		for step, child := range children(s) {
			check(path+step, child)
		}
		s.Description, s.Type, s.XPreserveUnknownFields = "", "", nil
		s.Properties, s.Items, s.AdditionalProperties = nil, nil, nil
		if s.Format == "int64" { // which is also the range of an integer without a format
			s.Format = ""
		}
		if !reflect.DeepEqual(s, schemaProps{}) {
			rest, _ := json.Marshal(s) // it was read from JSON
			t.Errorf("%s requires %s: remove that in api/crdgen", path, rest)
		}
	}
	for kind, root := range schemas(t) {
		check(kind, root)
	}
}

// strimziShapes has the words of each line in the table of Strimzi's fields, by the line's name. Package fields
// describes the format.
type strimziShapes map[string][]string

func readStrimziShapes(t *testing.T) strimziShapes {
	t.Helper()
	table, err := os.ReadFile("../../validation/fields/strimzi.txt")
	if err != nil {
		t.Fatal(err)
	}
	shapes := strimziShapes{}
	for line := range strings.Lines(string(table)) {
		parts := strings.Fields(line)
		shapes[parts[0]] = parts[1:]
	}
	return shapes
}

// describe returns the type of a shape, and the shapes within it by what they add to its path.
func (all strimziShapes) describe(name string) (is string, within map[string]string) {
	if item, isList := strings.CutPrefix(name, items); isList {
		return "array", map[string]string{items: item}
	}
	line, found := all[name]
	if !found {
		return name, nil // a plain type, such as string
	}
	is, within = line[0], map[string]string{}
	for _, part := range line[1:] {
		at := strings.IndexAny(part, "=:")
		switch key, shape := part[:at], part[at+1:]; {
		case part[at] == ':':
			within["."+strings.TrimSuffix(key, "!")] = shape
		case key == "of" && is == "array":
			within[items] = shape
		case key == "of":
			within[values] = shape
		}
	}
	return is, within
}

// onlyInSluice matches the fields that have a type although Strimzi does not know them, and so never stores them. They
// need the type, because one value that Go cannot decode would make a whole list unreadable.
var onlyInSluice = []*regexp.Regexp{
	// Kubernetes has added these fields to its volumes and mounts.
	regexp.MustCompile(`\.volumeMounts\[\]\.bindMountOptions$`),
	regexp.MustCompile(`\.(volumes|templatedVolumes)\[\]\.(secret|configMap)\.(defaultUser|items\[\]\.user)$`),
	// A pool's template has the same Go type as the template of a Kafka.
	regexp.MustCompile(`^KafkaNodePool\.spec\.template\.(bootstrapService|brokersService|podDisruptionBudget)$`),
}

// The status is not compared, because it is a subresource that an applied manifest cannot change.
func TestSpecFieldsHaveTheSameTypesAsInStrimzisCRDs(t *testing.T) {
	strimzi, unused := readStrimziShapes(t), slices.Clone(onlyInSluice)
	var compare func(path string, s schemaProps, shape string)
	compare = func(path string, s schemaProps, shape string) {
		if s.Type == "" {
			return // it accepts any value
		}
		if shape == "" {
			matches := func(field *regexp.Regexp) bool { return field.MatchString(path) }
			if !slices.ContainsFunc(onlyInSluice, matches) {
				t.Errorf("%s must be of the type %s, but Strimzi's CRD has no type for it", path, s.Type)
			}
			unused = slices.DeleteFunc(unused, matches)
			return
		}
		is, within := strimzi.describe(shape)
		if is != s.Type {
			t.Errorf("%s must be of the type %s, but Strimzi's CRD accepts the type %s", path, s.Type, is)
		}
		for step, child := range children(s) {
			compare(path+step, child, within[step])
		}
	}
	for kind, root := range schemas(t) {
		_, within := strimzi.describe(kind + "@v1")
		compare(kind+".spec", root.Properties["spec"], within[".spec"])
	}
	if len(unused) > 0 {
		t.Errorf("these exceptions are no longer needed: %v", unused)
	}
}

// extremeValue returns a value of a schema that has every field, with the largest integer and with text in no format.
func extremeValue(s schemaProps) any {
	switch s.Type {
	case "integer", "number":
		return int64(math.MaxInt64)
	case "boolean":
		return true
	case "array":
		return []any{extremeValue(*s.Items.Schema)}
	case "object":
		object := map[string]any{}
		for step, child := range children(s) {
			object[strings.TrimPrefix(step, ".")] = extremeValue(child)
		}
		return object
	}
	return "any text"
}

// The schemas have no formats that would protect a Go type such as int32 or metav1.Time from a value that it cannot hold.
func TestExtremeValuesAllowedByTheCRDSchemasDecodeIntoTheGoTypes(t *testing.T) {
	scheme, byKind := runtime.NewScheme(), schemas(t)
	if err := apiv1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	for _, kind := range slices.Sorted(maps.Keys(byKind)) {
		t.Run(kind, func(t *testing.T) {
			data, err := json.Marshal(extremeValue(byKind[kind]))
			if err != nil {
				t.Fatal(err)
			}
			object, err := scheme.New(apiv1.GroupVersion.WithKind(kind))
			if err != nil {
				t.Fatal(err)
			}
			if err := decode.Object(data, object); err != nil {
				t.Error(err)
			}
		})
	}
}
