package words

import (
	"cmp"
	"slices"
	"strings"
)

// Similar returns the names that are at most one typo away from written. They are quoted, and the most likely name comes first.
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
	// letter means that a letter was dropped, added, or swapped with its neighbor.
	letter
	// otherLetter means that one letter was replaced with another.
	otherLetter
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
		return letter
	case len(a) == 1 && len(b) == 1 && (strings.Contains(separators, b) || len(partAt(name, begin)) > 4):
		return otherLetter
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
