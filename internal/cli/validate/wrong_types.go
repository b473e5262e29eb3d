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

// The rules for mistakes that the API server refuses before it calls a webhook.
const (
	ruleWrongType       = "manifest-wrong-type"
	ruleInvalidMetadata = "manifest-metadata"
)

// unmarshaler is the interface of the types that decode their own JSON, and so may accept several forms.
var unmarshaler = reflect.TypeFor[json.Unmarshaler]()

// apiPackagePath is the import path of the package with Sluice's API types.
var apiPackagePath = reflect.TypeFor[apiv1.Kafka]().PkgPath()

// findWrongTypes returns a finding for each value in content that does not match the type of its field in object. It ignores
// unknown fields, and also null, which the API server treats as unset.
func findWrongTypes(content map[string]any, object metav1.Object) []rule.Finding {
	var c typeChecker
	c.checkFields(nil, content, reflect.TypeOf(object).Elem())
	return c.found
}

// typeChecker compares parsed JSON with the Go types of the API, and collects a finding for each mismatch.
type typeChecker struct {
	found []rule.Finding
}

func (c *typeChecker) refuse(at *field.Path, v any, why string) {
	c.found = append(c.found, rule.Finding{
		Rule: ruleWrongType, Severity: rule.Refuse, Path: at, Value: fields.FormatValue(v), Message: why,
	})
}

// checkValue checks one value against the desired type.
func (c *typeChecker) checkValue(at *field.Path, v any, want reflect.Type) {
	for want.Kind() == reflect.Pointer {
		want = want.Elem()
	}
	// Sluice's own API types are checked by their Go structure, even if their UnmarshalJSON accepts more.
	if reflect.PointerTo(want).Implements(unmarshaler) && want.PkgPath() != apiPackagePath {
		c.checkCustomUnmarshaler(at, v, want)
		return
	}
	switch want.Kind() {
	case reflect.Struct:
		if m, ok := c.expectObject(at, v); ok {
			c.checkFields(at, m, want)
		}
	case reflect.Map:
		m, _ := c.expectObject(at, v)
		for _, k := range slices.Sorted(maps.Keys(m)) {
			if m[k] != nil {
				c.checkValue(at.Key(k), m[k], want.Elem())
			}
		}
	case reflect.Slice:
		c.checkList(at, v, want)
	default:
		c.checkScalar(at, v, want)
	}
}

// checkCustomUnmarshaler checks a value whose Go type has its own UnmarshalJSON method. Of the types that occur in the API, only
// metav1.Time can refuse a value, so all others are accepted.
func (c *typeChecker) checkCustomUnmarshaler(at *field.Path, v any, want reflect.Type) {
	if want != reflect.TypeFor[metav1.Time]() {
		return
	}
	s, ok := v.(string)
	if _, err := time.Parse(time.RFC3339, s); !ok || err != nil {
		c.refuse(at, v, "must be a time such as 2026-01-31T12:00:00Z: correct it, or remove it")
	}
}

func (c *typeChecker) expectObject(at *field.Path, v any) (map[string]any, bool) {
	m, ok := v.(map[string]any)
	if !ok {
		c.refuse(at, v, fields.WrongType("object", v))
	}
	return m, ok
}

// checkFields checks the values in m for which the struct type has a field. at is nil for the top-level object.
func (c *typeChecker) checkFields(at *field.Path, m map[string]any, structType reflect.Type) {
	for _, f := range fieldsOf(structType) {
		if v := m[f.name]; v != nil {
			c.checkValue(at.Child(f.name), v, f.goType)
		}
	}
}

// jsonField is the JSON name and the type of a struct field.
type jsonField struct {
	name   string
	goType reflect.Type
}

// fieldsCache caches the results of fieldsOf, because the reflection takes longer than the check itself.
var fieldsCache sync.Map

// fieldsOf returns the fields of a struct, including those of embedded structs.
func fieldsOf(structType reflect.Type) []jsonField {
	if known, ok := fieldsCache.Load(structType); ok {
		return known.([]jsonField)
	}
	var all []jsonField
	for f := range structType.Fields() {
		switch name, options, _ := strings.Cut(f.Tag.Get("json"), ","); {
		case name == "" && (f.Anonymous || strings.Contains(options, "inline")):
			all = append(all, fieldsOf(f.Type)...)
		case name != "-":
			all = append(all, jsonField{name, f.Type})
		}
	}
	fieldsCache.Store(structType, all)
	return all
}

func (c *typeChecker) checkList(at *field.Path, v any, want reflect.Type) {
	items, ok := v.([]any)
	if !ok {
		c.refuse(at, v, fields.WrongType("array", v))
		return
	}
	for i, item := range items {
		c.checkValue(at.Index(i), item, want.Elem())
	}
}

func (c *typeChecker) checkScalar(at *field.Path, v any, want reflect.Type) {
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
		c.checkInteger(at, v, want)
	default:
	}
}

func (c *typeChecker) checkInteger(at *field.Path, v any, want reflect.Type) {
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

// decodeErrorFinding returns the finding for an object that cannot be decoded although findWrongTypes found no mistake in it.
func decodeErrorFinding(err error) rule.Finding {
	f := rule.Finding{
		Rule: ruleWrongType, Severity: rule.Refuse, Path: field.NewPath("spec"), Value: "unreadable",
		Message: "a value does not fit its field: look up the types of the fields with kubectl explain",
	}
	if typeErr, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		if number, ok := strings.CutPrefix(typeErr.Value, "number "); ok {
			f.Value, f.Message = number, "the object has this number in a field for which it is too large: correct it"
		}
	}
	return f
}

// checkMetadata returns a finding for each part of an object's metadata that the API server would refuse, such as an invalid name,
// label or annotation.
func checkMetadata(object metav1.Object) []rule.Finding {
	_, isTopic := object.(*apiv1.KafkaTopic)
	namespace := object.GetNamespace()
	if namespace == "" {
		object.SetNamespace(metav1.NamespaceDefault)
		defer object.SetNamespace("")
	}
	if prefix := object.GetGenerateName(); prefix != "" && object.GetName() == "" {
		// The API server appends a random suffix to generateName before it validates the name, so imitate that.
		object.SetName(prefix + "x")
		defer object.SetName("")
	}
	var found []rule.Finding
	for _, e := range apivalidation.ValidateObjectMetaAccessor(object, true, apivalidation.NameIsDNSSubdomain, field.NewPath("metadata")) {
		f := rule.Finding{
			Rule: ruleInvalidMetadata, Severity: rule.Refuse, Path: field.NewPath(e.Field), Message: e.Detail,
		}
		if e.BadValue != nil && e.BadValue != "" {
			f.Value = fields.FormatValue(e.BadValue)
		}
		// For an owner of the wrong kind, Kubernetes' message contains a dump of a Go struct, so replace the message.
		if owner, ok := e.BadValue.(metav1.OwnerReference); ok {
			f.Message = fmt.Sprintf("an object of kind %s cannot be an owner: remove this reference", owner.Kind)
		}
		if isTopic && e.Field == "metadata.name" && f.Value != "" {
			f.Message = "must be at most 253 lowercase letters, digits, '-' and '.', and begin and end with a letter or digit: " +
				"change it and, to keep the name in Kafka, set spec.topicName: " + words.Quote(f.Value)
		}
		found = append(found, f)
	}
	return found
}
