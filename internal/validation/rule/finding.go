package rule

import (
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/topic/loss"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Severity is what a finding does to a request.
type Severity int

// Severities of a finding.
const (
	// Warn lets the request through with a warning.
	Warn Severity = iota
	// Refuse refuses the request.
	Refuse
)

// Finding is one fault that a rule found in an object.
type Finding struct {
	// Rule is the rule's stable name, such as "topic-name-illegal".
	Rule string
	// Severity is whether the fault refuses or warns.
	Severity Severity
	// Path is where the fault stands.
	Path *field.Path
	// Element identifies the faulty element within the object by its name, not
	// by its index, so that reordering a list makes no old fault a new one.
	Element string
	// Value is the faulty value, as it is shown and compared. Empty means that
	// what should be there is missing.
	Value string
	// Message says why it is a fault and what to write instead.
	Message string
	// Forbidden marks a field that must not be there, whatever its value is.
	Forbidden bool
	// Joining marks a rule that needs another object, which may arrive later:
	// the webhook warns unless that object is settled.
	Joining bool
	// Losses are the changes that the finding is about, so that the deleted records can be counted.
	Losses []loss.Change
	// Policy names the organization's policy that is violated, and Suggestion is a value that it accepts.
	Policy, Suggestion string
}

// OnlyWarn makes refusals warnings.
func OnlyWarn(found []Finding) {
	for i := range found {
		found[i].Severity = Warn
	}
}

// identity is what makes a fault the same fault in the old object and in the
// new one. The severity belongs to it: a fault that was a mere warning is new as
// a refusal, as when a topic becomes managed.
type identity struct {
	rule     string
	severity Severity
	element  string
	value    string
}

func (f Finding) identity() identity {
	return identity{rule: f.Rule, severity: f.Severity, element: f.Element, value: f.Value}
}

// Text is what is said of a finding after its path: of a refusal the same words
// as in AsError, of a warning the whole message.
func (f Finding) Text() string {
	if f.Severity == Refuse {
		return f.AsError().ErrorBody()
	}
	return words.Printable(f.Message) + f.ruleName()
}

// ruleName is how every text ends that a rule says: with the rule's name in
// docs/reference/rules.md.
func (f Finding) ruleName() string {
	if f.Rule == "" {
		return ""
	}
	return " [" + f.Rule + "]"
}
