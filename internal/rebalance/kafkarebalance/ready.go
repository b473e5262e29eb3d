package kafkarebalance

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// Reasons for which a KafkaRebalance is not Ready after a run.
const (
	// ReasonGoalNotMet: Kafka shows that something is left.
	ReasonGoalNotMet = "GoalNotMet"
	// ReasonGoalUnknown: it is not known whether something is left.
	ReasonGoalUnknown = "GoalUnknown"
	// ReasonExecutionFailed: the builtin engine met something that retrying cannot fix.
	ReasonExecutionFailed = "ExecutionFailed"
)

// maxRuns bounds the proposals that are executed for one request: Kafka may create replicas on a broker as fast
// as it is emptied, or refuse the same move each time.
const maxRuns = 4

// complete is the progress of a KafkaRebalance that is Ready, and of no other.
const complete = "100%"

// PlansAgain reports whether the rest of a run that was out of date is planned, whatever Kafka shows. runs is how
// many there were for the request, this one included.
func PlansAgain(p executor.Progress, runs int) bool { return p.OutOfDate && runs < maxRuns }

// Outcome returns the report and the ConfigMap's data for a run that has done what it could.
func Outcome(r *apiv1.KafkaRebalance, p executor.Progress, v goal.Verdict, runs int) (report Report, data map[string]string) {
	switch {
	case PlansAgain(p, runs):
		report, data = Ended(p, apiv1.RebalancePendingProposal)
		report.Reason, report.Message = ReasonOutOfDate, "a new proposal is being made, because too much of the last one no longer applies: "+report.Message
	case v.Answer == goal.Met:
		report, data = Ended(p, apiv1.RebalanceReady)
	case v.Answer == goal.NotMet && runs < maxRuns:
		report, data = Ended(p, apiv1.RebalancePendingProposal)
		report.Reason, report.Message = ReasonGoalNotMet, "a new proposal is being made for what is left: "+v.Why+skipped(p)
	case v.Answer == goal.NotMet:
		report, data = Ended(p, apiv1.RebalanceNotReady)
		report.Reason = ReasonGoalNotMet
		report.Message = fmt.Sprintf("after %d proposals, %s%s; check whether Kafka refuses the moves, or something else places replicas%s", runs, v.Why, skipped(p), thenRefresh(r))
	default:
		report, data = Ended(p, apiv1.RebalanceNotReady)
		report.Reason, report.Message = ReasonGoalUnknown, "the moves have ended, but their result is not known: "+v.Why+thenRefresh(r)
	}
	report.Warn(reasonReservations, v.Warnings...)
	return report, data
}

// Failed returns the report and the ConfigMap's data for a run that its engine could not complete.
func Failed(r *apiv1.KafkaRebalance, p executor.Progress) (Report, map[string]string) {
	report, data := Ended(p, apiv1.RebalanceNotReady)
	report.Reason, report.Message = ReasonExecutionFailed, report.Message+thenRefresh(r)
	if ParseSession(r.Status.SessionID).CruiseControl.URL != "" {
		report.Reason = ReasonCruiseControlFailed
	}
	return report, data
}

// Judged returns an Empty offer with the verdict on its goal. Only one whose goal is met can be approved, and
// the rest of an approved request needs no approval.
func (o Offer) Judged(r *apiv1.KafkaRebalance, v goal.Verdict, rest bool) Offer {
	switch {
	case v.Answer != goal.Met:
		o.Report.State, o.Report.Progress = apiv1.RebalanceNotReady, &apiv1.RebalanceProgress{}
		o.Report.Reason, o.Report.Message = ReasonGoalNotMet, whyNot(o.Proposal, v)+thenRefresh(r)
		if v.Answer == goal.Unknown {
			o.Report.Reason = ReasonGoalUnknown
		}
	case rest:
		o.Report.State, o.Report.Progress = apiv1.RebalanceReady, &apiv1.RebalanceProgress{Moved: complete}
		o.Report.Message, o.Data[keyPercent], o.Data[keyMinutes] = "the goal is met without another proposal", "100", "0"
	}
	o.Report.Warn(reasonReservations, v.Warnings...)
	return o
}

// whyNot says what is left, and what keeps a proposal from moving it.
func whyNot(p *proposal.Proposal, v goal.Verdict) string {
	causes := leftOut(p)
	if p.Operation.Mode != placement.Relieve { // its verdict has these
		causes = append(causes, unmet(p)...)
	}
	switch {
	case len(p.LeftOut) > 0:
		causes = append(causes, "remove that cause, or add brokers or disk space")
	case len(causes) == 0 && len(v.Obstacles) == 0:
		causes = []string{"the engine finds nothing that it can move"}
	}
	return strings.Join(slices.Insert(causes, 0, v.Why), "; ")
}

// thenRefresh is the last part of a remedy. An automatic rebalance is repeated without it.
func thenRefresh(r *apiv1.KafkaRebalance) string {
	if automatic(r) {
		return ""
	}
	return fmt.Sprintf("; to try again: kubectl annotate kafkarebalance %s %s=%s", r.Name, apiv1.AnnotationRebalance, apiv1.RebalanceRefresh)
}

// Ended returns the report and the ConfigMap's data for a run that has ended. The state may be Ready only if the
// goal is met.
func Ended(p executor.Progress, state apiv1.RebalanceState) (Report, map[string]string) {
	message := cmp.Or(p.Note, fmt.Sprintf("%d of %d partitions are as proposed", p.Finished, p.Partitions))
	report := Report{State: state, Message: message + skipped(p), Progress: &apiv1.RebalanceProgress{Moved: fmt.Sprintf("%d%%", Percent(p))}}
	report.Warn(reasonLeftovers, p.Warnings...)
	if state != apiv1.RebalanceReady {
		return report, map[string]string{keyPercent: strconv.Itoa(Percent(p)), keyState: executorState(p)}
	}
	report.Progress.Moved = complete
	return report, map[string]string{keyPercent: "100", keyMinutes: "0"}
}

// Halted returns the report and the ConfigMap's data for a run that was stopped as decided.
func (d Decision) Halted(p executor.Progress) (Report, map[string]string) {
	report, data := Ended(p, d.Next)
	switch d.Next {
	case apiv1.RebalancePendingProposal:
		report.Message = "a new proposal is being made, because " + d.Why
	case apiv1.RebalanceRebalancing:
		report.Reason, report.Message, report.Progress.WaitingFor = d.Reason, d.Why, "the end of the pause"
	}
	return report, data
}
