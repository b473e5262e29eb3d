package rule

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/sluice-kafka/sluice/internal/words"
)

// Sizes of what is shown: the number of warnings, and characters in each and in its path.
const (
	maxWarnings = 10
	maxWarning  = 256
	maxPath     = 120
)

// WarningTexts returns at most ten texts of at most 256 characters each, every
// one beginning with its path. The API server cuts warnings to that size when
// they exceed 4,096 characters together (k8s.io/apiserver
// pkg/endpoints/filters/warning.go). Where there are more than ten, the tenth
// says how many and at which paths.
func (r Result) WarningTexts() []string {
	var texts []string
	warnings := r.Warnings
	if len(warnings) > maxWarnings { // those about deleted records must be among the ten
		warnings = slices.SortedStableFunc(slices.Values(warnings), func(a, b Finding) int { return cmp.Compare(len(b.Losses), len(a.Losses)) })
	}
	for i, f := range warnings {
		if i == maxWarnings-1 && len(warnings) > maxWarnings {
			return append(texts, moreWarnings(warnings[i:]))
		}
		texts = append(texts, f.warning())
	}
	return texts
}

func moreWarnings(rest []Finding) string {
	var paths []string
	for i, size := 0, 0; i < len(rest) && size < maxWarning; i++ {
		if p := rest[i].Path.String(); len(paths) == 0 || paths[len(paths)-1] != p {
			paths = append(paths, p)
			size += len(p)
		}
	}
	return WarningText(paths[0], fmt.Sprintf("%d more warnings, at %s", len(rest), strings.Join(paths, ", ")))
}

// warning is the finding's WarningText with the rule's name at its end. The name
// is left out where a message would lose its end, which says what to do, to it.
func (f Finding) warning() string {
	text, name := warningLine(f.Path.String(), f.Message), f.ruleName()
	if size := utf8.RuneCountInString(text); size <= maxWarning && size+len(name) > maxWarning {
		return text
	}
	return words.CutEnd(text, maxWarning-len(name)) + name
}

// WarningText joins path and message to a warning of at most 256 characters. A
// long path loses its middle, a long message its end.
func WarningText(path, message string) string {
	return words.CutEnd(warningLine(path, message), maxWarning)
}

func warningLine(path, message string) string {
	return words.CutMiddle(words.Printable(path), maxPath) + ": " + words.Printable(message)
}
