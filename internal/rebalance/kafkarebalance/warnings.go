package kafkarebalance

import (
	"maps"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Reasons of warnings.
const (
	// reasonDrawbacks: the proposal makes something worse, such as the spread over racks.
	reasonDrawbacks = "ProposalHasDrawbacks"
	// reasonResultIncomplete: the goal is met, but imbalance remains or something could not be checked.
	reasonResultIncomplete = "ResultIncomplete"
	// reasonCleanupIncomplete: a run has left a reassignment or a throttle behind.
	reasonCleanupIncomplete = "CleanupIncomplete"
	// reasonStalled: copies gain nothing.
	reasonStalled = "CopiesStalled"
)

// Warn sets the warning with a reason. Without texts it removes it.
func (r *Report) Warn(reason string, texts ...string) {
	r.Warnings = maps.Clone(r.Warnings)
	if r.Warnings == nil {
		r.Warnings = map[string]string{}
	}
	r.Warnings[reason] = strings.Join(texts, "; ")
}

// warningsOf returns the warnings after a report. They last as long as their proposal, unless they are about
// the present.
func warningsOf(r *apiv1.KafkaRebalance, report Report, next Session) map[string]string {
	warnings := ignoredFieldWarnings(r, next)
	sameProposal := next.Plan.Hash != "" && next.Plan.Hash == ParseSession(r.Status.SessionID).Plan.Hash
	for _, c := range r.Status.Conditions {
		lasts := sameProposal
		switch c.Reason {
		case reasonIgnored, reasonStalled, ReasonClusterPaused:
			lasts = false
		case ReasonInvalidAnnotation: // the annotation is gone
			lasts = r.State() == report.State
		}
		if lasts && c.Type == apiv1.ConditionWarning {
			warnings[c.Reason] = c.Message
		}
	}
	maps.Copy(warnings, report.Warnings)
	maps.DeleteFunc(warnings, func(_, text string) bool { return text == "" })
	return warnings
}
