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
	ruleRequired     = "field-required"
	ruleType         = "field-type"
	ruleInvalidValue = "field-value"
	ruleCombination  = "field-combination"
)

const onlyWarnsWithSluiceCRDs = " If the resource uses Sluice's CRDs, as in a cluster that Sluice runs, this is only a warning"

var violationRules = []rule.Rule[[]violation]{
	violationRule(ruleRequired, rule.IncludingPatches, "Strimzi's CRD requires the field."+onlyWarnsWithSluiceCRDs+
		", except for a node pool's `storage` and the `type` of its volumes."),
	violationRule(ruleType, rule.IncludingPatches, "Strimzi's CRD requires a value of another type."+onlyWarnsWithSluiceCRDs+"."),
	violationRule(ruleInvalidValue, rule.IncludingPatches, "Strimzi's CRD does not allow the value: it is not one of the allowed values, has the wrong format, or is out of range."+
		onlyWarnsWithSluiceCRDs+"."),
	violationRule(ruleCombination, rule.NoPartialManifests, "Strimzi's CRD does not allow these fields together."+onlyWarnsWithSluiceCRDs+"."),
}

// violationRule returns a rule that reports the violations with the given rule name. partialManifestsToCheck says to which
// incomplete manifests `sluice validate` also applies the rule: patches, which omit fields, or templates, which have
// placeholders.
func violationRule(name string, partialManifestsToCheck rule.PartialManifests, summary string) rule.Rule[[]violation] {
	return rule.Rule[[]violation]{Name: name, Summary: summary, ChecksPartialManifests: partialManifestsToCheck, Check: func(all []violation) []rule.Finding {
		var found []rule.Finding
		for _, v := range all {
			if v.Rule == name {
				found = append(found, v.Finding)
			}
		}
		return found
	}}
}

// violation is a finding about something that the API server would refuse with Strimzi's CRDs.
type violation struct {
	rule.Finding
	// pathWithoutIndexes is the field's path without list indexes, so that reordering a list does not make an existing
	// violation look new.
	pathWithoutIndexes string
}

func (v violation) String() string { return v.Rule + " " + v.pathWithoutIndexes + " " + v.Value }

// FindInvalidValues returns a finding for everything in an object that the API server would refuse with Strimzi's CRDs, unless the old
// version already had the same violation; old is nil on creation. A finding has an empty value only if it is about a missing field.
//
// usesSluiceCRDs says that the object is meant for Sluice's more permissive CRDs. The values that only Sluice supports are then
// valid, and a violation is only a warning unless Sluice cannot work with it.
//
// served is the schema of the CRD that is installed in the Kubernetes cluster, or the zero value if that is unknown. If served
// is known, it decides whose CRDs apply, and usesSluiceCRDs is ignored. The installed CRD may come from another version of
// Strimzi, so everything that it allows is valid.
func FindInvalidValues(object, old *unstructured.Unstructured, served Schema, usesSluiceCRDs bool) []rule.Finding {
	if object.GetDeletionTimestamp() != nil {
		return nil
	}
	if served.Properties != nil {
		usesSluiceCRDs = served.IsFromSluiceCRD()
	}
	if usesSluiceCRDs {
		served = Schema{} // Sluice's CRDs require almost nothing
	}
	found := runChecker(object, served, usesSluiceCRDs).found
	if old != nil && len(found) > 0 {
		found = onlyNewFindings(found, runChecker(old, served, usesSluiceCRDs).found)
	}
	return rule.Run(violationRules, found)
}

// FindNewer returns the paths of an object's fields and enum values that Sluice does not know, but that the installed CRD of
// Strimzi lists. A CRD that merely leaves a value open has not checked it. The parent of a new field is listed as "PATH.*".
func FindNewer(object *unstructured.Unstructured, served Schema) map[string]bool {
	if object == nil || served.IsFromSluiceCRD() {
		return nil
	}
	return runChecker(object, served, false).newer
}

