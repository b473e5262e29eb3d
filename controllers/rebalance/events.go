package rebalance

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
)

// reason of an Event. There are no others.
type reason string

const (
	reasonProposalReady       reason = "ProposalReady"
	reasonRebalanceStarted    reason = "RebalanceStarted"
	reasonRebalanceFinished   reason = "RebalanceFinished"
	reasonRebalanceStopped    reason = "RebalanceStopped"
	reasonProposalOutOfDate   reason = "ProposalOutOfDate"
	reasonInvalidResource     reason = "InvalidResource"
	reasonRebalanceAbandoned  reason = "RebalanceAbandoned"
	reasonCruiseControlFailed reason = "CruiseControlFailed"
	reasonRebalanceIncomplete reason = "RebalanceIncomplete"
	reasonRebalanceIgnored    reason = "RebalanceIgnored"
	// These three are on a Kafka whose leaders are kept.
	reasonLeadersChanged    reason = "LeadersChanged"
	reasonLeadersNotChanged reason = "LeadersNotChanged"
	reasonTrafficUneven     reason = "TrafficUneven"
	// These two are only on a Kafka that Strimzi runs.
	reasonRebalanceFailed reason = autorebalance.ReasonFailed
	reasonCannotConnect   reason = "CannotConnect"
	// These are of conditions, too.
	reasonRecordUnreadable   reason = kafkarebalance.ReasonRecordUnreadable
	reasonCleanupIncomplete  reason = "CleanupIncomplete"
	reasonNotCordoned        reason = "NotCordoned"
	reasonTrafficNotMeasured reason = kafkarebalance.ReasonTrafficNotMeasured

	// reasonNameTaken is of a condition.
	reasonNameTaken = "NameTaken"
)

func (why reason) eventType() string {
	switch why {
	case reasonProposalReady, reasonRebalanceStarted, reasonRebalanceFinished, reasonRebalanceStopped, reasonProposalOutOfDate, reasonLeadersChanged:
		return corev1.EventTypeNormal
	}
	return corev1.EventTypeWarning
}

// reasonOfEntering is the reason of the Event about a state that was entered.
func reasonOfEntering(state apiv1.RebalanceState) reason {
	switch state {
	case apiv1.RebalanceProposalReady:
		return reasonProposalReady
	case apiv1.RebalanceReady:
		return reasonRebalanceFinished
	case apiv1.RebalancePendingProposal:
		return reasonProposalOutOfDate
	case apiv1.RebalanceNotReady:
		return reasonRebalanceIncomplete
	}
	return reasonRebalanceStopped
}

// event records an Event.
func (r *reconciliation) event(why reason, note string, args ...any) {
	r.recorder.Eventf(r.Rebalance, nil, why.eventType(), string(why), "Rebalance", note, args...)
}

// announce records the Event of a state that was entered, with what a run has left behind.
func (r *reconciliation) announce(report kafkarebalance.Report, leftovers []string) {
	why := reasonOfEntering(report.State)
	if report.Reason == kafkarebalance.ReasonCruiseControlFailed {
		why = reasonCruiseControlFailed
	}
	left := strings.Join(leftovers, "; ")
	if report.State == "" && left != "" {
		r.event(reasonRebalanceAbandoned, "It is released without having been stopped: %s", left)
		return
	}
	r.event(why, "%s", report.Message)
	if left != "" {
		r.event(reasonCleanupIncomplete, "%s", left)
	}
}

// eventOnce records an Event unless the last one for this reason had the same message.
func (r *reconciliation) eventOnce(why reason, note string, args ...any) {
	if text := fmt.Sprintf(note, args...); r.attempts.reported.IsNew(why, text) {
		r.event(why, "%s", text)
	}
}
