package validate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/topic/loss"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Severity of a message.
type Severity string

// Severities.
const (
	// Error marks what would be refused.
	Error Severity = "error"
	// Warning marks what would be allowed.
	Warning Severity = "warning"
	// Note is about something that was not validated.
	Note Severity = "note"
)

// Message is one thing that there is to say.
type Message struct {
	// File as it was given; "-" is the standard input, and none stands for all, or for the cluster.
	File string `json:"file,omitempty"`
	// Line of the field, counted from 1; 0 where none is known.
	Line     int      `json:"line,omitempty"`
	Severity Severity `json:"severity"`
	// Kind, Namespace and Name of the object; empty where there is none.
	Kind      string `json:"kind,omitempty"`
	Namespace string `json:"namespace,omitempty"`
	Name      string `json:"name,omitempty"`
	// Rule that says it; docs/reference/rules.md describes it.
	Rule string `json:"rule,omitempty"`
	// Path of the field in the object.
	Path string `json:"path,omitempty"`
	// Text says why and what to write instead.
	Text string `json:"message"`
	// Policy is the organization's policy that is violated, and Suggestion a value that it accepts.
	Policy     string `json:"policy,omitempty"`
	Suggestion string `json:"suggestion,omitempty"`
	// Loss has the figures of the text, if it is about deleted records and Kafka was asked.
	Loss *loss.Figures `json:"loss,omitempty"`

	// objectLine is where the object begins, which tells alternatives of one file
	// apart.
	objectLine int
	// losses are the changes whose deleted records can be counted, and cluster is where they happen.
	losses  []loss.Change
	cluster string
	// removedFrom is the path that the File of a removed manifest has among the new files.
	removedFrom string
}

// addClause continues the text, before the name of the rule.
func (m *Message) addClause(clause string) {
	name := " [" + m.Rule + "]"
	m.Text = strings.TrimSuffix(m.Text, name) + "; " + clause + name
}

// longestPath limits the path of a field, whose name may be very long.
const longestPath = 300

// said returns a message without its place. What a manifest says must neither control the
// terminal nor look like another message.
func (m Message) said() string {
	var b strings.Builder
	switch {
	case m.Kind == "":
	case m.File == "": // a stored object
		fmt.Fprintf(&b, "%s %s/%s: ", m.Kind, m.Namespace, m.Name)
	default:
		fmt.Fprintf(&b, "%s/%s: ", m.Kind, m.Name)
	}
	if m.Path != "" {
		fmt.Fprintf(&b, "%s: ", words.CutMiddle(m.Path, longestPath))
	}
	b.WriteString(m.Text)
	return plainText(b.String())
}

// String is the line of the text format.
func (m Message) String() string {
	if m.File == "" {
		return fmt.Sprintf("%s: %s", m.Severity, m.said())
	}
	return fmt.Sprintf("%s: %s: %s", m.place(), m.Severity, m.said())
}

// place returns the file and, if it is known, the line.
func (m Message) place() string {
	if m.Line > 0 {
		return fmt.Sprintf("%s:%d", pathAtLineStart(m.File), m.Line)
	}
	return pathAtLineStart(m.File)
}

// maxMessages bounds what is said of one object, since finding the line of each
// fault takes time in proportion to the object.
const maxMessages = 100

// messages leaves out warnings first.
func (m *manifest) messages(found []rule.Finding) []Message {
	if len(found) > maxMessages {
		slices.SortStableFunc(found, func(a, b rule.Finding) int { return cmp.Compare(b.Severity, a.Severity) })
	}
	var messages []Message
	for i, f := range found {
		if i == maxMessages {
			return append(messages, m.note(fmt.Sprintf("%d more problems are not shown: fix these first", len(found)-i)))
		}
		messages = append(messages, m.message(f))
	}
	return messages
}

func (m *manifest) message(f rule.Finding) Message {
	severity := Warning
	if f.Severity == rule.Refuse {
		severity = Error
	}
	at := f.Path.String()
	return Message{
		File: m.file, Line: m.doc.lineOf(m.prefix, at), Severity: severity,
		Kind: m.kind, Namespace: m.namespace, Name: m.name,
		Rule: f.Rule, Path: at, Text: f.Text(), Policy: f.Policy, Suggestion: f.Suggestion,
		objectLine: m.line(), losses: f.Losses, cluster: m.clusterName(),
	}
}

// fileMessage is about a file or one of its lines, and about no object.
func fileMessage(file File, line int, severity Severity, name, text string) Message {
	return Message{File: file.Name, Line: line, Severity: severity, Rule: name, Text: rule.Finding{Rule: name, Message: text}.Text()}
}

func (m *manifest) note(text string) Message {
	return Message{
		File: m.file, Line: m.line(), Severity: Note, Kind: m.kind, Namespace: m.namespace, Name: m.name,
		Text: text, objectLine: m.line(),
	}
}

// line is that of the object's first field.
func (m *manifest) line() int {
	return m.firstLine
}
