package rebalance

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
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
	// reasonNotCordoned and reasonCleanupIncomplete are of conditions, too.
	reasonCleanupIncomplete reason = "CleanupIncomplete"
	reasonNotCordoned       reason = "NotCordoned"

	// reasonNameTaken is of a condition.
	reasonNameTaken = "NameTaken"
)

// event records an Event.
func (r *reconciliation) event(why reason, note string, args ...any) {
	eventType := corev1.EventTypeNormal
	switch why {
	case reasonInvalidResource, reasonCruiseControlFailed, reasonRebalanceIncomplete, reasonRebalanceAbandoned, reasonRebalanceIgnored, reasonNotCordoned, reasonCleanupIncomplete:
		eventType = corev1.EventTypeWarning
	}
	r.recorder.Eventf(r.Rebalance, nil, eventType, string(why), "Rebalance", note, args...)
}

// announce records the Event of a state that was entered, with what a run has left behind.
func (r *reconciliation) announce(report kafkarebalance.Report, leftovers []string) {
	why := reasonRebalanceStopped
	switch report.State {
	case apiv1.RebalanceProposalReady:
		why = reasonProposalReady
	case apiv1.RebalanceReady:
		why = reasonRebalanceFinished
	case apiv1.RebalancePendingProposal:
		why = reasonProposalOutOfDate
	case apiv1.RebalanceNotReady:
		why = reasonRebalanceIncomplete
	}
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
