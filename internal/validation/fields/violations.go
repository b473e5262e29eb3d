package fields

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Names of the rules about what Strimzi's CRDs require.
const (
	ruleRequired    = "field-required"
	ruleType        = "field-type"
	ruleValue       = "field-value"
	ruleCombination = "field-combination"
)

const forSluice = " If the resource uses Sluice's CRDs, as in a cluster that Sluice runs, this is only a warning"

var violationRules = []rule.Rule[[]violation]{
	violationRule(ruleRequired, rule.ReadsValue, "Strimzi's CRD requires the field."+forSluice+
		", except for a node pool's `storage` and the `type` of its volumes."),
	violationRule(ruleType, rule.ReadsValue, "Strimzi's CRD requires a value of another type."+forSluice+"."),
	violationRule(ruleValue, rule.ReadsValue, "Strimzi's CRD does not allow the value: it is not one of the allowed values, has the wrong format, or is out of range."+
		forSluice+"."),
	violationRule(ruleCombination, rule.ReadsObject, "Strimzi's CRD does not allow these fields together."+forSluice+"."),
}

func violationRule(name string, reads rule.Reads, summary string) rule.Rule[[]violation] {
	return rule.Rule[[]violation]{Name: name, Summary: summary, Reads: reads, Check: func(all []violation) []rule.Finding {
		var found []rule.Finding
		for _, v := range all {
			if v.Rule == name {
				found = append(found, v.Finding)
			}
		}
		return found
	}}
}

// violation is something that the API server would refuse with Strimzi's CRDs.
type violation struct {
	rule.Finding
	// place is the field's path without list indexes, so that reordering a list does not make an existing fault look new.
	place string
}

func (v violation) String() string { return v.Rule + " " + v.place + " " + v.Value }

// Violations returns a finding for everything in an object that the API server would refuse with Strimzi's CRDs, unless the old
// version already had the same fault; old is nil on creation. A finding has an empty value only if it is about a missing field.
// ofSluice says that the object is meant for Sluice's more permissive CRDs. The values that only Sluice supports are then
// valid, and a violation is only a warning unless Sluice cannot work with it. served is the schema of the CRD that is installed
// in the Kubernetes cluster, or the zero value if that is unknown. A known schema overrides ofSluice, and if it comes from
// another version of Strimzi, everything that it allows is valid.
func Violations(object, old *unstructured.Unstructured, served Schema, ofSluice bool) []rule.Finding {
	if object.GetDeletionTimestamp() != nil {
		return nil
	}
	if served.Properties != nil {
		ofSluice = served.OfSluice()
	}
	if ofSluice {
		served = Schema{} // Sluice's CRDs require almost nothing
	}
	found := violations(object, served, ofSluice)
	if old != nil && len(found) > 0 {
		found = added(found, violations(old, served, ofSluice))
	}
	return rule.Run(violationRules, found)
}

func violations(o *unstructured.Unstructured, served Schema, ofSluice bool) []violation {
	c := checker{version: schemaVersion(o.GroupVersionKind().Version), ofSluice: ofSluice}
	if root := load().shapes[resource{o.GetKind(), c.version}]; root != nil {
		c.value(position{shape: root, served: served}, o.Object)
	}
	return c.found
}

// position is the path of a value, with the two descriptions that the value is compared with: its shape in Sluice's built-in
// table of Strimzi's CRDs, and its schema in the installed CRD (served).
type position struct {
	*shape
	path   *field.Path
	place  string
	served Schema
}

func (p position) child(name string) position {
	return position{
		shape: p.fields[name].shape, path: p.path.Child(name), place: strings.TrimPrefix(p.place+"."+name, "."), served: p.served.Properties[name],
	}
}

// isServed reports whether the API server has a schema for the value. That schema takes precedence over the built-in table.
func (p position) isServed() bool { return p.served.Type != "" }

type checker struct {
	version  string
	ofSluice bool
	found    []violation
}

// add records a violation of the rule with the given name. value is empty if the violation is a missing field.
func (c *checker) add(name string, at position, value, message string) {
	f := rule.Finding{Rule: name, Severity: rule.Refuse, Path: at.path, Value: value, Message: message}
	switch {
	case len(c.found) == maxFound, c.ofSluice && isOwnValue(at.place, f):
		return
	case !c.ofSluice || doesNotWork(at.place, f):
	case value == "":
		f.Severity, f.Message = rule.Warn, "Strimzi would refuse the resource without it: "+message
	default:
		f.Severity, f.Message = rule.Warn, "Strimzi would refuse "+words.Quote(value)+": "+message
	}
	c.found = append(c.found, violation{Finding: f, place: at.place})
}

