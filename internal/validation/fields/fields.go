// Package fields compares objects with Strimzi's CRDs. It finds unknown fields, such as misspelled ones, and values that the
// API server would refuse with those CRDs. Sluice ships its own, more permissive CRDs for the same kinds, with which the API
// server itself refuses neither of these faults.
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

// OfSluice reports whether the schema of a kind is that of Sluice's CRD.
func (s Schema) OfSluice() bool { return s.Properties["spec"].Open }

func (s Schema) field(name string) (Schema, bool) {
	for s.Items != nil {
		s = *s.Items
	}
	f, ok := s.Properties[name]
	return f, ok
}

// place is the position of a nested object in a resource, with the fields that it can have (known) and that it has (given).
type place struct {
	parent *place
	name   string
	at     *field.Path
	known  object
	given  map[string]any
}

// String returns the path without the indexes of lists.
func (p *place) String() string {
	if p.parent == nil {
		return ""
	}
	return strings.TrimPrefix(p.parent.String()+"."+p.name, ".")
}

// unknown is a field that an object has, but that Strimzi's CRD does not define in this API version. place is the nested object
// that contains the field.
type unknown struct {
	*place
	name    string
	path    *field.Path
	version string
}

func (u unknown) String() string { return u.place.String() + "." + u.name }

var rules = []rule.Rule[[]unknown]{{
	Name:           "field-unknown",
	Summary:        "The field does not exist. If no known field has a similar name, the rule only warns, because the field may exist in a newer version of Strimzi.",
	Reads:          rule.ReadsValue,
	AlwaysEnforced: "a misspelled field counts as removed, and a topic without its `config` loses its retention settings",
	Check: func(all []unknown) []rule.Finding {
		found := make([]rule.Finding, 0, len(all))
		for _, u := range all {
			severity, why := u.explain()
			found = append(found, rule.Finding{
				Severity: severity, Forbidden: true, Path: u.path, Message: why,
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
	for _, s := range specs {
		kinds = append(kinds, s.kind)
	}
	return kinds
}

// maxFound is the number of faults after which the search stops. It limits the work for an object with very many faults.
const maxFound = 200

// Check returns a finding for each unknown field that the object's old version did not already have; old is nil on creation.
// served is the schema of the CRD that is installed in the Kubernetes cluster, or the zero value. A field that served has is
// accepted even if Sluice does not know it, because it comes from a newer version of Strimzi.
func Check(object, old *unstructured.Unstructured, served Schema) []rule.Finding {
	if object.GetDeletionTimestamp() != nil {
		return nil
	}
	found := find(object, served)
	if old != nil && len(found) > 0 {
		found = added(found, find(old, served))
	}
	return rule.Run(rules, found)
}

// added returns the faults in found that are not in before, the faults of the old object. Equal faults are counted, so a
// further occurrence of an existing fault is new.
func added[T fmt.Stringer](found, before []T) []T {
	if len(before) == maxFound {
		return nil // the old object may have more faults, which would look new
	}
	known := map[string]int{}
	for _, f := range before {
		known[f.String()]++
	}
	return slices.DeleteFunc(found, func(f T) bool {
		known[f.String()]--
		return known[f.String()] >= 0
	})
}

func find(o *unstructured.Unstructured, served Schema) []unknown {
	f := finder{version: schemaVersion(o.GroupVersionKind().Version)}
	if served.OfSluice() {
		f.shared = load().shared[o.GetKind()]
	}
	f.value(nil, o.Object, &place{known: load().kinds[o.GetKind()]}, served)
	return f.found
}

type finder struct {
	version string
	// shared has the paths of fields that Sluice's CRD lists only because other kinds share the Go type. They count as unknown.
	shared map[string]bool
	found  []unknown
}

// value looks for unknown fields in a value, or in each item if the value is a list. Nested lists are skipped, because no CRD has any.
func (f *finder) value(path *field.Path, value any, in *place, served Schema) {
	if list, ok := value.([]any); ok {
		for i, item := range list {
			if _, ok := item.([]any); !ok {
				f.value(path.Index(i), item, in, served)
			}
		}
		return
	}
	given, _ := value.(map[string]any)
	here := &place{parent: in.parent, name: in.name, at: path, known: in.known, given: given}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		known, ok := in.known[name]
		inSchema, isServed := served.field(name)
		switch {
		case len(f.found) == maxFound:
			return
		case ok && known.in(f.version):
			if known.value != nil {
				f.value(path.Child(name), given[name], &place{parent: here, name: name, known: known.value}, inSchema)
			}
		case !isServed || f.shared[here.String()+"."+name]:
			f.found = append(f.found, unknown{place: here, name: name, path: Child(path, name), version: f.version})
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