func runChecker(o *unstructured.Unstructured, served Schema, usesSluiceCRDs bool) checker {
	c := checker{version: schemaVersion(o.GroupVersionKind().Version), usesSluiceCRDs: usesSluiceCRDs, newer: map[string]bool{}}
	if root := loadCRDTable().shapes[kindVersion{o.GetKind(), c.version}]; root != nil {
		c.checkValue(position{shape: root, served: served}, o.Object)
	}
	return c
}

// position is the path of a value, with the two schemas that the value is compared with. shape comes from Sluice's built-in
// table of Strimzi's CRDs, and served comes from the CRD that is installed in the Kubernetes cluster.
type position struct {
	*shape
	path               *field.Path
	pathWithoutIndexes string
	served             Schema
}

func (p position) child(name string) position {
	return position{
		shape: p.fields[name].shape, path: p.path.Child(name), pathWithoutIndexes: strings.TrimPrefix(p.pathWithoutIndexes+"."+name, "."), served: p.served.Properties[name],
	}
}

// hasServedSchema reports whether the API server has a schema for the value. That schema takes precedence over the built-in table.
func (p position) hasServedSchema() bool { return p.served.Type != "" }

// checker walks an object and collects its violations.
type checker struct {
	version        string
	usesSluiceCRDs bool
	found          []violation
	newer          map[string]bool // see FindNewer
}

// add records a violation of the rule with the given name. value is empty if the violation is a missing field.
func (c *checker) add(ruleName string, at position, value, message string) {
	f := rule.Finding{Rule: ruleName, Severity: rule.Refuse, Path: at.path, Value: value, Message: message}
	switch {
	case len(c.found) == maxFindings, c.usesSluiceCRDs && isSluiceOnlyValue(at.pathWithoutIndexes, f):
		return
	case !c.usesSluiceCRDs || breaksSluiceCluster(at.pathWithoutIndexes, f):
	case value == "":
		f.Severity, f.Message = rule.Warn, "Strimzi would refuse the resource without it: "+message
	default:
		f.Severity, f.Message = rule.Warn, "Strimzi would refuse "+words.Quote(value)+": "+message
	}
	c.found = append(c.found, violation{Finding: f, pathWithoutIndexes: at.pathWithoutIndexes})
}

func (c *checker) checkValue(at position, value any) {
	if at.typeName == typeAny || len(c.found) == maxFindings {
		return
	}
	if !at.hasType(value) {
		if servedShape := (shape{typeName: at.served.Type}); !at.hasServedSchema() || !servedShape.hasType(value) {
			c.add(ruleType, at, FormatValue(value), WrongType(at.typeName, value))
		}
		return
	}
	switch v := value.(type) {
	case map[string]any:
		c.checkObject(at, v)
	case []any:
		c.checkList(at, v)
	case string:
		c.checkString(at, v)
	case int64, float64:
		c.checkNumber(at, value)
	}
}

// checkObject checks the fields of an object. It skips null and unknown fields, because the API server drops both before it
// validates.
func (c *checker) checkObject(at position, given map[string]any) {
	if at.fields == nil && at.element == nil {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		switch _, isInstalled := at.served.Properties[name]; {
		case given[name] == nil:
		case at.element != nil:
			c.checkValue(position{shape: at.element, path: at.path.Key(name), pathWithoutIndexes: at.pathWithoutIndexes}, given[name])
		case at.fields[name].shape != nil:
			c.checkValue(at.child(name), given[name])
		case isInstalled:
			c.newer[at.path.Child(name).String()], c.newer[at.path.String()+".*"] = true, true
		}
	}
	c.checkWholeObject(at, given)
}

// checkWholeObject checks the constraints on an object as a whole: required fields, oneOf and CEL rules.
func (c *checker) checkWholeObject(at position, given map[string]any) {
	for _, name := range at.required {
		if given[name] == nil && (!at.hasServedSchema() || slices.Contains(at.served.Required, name)) {
			c.addMissingField(at, given, name, "")
		}
	}
	c.checkOneOf(at, given)
	for _, b := range at.celViolations(given) {
		if given[b.field] == nil {
			c.addMissingField(at, given, b.field, b.message)
		} else {
			c.add(ruleCombination, at.child(b.field), FormatValue(given[b.field]), b.message)
		}
	}
}

