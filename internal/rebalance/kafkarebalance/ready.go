package kafkarebalance

import (
	"cmp"
	"fmt"
	"strconv"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
)

// After returns the state to enter after a run has ended.
func (d Decision) After(p executor.Progress) apiv1.RebalanceState {
	switch {
	case d.Verb != Move:
	case p.OutOfDate:
		return apiv1.RebalancePendingProposal
	case p.State == executor.Failed:
		return apiv1.RebalanceNotReady
	}
	return d.Next
}

// Ended returns the report and the ConfigMap's data for a run that has ended.
func Ended(p executor.Progress, state apiv1.RebalanceState) (Report, map[string]string) {
	message := cmp.Or(p.Note, fmt.Sprintf("%d of %d partitions are as proposed", p.Finished, p.Partitions))
	report := Report{State: state, Message: message + skipped(p), Progress: &apiv1.RebalanceProgress{Moved: fmt.Sprintf("%d%%", Percent(p))}}
	if state == apiv1.RebalanceNotReady {
		report.Reason = ReasonCruiseControlFailed
	}
	if state != apiv1.RebalanceReady {
		return report, map[string]string{keyPercent: strconv.Itoa(Percent(p)), keyState: executorState(p)}
	}
	report.Progress.Moved = "100%"
	return report, map[string]string{keyPercent: "100", keyMinutes: "0"}
}
