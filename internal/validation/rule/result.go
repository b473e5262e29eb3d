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

// NewResult sorts findings into refusals and warnings. A warning is dropped if a refusal has the same path. The exception is a
// refusal by one of the organization's topic policies: Kafka accepts such a value, and it is applied if the webhook runs in
// warn-only mode, so the warnings about it still matter.
func NewResult(found []Finding) Result {
	all := make([]findingWithPath, len(found))
	refused := map[string]bool{}
	for i := range found {
		all[i] = findingWithPath{Finding: &found[i], path: found[i].Path.String()}
		if found[i].Severity == Refuse && found[i].Policy == "" {
			refused[all[i].path] = true
		}
	}
	slices.SortStableFunc(all, compareFindings)
	var r Result
	for _, f := range all {
		switch {
		case f.Severity == Refuse:
			r.Refusals = append(r.Refusals, *f.Finding)
		case !refused[f.path]:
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

// WithSchemaFindings adds the findings from the comparison of an object with Strimzi's CRDs. These are unknown fields, which
// have Finding.Forbidden set, and other schema violations. It skips the findings that another rule already explains better.
func (r Result) WithSchemaFindings(found []Finding) Result {
	if len(found) == 0 {
		return r
	}
	all := slices.Concat(r.Refusals, r.Warnings)
	e := explanations{reported: map[string]bool{}, refused: map[string]bool{}, incomplete: map[string]bool{}}
	for _, f := range all {
		e.add(f)
	}
	for _, f := range found {
		if !e.explain(f) {
			all = append(all, f)
		}
	}
	return NewResult(all)
}

// explanations records the paths of the existing findings. reported has all paths, refused has the refused paths, and incomplete has
// the paths at or below which a refusal reports a missing value.
type explanations struct{ reported, refused, incomplete map[string]bool }

func (e explanations) add(f Finding) {
	path := f.Path.String()
	e.reported[path] = true
	if f.Severity != Refuse {
		return
	}
	e.refused[path] = true
	if f.Value == "" && !f.Forbidden {
		for _, outer := range enclosingPaths(path) {
			e.incomplete[outer] = true
		}
	}
}

// explain reports whether the existing findings already cover a schema finding. An unknown field is covered only by a finding
// at the same path. Any other schema finding is covered if its path or an enclosing path is refused, if it is a warning and its
// path already has a finding, or if it reports a missing value and a refusal already reports a missing value at or below its
// path.
func (e explanations) explain(f Finding) bool {
	path := f.Path.String()
	switch {
	case f.Forbidden:
		return e.reported[path]
	case f.Severity == Warn && e.reported[path], f.Value == "" && e.incomplete[path]:
		return true
	}
	return slices.ContainsFunc(enclosingPaths(path), func(outer string) bool { return e.refused[outer] })
}

// enclosingPaths returns a path, and the paths of all objects and lists that contain it.
func enclosingPaths(path string) []string {
	all := []string{path}
	for end, c := range path[:min(len(path), maxField)] { // only a long map key makes a path exceed maxField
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
		da, db := digits(a), digits(b)
		if da > 0 && db > 0 {
			na, nb := strings.TrimLeft(a[:da], "0"), strings.TrimLeft(b[:db], "0")
			if c := cmp.Or(cmp.Compare(len(na), len(nb)), cmp.Compare(na, nb), cmp.Compare(da, db)); c != 0 {
				return c
			}
			a, b = a[da:], b[db:]
			continue
		}
		if a[0] != b[0] {
			return cmp.Compare(a[0], b[0])
		}
		a, b = a[1:], b[1:]
	}
	return cmp.Compare(len(a), len(b))
}

// digits returns how many digits s begins with.
func digits(s string) int {
	n := 0
	for n < len(s) && s[n] >= '0' && s[n] <= '9' {
		n++
	}
	return n
}
