package rebalance

import (
	"cmp"
	"context"
	"fmt"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
)

// unreachableLimit is how long a stop waits for a Kafka or a Cruise Control that does not answer. The engines
// bound a stop that gets answers.
const unreachableLimit = 5 * time.Minute

// stop makes a turn of a run that has to end.
func (t *turn) stop(ctx context.Context) (time.Duration, error) {
	progress, err := t.engine(t.session()).execute(ctx, nil, true)
	if err != nil {
		return t.failedStop(ctx, err)
	}
	t.attempts.failing = time.Time{}
	t.opts.Metrics.Progress(t.Rebalance.Namespace, t.Rebalance.Name, progress)
	if progress.State == executor.Running {
		return progress.Again, t.reportProgress(ctx, progress)
	}
	report, data := t.decision.Halted(progress)
	if report.State == "" {
		report.Message = cmp.Or(progress.Note, "No reassignment is in flight any more, and the throttles are restored")
	}
	return t.stopped(ctx, report, data, progress.Warnings)
}

// failedStop tries again, or gives up: the run keeps the lock of its cluster until it has ended.
func (t *turn) failedStop(ctx context.Context, err error) (time.Duration, error) {
	if t.attempts.failing.IsZero() {
		t.attempts.failing = t.opts.Clock.Now()
	}
	if !lost(err) && t.opts.Clock.Since(t.attempts.failing) <= unreachableLimit {
		if t.decision.Next == "" {
			return busyRetry, nil
		}
		why := fmt.Sprintf("stopping, because %s: %v", t.decision.Why, err)
		return busyRetry, t.report(ctx, kafkarebalance.Report{
			State: apiv1.RebalanceRebalancing, Reason: kafkarebalance.WaitReason(err), Message: why, Progress: kafkarebalance.Waiting(t.Rebalance, err.Error()),
		})
	}
	left := "reassignments in flight will complete; then remove their throttles with `sluice rebalance --stop`"
	if t.session().CruiseControl.URL != "" {
		left = "Cruise Control may still be moving replicas"
	}
	p := executor.Progress{Note: "the moves could not be stopped", Warnings: []string{fmt.Sprintf("%s, because the stop failed: %v", left, err)}}
	report, _ := t.decision.Halted(p)
	report.Progress = kafkarebalance.Waiting(t.Rebalance, report.Progress.WaitingFor) // how far it came is not known
	return t.stopped(ctx, report, nil, p.Warnings)
}

// stopped enters the state for which the run was stopped.
func (t *turn) stopped(ctx context.Context, report kafkarebalance.Report, data map[string]string, leftovers []string) (time.Duration, error) {
	if report.State == apiv1.RebalanceRebalancing && t.session().CruiseControl.URL != "" {
		if err := t.renewSession(ctx, &report); err != nil {
			return 0, err
		}
		defer t.prune(ctx)
	}
	if err := t.end(ctx, report, data, leftovers); err != nil {
		return 0, err
	}
	if report.State == "" || report.State == apiv1.RebalancePendingProposal {
		return immediately, nil
	}
	return 0, nil
}

// renewSession stores the proposal under the next number, for a run that goes on later. The session identifies the
// tasks of Cruise Control, and the stopped one would be taken for a failure.
func (t *turn) renewSession(ctx context.Context, report *kafkarebalance.Report) error {
	p, err := t.load(ctx)()
	if err != nil {
		return err
	}
	session := t.session()
	session.Plan, err = t.store.save(ctx, t.record(), session.Plan, p)
	report.Session = &session
	return err
}
