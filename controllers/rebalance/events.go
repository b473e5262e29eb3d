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
	reasonProposed  reason = "ProposalReady"
	reasonStarted   reason = "RebalanceStarted"
	reasonFinished  reason = "RebalanceFinished"
	reasonStopped   reason = "RebalanceStopped"
	reasonOutOfDate reason = "ProposalOutOfDate"
	reasonInvalid   reason = "InvalidResource"
	reasonAbandoned reason = "RebalanceAbandoned"
	reasonFailed    reason = "CruiseControlFailed"
	reasonUnreached reason = "RebalanceIncomplete"
	reasonIgnored   reason = "RebalanceIgnored"
	// reasonNotCordoned and reasonLeftovers are of conditions, too.
	reasonLeftovers   reason = "CleanupIncomplete"
	reasonNotCordoned reason = "NotCordoned"

	// reasonNameTaken is of a condition.
	reasonNameTaken = "NameTaken"
)

// event records an Event.
func (t *turn) event(why reason, note string, args ...any) {
	eventType := corev1.EventTypeNormal
	switch why {
	case reasonInvalid, reasonFailed, reasonUnreached, reasonAbandoned, reasonIgnored, reasonNotCordoned, reasonLeftovers:
		eventType = corev1.EventTypeWarning
	}
	t.recorder.Eventf(t.Rebalance, nil, eventType, string(why), "Rebalance", note, args...)
}

// announce records the Event of a state that was entered, with what a run has left behind.
func (t *turn) announce(report kafkarebalance.Report, leftovers []string) {
	why := reasonStopped
	switch report.State {
	case apiv1.RebalanceProposalReady:
		why = reasonProposed
	case apiv1.RebalanceReady:
		why = reasonFinished
	case apiv1.RebalancePendingProposal:
		why = reasonOutOfDate
	case apiv1.RebalanceNotReady:
		why = reasonUnreached
	}
	if report.Reason == kafkarebalance.ReasonCruiseControlFailed {
		why = reasonFailed
	}
	left := strings.Join(leftovers, "; ")
	if report.State == "" && left != "" {
		t.event(reasonAbandoned, "It is released without having been stopped: %s", left)
		return
	}
	t.event(why, "%s", report.Message)
	if left != "" {
		t.event(reasonLeftovers, "%s", left)
	}
}

// eventOnce records an Event unless the last one for this reason had the same message.
func (t *turn) eventOnce(why reason, note string, args ...any) {
	if text := fmt.Sprintf(note, args...); t.attempts.reported.IsNew(why, text) {
		t.event(why, "%s", text)
	}
}
