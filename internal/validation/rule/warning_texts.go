package rule

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/sluice-kafka/sluice/internal/words"
)

// Sizes of what is shown: the number of warnings, and characters in each and in its path. The API server cuts warnings to
// maxWarning when they exceed 4,096 characters together (k8s.io/apiserver pkg/endpoints/filters/warning.go), which ten of
// maxNamedWarning do not.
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

// Warnings is Result.WarningTexts with the resource between each message and its rule's name.
func (r Resource) Warnings(result Result) []string {
	var texts []string
	for _, f := range result.shownWarnings() {
		texts = append(texts, r.warning(f.Path.String(), f.Message, f.ruleName()))
	}
	return texts
}

// Warning returns a warning that comes from no rule.
func (r Resource) Warning(path, message string) string { return r.warning(path, message, "") }

// warning shortens the resource's name before it leaves the path and the message fewer than maxWarning characters.
func (r Resource) warning(path, message, ruleName string) string {
	name := r.Name
	if r.Namespace != "" {
		name = r.Namespace + "/" + name
	}
	text, room := warningLine(path, message), maxNamedWarning-len(" ()")-len(ruleName)
	name = words.CutMiddle(words.Printable(strings.TrimSpace(r.Kind+" "+name)), room-min(utf8.RuneCountInString(text), maxWarning))
	return words.CutEnd(text, room-utf8.RuneCountInString(name)) + " (" + name + ")" + ruleName
}

// WarningTexts returns at most ten texts of at most 256 characters each, every one beginning with its path. Where there
// are more than ten, the tenth says how many and at which paths.
func (r Result) WarningTexts() []string {
	var texts []string
	for _, f := range r.shownWarnings() {
		texts = append(texts, f.warning())
	}
	return texts
}

func (r Result) shownWarnings() []Finding {
	if len(r.Warnings) <= maxWarnings {
		return r.Warnings
	}
	// Those about deleted records must be among the ten.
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

// warning is the finding's path and message with the rule's name at its end. The name
// is left out where a message would lose its end, which says what to do, to it.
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
