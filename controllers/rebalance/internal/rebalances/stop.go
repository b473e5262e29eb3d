package rebalances

import (
	"context"
	"errors"
	"fmt"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

// stop begins or continues to stop a running rebalance. Stopping may take several reconciliations.
func (r *reconciliation) stop(ctx context.Context) (time.Duration, error) {
	// The engine is what moves the replicas: Sluice's builtin executor, or Cruise Control. With stopMoves, each call takes the
	// engine one step further in canceling its reassignments and restoring the throttles.
	result := r.advanceEngine(ctx, stopMoves)
	switch {
	case result.State == moves.Stopping:
		return result.NextCallDelay, r.reportProgress(ctx, result.Progress)
	// There is no next state if the KafkaRebalance is being deleted, for example. The status is then not written.
	case result.State == moves.Blocked && r.decision.NextState == "":
		return driver.WaitPollInterval, nil
	case result.State == moves.Blocked:
		return driver.WaitPollInterval, r.writeStatus(ctx, kafkarebalance.Report{
			State: apiv1.RebalanceRebalancing, Reason: kafkarebalance.WaitReason(result.Err),
			Message:  fmt.Sprintf("stopping, because %s: %v", r.decision.Why, result.Err),
			Progress: kafkarebalance.ProgressWhileWaiting(r.Rebalance, result.Err.Error()),
		})
	}
	return r.enterStateAfterStop(ctx, result)
}

// enterStateAfterStop moves a KafkaRebalance whose moves have stopped to its next state, which depends on why it was stopped.
func (r *reconciliation) enterStateAfterStop(ctx context.Context, result moves.Result) (time.Duration, error) {
	report, progressData := r.decision.ReportAfterStop(r.Rebalance, result)
	// A rebalance that was only paused stays in the state Rebalancing.
	if report.State == apiv1.RebalanceRebalancing && r.parseSessionID().CruiseControl.URL != "" {
		if err := r.renewSessionID(ctx, &report); err != nil {
			return 0, err
		}
		defer r.pruneOldProposals(ctx)
	}
	if err := r.endRebalance(ctx, report, progressData, result); err != nil {
		return 0, err
	}
	if report.State == "" || report.State == apiv1.RebalancePendingProposal {
		return driver.Immediately, nil
	}
	return 0, nil
}

// renewSessionID gives a paused Cruise Control rebalance a new status.sessionId. That ID says in which ConfigMaps the proposal
// is stored, so storing the proposal again changes the ID: the proposal moves from <name>-plan-0 to <name>-plan-1, for
// example.
//
// Sluice recognizes its tasks in Cruise Control by the ID. With the old ID, the resumed rebalance would find the stopped task
// and take it for a failure.
func (r *reconciliation) renewSessionID(ctx context.Context, report *kafkarebalance.Report) error {
	if _, err := r.store.LoadPlan(ctx, r.configMaps(), r.parseSessionID().PlanLocation); errors.Is(err, moves.ErrPlanUnreadable) {
		return nil // keep the proposal for a version of Sluice that can read it
	}
	p, err := r.loadPlan(ctx)
	if err != nil {
		return err
	}
	session := r.parseSessionID()
	session.PlanLocation, err = r.store.SavePlan(ctx, r.configMaps(), session.PlanLocation, p)
	report.Session = &session
	return err
}
