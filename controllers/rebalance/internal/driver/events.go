package driver

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/strimziscaling"
	"github.com/sluice-kafka/sluice/internal/words"
)

// EventReason is the reason of an Event.
type EventReason string

// The reasons of all Events of the rebalance controller.
const (
	ReasonProposalReady       EventReason = "ProposalReady"
	ReasonRebalanceStarted    EventReason = "RebalanceStarted"
	ReasonRebalanceFinished   EventReason = "RebalanceFinished"
	ReasonRebalanceStopped    EventReason = "RebalanceStopped"
	ReasonProposalOutOfDate   EventReason = "ProposalOutOfDate"
	ReasonInvalidResource     EventReason = "InvalidResource"
	ReasonRebalanceAbandoned  EventReason = "RebalanceAbandoned"
	ReasonCruiseControlFailed EventReason = "CruiseControlFailed"
	ReasonRebalanceIncomplete EventReason = "RebalanceIncomplete"
	ReasonRebalanceIgnored    EventReason = "RebalanceIgnored"
	// The next three are recorded on a Kafka with the annotation sluice.dev/demote or sluice.dev/keep-balanced.
	ReasonLeadersChanged    EventReason = "LeadersChanged"
	ReasonLeadersNotChanged EventReason = "LeadersNotChanged"
	ReasonTrafficUneven     EventReason = "TrafficUneven"
	// ReasonHealthChanged is recorded on any Kafka. The health monitor chooses between Normal and Warning, depending on the
	// cluster's problems.
	ReasonHealthChanged EventReason = "HealthChanged"
	// The next three are only recorded on a Kafka that Strimzi runs.
	// ReasonScaleDownHeld means that a scale-down waits for the user to empty the brokers.
	ReasonScaleDownHeld   EventReason = strimziscaling.ReasonHeld
	ReasonRebalanceFailed EventReason = autorebalance.ReasonFailed
	ReasonCannotConnect   EventReason = "CannotConnect"
	// The next four are also used as reasons of a KafkaRebalance's conditions.
	// ReasonRecordUnreadable means that a ConfigMap with Sluice's stored state or proposal cannot be read.
	// ReasonNotCordoned means that Kafka may create new replicas in log directories that are being emptied.
	ReasonRecordUnreadable   EventReason = kafkarebalance.ReasonProposalUnreadable
	ReasonCleanupIncomplete  EventReason = "CleanupIncomplete"
	ReasonNotCordoned        EventReason = "NotCordoned"
	ReasonTrafficNotMeasured EventReason = kafkarebalance.ReasonTrafficNotMeasured
)

// Type returns Normal or Warning.
func (reason EventReason) Type() string {
	switch reason {
	case ReasonProposalReady, ReasonRebalanceStarted, ReasonRebalanceFinished, ReasonRebalanceStopped, ReasonProposalOutOfDate, ReasonLeadersChanged:
		return corev1.EventTypeNormal
	}
	return corev1.EventTypeWarning
}

// EventReasonForState returns the reason of the Event that is recorded when a rebalance enters the given state.
func EventReasonForState(state apiv1.RebalanceState) EventReason {
	switch state {
	case apiv1.RebalanceProposalReady:
		return ReasonProposalReady
	case apiv1.RebalanceReady:
		return ReasonRebalanceFinished
	case apiv1.RebalancePendingProposal:
		return ReasonProposalOutOfDate
	case apiv1.RebalanceNotReady:
		return ReasonRebalanceIncomplete
	}
	return ReasonRebalanceStopped
}

// Event records an Event.
func (e *Env) Event(about runtime.Object, reason EventReason, text string) {
	e.Recorder.Eventf(about, nil, reason.Type(), string(reason), "Rebalance", "%s", text)
}

// ShortErrorText returns the text of an error, shortened so that an Event's message also has room for how to fix it.
func ShortErrorText(err error) string { return words.CutBytes(err.Error(), 750) }
