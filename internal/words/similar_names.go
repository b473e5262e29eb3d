package words

import (
	"cmp"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"
)

// maxComparedLength is the length in bytes above which a mistyped name is not compared with other names, to bound the work.
const maxComparedLength = 100

// Suggestions returns the names that a user may have meant by an unknown name. These are the names with the nearest spelling.
// If no spelling is near, they are the names that match in part, as "bootstrap-server" does for "server".
func Suggestions(written string, names []string) []string {
	if nearest := nearestSpellings(written, names); len(nearest) > 0 {
		return nearest
	}
	const shortestPart = 3
	written = strings.ToLower(written)
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		beginsAWord := strings.Contains("-"+name, "-"+written)
		return len(written) < shortestPart || !beginsAWord && !strings.HasPrefix(written, name)
	})
}

// Nearest returns the name whose spelling is nearest to a mistyped name, or the first of several that are equally near. It
// returns false if no name is near.
func Nearest(written string, names []string) (string, bool) {
	if nearest := nearestSpellings(written, names); len(nearest) > 0 {
		return nearest[0], true
	}
	return "", false
}

// nearestSpellings returns the names that the fewest edits turn into written, ignoring case. It allows one edit for every four
// letters, but at least one edit and at most three. Two swapped letters count as a single edit.
func nearestSpellings(written string, names []string) (nearest []string) {
	if len(written) > maxComparedLength {
		return nil
	}
	written = strings.ToLower(written)
	fewestEdits := min(3, max(1, len(written)/4))
	for _, name := range names {
		if max(len(name)-len(written), len(written)-len(name)) > fewestEdits {
			continue
		}
		edits := 1
		if typoKind(written, name) != missingExtraOrSwappedLetter {
			edits = levenshtein.ComputeDistance(written, strings.ToLower(name))
		}
		switch {
		case edits < fewestEdits:
			nearest, fewestEdits = []string{name}, edits
		case edits == fewestEdits:
			nearest = append(nearest, name)
		}
	}
	return nearest
}

// Similar returns the names that are at most one typo away from written. They are quoted, and the most likely name comes first.
// It is stricter than Nearest, so callers can use it to decide whether a name is a typo at all.
func Similar(written string, names []string) []string {
	var similar []string
	for _, name := range names {
		if typoKind(written, name) != different {
			similar = append(similar, name)
		}
	}
	slices.SortStableFunc(similar, func(a, b string) int { return cmp.Compare(typoKind(written, a), typoKind(written, b)) })
	for i := range similar {
		similar[i] = Quote(similar[i])
	}
	return similar
}

// The kinds of typo, ordered from the most likely to the least likely.
const (
	otherCase = iota
	missingExtraOrSwappedLetter
	replacedLetter
	different
)

// typoKind returns the kind of typo that turns name into written, or different if no single typo does.
func typoKind(written, name string) int {
	written, name = strings.ToLower(written), strings.ToLower(name)
	begin, a, b := difference(written, name)
	switch {
	case a == "" && b == "":
		return otherCase
	case len(a)+len(b) == 1, len(a) == 2 && len(b) == 2 && a[0] == b[1] && a[1] == b[0]:
		return missingExtraOrSwappedLetter
	case len(a) == 1 && len(b) == 1 && (strings.Contains(separators, b) || len(partAt(name, begin)) > 4):
		return replacedLetter
	}
	return different
}

// separators are the characters that separate the parts of a name.
const separators = "-."

// partAt returns the part of a name, between separators, that contains the byte at index. typoKind uses it because replacing a
// letter in a short part makes a different word: cluster-b is not a typo for cluster-a.
func partAt(name string, index int) string {
	begin := strings.LastIndexAny(name[:index], separators) + 1
	if length := strings.IndexAny(name[begin:], separators); length >= 0 {
		return name[begin : begin+length]
	}
	return name[begin:]
}

// difference removes the common prefix and suffix of two strings. It returns the length of the prefix, and the rest of each
// string.
func difference(a, b string) (begin int, restOfA, restOfB string) {
	for a != "" && b != "" && a[0] == b[0] {
		a, b = a[1:], b[1:]
		begin++
	}
	for a != "" && b != "" && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	return begin, a, b
}
