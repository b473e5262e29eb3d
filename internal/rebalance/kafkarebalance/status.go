package kafkarebalance

import (
	"cmp"
	"maps"
	"slices"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/conditions"
)

// Report is the new information for the status of a KafkaRebalance.
type Report struct {
	State apiv1.RebalanceState
	// Reason and Message go into the condition whose type is State. Reason may be empty.
	Reason, Message string
	// Warnings has the messages of Warning conditions, by reason. They are added to the warnings in the status. An empty
	// message removes the warning with that reason.
	Warnings map[string]string
	// Session is the new status.sessionId in decoded form: where the proposal is stored, and the hash of the spec that it was
	// made for. Result is the new status.optimizationResult. Nil leaves that field unchanged.
	Session *Session
	Result  *apiextensionsv1.JSON
	// Progress is the new status.progress. If it is nil, the status keeps the old progress, or part of it: see progressOf.
	Progress *apiv1.RebalanceProgress
}

// Status returns the new status of a KafkaRebalance: its current status, updated with a report. Use Same to find out whether
// the result has to be written.
func Status(r *apiv1.KafkaRebalance, report Report, now time.Time) apiv1.KafkaRebalanceStatus {
	next := *r.Status.DeepCopy()
	next.ObservedGeneration = r.Generation
	next.SessionID = sessionID(r, report)
	warnings := warningsOf(r, report, ParseSession(next.SessionID))
	next.Conditions = []apiv1.Condition{stateCondition(r, report)}
	for _, reason := range slices.Sorted(maps.Keys(warnings)) {
		next.Conditions = append(next.Conditions, conditions.True(apiv1.ConditionWarning, reason, warnings[reason]))
	}
	if conditionType := healthConditionType(r, next.Conditions[0]); conditionType != "" {
		next.Conditions = append(next.Conditions,
			conditions.True(conditionType, next.Conditions[0].Reason, next.Conditions[0].Message))
	}
	next.Conditions = conditions.SetTransitionTimes(r.Status.Conditions, next.Conditions, conditions.ByReason, now)
	next.OptimizationResult = cmp.Or(report.Result, next.OptimizationResult)
	next.Progress = progressOf(r, report)
	return next
}

// healthConditionType returns the type of an extra condition from which Flux and Helm 4 read the health of a KafkaRebalance:
// Reconciling while the rebalance is under way, Stalled after a failure, and "" if it is Ready or waits for a person.
//
// The usual Ready=False cannot be used for this. Ready is itself a state of a KafkaRebalance, and Strimzi fails on a status
// with two state conditions (rebalanceStateCondition in its KafkaRebalanceUtils).
func healthConditionType(r *apiv1.KafkaRebalance, state apiv1.Condition) string {
	switch s := apiv1.RebalanceState(state.Type); {
	case s == apiv1.RebalanceReady, s == apiv1.RebalanceStopped, s == apiv1.RebalancePaused, s == apiv1.RebalanceProposalReady && !IsApproved(r):
		return ""
	case s == apiv1.RebalanceNotReady && state.Reason != ReasonClusterMissing, state.Reason == ReasonProposalUnreadable:
		return apiv1.ConditionStalled
	}
	return apiv1.ConditionReconciling
}

// sessionID returns the new status.sessionId, which is normally the report's Session or else the old value.
//
// The ID includes a hash of the spec, and Sluice makes a new proposal whenever the spec differs from that hash. So when a
// KafkaRebalance becomes Stopped, the hash is updated to the current spec. Otherwise an edit from before the stop would
// start the KafkaRebalance again at once.
func sessionID(r *apiv1.KafkaRebalance, report Report) string {
	s := ParseSession(r.Status.SessionID)
	switch {
	case report.Session != nil:
		return report.Session.String()
	case report.State == apiv1.RebalanceStopped && r.State() != report.State && s.SpecHash != "":
		s.SpecHash = HashSpec(r, s.CruiseControl)
		return s.String()
	}
	return r.Status.SessionID
}

// stateCondition returns the condition whose type is the reported state. If the report has no message and the status already
// has that condition, it is kept with its reason and message.
func stateCondition(r *apiv1.KafkaRebalance, report Report) apiv1.Condition {
	if report.Message == "" {
		for _, c := range r.Status.Conditions {
			if c.Type == string(report.State) {
				return c
			}
		}
	}
	return conditions.True(string(report.State), report.Reason, report.Message)
}

// progressOf returns the new status.progress, which is normally the progress in the report. If the report has none:
//   - While the state stays the same, the old progress is kept.
//   - After a change of state, only the ConfigMap's name and the field Moved are kept. Moved is the percentage moved so far,
//     as text such as "40%". A percentage of 100 is dropped, because only the state Ready may show it.
func progressOf(r *apiv1.KafkaRebalance, report Report) *apiv1.RebalanceProgress {
	oldProgress := r.Status.Progress
	switch {
	case report.Progress == nil && (oldProgress == nil || r.State() == report.State):
		return oldProgress
	case report.Progress == nil && oldProgress.Moved == hundredPercent:
		return &apiv1.RebalanceProgress{RebalanceProgressConfigMap: oldProgress.RebalanceProgressConfigMap}
	case report.Progress == nil:
		return &apiv1.RebalanceProgress{RebalanceProgressConfigMap: oldProgress.RebalanceProgressConfigMap, Moved: oldProgress.Moved}
	}
	newProgress := *report.Progress
	if oldProgress != nil {
		newProgress.RebalanceProgressConfigMap = cmp.Or(newProgress.RebalanceProgressConfigMap, oldProgress.RebalanceProgressConfigMap)
	}
	return &newProgress
}

// ProgressWhileWaiting returns the progress for a KafkaRebalance that has to wait: the reason, and the percentage moved so far.
func ProgressWhileWaiting(r *apiv1.KafkaRebalance, why string) *apiv1.RebalanceProgress {
	progress := &apiv1.RebalanceProgress{WaitingFor: why}
	if r.Status.Progress != nil {
		progress.Moved = r.Status.Progress.Moved
	}
	return progress
}

// Same reports whether two statuses are equal, so that no write is needed. In status.progress, it compares only the
// ConfigMap's name. Strimzi's CRD prunes the other fields of the progress, so they would always seem to differ. A change in
// those fields is still noticed, because the message of the state condition has the same figures.
func Same(a, b apiv1.KafkaRebalanceStatus) bool {
	return a.ObservedGeneration == b.ObservedGeneration && a.SessionID == b.SessionID &&
		slices.Equal(a.Conditions, b.Conditions) && progressConfigMap(a) == progressConfigMap(b)
}

func progressConfigMap(s apiv1.KafkaRebalanceStatus) string {
	if s.Progress == nil {
		return ""
	}
	return s.Progress.RebalanceProgressConfigMap
}
