package rule

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/sluice-kafka/sluice/internal/words"
)

// Limits for the warnings in an admission response; lengths are in characters. If all warnings together exceed 4,096
// characters, the API server cuts each to 256 (k8s.io/apiserver pkg/endpoints/filters/warning.go). Ten warnings of 400
// characters stay below that total.
const (
	maxWarnings           = 10  // warnings in one response
	maxWarningLength      = 256 // a warning without the name of its resource
	maxNamedWarningLength = 400 // a warning that names its resource
	maxPathLength         = 120 // the field path in a warning
)

// WarningSubject is the object that a webhook warns about. GitOps tools write warnings to a log without saying which object
// caused them, so each warning names it.
type WarningSubject struct {
	// Namespace is empty for a cluster-wide kind.
	Kind, Namespace, Name string
}

// Warnings formats the warnings of a result like Result.WarningTexts, but also names the resource, as in "spec.replicas: the
// message (KafkaNodePool kafka/brokers) [rule-name]".
func (r WarningSubject) Warnings(result Result) []string {
	var texts []string
	for _, f := range result.limitedWarnings() {
		texts = append(texts, r.formatWarning(f.Path.String(), f.Message, f.ruleNameSuffix()))
	}
	return texts
}

// Warning formats a warning that is not the finding of a rule, and so ends without a rule name.
func (r WarningSubject) Warning(path, message string) string {
	return r.formatWarning(path, message, "")
}

// formatWarning formats one warning of at most maxNamedWarningLength characters. If the warning is too long, the resource's
// name is shortened first, so that the path and the message can keep maxWarningLength characters.
func (r WarningSubject) formatWarning(path, message, ruleName string) string {
	name := r.Name
	if r.Namespace != "" {
		name = r.Namespace + "/" + name
	}
	text, room := formatPathAndMessage(path, message), maxNamedWarningLength-len(" ()")-len(ruleName)
	name = words.CutMiddle(words.Printable(strings.TrimSpace(r.Kind+" "+name)), room-min(utf8.RuneCountInString(text), maxWarningLength))
	return words.CutEnd(text, room-utf8.RuneCountInString(name)) + " (" + name + ")" + ruleName
}

// WarningTexts returns at most ten warnings of at most 256 characters, each of which begins with its path. If there are more than
// ten, the tenth text says how many remain and lists their paths.
func (r Result) WarningTexts() []string {
	var texts []string
	for _, f := range r.limitedWarnings() {
		texts = append(texts, f.formatWarning())
	}
	return texts
}

// limitedWarnings returns at most maxWarnings warnings. If there are more, the last one sums up those that are left out.
func (r Result) limitedWarnings() []Finding {
	if len(r.Warnings) <= maxWarnings {
		return r.Warnings
	}
	// Warnings about changes that make Kafka delete records come first, so that they are among the ten that are shown.
	warnings := slices.SortedStableFunc(slices.Values(r.Warnings), func(a, b Finding) int { return cmp.Compare(len(b.RecordLosses), len(a.RecordLosses)) })
	return append(warnings[:maxWarnings-1], summarizeOmittedWarnings(warnings[maxWarnings-1:]))
}

func summarizeOmittedWarnings(rest []Finding) Finding {
	var paths []string
	for i, size := 0, 0; i < len(rest) && size < maxNamedWarningLength; i++ {
		if p := rest[i].Path.String(); len(paths) == 0 || paths[len(paths)-1] != p {
			paths = append(paths, p)
			size += len(p)
		}
	}
	return Finding{Path: rest[0].Path, Message: fmt.Sprintf("%d more warnings, at %s", len(rest), strings.Join(paths, ", "))}
}

// formatWarning returns the finding's path, message and rule name, cut to maxWarningLength. If the text fits only without the
// rule name, the name is omitted, because the end of the message says what to do and must not be cut off.
func (f Finding) formatWarning() string {
	text, name := formatPathAndMessage(f.Path.String(), f.Message), f.ruleNameSuffix()
	if size := utf8.RuneCountInString(text); size <= maxWarningLength && size+len(name) > maxWarningLength {
		return text
	}
	return words.CutEnd(text, maxWarningLength-len(name)) + name
}

// formatPathAndMessage joins path and message. A long path loses its middle.
func formatPathAndMessage(path, message string) string {
	return words.CutMiddle(words.Printable(path), maxPathLength) + ": " + words.Printable(message)
}
