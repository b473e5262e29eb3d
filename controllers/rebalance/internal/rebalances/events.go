package rebalances

import (
	"fmt"

	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
)

// event records an Event on the KafkaRebalance.
func (r *reconciliation) event(reason driver.EventReason, format string, args ...any) {
	r.env.Event(r.Rebalance, reason, fmt.Sprintf(format, args...))
}

// recordStateEvent records the Event for the state that the KafkaRebalance enters, which is report.State. That state is empty
// if the KafkaRebalance gets no new status, as when it is being deleted.
//
// leftBehind describes what the rebalance could not clean up in Kafka, such as replication throttles. If it is not empty, it
// is reported in a Warning.
func (r *reconciliation) recordStateEvent(report kafkarebalance.Report, leftBehind string) {
	reason := driver.EventReasonForState(report.State)
	if report.Reason == kafkarebalance.ReasonCruiseControlFailed {
		reason = driver.ReasonCruiseControlFailed
	}
	if report.State == "" && leftBehind != "" {
		r.event(driver.ReasonRebalanceAbandoned, "The finalizer of this KafkaRebalance is removed, although its cleanup in Kafka is incomplete: %s", leftBehind)
		return
	}
	r.event(reason, "%s", report.Message)
	if leftBehind != "" {
		r.event(driver.ReasonCleanupIncomplete, "%s", leftBehind)
	}
}

// eventOnce records an Event unless the last one for this reason had the same message.
func (r *reconciliation) eventOnce(reason driver.EventReason, format string, args ...any) {
	if text := fmt.Sprintf(format, args...); r.inMemory.reportedEvents.IsNew(reason, text) {
		r.event(reason, "%s", text)
	}
}
