package validate

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	apivalidation "k8s.io/apimachinery/pkg/api/validation"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/fields"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Rules for what the API server refuses before it asks a webhook.
const (
	ruleType     = "manifest-wrong-type"
	ruleMetadata = "manifest-metadata"
)

// unmarshaler is implemented by types that read more than one form.
var unmarshaler = reflect.TypeFor[json.Unmarshaler]()

var ownTypes = reflect.TypeFor[apiv1.Kafka]().PkgPath()

// wrongTypes compares what is written with the types that the installed schema
// has for the fields that Sluice knows. Unknown fields are left alone, and so is
// a null, which the API server takes as not given.
func wrongTypes(content map[string]any, object metav1.Object) []rule.Finding {
	var c typeCheck
	c.fields(nil, content, reflect.TypeOf(object).Elem())
	return c.found
}

type typeCheck struct {
	found []rule.Finding
}

func (c *typeCheck) refuse(at *field.Path, v any, why string) {
	c.found = append(c.found, rule.Finding{
		Rule: ruleType, Severity: rule.Refuse, Path: at, Value: fields.Written(v), Message: why,
	})
}

// value checks one value against the desired type.
func (c *typeCheck) value(at *field.Path, v any, want reflect.Type) {
	for want.Kind() == reflect.Pointer {
		want = want.Elem()
	}
	// The API's own types keep their form, whatever else they let through.
	if reflect.PointerTo(want).Implements(unmarshaler) && want.PkgPath() != ownTypes {
		c.special(at, v, want)
		return
	}
	switch want.Kind() {
	case reflect.Struct:
		if m, ok := c.object(at, v); ok {
			c.fields(at, m, want)
		}
	case reflect.Map:
		m, _ := c.object(at, v)
		for _, k := range slices.Sorted(maps.Keys(m)) {
			if m[k] != nil {
				c.value(at.Key(k), m[k], want.Elem())
			}
		}
	case reflect.Slice:
		c.list(at, v, want)
	default:
		c.scalar(at, v, want)
	}
}

// special checks values of types with their own JSON form, of which only times can be
// invalid.
func (c *typeCheck) special(at *field.Path, v any, want reflect.Type) {
	if want != reflect.TypeFor[metav1.Time]() {
		return
	}
	s, ok := v.(string)
	if _, err := time.Parse(time.RFC3339, s); !ok || err != nil {
		c.refuse(at, v, "must be a time such as 2026-01-31T12:00:00Z: correct it, or remove it")
	}
}

func (c *typeCheck) object(at *field.Path, v any) (map[string]any, bool) {
	m, ok := v.(map[string]any)
	if !ok {
		c.refuse(at, v, fields.WrongType("object", v))
	}
	return m, ok
}

// fields checks those that a struct names; at is nil for the object itself.
func (c *typeCheck) fields(at *field.Path, m map[string]any, of reflect.Type) {
	for _, f := range fieldsOf(of) {
		if v := m[f.name]; v != nil {
			c.value(at.Child(f.name), v, f.of)
		}
	}
}

// jsonField is a field of a struct by its name in JSON.
type jsonField struct {
	name string
	of   reflect.Type
}

// knownFields has the results of fieldsOf, which take longer to find than to check.
var knownFields sync.Map

// fieldsOf returns the fields of a struct and of those that it embeds.
func fieldsOf(of reflect.Type) []jsonField {
	if known, ok := knownFields.Load(of); ok {
		return known.([]jsonField)
	}
	var all []jsonField
	for f := range of.Fields() {
		switch name, options, _ := strings.Cut(f.Tag.Get("json"), ","); {
		case name == "" && (f.Anonymous || strings.Contains(options, "inline")):
			all = append(all, fieldsOf(f.Type)...)
		case name != "-":
			all = append(all, jsonField{name, f.Type})
		}
	}
	knownFields.Store(of, all)
	return all
}

func (c *typeCheck) list(at *field.Path, v any, want reflect.Type) {
	items, ok := v.([]any)
	if !ok {
		c.refuse(at, v, fields.WrongType("array", v))
		return
	}
	for i, item := range items {
		c.value(at.Index(i), item, want.Elem())
	}
}

func (c *typeCheck) scalar(at *field.Path, v any, want reflect.Type) {
	switch want.Kind() {
	case reflect.String:
		if _, ok := v.(string); !ok {
			c.refuse(at, v, fields.WrongType("string", v))
		}
	case reflect.Bool:
		if _, ok := v.(bool); !ok {
			c.refuse(at, v, fields.WrongType("boolean", v))
		}
	case reflect.Int, reflect.Int32, reflect.Int64:
		c.integer(at, v, want)
	default:
	}
}

func (c *typeCheck) integer(at *field.Path, v any, want reflect.Type) {
	low, high := int64(math.MinInt64), int64(math.MaxInt64)
	if want.Kind() == reflect.Int32 {
		low, high = math.MinInt32, math.MaxInt32
	}
	n, ok := v.(int64)
	switch {
	case ok && (n < low || n > high):
		c.refuse(at, v, fmt.Sprintf("must be a number from %d to %d", low, high))
	case !ok:
		c.refuse(at, v, fields.WrongType("integer", v))
	}
}

// unreadable is the last resort, where the types are right and the value is not.
func unreadable(err error) rule.Finding {
	f := rule.Finding{
		Rule: ruleType, Severity: rule.Refuse, Path: field.NewPath("spec"), Value: "unreadable",
		Message: "a value does not fit its field: compare the object with kubectl explain",
	}
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		if number, ok := strings.CutPrefix(wrong.Value, "number "); ok {
			f.Value, f.Message = number, "the object has this number in a field for which it is too large: correct it"
		}
	}
	return f
}

// badMetadata applies Kubernetes' own rules for names, labels, annotations and
// the like.
func badMetadata(object metav1.Object) []rule.Finding {
	_, topic := object.(*apiv1.KafkaTopic)
	namespace := object.GetNamespace()
	if namespace == "" {
		object.SetNamespace(metav1.NamespaceDefault)
		defer object.SetNamespace("")
	}
	if prefix := object.GetGenerateName(); prefix != "" && object.GetName() == "" {
		// The API server completes the name before it validates it.
		object.SetName(prefix + "x")
		defer object.SetName("")
	}
	var found []rule.Finding
	for _, e := range apivalidation.ValidateObjectMetaAccessor(object, true, apivalidation.NameIsDNSSubdomain, field.NewPath("metadata")) {
		f := rule.Finding{
			Rule: ruleMetadata, Severity: rule.Refuse, Path: field.NewPath(e.Field), Message: e.Detail,
		}
		if e.BadValue != nil && e.BadValue != "" {
			f.Value = fields.Written(e.BadValue)
		}
		// For an owner of the wrong kind, the detail prints a Go struct.
		if owner, ok := e.BadValue.(metav1.OwnerReference); ok {
			f.Message = fmt.Sprintf("an object of kind %s cannot be an owner: remove this reference", owner.Kind)
		}
		if topic && e.Field == "metadata.name" && f.Value != "" {
			f.Message = "must be at most 253 lowercase letters, digits, '-' and '.', and begin and end with a letter or digit: " +
				"change it and, to keep the name in Kafka, set spec.topicName: " + words.Quote(f.Value)
		}
		found = append(found, f)
	}
	return found
}
