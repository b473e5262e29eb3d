package kafkarebalance

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file turns the progress and the result of a rebalance into what users see: a Report, which updates the status of the
// KafkaRebalance, and the data of the ConfigMap that status.progress names. The goal of a rebalance is the result that the
// user asked for, such as empty brokers. Sluice checks the goal in Kafka after the reassignments have ended.

// Keys of the ConfigMap with the details of a KafkaRebalance, as in Strimzi.
const (
	keyLoad    = "brokerLoad.json"
	KeyMinutes = "estimatedTimeToCompletionInMinutes"
	KeyPercent = "completedByteMovementPercentage"
	KeyState   = "executorState.json"
)

// ProgressReport returns the status report and the ConfigMap's data for a rebalance that is moving replicas.
func ProgressReport(p executor.Progress) (Report, map[string]string) {
	statusProgress := &apiv1.RebalanceProgress{Moved: fmt.Sprintf("%d%%", Percent(p))}
	message := fmt.Sprintf("%s of %s copied, %d of %s done",
		statusProgress.Moved, words.Size(p.Bytes), p.Finished, words.Count(p.Partitions, "partition"))
	switch {
	case p.Note != "" && p.Partitions == 0:
		message = p.Note
	case p.Note != "":
		message = p.Note + ": " + message
	}
	if p.Rate > 0 {
		statusProgress.Rate = words.Size(p.Rate) + "/s"
		message += ", " + statusProgress.Rate
	}
	data := map[string]string{KeyPercent: strconv.Itoa(Percent(p)), KeyState: formatExecutorState(p)}
	// p.Left is the estimated time until the rebalance ends, or zero if there is no estimate.
	if p.Left > 0 {
		statusProgress.TimeLeft = duration.HumanDuration(p.Left)
		message += ", about " + statusProgress.TimeLeft + " left"
		data[KeyMinutes] = strconv.Itoa(int(p.Left.Round(time.Minute).Minutes()))
	}
	if len(p.Waits) > 0 {
		statusProgress.WaitingFor = sortStalledFirst(p.Waits)[0].Message
		message += "; waiting: " + DescribeWaits(p)
	}
	report := Report{State: apiv1.RebalanceRebalancing, Message: message + describeSkipped(p), Progress: statusProgress}
	report.Warn(reasonCleanupIncomplete, p.Warnings...)
	if p.Stalled > 0 {
		report.Warn(reasonStalled, fmt.Sprintf("the copying of %s has made no progress for two minutes: %s",
			words.Count(p.Stalled, "replica"), DescribeWaits(p)))
	}
	return report, data
}

// sortStalledFirst returns the reasons why partitions wait, with stalled copies first. Messages show only the first few
// reasons, so a stalled copy would otherwise be hidden by the many partitions that are queued behind it.
func sortStalledFirst(waits []executor.Wait) []executor.Wait {
	isStalled := func(w executor.Wait) bool { return w.Reason == executor.Stalled }
	isNotStalled := func(w executor.Wait) bool { return !isStalled(w) }
	return append(slices.DeleteFunc(slices.Clone(waits), isNotStalled), slices.DeleteFunc(slices.Clone(waits), isStalled)...)
}

// DescribeWaits returns a message with the first few reasons why partitions are waiting.
func DescribeWaits(p executor.Progress) string {
	const maxListedWaits = 3
	var texts []string
	for _, w := range sortStalledFirst(p.Waits) {
		texts = append(texts, w.Message)
	}
	return strings.Join(words.AtMost(texts, maxListedWaits), "; ")
}

// describeSkipped returns the end of a message that says how many partitions were skipped, or "" if none were.
func describeSkipped(p executor.Progress) string {
	if p.Skipped == 0 {
		return ""
	}
	text := fmt.Sprintf("; %d partitions have changed since the proposal and are left out", p.Skipped)
	if p.Skipped == 1 {
		text = "; 1 partition has changed since the proposal and is left out"
	}
	if len(p.SkippedSteps) > 0 {
		s := p.SkippedSteps[0]
		text += fmt.Sprintf(", such as %s-%d: %s", s.Topic, s.Partition, s.Why)
	}
	return text
}

