package kafkarebalance

import (
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

var now = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// Strimzi's CRD drops the fields of the progress that it does not know: they must not be
// written again and again.
func TestStatusFieldsPrunedByStrimzisCRDAreNotWrittenAgain(t *testing.T) {
	r := newRebalance(apiv1.RebalanceRebalancing)
	report, _ := ProgressReport(executor.Progress{Partitions: 10, Finished: 4, Bytes: 100e9, Copied: 42e9, Rate: 95e6, Left: time.Hour})
	report.Progress.RebalanceProgressConfigMap = "even"
	r.Status = Status(r, report, now)
	if r.Status.Progress.Moved != "42%" {
		t.Fatalf("progress %+v", r.Status.Progress)
	}
	r.Status.Progress = &apiv1.RebalanceProgress{RebalanceProgressConfigMap: "even"}
	if next := Status(r, report, now.Add(time.Minute)); !Same(r.Status, next) {
		t.Errorf("%+v is written over %+v", next, r.Status)
	}
}

func TestProgressMessageExplainsWhyPartitionsAreWaiting(t *testing.T) {
	report, data := ProgressReport(executor.Progress{
		Partitions: 340, Finished: 120, Skipped: 2, Bytes: 1200e9, Copied: 504e9, Rate: 95e6, Left: 2*time.Hour + 10*time.Minute,
		Waits:        []executor.Wait{{Reason: "BrokerDown", Message: "orders-3: broker 4 is down; start it", Partitions: 1}},
		SkippedSteps: []placement.LeftOut{{Topic: "old", Partition: 1, Why: "the topic was deleted"}},
	})
	const want = "42% of 1.2 TB copied, 120 of 340 partitions done, 95 MB/s, about 130m left; waiting: orders-3: broker 4 is down; start it; " +
		"2 partitions have changed since the proposal and are left out, such as old-1: the topic was deleted"
	if report.Message != want {
		t.Errorf("got  %s\nwant %s", report.Message, want)
	}
	if data["completedByteMovementPercentage"] != "42" || data["estimatedTimeToCompletionInMinutes"] != "130" {
		t.Errorf("ConfigMap %v", data)
	}
}

func TestLastTransitionTimeChangesOnlyWithTheState(t *testing.T) {
	r := newRebalance(apiv1.RebalanceRebalancing)
	r.Status.Conditions[0].LastTransitionTime = "2026-01-01T00:00:00Z"
	next := Status(r, Report{State: apiv1.RebalanceRebalancing, Message: "other"}, now)
	if got := next.Conditions[0].LastTransitionTime; got != "2026-01-01T00:00:00Z" {
		t.Errorf("the same state since %s", got)
	}
	next = Status(r, Report{State: apiv1.RebalanceReady, Message: "done"}, now)
	if got := next.Conditions[0].LastTransitionTime; got != "2026-01-02T03:04:05Z" {
		t.Errorf("another state since %s", got)
	}
}

// The annotation is gone by then, so the warning has to last until the next state.
func TestKafkaRebalanceWarnsOfAnInvalidAnnotationUntilItChangesState(t *testing.T) {
	r := newRebalance(apiv1.RebalanceProposalReady)
	r.Status = Status(r, Report{State: apiv1.RebalanceProposalReady, Warnings: map[string]string{ReasonInvalidAnnotation: "aprove"}}, now)
	for state, want := range map[apiv1.RebalanceState]bool{apiv1.RebalanceProposalReady: true, apiv1.RebalanceRebalancing: false} {
		warned := false
		for _, c := range Status(r, Report{State: state}, now).Conditions {
			warned = warned || strings.Contains(c.Message, "aprove")
		}
		if warned != want {
			t.Errorf("in state %s it warns: %v, want %v", state, warned, want)
		}
	}
}

func TestProgressListsStalledCopiesFirst(t *testing.T) {
	waits := slices.Repeat([]executor.Wait{{Reason: executor.DiskFull, Message: "no room", Partitions: 9}}, 3)
	report, _ := ProgressReport(executor.Progress{Stalled: 1,
		Waits: append(waits, executor.Wait{Reason: executor.Stalled, Message: "orders-3", Partitions: 1})})
	if !strings.Contains(report.Warnings[reasonStalled], "orders-3") || report.Progress.WaitingFor != "orders-3" {
		t.Errorf("warnings %v, progress %+v", report.Warnings, report.Progress)
	}
	r := newRebalance(apiv1.RebalanceRebalancing)
	r.Status = Status(r, report, now)
	report, _ = ProgressReport(executor.Progress{})
	if got := Status(r, report, now).Conditions; len(got) != 2 || got[1].Type != apiv1.ConditionReconciling {
		t.Errorf("once they gain: %+v", got)
	}
}

// The operator may die between the status and the removal of the finalizer.
func TestFailedRebalanceKeepsItsNotReadyConditionWhenItsFinalizerIsRemoved(t *testing.T) {
	r := newRebalance(apiv1.RebalanceRebalancing)
	report, _ := ReportAfterExecution(r, moves.Result{State: moves.Failed,
		Progress: executor.Progress{State: executor.Failed, Note: "a permission is missing"}})
	r.Status = Status(r, report, now)
	d := Decide(Input{Rebalance: r})
	got := Status(r, Report{State: d.NextState, Reason: d.Reason, Message: d.Why}, now).Conditions[0]
	if d.Verb != RemoveFinalizer || got.Type != apiv1.ConditionNotReady || got.Reason != ReasonExecutionFailed || !strings.Contains(got.Message, "a permission is missing") {
		t.Errorf("%s with %+v", d.Verb, got)
	}
}

func TestProposalWarningCountsABrokerWithTwoFullDisksOnce(t *testing.T) {
	var p proposal.Proposal
	p.UnmetGoals = []placement.UnmetGoal{{Broker: 0, Why: "a"}, {Broker: 0, Why: "b"}, {Broker: 1, Why: "a"}, {Broker: 1, Why: "b"}}
	if got := describeUnmetBrokers(&p); len(got) != 2 || !strings.HasSuffix(got[1], " 1 more broker") {
		t.Errorf("got %q", got)
	}
}
