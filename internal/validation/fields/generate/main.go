// Command generate writes the table that package fields embeds. The table lists the fields of Strimzi's resources, and the
// constraints that the CRDs put on their values. The command reads the CRDs from CLONE, a Git clone of Strimzi's repository,
// and writes the table to FILE. Package fields describes the format.
//
// Usage: generate CLONE FILE
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"os/exec"
	"reflect"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"sigs.k8s.io/yaml"
)

// Versions of Strimzi whose fields are read.
const (
	// v1Release is the release from which the schemas of API version v1 are read.
	v1Release = "1.2.0"
	// v1beta2Release is the last release that serves v1beta2.
	v1beta2Release = "0.51.0"
)

// crdFiles are the names of the CRD files in Strimzi's repository.
var crdFiles = []string{
	"040-Crd-kafka.yaml", "041-Crd-kafkaconnect.yaml", "043-Crd-kafkatopic.yaml",
	"044-Crd-kafkauser.yaml", "045-Crd-kafkanodepool.yaml", "046-Crd-kafkabridge.yaml",
	"047-Crd-kafkaconnector.yaml", "048-Crd-kafkamirrormaker2.yaml", "049-Crd-kafkarebalance.yaml",
}

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: generate CLONE FILE")
		os.Exit(2)
	}
	if err := run(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "generate:", err)
		os.Exit(1)
	}
}

type schema = apiextensionsv1.JSONSchemaProps

func run(clone, file string) error {
	w := tableWriter{namesByText: map[string]string{}, usedNames: map[string]bool{}}
	for _, name := range []string{"any", "boolean", "integer", "intOrString", "number", "object", "string"} {
		w.namesByText[name], w.usedNames[name] = name, true
	}
	fmt.Fprintln(&w.out, "Strimzi", v1Release, v1beta2Release)
	for _, from := range []struct{ strimzi, version string }{{v1Release, "v1"}, {v1beta2Release, "v1beta2"}} {
		for _, f := range crdFiles {
			kind, root, err := readSchema(clone, from.strimzi, f, from.version)
			if err != nil {
				return err
			}
			text, err := w.describe(kind, root)
			if err != nil {
				return fmt.Errorf("%s of Strimzi %s: %w", kind, from.strimzi, err)
			}
			fmt.Fprintf(&w.out, "%s@%s %s\n", kind, from.version, text)
		}
	}
	return os.WriteFile(file, w.out.Bytes(), 0o644)
}

// readSchema returns the schema of a resource in a version of the API, with spec as its only field.
func readSchema(clone, release, file, apiVersion string) (kind string, root schema, err error) {
	raw, err := exec.Command("git", "-C", clone, "show", release+":install/cluster-operator/"+file).Output()
	if err != nil {
		return "", root, fmt.Errorf("reading %s of Strimzi %s in %s: %w", file, release, clone, err)
	}
	var crd apiextensionsv1.CustomResourceDefinition
	if err := yaml.Unmarshal(raw, &crd); err != nil {
		return "", root, fmt.Errorf("%s of Strimzi %s: %w", file, release, err)
	}
	for _, v := range crd.Spec.Versions {
		if v.Name == apiVersion {
			root = *v.Schema.OpenAPIV3Schema
			root.Properties = map[string]schema{"spec": root.Properties["spec"]}
			return crd.Spec.Names.Kind, root, nil
		}
	}
	return "", root, fmt.Errorf("%s of Strimzi %s has no version %s", file, release, apiVersion)
}

// tableWriter builds the table. It writes one named line for each distinct shape, which is a type with its constraints and fields.
// Fields that have the same shape refer to the same line.
type tableWriter struct {
	out         bytes.Buffer
	namesByText map[string]string // the name of each written line, by the text that follows the name
	usedNames   map[string]bool
}

// defineShape returns the name of the line that describes the value of a field, and writes that line if it is new. A list
// without constraints gets no line of its own: its name is "[]" followed by the name of its items' line, as in []string.
func (w *tableWriter) defineShape(field string, s schema) (string, error) {
	text, err := w.describe(field, s)
	if err != nil {
		return "", fmt.Errorf("%s: %w", field, err)
	}
	if item, ok := strings.CutPrefix(text, "array of="); ok && !strings.Contains(item, " ") {
		return "[]" + item, nil
	}
	if known, ok := w.namesByText[text]; ok {
		return known, nil
	}
	unique := field
	for n := 2; w.usedNames[unique]; n++ {
		unique = fmt.Sprintf("%s%d", field, n)
	}
	w.namesByText[text], w.usedNames[unique] = unique, true
	fmt.Fprintln(&w.out, unique, text)
	return unique, nil
}

