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
	newest = "1.2.0"
	// last is the last version that serves v1beta2.
	last = "0.51.0"
)

// files are the names of the CRD files in Strimzi's repository.
var files = []string{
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
	w := writer{names: map[string]string{}, taken: map[string]bool{}}
	for _, name := range []string{"any", "boolean", "integer", "intOrString", "number", "object", "string"} {
		w.names[name], w.taken[name] = name, true
	}
	fmt.Fprintln(&w.out, "Strimzi", newest, last)
	for _, from := range []struct{ strimzi, version string }{{newest, "v1"}, {last, "v1beta2"}} {
		for _, f := range files {
			kind, root, err := read(clone, from.strimzi, f, from.version)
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

// read returns the schema of a resource in a version of the API, with spec as its only field.
func read(clone, strimzi, file, version string) (kind string, root schema, err error) {
	raw, err := exec.Command("git", "-C", clone, "show", strimzi+":install/cluster-operator/"+file).Output()
	if err != nil {
		return "", root, fmt.Errorf("reading %s of Strimzi %s in %s: %w", file, strimzi, clone, err)
	}
	var crd apiextensionsv1.CustomResourceDefinition
	if err := yaml.Unmarshal(raw, &crd); err != nil {
		return "", root, fmt.Errorf("%s of Strimzi %s: %w", file, strimzi, err)
	}
	for _, v := range crd.Spec.Versions {
		if v.Name == version {
			root = *v.Schema.OpenAPIV3Schema
			root.Properties = map[string]schema{"spec": root.Properties["spec"]}
			return crd.Spec.Names.Kind, root, nil
		}
	}
	return "", root, fmt.Errorf("%s of Strimzi %s has no version %s", file, strimzi, version)
}

// writer builds the table. It writes one named line for each distinct shape, which is a type with its constraints and fields.
// Fields that have the same shape refer to the same line.
type writer struct {
	out   bytes.Buffer
	names map[string]string // the name of each written line, by the text that follows the name
	taken map[string]bool
}

// shape returns the name of the line that describes the value of a field, and writes that line if it is new. For a list without
// constraints, it returns "[]" and the name of the items' line.
func (w *writer) shape(field string, s schema) (string, error) {
	text, err := w.describe(field, s)
	if err != nil {
		return "", fmt.Errorf("%s: %w", field, err)
	}
	if item, ok := strings.CutPrefix(text, "array of="); ok && !strings.Contains(item, " ") {
		return "[]" + item, nil
	}
	if known, ok := w.names[text]; ok {
		return known, nil
	}
	unique := field
	for n := 2; w.taken[unique]; n++ {
		unique = fmt.Sprintf("%s%d", field, n)
	}
	w.names[text], w.taken[unique] = unique, true
	fmt.Fprintln(&w.out, unique, text)
	return unique, nil
}

// describe returns the line for a schema, without the name at its start.
func (w *writer) describe(field string, s schema) (string, error) {
	if err := expressible(s); err != nil {
		return "", err
	}
	parts := append([]string{typeOf(s)}, limits(s)...)
	if inside := element(s); inside != nil {
		name, err := w.shape(field, *inside)
		if err != nil {
			return "", err
		}
		parts = append(parts, "of="+name)
	}
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		value, err := w.shape(name, s.Properties[name])
		if err != nil {
			return "", err
		}
		if slices.Contains(s.Required, name) {
			name += "!"
		}
		parts = append(parts, name+":"+value)
	}
	if slices.ContainsFunc(parts, func(p string) bool { return strings.Contains(p, " ") }) {
		return "", errors.New("the table cannot express a space")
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

// element returns the schema of the items of a list, or of the values of a map.
func element(s schema) *schema {
	switch {
	case s.Items != nil:
		return s.Items.Schema
	case s.AdditionalProperties != nil:
		return s.AdditionalProperties.Schema
	}
	return nil
}

// limits returns what a schema requires besides a type and fields.
func limits(s schema) []string {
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

// expressible returns an error if a schema requires something that the table would leave out.
func expressible(s schema) error {
	if inside := element(s); s.AdditionalProperties != nil && inside != nil && len(inside.Properties) > 0 {
		return errors.New("the table cannot express a map whose values have fields")
	}
	if len(s.Properties) > 0 && s.XPreserveUnknownFields != nil {
		return errors.New("the table cannot express an object with both known and other fields")
	}
	if !oneFieldEach(s.OneOf) {
		return errors.New("the table cannot express this oneOf")
	}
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

// oneFieldEach reports whether each alternative of a oneOf requires exactly one field, which is the only form that the table
// can express. It also accepts a oneOf whose only alternative requires no field, because that allows everything.
func oneFieldEach(choices []schema) bool {
	return !slices.ContainsFunc(choices, func(c schema) bool {
		return len(c.Required) > 1 || len(c.Required) == 0 && len(choices) > 1
	})
}