func (c *checker) value(at position, value any) {
	if at.is == typeAny || len(c.found) == maxFound {
		return
	}
	if !at.hasType(value) {
		if other := (shape{is: at.served.Type}); !at.isServed() || !other.hasType(value) {
			c.add(ruleType, at, Written(value), WrongType(at.is, value))
		}
		return
	}
	switch v := value.(type) {
	case map[string]any:
		c.object(at, v)
	case []any:
		c.list(at, v)
	case string:
		c.text(at, v)
	case int64, float64:
		c.number(at, value)
	}
}

// object checks the fields of an object. It skips null and unknown fields, because the API server drops both before it validates.
func (c *checker) object(at position, given map[string]any) {
	if at.fields == nil && at.of == nil {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		switch {
		case given[name] == nil:
		case at.of != nil:
			c.value(position{shape: at.of, path: at.path.Key(name), place: at.place}, given[name])
		case at.fields[name].shape != nil:
			c.value(at.child(name), given[name])
		}
	}
	c.together(at, given)
}

// together checks the constraints on an object as a whole: required fields, oneOf and CEL rules.
func (c *checker) together(at position, given map[string]any) {
	for _, name := range at.required {
		if given[name] == nil && (!at.isServed() || slices.Contains(at.served.Required, name)) {
			c.missing(at, given, name, "")
		}
	}
	c.oneOf(at, given)
	for _, b := range at.brokenRules(given) {
		if given[b.field] == nil {
			c.missing(at, given, b.field, b.message)
		} else {
			c.add(ruleCombination, at.child(b.field), Written(given[b.field]), b.message)
		}
	}
}

// missing records that a required field is missing, unless the field is only misspelled, which the rule field-unknown reports.
func (c *checker) missing(in position, given map[string]any, name, because string) {
	if !in.isMisspelt(given, name) {
		at := in.child(name)
		c.add(ruleRequired, at, "", "add this field"+cmp.Or(because, at.hint()))
	}
}

func (s *shape) isMisspelt(given map[string]any, names ...string) bool {
	for written := range given {
		if s.fields[written].shape != nil || len(written) > maxCompared {
			continue
		}
		absent := slices.DeleteFunc(slices.Clone(names), func(name string) bool { _, ok := given[name]; return ok })
		if len(words.Similar(written, absent)) > 0 {
			return true
		}
	}
	return false
}

func (c *checker) oneOf(at position, given map[string]any) {
	set := slices.DeleteFunc(slices.Clone(at.oneOf), func(name string) bool { return given[name] == nil })
	switch {
	case len(set) > 1:
		c.add(ruleCombination, at, strings.Join(set, " and "), "only one of these fields may be set: remove the other")
	case len(set) == 1, at.oneOf == nil, at.isMisspelt(given, at.oneOf...), at.hasNewerField(given):
	case c.ofSluice && isKubernetesSource(at.place, given):
	default:
		c.add(ruleRequired, at, "", "add the field "+words.OneOf(at.oneOf))
	}
}

// hasNewerField reports whether an object has a field that the installed CRD defines and the built-in table lacks.
func (p position) hasNewerField(given map[string]any) bool {
	for name := range p.served.Properties {
		if given[name] != nil && p.fields[name].shape == nil {
			return true
		}
	}
	return false
}

func (c *checker) list(at position, items []any) {
	if len(items) < at.minItems {
		c.add(ruleValue, at, Written(items), "must have at least "+words.Count(at.minItems, "item"))
	}
	var served Schema
	if at.served.Items != nil {
		served = *at.served.Items
	}
	for i, item := range items {
		c.value(position{shape: at.of, path: at.path.Index(i), place: at.place, served: served}, item)
	}
}

func (c *checker) text(at position, text string) {
	if at.pattern != nil && !at.pattern.MatchString(text) && (!at.isServed() || at.served.Pattern == at.pattern.String()) {
		c.add(ruleValue, at, Written(text), at.wrongForm())
	}
	allowed, by := at.enum, "Strimzi "+load().strimzi[c.version]
	if at.isServed() && allowed != nil {
		allowed, by = nil, "the cluster's CRD"
		for _, v := range at.served.Enum {
			allowed = append(allowed, fmt.Sprint(v))
		}
	}
	if allowed != nil && !slices.Contains(allowed, text) {
		c.add(ruleValue, at, Written(text), notListed(text, allowed, by))
	}
}

func (c *checker) number(at position, value any) {
	n, _ := asFloat(value)
	bounds := at.shape
	if at.isServed() && !bounds.inRange(n) {
		bounds = &shape{minimum: at.served.Minimum, maximum: at.served.Maximum}
	}
	if !bounds.inRange(n) {
		c.add(ruleValue, at, Written(value), bounds.outOfRange())
	}
}

// Written returns a value as a finding shows it. It is never empty.
func Written(value any) string {
	if text, ok := value.(string); ok && text != "" {
		return text
	}
	asJSON, _ := json.Marshal(value) // cannot fail, because the value was decoded from JSON
	return string(asJSON)
}
