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
	// Path is the path of the faulty field.
	Path *field.Path
	// DedupKey helps to match a finding with the same finding in the old object, so that an update reports only new faults. It
	// usually names the faulty list item, such as a listener, so that reordering the list does not make a fault look new.
	DedupKey string
	// Value is the faulty value, as it is shown and compared. It is empty if a required value is missing.
	Value string
	// Message says why it is a fault and what to write instead.
	Message string
	// ShowAsForbiddenField gives the field error the type Forbidden, which shows no value, instead of the type Invalid. Set it if the
	// field or the change is not allowed at all, whatever the value is. It does not affect the severity.
	ShowAsForbiddenField bool
	// DependsOnOtherObject is true if the fault is in the combination of two objects, such as a Kafka and one of its node pools.
	// HarmsAtOnce is true if even a short time in that state harms a running cluster. See DowngradeCrossObjectRefusals.
	DependsOnOtherObject, HarmsAtOnce bool
	// RecordLosses lists the topic config changes behind this finding that make Kafka delete records. A caller can use them to count
	// the records that would be deleted.
	RecordLosses []loss.Change
	// Policy is the name of the violated topic policy, which is a rule for topics that the user's organization has defined.
	// Suggestion is a value that this policy accepts. Both are empty for the findings of built-in rules.
	Policy, Suggestion string
}

// OnlyWarn turns all refusals into warnings, in place.
func OnlyWarn(found []Finding) {
	for i := range found {
		found[i].Severity = Warn
	}
}

// faultIdentity is the key by which the findings of an updated object are matched with those of the old object, to tell new
// faults from existing ones. It includes the severity, so that a warning that turns into a refusal counts as a new fault.
type faultIdentity struct {
	rule     string
	severity Severity
	element  string
	value    string
}

func (f Finding) identity() faultIdentity {
	return faultIdentity{rule: f.Rule, severity: f.Severity, element: f.DedupKey, value: f.Value}
}

// Text returns the text that follows a finding's path. For a refusal, this is the body of the field error that AsError returns.
// For a warning, it is the unshortened message and the rule's name.
func (f Finding) Text() string {
	if f.Severity == Refuse {
		return f.AsError().ErrorBody()
	}
	return words.Printable(f.Message) + f.ruleNameSuffix()
}

// ruleNameSuffix returns the suffix of a finding's text: the name of its rule in docs/reference/rules.md, in brackets.
func (f Finding) ruleNameSuffix() string {
	if f.Rule == "" {
		return ""
	}
	return " [" + f.Rule + "]"
}
