package rebalances

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// move begins, continues or stops the execution of an approved proposal.
func (r *reconciliation) move(ctx context.Context) (time.Duration, error) {
	isStopping := r.decision.Verb == kafkarebalance.StopMoves
	if !isStopping && r.Rebalance.State() != apiv1.RebalanceRebalancing {
		return r.beginRebalance(ctx)
	}
	// Add the finalizer, because deleting the KafkaRebalance would otherwise leave throttles behind. Also remove the annotation
	// strimzi.io/rebalance once its action has been processed. During a stop, the annotation stays until the rebalance has
	// stopped.
	err := r.editMetadata(ctx, !isStopping && r.decision.RemovesRebalanceAnnotation, func(changed *apiv1.KafkaRebalance) {
		if changed.DeletionTimestamp == nil {
			controllerutil.AddFinalizer(changed, apiv1.FinalizerRebalance)
		}
	})
	if err != nil {
		return 0, err
	}
	if isStopping {
		return r.stop(ctx)
	}
	if isWaiting, requeueAfter, err := r.awaitCordon(ctx); isWaiting {
		return requeueAfter, err
	}
	return r.execute(ctx)
}

// execute advances the rebalance by one step, and reports its progress or its end.
func (r *reconciliation) execute(ctx context.Context) (time.Duration, error) {
	result := r.advanceEngine(ctx, continueMoves)
	switch result.State {
	case moves.Blocked:
		return r.reportBlocked(ctx, result.Err)
	case moves.PlanLost:
		// LeftBehind returns a message about the reassignments and throttles that may remain in Kafka, or "" if there are none.
		message := strings.TrimSuffix(result.Err.Error()+"; "+result.LeftBehind(), "; ")
		r.event(driver.ReasonProposalOutOfDate, "A new proposal is being made: %s", message)
		return driver.Immediately, r.releaseLockAndFinalizer(ctx, kafkarebalance.Report{
			State: apiv1.RebalancePendingProposal, Reason: kafkarebalance.ReasonProposalLost, Message: message,
		})
	case moves.Failed:
		report, progressData := kafkarebalance.ReportAfterExecution(r.Rebalance, result)
		return 0, r.endRebalance(ctx, report, progressData, result)
	case moves.MovesEnded:
		return r.verify(ctx)
	}
	return result.NextCallDelay, r.reportProgress(ctx, result.Progress)
}

// Values for the parameter stop of advanceEngine.
const continueMoves, stopMoves = false, true

// advanceEngine has the engine (Sluice's executor or Cruise Control) advance the moves once, or wind them down if stop is set.
func (r *reconciliation) advanceEngine(ctx context.Context, stop bool) moves.Result {
	settings := kafkarebalance.Settings(r.Rebalance)
	settings.Stop = stop
	// status.sessionId records which engine made the proposal, and in which ConfigMaps the proposal is stored.
	result := r.engineFor(r.parseSessionID()).move(ctx, settings)
	if result.Err == nil {
		r.env.Metrics.Progress(r.Rebalance.Namespace, r.Rebalance.Name, result.Progress)
	}
	return result
}

// beginRebalance enters the state Rebalancing before anything is written to Kafka.
func (r *reconciliation) beginRebalance(ctx context.Context) (time.Duration, error) {
	err := r.checkOtherRebalances(ctx)
	if err == nil {
		err = r.executions.Lock(r.cluster(), r.lockHolder().InMode(kafkarebalance.PlannedMode(r.Rebalance)))
	}
	if err != nil {
		return r.reportWait(ctx, err)
	}
	r.event(driver.ReasonRebalanceStarted, "Moving replicas of Kafka %s: %s", r.policy.Kafka.Name, r.decision.Why)
	return driver.Immediately, r.writeStatus(ctx, kafkarebalance.Report{State: apiv1.RebalanceRebalancing, Message: "starting"})
}

func (r *reconciliation) job() driver.Job {
	return driver.Job{Cluster: r.cluster(), Holder: r.lockHolder(), Load: r.loadPlan}
}

func (r *reconciliation) loadPlan(ctx context.Context) (*proposal.Proposal, error) {
	p, err := r.store.LoadPlan(ctx, r.configMaps(), r.parseSessionID().PlanLocation)
	// Cruise Control knows the reassignments itself, so its task can be polled or stopped without the stored proposal. Sluice
	// then only loses the earlier throttle rates, which it would have restored afterward.
	isUnavailable := errors.Is(err, moves.ErrPlanLost) || errors.Is(err, moves.ErrPlanUnreadable) && r.decision.Verb == kafkarebalance.StopMoves
	if isUnavailable && r.parseSessionID().CruiseControl.URL != "" {
		r.eventOnce(driver.ReasonCleanupIncomplete, "Cruise Control's task is not affected, but the throttles that were set before this rebalance "+
			"cannot be restored, because %v. If there were any, set them again after the rebalance has ended", err)
		return &proposal.Proposal{ClusterID: r.cluster().ID}, nil
	}
	return p, err
}

// reportBlocked reports why a rebalance cannot continue.
func (r *reconciliation) reportBlocked(ctx context.Context, err error) (time.Duration, error) {
	if errors.Is(err, moves.ErrPlanUnreadable) {
		r.eventOnce(driver.ReasonRecordUnreadable, "%v", err)
		return driver.WaitPollInterval, r.writeStatus(ctx, kafkarebalance.Report{
			State: apiv1.RebalanceRebalancing, Reason: kafkarebalance.ReasonProposalUnreadable, Message: err.Error(),
			Progress: kafkarebalance.ProgressWhileWaiting(r.Rebalance, "a version of Sluice that can read its proposal"),
		})
	}
	return r.reportWait(ctx, err)
}

// reportProgress writes the progress of a rebalance to the status and the progress ConfigMap, normally at most once per
// driver.ProgressInterval.
func (r *reconciliation) reportProgress(ctx context.Context, p executor.Progress) error {
	// A warning about the annotation strimzi.io/rebalance is written at once, because the user has just set that annotation.
	wasJustWritten := r.env.Clock.Since(r.inMemory.statusWrittenAt) < driver.ProgressInterval && r.decision.AnnotationWarning == ""
	if wasJustWritten || r.Rebalance.DeletionTimestamp != nil {
		return nil
	}
	report, progressData := kafkarebalance.ProgressReport(p)
	if r.decision.Verb == kafkarebalance.StopMoves {
		report.Message = fmt.Sprintf("stopping, because %s: %s", r.decision.Why, report.Message)
	}
	if err := r.writeProgressConfigMap(ctx, &report, progressData); err != nil {
		return err
	}
	if text := r.inMemory.cordonWait.warning; text != "" {
		report.Warn(string(driver.ReasonNotCordoned), text)
	}
	return r.writeStatus(ctx, report)
}

// endRebalance writes the result of a rebalance, records its Event, unlocks the cluster and removes the finalizer.
func (r *reconciliation) endRebalance(
	ctx context.Context, report kafkarebalance.Report, progressData map[string]string, result moves.Result,
) error {
	if report.State != "" && progressData != nil {
		if err := r.writeProgressConfigMap(ctx, &report, progressData); err != nil {
			return err
		}
	}
	r.recordStateEvent(report, result.LeftBehind())
	return r.releaseLockAndFinalizer(ctx, report)
}
