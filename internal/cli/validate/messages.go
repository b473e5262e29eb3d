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

// Severity is the severity of a message.
type Severity string

// Severities.
const (
	// Error marks a problem for which the manifest would be refused.
	Error Severity = "error"
	// Warning marks a problem that does not keep the manifest from being accepted.
	Warning Severity = "warning"
	// Note marks a message that only informs, usually that something could not be validated.
	Note Severity = "note"
)

// Message is one error, warning or note in a report.
type Message struct {
	// File is the path as it was given, or "-" for the standard input. It is empty if the message is about no particular file, or
	// about an object that is stored in Kubernetes.
	File string `json:"file,omitempty"`
	// Line is the line of the field, counted from 1, or 0 if it is unknown.
	Line     int      `json:"line,omitempty"`
	Severity Severity `json:"severity"`
	// Kind, Namespace and Name identify the object. They are empty if the message is not about an object.
	Kind      string `json:"kind,omitempty"`
	Namespace string `json:"namespace,omitempty"`
	Name      string `json:"name,omitempty"`
	// Rule is the name of the rule that produced the message. docs/reference/rules.md describes all rules.
	Rule string `json:"rule,omitempty"`
	// Path is the path of the field within the object.
	Path string `json:"path,omitempty"`
	// Text describes the problem and how to fix it.
	Text string `json:"message"`
	// Policy is the name of the violated topic policy from --policies, if any. Suggestion is a value that this policy accepts.
	Policy     string `json:"policy,omitempty"`
	Suggestion string `json:"suggestion,omitempty"`
	// Loss says how many records the change would delete, which Text also states in words. It is set only for messages about
	// deleted records, and only with --bootstrap-server.
	Loss *loss.Impact `json:"loss,omitempty"`

	// objectLine is the line on which the object begins. It distinguishes two definitions of the same object in one file.
	objectLine int
	// recordLosses are the record-deleting changes that the message warns about, such as a shorter retention. They are the
	// input for computing Loss. cluster is the name of the Kafka cluster that they affect.
	recordLosses []loss.Change
	cluster      string
	// removedFrom is set if the message is about a manifest that the change removes. File then names the copy in the --old
	// folder, such as .old/topics/a.yaml. removedFrom names the file that the change has edited or deleted, such as
	// topics/a.yaml.
	removedFrom string
}

// addClause appends a clause to the text, before the rule name in brackets at its end.
func (m *Message) addClause(clause string) {
	name := " [" + m.Rule + "]"
	m.Text = strings.TrimSuffix(m.Text, name) + "; " + clause + name
}

// maxPathLength is the maximum length of a field's path in a message. A manifest can contain arbitrarily long keys.
const maxPathLength = 300

// body formats a message without its file, line and severity. The result is escaped, so that text from a manifest can neither
// control the terminal nor pose as another message.
func (m Message) body() string {
	var b strings.Builder
	switch {
	case m.Kind == "":
	case m.File == "": // a stored object
		fmt.Fprintf(&b, "%s %s/%s: ", m.Kind, m.Namespace, m.Name)
	default:
		fmt.Fprintf(&b, "%s/%s: ", m.Kind, m.Name)
	}
	if m.Path != "" {
		fmt.Fprintf(&b, "%s: ", words.CutMiddle(m.Path, maxPathLength))
	}
	b.WriteString(m.Text)
	return plainText(b.String())
}

// String formats the message as one line of the text format.
func (m Message) String() string {
	if m.File == "" {
		return fmt.Sprintf("%s: %s", m.Severity, m.body())
	}
	return fmt.Sprintf("%s: %s: %s", m.location(), m.Severity, m.body())
}

// location returns the file and, if it is known, the line.
func (m Message) location() string {
	if m.Line > 0 {
		return fmt.Sprintf("%s:%d", escapePathAtLineStart(m.File), m.Line)
	}
	return escapePathAtLineStart(m.File)
}

// maxMessages limits the messages for one object, because finding the line of each takes time proportional to the object's size.
const maxMessages = 100

// messages converts findings to messages. If there are more than maxMessages, warnings are dropped before errors.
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
		File: m.file, Line: m.doc.lineOf(m.pathInDocument, at), Severity: severity,
		Kind: m.kind, Namespace: m.namespace, Name: m.name,
		Rule: f.Rule, Path: at, Text: f.Text(), Policy: f.Policy, Suggestion: f.Suggestion,
		objectLine: m.line(), recordLosses: f.RecordLosses, cluster: m.clusterName(),
	}
}

// fileMessage returns a message about a file or one of its lines, rather than about an object.
func fileMessage(file File, line int, severity Severity, ruleName, text string) Message {
	return Message{File: file.Name, Line: line, Severity: severity, Rule: ruleName,
		Text: rule.Finding{Rule: ruleName, Message: text}.Text()}
}

func (m *manifest) note(text string) Message {
	return Message{
		File: m.file, Line: m.line(), Severity: Note, Kind: m.kind, Namespace: m.namespace, Name: m.name,
		Text: text, objectLine: m.line(),
	}
}

// line returns the line of the object's first field.
func (m *manifest) line() int {
	return m.firstLine
}
