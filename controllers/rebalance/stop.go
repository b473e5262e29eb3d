package rebalance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

// leftInFlight says what to do after a stop of the builtin engine that was given up.
const leftInFlight = "reassignments in flight will complete; then remove their throttles with `sluice rebalance --stop`"

// abandonedStop is the end of a run whose stop was given up.
func abandonedStop(left string, cause error) executor.Progress {
	return executor.Progress{
		State: executor.Stopped, Note: "the moves could not be stopped", Warnings: []string{fmt.Sprintf("%s, because the stop failed: %v", left, cause)},
	}
}

// stop makes a turn of a run that has to end.
func (r *reconciliation) stop(ctx context.Context) (time.Duration, error) {
	progress, err := r.engine(r.session()).execute(ctx, nil, true)
	if err != nil {
		return r.failedStop(ctx, err)
	}
	r.attempts.failing = time.Time{}
	r.opts.Metrics.Progress(r.Rebalance.Namespace, r.Rebalance.Name, progress)
	if progress.State == executor.Running {
		return progress.Again, r.reportProgress(ctx, progress)
	}
	report, data := r.decision.Halted(progress)
	if report.State == "" {
		report.Message = cmp.Or(progress.Note, "No reassignment is in flight any more, and the throttles are restored")
	}
	return r.stopped(ctx, report, data, progress.Warnings)
}

// failedStop tries again, or gives up: the run keeps the lock of its cluster until it has ended.
func (r *reconciliation) failedStop(ctx context.Context, err error) (time.Duration, error) {
	if r.attempts.failing.IsZero() {
		r.attempts.failing = r.opts.Clock.Now()
	}
	if !lost(err) && !errors.Is(err, errUnreadable) && r.opts.Clock.Since(r.attempts.failing) <= moves.UnansweredStopLimit {
		if r.decision.Next == "" {
			return busyRetry, nil
		}
		why := fmt.Sprintf("stopping, because %s: %v", r.decision.Why, err)
		return busyRetry, r.report(ctx, kafkarebalance.Report{
			State: apiv1.RebalanceRebalancing, Reason: kafkarebalance.WaitReason(err), Message: why, Progress: kafkarebalance.Waiting(r.Rebalance, err.Error()),
		})
	}
	left := leftInFlight
	if r.session().CruiseControl.URL != "" {
		left = "Cruise Control may still be moving replicas"
	}
	p := abandonedStop(left, err)
	report, _ := r.decision.Halted(p)
	report.Progress = kafkarebalance.Waiting(r.Rebalance, report.Progress.WaitingFor) // how far it came is not known
	return r.stopped(ctx, report, nil, p.Warnings)
}

// stopped enters the state for which the run was stopped.
func (r *reconciliation) stopped(ctx context.Context, report kafkarebalance.Report, data map[string]string, leftovers []string) (time.Duration, error) {
	if report.State == apiv1.RebalanceRebalancing && r.session().CruiseControl.URL != "" {
		if err := r.renewSession(ctx, &report); err != nil {
			return 0, err
		}
		defer r.prune(ctx)
	}
	if err := r.end(ctx, report, data, leftovers); err != nil {
		return 0, err
	}
	if report.State == "" || report.State == apiv1.RebalancePendingProposal {
		return immediately, nil
	}
	return 0, nil
}

// renewSession stores the proposal under the next number, for a run that goes on later. The session identifies the
// tasks of Cruise Control, and the stopped one would be taken for a failure.
func (r *reconciliation) renewSession(ctx context.Context, report *kafkarebalance.Report) error {
	if _, err := r.store.load(ctx, r.record(), r.session().Plan); errors.Is(err, errUnreadable) {
		return nil // it must not be replaced
	}
	p, err := r.load(ctx)()
	if err != nil {
		return err
	}
	session := r.session()
	session.Plan, err = r.store.save(ctx, r.record(), session.Plan, p)
	report.Session = &session
	return err
}