// Settings returns the throttle and the concurrency limits of a KafkaRebalance. Users may change them while replicas are
// moving.
func Settings(r *apiv1.KafkaRebalance) executor.Settings {
	spec := r.Spec
	return executor.Settings{
		Throttle:          max(0, spec.ReplicationThrottle),
		MovesPerBroker:    clampToCount(spec.ConcurrentPartitionMovementsPerBroker),
		MovesWithinBroker: clampToCount(spec.ConcurrentIntraBrokerPartitionMovements),
		LeaderMoves:       clampToCount(spec.ConcurrentLeaderMovements),
	}
}

func clampToCount(n int64) int { return int(min(max(0, n), math.MaxInt32)) }

// Reasons for which a KafkaRebalance is not Ready after its proposal was executed.
const (
	// ReasonGoalNotMet: Kafka shows that the goal is not met, for example because a removed broker still has replicas.
	ReasonGoalNotMet = "GoalNotMet"
	// ReasonGoalUnknown: whether the goal is met could not be checked.
	ReasonGoalUnknown = "GoalUnknown"
	// ReasonExecutionFailed: Sluice executed the proposal itself, and hit an error that retrying cannot fix.
	ReasonExecutionFailed = "ExecutionFailed"
)

// ErrVerifying means that Kafka does not show the goal as met yet, but may do so in a few seconds.
var ErrVerifying = errors.New("waiting for Kafka to show the result")

// VerifyingMessage returns the status message for when the moves have ended, but Kafka does not show the goal as met yet.
func VerifyingMessage(v goal.Verdict) string { return fmt.Sprintf("%v (%s)", ErrVerifying, v.Why) }

// hundredPercent is status.progress.moved of a KafkaRebalance that is Ready. No other state shows 100%.
const hundredPercent = "100%"

// ReportAfterExecution returns the report and the ConfigMap's data for a KafkaRebalance whose proposal has run to its end or has failed.
// For a rebalance that was stopped, see Decision.ReportAfterStop.
func ReportAfterExecution(r *apiv1.KafkaRebalance, result moves.Result) (Report, map[string]string) {
	report, data := ReportForResult(result, refreshHint(r))
	// Sluice encodes facts about the proposal in status.sessionId, and ParseSession decodes them. They include the URL of the
	// Cruise Control that made the proposal. The URL is empty if Sluice's own planner made the proposal.
	if result.State == moves.Failed && ParseSession(r.Status.SessionID).CruiseControl.URL != "" {
		report.Reason = ReasonCruiseControlFailed
	}
	return report, data
}

// ReportForResult translates the result of executing a proposal into a state and a message. It needs no KafkaRebalance resource. The
// message of a failure ends with retryHint, which tells the user how to try again.
func ReportForResult(result moves.Result, retryHint string) (report Report, data map[string]string) {
	p := result.Progress
	verdict := result.Verdict
	switch {
	case result.State == moves.Failed:
		report, data = FinalReport(p, apiv1.RebalanceNotReady)
		report.Reason = ReasonExecutionFailed
		report.Message += retryHint
	case result.State == moves.Replanning && p.OutOfDate:
		report, data = FinalReport(p, apiv1.RebalancePendingProposal)
		report.Reason = ReasonOutOfDate
		report.Message = "a new proposal is being made, because too much of the last one no longer applies: " + report.Message
	case result.State == moves.Succeeded:
		report, data = FinalReport(p, apiv1.RebalanceReady)
	case result.State == moves.Replanning:
		report, data = FinalReport(p, apiv1.RebalancePendingProposal)
		report.Reason = ReasonGoalNotMet
		report.Message = "a new proposal is being made for what is left: " + verdict.Why + describeSkipped(p)
	case verdict.Answer == goal.NotMet:
		report, data = FinalReport(p, apiv1.RebalanceNotReady)
		report.Reason = ReasonGoalNotMet
		report.Message = fmt.Sprintf("after %d proposals, %s%s; check whether Kafka refuses the moves, or another tool is reassigning or creating partitions%s",
			result.Plans, verdict.Why, describeSkipped(p), retryHint)
	default:
		report, data = FinalReport(p, apiv1.RebalanceNotReady)
		report.Reason = ReasonGoalUnknown
		report.Message = "the moves have ended, but their result is not known: " + verdict.Why + retryHint
	}
	report.Warn(reasonResultIncomplete, verdict.Warnings...)
	return report, data
}

// refreshHint returns the end of a failure message, which tells the user how to try again. It is empty for a rebalance that
// Sluice has created itself, because Sluice also retries it.
func refreshHint(r *apiv1.KafkaRebalance) string {
	if isAutomatic(r) {
		return ""
	}
	return "; to try again: " + annotateCommand(r, apiv1.RebalanceRefresh)
}

