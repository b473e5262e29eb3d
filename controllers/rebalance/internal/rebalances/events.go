package rebalances

import (
	"fmt"

	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
)

// event records an Event on the KafkaRebalance.
func (r *reconciliation) event(why driver.EventReason, note string, args ...any) {
	r.env.Event(r.Rebalance, why, fmt.Sprintf(note, args...))
}

// recordStateEvent records the Event for the state that the KafkaRebalance enters, which is report.State. left describes what
// the rebalance could not clean up in Kafka, such as replication throttles; if it is not empty, it is reported in a Warning.
// report.State is empty if the KafkaRebalance gets no new status, as when it is being deleted.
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
