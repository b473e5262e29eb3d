package untyped

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Value is a path in a resource, with the content at that path. A value of an unexpected type has no fields, items or text, and
// is left for the schema check to report.
type Value struct {
	Path *field.Path
	// element becomes the Element of a rule.Finding. It is like Path, but has the names of list items in place of their
	// indexes, so that it stays the same when a list is reordered.
	element string
	content any
}

// maxName limits the length of the name that identifies a list item, because every value inside the item repeats that name.
const maxName = 100

// Spec reads the JSON of a spec, which may be empty.
func Spec(raw []byte) Value {
	v := Value{Path: field.NewPath("spec")}
	if utiljson.Unmarshal(raw, &v.content) != nil {
		v.content = nil
	}
	return v
}

// Get returns a field, or a nested field as in "valueFrom.secretKeyRef". If the field is missing, the result still has its
// path, and Exists returns false.
func (v Value) Get(names string) Value {
	for name := range strings.SplitSeq(names, ".") {
		fields, _ := v.content.(map[string]any)
		v = Value{Path: v.Path.Child(name), element: v.element + "." + name, content: fields[name]}
	}
	return v
}

// Has reports whether a field of the value exists.
func (v Value) Has(name string) bool {
	fields, _ := v.content.(map[string]any)
	return fields[name] != nil
}

// Keys returns the keys of a map, sorted.
func (v Value) Keys() []string {
	fields, _ := v.content.(map[string]any)
	return slices.Sorted(maps.Keys(fields))
}

// Key returns an entry of a map.
func (v Value) Key(key string) Value {
	fields, _ := v.content.(map[string]any)
	return Value{Path: v.Path.Key(key), element: v.element + "[" + key + "]", content: fields[key]}
}

// Items returns the items of a list. name is the field, in the syntax of Get, whose text identifies an item; it may be empty.
func (v Value) Items(name string) []Value {
	list, _ := v.content.([]any)
	items := make([]Value, len(list))
	for i, content := range list {
		items[i] = Value{Path: v.Path.Index(i), element: v.element, content: content}
		if name != "" {
			items[i].element += "[" + words.CutEnd(items[i].Get(name).Text(), maxName) + "]"
		}
	}
	return items
}

// Exists reports whether the value is present and not null.
func (v Value) Exists() bool { return v.content != nil }

// IsEmpty reports whether the value is missing, an empty string or an empty list.
func (v Value) IsEmpty() bool {
	list, isList := v.content.([]any)
	return v.content == nil || v.content == "" || isList && len(list) == 0
}

// IsTrue reports whether the value is the boolean true.
func (v Value) IsTrue() bool { return v.content == true }

// IsScalar reports whether the value is a string, a number or a boolean.
func (v Value) IsScalar() bool {
	switch v.content.(type) {
	case string, int64, float64, bool:
		return true
	}
	return false
}

// Text returns a string, a number or a boolean as text. It is empty for other values.
func (v Value) Text() string {
	if s, ok := v.content.(string); ok || !v.IsScalar() {
		return s
	}
	return fmt.Sprint(v.content)
}

// Number returns an integer or a floating-point value as a float64. ok is false for other values.
func (v Value) Number() (n float64, ok bool) {
	if whole, ok := v.content.(int64); ok {
		return float64(whole), true
	}
	n, ok = v.content.(float64)
	return n, ok
}

// JSON returns the value encoded again; nil if it does not exist.
func (v Value) JSON() *apiextensionsv1.JSON {
	if !v.Exists() {
		return nil
	}
	raw, _ := json.Marshal(v.content) // cannot fail, because the content was decoded from JSON
	return &apiextensionsv1.JSON{Raw: raw}
}

// Refuse returns a refusal of the value, or of its absence.
func (v Value) Refuse(message string) rule.Finding {
	f := v.Warn(message)
	f.Severity = rule.Refuse
	return f
}

// Warn returns a warning about the value, or about its absence.
func (v Value) Warn(message string) rule.Finding {
	f := rule.Finding{Path: v.Path, Element: v.element, Message: message}
	switch {
	case v.IsScalar():
		f.Value = cmp.Or(v.Text(), `""`)
	case v.Exists():
		f.Value = string(v.JSON().Raw)
	}
	return f
}