// annotateCommand returns the kubectl command with which users approve or refresh a rebalance.
func annotateCommand(r *apiv1.KafkaRebalance, action string) string {
	return words.Kubectl("annotate", "kafkarebalance", []string{r.Name}, r.Namespace, apiv1.AnnotationRebalance+"="+action, "--overwrite")
}

// FinalReport returns the report and the ConfigMap's data for a proposal whose execution has ended. The caller may pass the state
// Ready only if the goal is met.
func FinalReport(p executor.Progress, state apiv1.RebalanceState) (Report, map[string]string) {
	message := cmp.Or(p.Note, fmt.Sprintf("%d of %s moved as proposed", p.Finished, words.Count(p.Partitions, "partition")))
	report := Report{State: state, Message: message + describeSkipped(p), Progress: &apiv1.RebalanceProgress{Moved: fmt.Sprintf("%d%%", Percent(p))}}
	report.Warn(reasonCleanupIncomplete, p.Warnings...)
	if state != apiv1.RebalanceReady {
		return report, map[string]string{KeyPercent: strconv.Itoa(Percent(p)), KeyState: formatExecutorState(p)}
	}
	report.Progress.Moved = hundredPercent
	return report, map[string]string{KeyPercent: "100", KeyMinutes: "0"}
}

// ReportAfterStop returns the report and the ConfigMap's data after the controller has stopped a running rebalance, as a Decision with
// the verb StopMoves tells it to.
func (d Decision) ReportAfterStop(r *apiv1.KafkaRebalance, result moves.Result) (Report, map[string]string) {
	report, data := FinalReport(result.Progress, d.NextState)
	if result.State == moves.Abandoned { // Kafka or Cruise Control did not answer, so the progress is not known
		report.Progress = ProgressWhileWaiting(r, "") // keeps only the last known percentage
		data = nil
	}
	switch d.NextState {
	case "": // no next state: the KafkaRebalance is being deleted, or Sluice no longer runs its cluster
		report.Message = cmp.Or(result.Progress.Note, "No reassignment is in flight any more, and the throttles are restored")
	case apiv1.RebalancePendingProposal:
		report.Message = "a new proposal is being made, because " + d.Why
	case apiv1.RebalanceRebalancing:
		report.Reason = d.Reason
		report.Message = d.Why
		report.Progress.WaitingFor = "the end of the pause"
	}
	return report, data
}

// Percent returns the percentage of the bytes that are copied, or of the finished partitions if there are no bytes to copy.
// It returns at most 99, because 100 is reserved for a rebalance whose goal is met.
func Percent(p executor.Progress) int {
	share := float64(p.Finished) / float64(max(1, p.Partitions))
	if p.Bytes > 0 {
		share = p.Moved() // the fraction of the bytes that are copied, from 0 to 1
	}
	return min(int(100*share), 99)
}

// NoProgress returns the ConfigMap's data for a KafkaRebalance that has no proposal.
func NoProgress() map[string]string { return map[string]string{KeyPercent: "0"} }

// formatExecutorState returns the content of executorState.json. As in Strimzi, it has the field names of Cruise Control's
// executor state.
func formatExecutorState(p executor.Progress) string {
	state := "INTER_BROKER_REPLICA_MOVEMENT_TASK_IN_PROGRESS"
	if p.State != executor.Running {
		state = "NO_TASK_IN_PROGRESS"
	}
	text, err := json.Marshal(map[string]any{
		"state":                           state,
		"numTotalPartitionMovements":      p.Partitions,
		"numFinishedPartitionMovements":   p.Finished,
		"numInProgressPartitionMovements": p.InFlight,
		"totalDataToMove":                 megabytes(p.Bytes),
		"finishedDataMovement":            megabytes(p.Copied),
	})
	if err != nil {
		panic(err) // a map of numbers and strings always marshals
	}
	return string(text)
}

// MergeProgressData returns the data to write to the ConfigMap: newData, plus the brokerLoad.json of oldData if newData has none.
func MergeProgressData(oldData, newData map[string]string) map[string]string {
	merged := maps.Clone(newData)
	if load, isSet := oldData[keyLoad]; isSet && merged[keyLoad] == "" {
		merged[keyLoad] = load
	}
	return merged
}
