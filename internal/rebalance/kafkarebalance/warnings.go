package kafkarebalance

import (
	"maps"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Reasons of the Warning conditions of a KafkaRebalance.
const (
	// reasonDrawbacks: the proposal makes something worse, such as the spread over racks.
	reasonDrawbacks = "ProposalHasDrawbacks"
	// reasonResultIncomplete: the rebalance did what was requested, but imbalance remains or something could not be checked.
	reasonResultIncomplete = "ResultIncomplete"
	// reasonCleanupIncomplete: a rebalance has ended, but has left a reassignment or a throttle behind.
	reasonCleanupIncomplete = "CleanupIncomplete"
	// reasonStalled: some new replicas are not catching up with their leaders.
	reasonStalled = "CopiesStalled"
)

// Warn sets the warning with the given reason to the joined texts. Without texts, that warning is removed from the status.
func (r *Report) Warn(reason string, texts ...string) {
	r.Warnings = maps.Clone(r.Warnings)
	if r.Warnings == nil {
		r.Warnings = map[string]string{}
	}
	r.Warnings[reason] = strings.Join(texts, "; ")
}

// warningsOf returns the warnings for the new status, by reason: the report's warnings, plus the old warnings that still
// apply. newSession is the decoded new status.sessionId, whose hash shows whether the proposal has changed.
//
// Most old warnings apply as long as the proposal stays the same. Warnings about ignored fields, stalled copies and a paused
// cluster describe the current moment, so they are never carried over.
func warningsOf(r *apiv1.KafkaRebalance, report Report, newSession Session) map[string]string {
	warnings := ignoredFieldWarnings(r, newSession)
	sameProposal := newSession.PlanLocation.Hash != "" && newSession.PlanLocation.Hash == ParseSession(r.Status.SessionID).PlanLocation.Hash
	for _, c := range r.Status.Conditions {
		stillApplies := sameProposal
		switch c.Reason {
		case reasonIgnoredFields, reasonStalled, ReasonClusterPaused:
			stillApplies = false
		case ReasonInvalidAnnotation:
			// Sluice removes an invalid strimzi.io/rebalance annotation at once, so it warns only in one reconciliation.
			// Keep the warning until the state changes, so that the user has time to see it.
			stillApplies = r.State() == report.State
		}
		if stillApplies && c.Type == apiv1.ConditionWarning {
			warnings[c.Reason] = c.Message
		}
	}
	maps.Copy(warnings, report.Warnings)
	maps.DeleteFunc(warnings, func(_, text string) bool { return text == "" })
	return warnings
}
