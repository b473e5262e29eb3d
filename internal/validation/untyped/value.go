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

// Value is a node in the decoded JSON of a resource, together with its path. The methods are safe on missing values and on
// values of the wrong type: for example, ItemsIdentifiedBy of a string returns no items. The check against the CRD's schema reports such
// values.
type Value struct {
	Path *field.Path
	// element is like Path, but identifies list items by name instead of by index, as in .plugins[debezium].name. An update is
	// refused only for findings that the old object did not have, and findings are matched by this text (Finding.DedupKey). With
	// indexes, reordering a list would make an existing finding look new.
	element string
	content any
}

// maxItemNameLength limits the length of a list item's name in Value.element, because every value inside the item repeats that
// name.
const maxItemNameLength = 100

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
func (v Value) Get(dottedPath string) Value {
	for name := range strings.SplitSeq(dottedPath, ".") {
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

// ItemsIdentifiedBy returns all items of a list. nameField is the field that identifies an item in findings, such as "name" or
// "source.alias". It may be empty.
func (v Value) ItemsIdentifiedBy(nameField string) []Value {
	list, _ := v.content.([]any)
	items := make([]Value, len(list))
	for i, content := range list {
		items[i] = Value{Path: v.Path.Index(i), element: v.element, content: content}
		if nameField != "" {
			items[i].element += "[" + words.CutEnd(items[i].Get(nameField).Text(), maxItemNameLength) + "]"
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

// Refuse returns a finding that refuses the resource because of this value, or because the value is missing.
func (v Value) Refuse(message string) rule.Finding {
	f := v.Warn(message)
	f.Severity = rule.Refuse
	return f
}

// Warn is like Refuse, but the finding is only a warning.
func (v Value) Warn(message string) rule.Finding {
	f := rule.Finding{Path: v.Path, DedupKey: v.element, Message: message}
	switch {
	case v.IsScalar():
		f.Value = cmp.Or(v.Text(), `""`)
	case v.Exists():
		f.Value = string(v.JSON().Raw)
	}
	return f
}
