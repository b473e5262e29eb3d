package rebalance

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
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
	reasonIgnored   reason = "RebalanceIgnored"
	// reasonNotCordoned is of a condition, too.
	reasonNotCordoned reason = "NotCordoned"

	// reasonNameTaken is of a condition.
	reasonNameTaken = "NameTaken"
)

// recorder records Events, like the manager's.
type recorder interface {
	Eventf(regarding, related runtime.Object, eventtype, reason, action, note string, args ...any)
}

// event records an Event.
func (t *turn) event(why reason, note string, args ...any) {
	eventType := corev1.EventTypeNormal
	switch why {
	case reasonInvalid, reasonFailed, reasonAbandoned, reasonIgnored, reasonNotCordoned:
		eventType = corev1.EventTypeWarning
	}
	t.recorder.Eventf(t.Rebalance, nil, eventType, string(why), "Rebalance", note, args...)
}

// eventOnce records an Event unless the last one for this reason had the same message.
func (t *turn) eventOnce(why reason, note string, args ...any) {
	if text := fmt.Sprintf(note, args...); t.memory.lastReported[why] != text {
		t.memory.lastReported[why] = text
		t.event(why, "%s", text)
	}
}
