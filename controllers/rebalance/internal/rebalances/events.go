package rebalances

import (
	"fmt"

	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
)

// event records an Event.
func (r *reconciliation) event(why driver.EventReason, note string, args ...any) {
	r.env.Event(r.Rebalance, why, fmt.Sprintf(note, args...))
}

// recordStateEvent records the Event of a state that was entered, with what a run has left behind.
func (r *reconciliation) recordStateEvent(report kafkarebalance.Report, left string) {
	why := driver.ReasonOfEntering(report.State)
	if report.Reason == kafkarebalance.ReasonCruiseControlFailed {
		why = driver.ReasonCruiseControlFailed
	}
	if report.State == "" && left != "" {
		r.event(driver.ReasonRebalanceAbandoned, "It is released without having been stopped: %s", left)
		return
	}
	r.event(why, "%s", report.Message)
	if left != "" {
		r.event(driver.ReasonCleanupIncomplete, "%s", left)
	}
}

// eventOnce records an Event unless the last one for this reason had the same message.
func (r *reconciliation) eventOnce(why driver.EventReason, note string, args ...any) {
	if text := fmt.Sprintf(note, args...); r.attempts.reported.IsNew(why, text) {
		r.event(why, "%s", text)
	}
}
