package words

import (
	"cmp"
	"slices"
	"strings"
)

// Similar returns the names that are one edit away from what was written, in quotes, the most likely first.
func Similar(written string, names []string) []string {
	var similar []string
	for _, name := range names {
		if edit(written, name) != different {
			similar = append(similar, name)
		}
	}
	slices.SortStableFunc(similar, func(a, b string) int { return cmp.Compare(edit(written, a), edit(written, b)) })
	for i := range similar {
		similar[i] = Quote(similar[i])
	}
	return similar
}

// Edits of a name, the most likely first.
const (
	otherCase = iota
	// letter is one that is dropped, added, or swapped with its neighbour.
	letter
	// otherLetter is one letter instead of another.
	otherLetter
	different
)

// edit returns what makes one name of another.
func edit(written, name string) int {
	written, name = strings.ToLower(written), strings.ToLower(name)
	begin, a, b := difference(written, name)
	switch {
	case a == "" && b == "":
		return otherCase
	case len(a)+len(b) == 1, len(a) == 2 && len(b) == 2 && a[0] == b[1] && a[1] == b[0]:
		return letter
	case len(a) == 1 && len(b) == 1 && (strings.Contains(separators, b) || len(partAt(name, begin)) > 4):
		return otherLetter
	}
	return different
}

// separators are between the parts of a name.
const separators = "-."

// partAt returns the part of a name that has the byte at an index. With another letter, a short part is another
// word: cluster-b is no mistyped cluster-a.
func partAt(name string, index int) string {
	begin := strings.LastIndexAny(name[:index], separators) + 1
	if length := strings.IndexAny(name[begin:], separators); length >= 0 {
		return name[begin : begin+length]
	}
	return name[begin:]
}

// difference returns what is between the common beginning and the common end of two strings, and where it begins.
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
