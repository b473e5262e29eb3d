package rule

import (
	"cmp"
	"slices"
	"strings"
)

// Result has the findings for an object, sorted by path.
type Result struct {
	// Refusals are the faults that refuse the request.
	Refusals []Finding
	// Warnings are the faults that are reported without refusing the request.
	Warnings []Finding
}

// NewResult sorts findings into refusals and warnings. A warning is dropped if a refusal has the same path, because that value
// will never be applied.
//
// A refusal by an organization's own topic policy (Finding.Policy) does not drop warnings. Kafka accepts such a value, and the
// webhook lets it through in warn-only mode, so the warnings about it still matter.
func NewResult(found []Finding) Result {
	all := make([]findingWithPath, len(found))
	refusedPaths := map[string]bool{}
	for i := range found {
		all[i] = findingWithPath{Finding: &found[i], path: found[i].Path.String()}
		if found[i].Severity == Refuse && found[i].Policy == "" {
			refusedPaths[all[i].path] = true
		}
	}
	slices.SortStableFunc(all, compareFindings)
	var r Result
	for _, f := range all {
		switch {
		case f.Severity == Refuse:
			r.Refusals = append(r.Refusals, *f.Finding)
		case !refusedPaths[f.path]:
			r.Warnings = append(r.Warnings, *f.Finding)
		}
	}
	return r
}

// With returns a result that has the findings of r and the given findings.
func (r Result) With(found []Finding) Result {
	if len(found) == 0 {
		return r
	}
	return NewResult(slices.Concat(r.Refusals, r.Warnings, found))
}

// WithSchemaFindings adds the findings from the comparison of an object with Strimzi's CRDs. It skips the findings that another
// rule already explains better; see findingIndex.covers.
func (r Result) WithSchemaFindings(found []Finding) Result {
	if len(found) == 0 {
		return r
	}
	all := slices.Concat(r.Refusals, r.Warnings)
	existing := findingIndex{hasFinding: map[string]bool{}, hasRefusal: map[string]bool{}, hasMissingValue: map[string]bool{}}
	for _, f := range all {
		existing.add(f)
	}
	for _, f := range found {
		if !existing.covers(f) {
			all = append(all, f)
		}
	}
	return NewResult(all)
}

// findingIndex indexes the existing findings by path. hasFinding has the paths of all findings, and hasRefusal those of the
// refusals. hasMissingValue has the path of each refusal for a missing value, and all paths that enclose it.
type findingIndex struct{ hasFinding, hasRefusal, hasMissingValue map[string]bool }

func (index findingIndex) add(f Finding) {
	path := f.Path.String()
	index.hasFinding[path] = true
	if f.Severity != Refuse {
		return
	}
	index.hasRefusal[path] = true
	if isMissingValue := f.Value == "" && !f.ShowAsForbiddenField; isMissingValue {
		for _, outer := range enclosingPaths(path) {
			index.hasMissingValue[outer] = true
		}
	}
}

// covers reports whether the existing findings make the schema finding f redundant. An unknown field is redundant only if
// another finding has the same path. Any other schema finding is redundant in each of these cases:
//   - f is a warning, and its path already has a finding.
//   - f reports a missing value, and a refusal already reports a missing value at or below its path.
//   - f's path or an enclosing path is already refused.
func (index findingIndex) covers(f Finding) bool {
	path := f.Path.String()
	switch {
	// f reports an unknown field. The comparison with the CRDs sets ShowAsForbiddenField for these findings, and for no others.
	case f.ShowAsForbiddenField:
		return index.hasFinding[path]
	case f.Severity == Warn && index.hasFinding[path], f.Value == "" && index.hasMissingValue[path]:
		return true
	}
	return slices.ContainsFunc(enclosingPaths(path), func(outer string) bool { return index.hasRefusal[outer] })
}

// enclosingPaths returns a path, and the paths of all objects and lists that contain it. For spec.roles[0], these are the path
// itself, spec and spec.roles.
func enclosingPaths(path string) []string {
	all := []string{path}
	for end, c := range path[:min(len(path), maxFieldLength)] { // only a long map key makes a path this long
		if c == '.' || c == '[' {
			all = append(all, path[:end])
		}
	}
	return all
}

// findingWithPath is a finding with the text of its path, which is too costly to build for each comparison.
type findingWithPath struct {
	*Finding
	path string
}

func compareFindings(a, b findingWithPath) int {
	return cmp.Or(
		compareNatural(a.path, b.path),
		cmp.Compare(a.Rule, b.Rule),
		cmp.Compare(a.Value, b.Value),
	)
}

// compareNatural compares strings, and orders the numbers in them by value, so that volumes[2] comes before volumes[10].
func compareNatural(a, b string) int {
	for a != "" && b != "" {
		digitsA, digitsB := countLeadingDigits(a), countLeadingDigits(b)
		if digitsA > 0 && digitsB > 0 {
			numberA, numberB := strings.TrimLeft(a[:digitsA], "0"), strings.TrimLeft(b[:digitsB], "0")
			if c := cmp.Or(cmp.Compare(len(numberA), len(numberB)), cmp.Compare(numberA, numberB),
				cmp.Compare(digitsA, digitsB)); c != 0 {
				return c
			}
			a, b = a[digitsA:], b[digitsB:]
			continue
		}
		if a[0] != b[0] {
			return cmp.Compare(a[0], b[0])
		}
		a, b = a[1:], b[1:]
	}
	return cmp.Compare(len(a), len(b))
}

// countLeadingDigits returns how many digits s begins with.
func countLeadingDigits(s string) int {
	n := 0
	for n < len(s) && s[n] >= '0' && s[n] <= '9' {
		n++
	}
	return n
}
