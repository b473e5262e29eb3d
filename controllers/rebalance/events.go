package rebalance

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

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

// maxNote keeps an Event below the 1,024 bytes that the API server accepts.
const maxNote = 1000

// recorder records Events, like the manager's.
type recorder interface {
	Eventf(regarding, related runtime.Object, eventtype, reason, action, note string, args ...any)
}

// event records an Event.
func (t *turn) event(why reason, note string, args ...any) {
	eventType := corev1.EventTypeNormal
	switch why {
	case reasonInvalid, reasonFailed, reasonUnreached, reasonAbandoned, reasonIgnored, reasonNotCordoned, reasonLeftovers:
		eventType = corev1.EventTypeWarning
	}
	recordEvent(t.recorder, t.Rebalance, eventType, why, fmt.Sprintf(note, args...))
}

func recordEvent(to recorder, regarding runtime.Object, eventType string, why reason, text string) {
	if len(text) > maxNote {
		text = strings.ToValidUTF8(text[:maxNote], "") + "…"
	}
	to.Eventf(regarding, nil, eventType, string(why), "Rebalance", "%s", text)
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
	if text := fmt.Sprintf(note, args...); t.memory.lastReported[why] != text {
		t.memory.lastReported[why] = text
		t.event(why, "%s", text)
	}
}