// describe returns the line for a schema, without the name at its start.
func (w *tableWriter) describe(field string, s schema) (string, error) {
	if err := checkExpressible(s); err != nil {
		return "", err
	}
	parts := append([]string{typeOf(s)}, constraints(s)...)
	if inside := elementSchema(s); inside != nil {
		name, err := w.defineShape(field, *inside)
		if err != nil {
			return "", err
		}
		parts = append(parts, "of="+name)
	}
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		value, err := w.defineShape(name, s.Properties[name])
		if err != nil {
			return "", err
		}
		if slices.Contains(s.Required, name) {
			name += "!"
		}
		parts = append(parts, name+":"+value)
	}
	if slices.ContainsFunc(parts, func(p string) bool { return strings.Contains(p, " ") }) {
		return "", errors.New("a name or constraint contains a space, which the table uses as its separator")
	}
	return strings.Join(parts, " "), nil
}

func typeOf(s schema) string {
	switch {
	case s.XIntOrString:
		return "intOrString"
	case s.Type == "":
		return "any"
	}
	return s.Type
}

// elementSchema returns the schema of the items of a list, or of the values of a map.
func elementSchema(s schema) *schema {
	switch {
	case s.Items != nil:
		return s.Items.Schema
	case s.AdditionalProperties != nil:
		return s.AdditionalProperties.Schema
	}
	return nil
}

// constraints returns what a schema requires besides a type and fields, as key=value pairs such as minimum=9092.
func constraints(s schema) []string {
	var all, values, choices []string
	add := func(set bool, key string, value func() any) {
		if set {
			all = append(all, fmt.Sprint(key, "=", value()))
		}
	}
	for _, v := range s.Enum {
		values = append(values, strings.Trim(string(v.Raw), `"`))
	}
	for _, one := range s.OneOf {
		choices = append(choices, one.Required...)
	}
	add(values != nil, "enum", func() any { return strings.Join(values, ",") })
	add(choices != nil, "oneOf", func() any { return strings.Join(choices, ",") })
	add(s.Pattern != "", "pattern", func() any { return s.Pattern })
	add(s.Minimum != nil, "minimum", func() any { return *s.Minimum })
	add(s.Maximum != nil, "maximum", func() any { return *s.Maximum })
	add(s.MinItems != nil, "minItems", func() any { return *s.MinItems })
	for _, v := range s.XValidations {
		all = append(all, fmt.Sprintf("rule=%08x", crc32.ChecksumIEEE([]byte(v.Rule))))
	}
	return all
}

// checkExpressible returns an error if a schema requires something that the table would leave out.
func checkExpressible(s schema) error {
	if inside := elementSchema(s); s.AdditionalProperties != nil && inside != nil && len(inside.Properties) > 0 {
		return errors.New("the table cannot express a map whose values have fields")
	}
	if len(s.Properties) > 0 && s.XPreserveUnknownFields != nil {
		return errors.New("the table cannot express an object with both known and other fields")
	}
	if !requiresOneFieldEach(s.OneOf) {
		return errors.New("the table cannot express this oneOf")
	}
	// Clear everything that the table expresses or can ignore. Whatever is left in s would be lost.
	if s.XIntOrString {
		s.AnyOf = nil // anyOf only repeats that the value is an integer or a string
	}
	if s.Type == "string" {
		s.Enum = nil
	}
	s.Description, s.Example, s.Type, s.XIntOrString, s.XPreserveUnknownFields = "", nil, "", false, nil
	s.Properties, s.Required, s.Items, s.AdditionalProperties = nil, nil, nil, nil
	s.OneOf, s.Pattern, s.Minimum, s.Maximum, s.MinItems, s.XValidations = nil, "", nil, nil, nil, nil
	if !reflect.DeepEqual(s, schema{}) {
		rest, _ := json.Marshal(s) // cannot fail, because the schema was decoded from JSON
		return fmt.Errorf("the table cannot express %s", rest)
	}
	return nil
}

// requiresOneFieldEach reports whether each alternative of a oneOf requires exactly one field, which is the only form that the
// table can express. It also accepts a oneOf whose only alternative requires no field, because that allows everything.
func requiresOneFieldEach(choices []schema) bool {
	return !slices.ContainsFunc(choices, func(c schema) bool {
		return len(c.Required) > 1 || len(c.Required) == 0 && len(choices) > 1
	})
}
