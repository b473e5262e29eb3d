package rule

import (
	"cmp"
	"slices"
	"strings"
)

// Result is what the rules say of an object, sorted by path.
type Result struct {
	// Refusals are the faults that refuse the request.
	Refusals []Finding
	// Warnings are the faults that let it through.
	Warnings []Finding
}

// NewResult sorts findings. A warning is dropped if its path is also refused.
func NewResult(found []Finding) Result {
	var r Result
	refused := map[string]bool{}
	for _, f := range found {
		if f.Severity == Refuse {
			r.Refusals = append(r.Refusals, f)
			refused[f.Path.String()] = true
		}
	}
	for _, f := range found {
		if f.Severity == Warn && !refused[f.Path.String()] {
			r.Warnings = append(r.Warnings, f)
		}
	}
	slices.SortStableFunc(r.Refusals, compareFindings)
	slices.SortStableFunc(r.Warnings, compareFindings)
	return r
}

// WithUnknownFields adds findings about fields that do not exist, which are Forbidden, and about what else the schema
// does not allow. If another rule has a finding for such a field, that explains it better; but a warning does not
// replace the refusal of a value. A value is also explained by the refusal of an object around it.
func (r Result) WithUnknownFields(found []Finding) Result {
	if len(found) == 0 {
		return r
	}
	all := slices.Concat(r.Refusals, r.Warnings)
	said, refused := map[string]bool{}, map[string]bool{}
	for _, f := range all {
		said[f.Path.String()] = true
	}
	for _, f := range r.Refusals {
		refused[f.Path.String()] = true
	}
	for _, f := range found {
		path := f.Path.String()
		explained := said[path] && (f.Forbidden || f.Severity == Warn) || !f.Forbidden && isWithin(path, refused)
		if !explained {
			all = append(all, f)
		}
	}
	return NewResult(all)
}

// isWithin reports whether a path is one of some paths, or below one.
func isWithin(path string, paths map[string]bool) bool {
	for end := len(path); end > 0; end = strings.LastIndexAny(path[:end], ".[") {
		if paths[path[:end]] {
			return true
		}
	}
	return false
}

func compareFindings(a, b Finding) int {
	return cmp.Or(
		compareNatural(a.Path.String(), b.Path.String()),
		cmp.Compare(a.Rule, b.Rule),
		cmp.Compare(a.Value, b.Value),
	)
}

// compareNatural orders texts with the numbers in them by value, so that
// volumes[2] stands before volumes[10].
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
