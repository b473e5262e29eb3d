// Package fields compares objects with Strimzi's CRDs. It finds unknown fields, such as misspelled ones, and values that the
// API server would refuse with those CRDs. Sluice ships its own, more permissive CRDs for the same kinds. With Sluice's CRDs,
// the API server accepts both kinds of fault, so only these checks report them.
package fields

import (
	"embed"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// Versions of the API.
const (
	v1      = "v1"
	v1beta2 = "v1beta2"
)

// schemaVersion returns the API version whose schema applies to an object. All versions before v1 use the schema of v1beta2.
func schemaVersion(version string) string {
	if version == v1 {
		return v1
	}
	return v1beta2
}

// Schema is the part of the API server's OpenAPI schema that describes one value. The zero value means that the schema is unknown.
type Schema struct {
	Properties map[string]Schema `json:"properties"`
	Items      *Schema           `json:"items"`
	// Open reports that the API server keeps unknown fields in this value. For spec, it is true in Sluice's CRDs, and false in
	// Strimzi's.
	Open bool `json:"x-kubernetes-preserve-unknown-fields"`

	Type     string   `json:"type"`
	Required []string `json:"required"`
	Enum     []any    `json:"enum"`
	Pattern  string   `json:"pattern"`
	Minimum  *float64 `json:"minimum"`
	Maximum  *float64 `json:"maximum"`
}

// IsFromSluiceCRD reports whether s, the schema of a whole resource, comes from Sluice's CRD instead of Strimzi's.
func (s Schema) IsFromSluiceCRD() bool { return s.Properties["spec"].Open }

// field returns the schema of a field of an object. For a list, it returns the schema of that field in the list's items.
func (s Schema) field(name string) (Schema, bool) {
	for s.Items != nil {
		s = *s.Items
	}
	f, ok := s.Properties[name]
	return f, ok
}

// location is a nested object in a resource, such as spec.kafka. knownFields are the fields that the object can have, and
// fieldsSetByUser are the fields that the user has set.
type location struct {
	parent          *location
	name            string
	objectPath      *field.Path
	knownFields     fieldSet
	fieldsSetByUser map[string]any
}

// String returns the path without the indexes of lists.
func (p *location) String() string {
	if p.parent == nil {
		return ""
	}
	return strings.TrimPrefix(p.parent.String()+"."+p.name, ".")
}

// unknownField is a field that an object has, but that Strimzi's CRD does not define in this API version. The embedded location
// is the object that contains the field.
type unknownField struct {
	*location
	name    string
	path    *field.Path
	version string
}

func (u unknownField) String() string { return u.location.String() + "." + u.name }

// rules has the rule for unknown fields. Its refusals hold even in the webhook's warn-only mode, because a typo can destroy
// data: the operator does not read the misspelled field, and so treats the real field as removed. For example, if an update
// renames a KafkaTopic's config to confg, the operator sees no config, and resets all of the topic's configs.
var rules = []rule.Rule[[]unknownField]{{
	Name:                   "field-unknown",
	Summary:                "The field does not exist. If no known field has a similar name, the rule only warns, because the field may exist in a newer version of Strimzi.",
	ChecksPartialManifests: rule.IncludingPatches,
	AlwaysEnforcedBecause:  "a misspelled field counts as removed, and a topic without its `config` loses its retention settings",
	Check: func(all []unknownField) []rule.Finding {
		found := make([]rule.Finding, 0, len(all))
		for _, u := range all {
			severity, why := u.explain()
			// The field must not be there, whatever its value is. The severity alone decides whether the request is refused.
			found = append(found, rule.Finding{
				Severity: severity, ShowAsForbiddenField: true, Path: u.path, Message: why,
			})
		}
		return found
	},
}}

//go:embed examples
var examples embed.FS

// Rules describes the rules of this package.
func Rules() []rule.Description {
	return append(rule.Describe(rules, examples, Kinds()...), rule.Describe(violationRules, examples, Kinds()...)...)
}

// Kinds returns the kinds whose fields are known.
func Kinds() []string {
	var kinds []string
	for _, s := range specTypes {
		kinds = append(kinds, s.kind)
	}
	return kinds
}

// maxFindings is the number of findings after which the search stops. It limits the work for an object with very many mistakes.
const maxFindings = 200

// FindUnknown returns a finding for each unknown field that the object's old version did not already have; old is nil on creation.
//
// served is the schema of the CRD that is installed in the Kubernetes cluster, or the zero value. If the installed CRD defines
// a field that Sluice does not know, the field is accepted, because it comes from a newer version of Strimzi.
func FindUnknown(object, old *unstructured.Unstructured, served Schema) []rule.Finding {
	if object.GetDeletionTimestamp() != nil {
		return nil
	}
	found := findUnknownFields(object, served)
	if old != nil && len(found) > 0 {
		found = onlyNewFindings(found, findUnknownFields(old, served))
	}
	return rule.Run(rules, found)
}

// onlyNewFindings returns the findings that the old object did not have. Equal findings are counted: if the old object has a
// finding once and found has it twice, one of the two is new.
func onlyNewFindings[T fmt.Stringer](found, oldFindings []T) []T {
	if len(oldFindings) == maxFindings {
		return nil // the search of the old object stopped early, so the findings that it missed would look new
	}
	oldCounts := map[string]int{}
	for _, f := range oldFindings {
		oldCounts[f.String()]++
	}
	return slices.DeleteFunc(found, func(f T) bool {
		oldCounts[f.String()]--
		return oldCounts[f.String()] >= 0
	})
}

func findUnknownFields(o *unstructured.Unstructured, served Schema) []unknownField {
	f := unknownFieldFinder{version: schemaVersion(o.GroupVersionKind().Version)}
	if served.IsFromSluiceCRD() {
		f.sharedTypeFields = loadCRDTable().sharedTypeFields[o.GetKind()]
	}
	f.searchValue(nil, o.Object, &location{knownFields: loadCRDTable().fieldsByKind[o.GetKind()]}, served)
	return f.found
}

type unknownFieldFinder struct {
	version string
	// sharedTypeFields has the paths of fields that this kind does not really have. Sluice's CRD lists them only because it is
	// generated from Go types that several kinds share. They count as unknown.
	sharedTypeFields map[string]bool
	found            []unknownField
}

// searchValue looks for unknown fields in a value, or in each item if the value is a list. Nested lists are skipped, because no
// CRD has any.
func (f *unknownFieldFinder) searchValue(path *field.Path, value any, owner *location, served Schema) {
	if list, ok := value.([]any); ok {
		for i, item := range list {
			if _, ok := item.([]any); !ok {
				f.searchValue(path.Index(i), item, owner, served)
			}
		}
		return
	}
	given, _ := value.(map[string]any)
	here := &location{parent: owner.parent, name: owner.name, objectPath: path, knownFields: owner.knownFields, fieldsSetByUser: given}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		prop, ok := owner.knownFields[name]
		servedField, isInstalled := served.field(name)
		switch {
		case len(f.found) == maxFindings:
			return
		case ok && prop.existsIn(f.version):
			if prop.nestedFields != nil {
				f.searchValue(path.Child(name), given[name], &location{parent: here, name: name, knownFields: prop.nestedFields}, servedField)
			}
		case !isInstalled || f.sharedTypeFields[here.String()+"."+name]:
			f.found = append(f.found, unknownField{location: here, name: name, path: Child(path, name), version: f.version})
		}
	}
}

// Child returns the path of a field. A name that looks like a config key, such as retention.ms, is put in brackets.
func Child(path *field.Path, name string) *field.Path {
	if strings.ContainsAny(name, "./[]") {
		return path.Key(name)
	}
	return path.Child(name)
}