// addMissingField records that a required field is missing, unless the field is only misspelled, which the rule field-unknown
// reports.
func (c *checker) addMissingField(parent position, given map[string]any, name, messageEnd string) {
	if !parent.hasMisspellingOf(given, name) {
		at := parent.child(name)
		c.add(ruleRequired, at, "", "add this field"+cmp.Or(messageEnd, at.describeExpectedValue()))
	}
}

// hasMisspellingOf reports whether the object has an unknown field that looks like a typo of one of names. Names that the
// object already has are not considered.
func (s *shape) hasMisspellingOf(given map[string]any, names ...string) bool {
	for written := range given {
		if s.fields[written].shape != nil || len(written) > maxComparedNameLength {
			continue
		}
		absent := slices.DeleteFunc(slices.Clone(names), func(name string) bool { _, ok := given[name]; return ok })
		if len(words.QuotedWithinOneTypo(written, absent)) > 0 {
			return true
		}
	}
	return false
}

func (c *checker) checkOneOf(at position, given map[string]any) {
	setFields := slices.DeleteFunc(slices.Clone(at.oneOf), func(name string) bool { return given[name] == nil })
	switch {
	case len(setFields) > 1:
		c.add(ruleCombination, at, strings.Join(setFields, " and "), "only one of these fields may be set: remove the other")
	case len(setFields) == 1, at.oneOf == nil, at.hasMisspellingOf(given, at.oneOf...), c.newer[at.path.String()+".*"]:
	case c.usesSluiceCRDs && hasEnvSourceThatStrimziLacks(at.pathWithoutIndexes, given):
	default:
		c.add(ruleRequired, at, "", "add the field "+words.OneOf(at.oneOf))
	}
}

func (c *checker) checkList(at position, items []any) {
	if len(items) < at.minItems {
		c.add(ruleInvalidValue, at, FormatValue(items), "must have at least "+words.Count(at.minItems, "item"))
	}
	served := *cmp.Or(at.served.Items, &Schema{})
	for i, item := range items {
		c.checkValue(position{shape: at.element, path: at.path.Index(i), pathWithoutIndexes: at.pathWithoutIndexes, served: served}, item)
	}
}

func (c *checker) checkString(at position, text string) {
	if at.pattern != nil && !at.pattern.MatchString(text) && (!at.hasServedSchema() || at.served.Pattern == at.pattern.String()) {
		c.add(ruleInvalidValue, at, FormatValue(text), at.describePatternMismatch())
	}
	allowed, source := at.enum, "Strimzi "+loadCRDTable().strimziReleases[c.version]
	if at.hasServedSchema() && allowed != nil {
		c.newer[at.path.String()] = !slices.Contains(allowed, text) && slices.Contains(at.served.Enum, any(text))
		allowed, source = nil, "the cluster's CRD"
		for _, v := range at.served.Enum {
			allowed = append(allowed, fmt.Sprint(v))
		}
	}
	if allowed != nil && !slices.Contains(allowed, text) {
		c.add(ruleInvalidValue, at, FormatValue(text), describeEnumMismatch(text, allowed, source))
	}
}

func (c *checker) checkNumber(at position, value any) {
	n, _ := asFloat(value)
	bounds := at.shape
	if at.hasServedSchema() && !bounds.inRange(n) {
		bounds = &shape{minimum: at.served.Minimum, maximum: at.served.Maximum}
	}
	if !bounds.inRange(n) {
		c.add(ruleInvalidValue, at, FormatValue(value), bounds.describeAllowedRange())
	}
}

// FormatValue returns a value as a finding shows it. It is never empty.
func FormatValue(value any) string {
	if text, ok := value.(string); ok && text != "" {
		return text
	}
	asJSON, _ := json.Marshal(value) // cannot fail, because the value was decoded from JSON
	return string(asJSON)
}
