package rule

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/sluice-kafka/sluice/internal/words"
)

// maxWarnings limits the number of warnings in a response. The other constants are lengths in characters: maxWarning of a plain
// warning, maxNamedWarning of a warning that also names its resource, and maxPath of the field path in a warning. The API
// server cuts each warning to 256 characters if all warnings together exceed 4,096 characters (k8s.io/apiserver
// pkg/endpoints/filters/warning.go). Ten warnings of maxNamedWarning characters stay below that total.
const (
	maxWarnings     = 10
	maxWarning      = 256
	maxNamedWarning = 400
	maxPath         = 120
)

// Resource is the object that a webhook warns about. GitOps tools write warnings to a log without saying which object
// caused them, so each warning names it.
type Resource struct {
	// Namespace is empty for a cluster-wide kind.
	Kind, Namespace, Name string
}

// Warnings is like Result.WarningTexts, but names the resource between each message and its rule's name.
func (r Resource) Warnings(result Result) []string {
	var texts []string
	for _, f := range result.shownWarnings() {
		texts = append(texts, r.warning(f.Path.String(), f.Message, f.ruleName()))
	}
	return texts
}

// Warning formats a warning that is not the finding of a rule, and so ends without a rule name.
func (r Resource) Warning(path, message string) string { return r.warning(path, message, "") }

// warning formats one warning. If it is too long, the resource's name is shortened, so that the path and the message keep at
// least maxWarning characters.
func (r Resource) warning(path, message, ruleName string) string {
	name := r.Name
	if r.Namespace != "" {
		name = r.Namespace + "/" + name
	}
	text, room := warningLine(path, message), maxNamedWarning-len(" ()")-len(ruleName)
	name = words.CutMiddle(words.Printable(strings.TrimSpace(r.Kind+" "+name)), room-min(utf8.RuneCountInString(text), maxWarning))
	return words.CutEnd(text, room-utf8.RuneCountInString(name)) + " (" + name + ")" + ruleName
}

// WarningTexts returns at most ten warnings of at most 256 characters, each of which begins with its path. If there are more than
// ten, the tenth text says how many remain and lists their paths.
func (r Result) WarningTexts() []string {
	var texts []string
	for _, f := range r.shownWarnings() {
		texts = append(texts, f.warning())
	}
	return texts
}

// shownWarnings returns at most maxWarnings warnings. If there are more, the last one sums up those that are left out.
func (r Result) shownWarnings() []Finding {
	if len(r.Warnings) <= maxWarnings {
		return r.Warnings
	}
	// Warnings about deleted records come first, so that they are among the ten that are shown.
	warnings := slices.SortedStableFunc(slices.Values(r.Warnings), func(a, b Finding) int { return cmp.Compare(len(b.Losses), len(a.Losses)) })
	return append(warnings[:maxWarnings-1], moreWarnings(warnings[maxWarnings-1:]))
}

func moreWarnings(rest []Finding) Finding {
	var paths []string
	for i, size := 0, 0; i < len(rest) && size < maxNamedWarning; i++ {
		if p := rest[i].Path.String(); len(paths) == 0 || paths[len(paths)-1] != p {
			paths = append(paths, p)
			size += len(p)
		}
	}
	return Finding{Path: rest[0].Path, Message: fmt.Sprintf("%d more warnings, at %s", len(rest), strings.Join(paths, ", "))}
}

// warning returns the finding's path, message and rule name. If the path and the message fit into maxWarning only without the
// rule name, the name is omitted, because the end of the message says what to do and must not be cut off.
func (f Finding) warning() string {
	text, name := warningLine(f.Path.String(), f.Message), f.ruleName()
	if size := utf8.RuneCountInString(text); size <= maxWarning && size+len(name) > maxWarning {
		return text
	}
	return words.CutEnd(text, maxWarning-len(name)) + name
}

// warningLine joins path and message. A long path loses its middle.
func warningLine(path, message string) string {
	return words.CutMiddle(words.Printable(path), maxPath) + ": " + words.Printable(message)
}
