package strimzi

import (
	"context"
	"errors"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/sampler"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/rebalance/strimziscaling"
)

// This file plans and executes reassignments in a cluster that Strimzi runs. It serves two kinds of operation: a scaling
// (emptying or filling brokers) and a rebalance that the user has requested. The parameter kind, a value of the enum
// moves.Mover, tells them apart.

// makePlan plans the reassignments for op.
func (s *reconciliation) makePlan(ctx context.Context, kind moves.Mover, op placement.Operation) (_ *proposal.Proposal, err error) {
	request := driver.PlanRequest{
		Policy: s.policy, Holder: s.lockHolder(kind), Mode: op.Mode,
		Operation: func(*proposal.Snapshot) (placement.Operation, error) { return op, nil },
	}
	if s.kafka.MeasuresTraffic() && kafkarebalance.BalancesTraffic(op.Mode) {
		if request.Traffic, err = s.measurements.ForPlan(s.cluster(), op.Mode, &s.inMemory.trafficWait); err != nil {
			return nil, err
		}
	}
	return s.executions.Plan(ctx, s.runnerOf(kind), request)
}

// isTemporary reports whether an error of makePlan only means that planning has to be tried again later.
func isTemporary(err error) bool {
	return errors.Is(err, moves.ErrBusy) || errors.Is(err, moves.ErrAwaitingReplicaSizes) || errors.Is(err, sampler.ErrAwaitingSamples)
}

// runnerOf returns the moves.Run for a kind of operation. The Run drives the operation: it makes the plan, has the executor
// carry the plan out, verifies the result, and counts the attempts.
func (s *reconciliation) runnerOf(kind moves.Mover) *moves.Run {
	if kind == moves.RequestedRebalance {
		return s.inMemory.requestRunner
	}
	return s.inMemory.scalingRunner
}

// advanceExecutor has the executor advance the stored plan once, or wind it down if stop is set.
func (s *reconciliation) advanceExecutor(ctx context.Context, kind moves.Mover, stop bool) moves.Result {
	job := driver.Job{Cluster: s.cluster(), Holder: s.lockHolder(kind), Load: func(ctx context.Context) (*proposal.Proposal, error) {
		return s.store.LoadPlan(ctx, s.stateConfigMap(), s.Stored.PlanLocation)
	}}
	result := s.runnerOf(kind).Move(ctx, s.executions.BuiltinEngine(job, s.policy), executor.Settings{Stop: stop, Throttle: s.annotations.Throttle})
	if result.Err == nil {
		s.recordAccess(nil)
		s.inMemory.reportedEvents.Forget(driver.ReasonRecordUnreadable)
		s.env.Metrics.Progress(s.kafka.Namespace, metricsName(s.key()), result.Progress)
	}
	return result
}

// continuePlan calls advanceExecutor, and handles the results that a scaling and a requested rebalance treat alike. It stops
// the plan if stopReason is not empty. The states MovesEnded, Failed, Stopped and Abandoned are left to onPlanEnd.
func (s *reconciliation) continuePlan(
	ctx context.Context, kind moves.Mover, stopReason string, onPlanEnd func(moves.Result) (time.Duration, error),
) (time.Duration, error) {
	switch result := s.advanceExecutor(ctx, kind, stopReason != ""); {
	case errors.Is(result.Err, moves.ErrPlanUnreadable):
		// Keep the stored state, even when stopping, because writing another state would delete the plan.
		s.eventOnce(driver.ReasonRecordUnreadable, result.Err.Error())
		return pollInterval, s.writeMessage(ctx, result.Err.Error(), nil)
	case result.State == moves.Blocked:
		return s.reportBlocked(ctx, result.Err)
	case result.State == moves.PlanLost:
		message := "the moves are planned again, because " + result.Err.Error()
		s.endPlan(message, result)
		if s.Request.HasPlan() {
			s.Request = s.Request.AsPending(message)
		}
		// Unlike writeMessage, which changes only the message and the progress, this replaces the stored state and drops the
		// plan.
		return driver.Immediately, s.writeStateAndPrunePlans(ctx, strimziscaling.Waiting, message)
	case result.State == moves.Moving, result.State == moves.Stopping:
		return result.NextCallDelay, s.reportProgress(ctx, result.Progress, stopReason)
	default:
		return onPlanEnd(result)
	}
}

func (s *reconciliation) reportProgress(ctx context.Context, p executor.Progress, stopReason string) error {
	if s.env.Clock.Since(s.inMemory.recordWrittenAt) < driver.ProgressInterval {
		return nil
	}
	report, data := kafkarebalance.ProgressReport(p)
	if stopReason != "" {
		report.Message = "stopping: " + stopReason + "; " + report.Message
	}
	return s.writeMessage(ctx, report.Message, data)
}

func (s *reconciliation) reportBlocked(ctx context.Context, err error) (time.Duration, error) {
	if errors.Is(err, moves.ErrBusy) {
		return driver.WaitPollInterval, s.writeMessage(ctx, err.Error(), nil)
	}
	message := s.explainError(err)
	s.observeCluster(ctx)
	if s.inMemory.lastAccess.err != nil {
		s.reportNoAccess()
		message = s.describeAccessFailure()
	}
	return 0, errors.Join(err, s.writeMessage(ctx, message, nil))
}

// endPlan ends the execution of a plan, and records an Event if something, such as a replication throttle, was left behind in
// Kafka. subject is the prefix of the Event's message.
func (s *reconciliation) endPlan(subject string, result moves.Result) {
	s.endExecution()
	if leftBehind := result.LeftBehind(); leftBehind != "" {
		s.event(driver.ReasonRebalanceAbandoned, subject+": "+leftBehind)
	}
}

func (s *reconciliation) endExecution() {
	s.unlock(s.key())
	s.inMemory.scalingRunner.EndPlan()
	s.inMemory.requestRunner.EndPlan()
}

// describeProgress says how far a plan has come, or why it has failed.
func describeProgress(result moves.Result) string {
	report, _ := kafkarebalance.FinalReport(result.Progress, apiv1.RebalanceStopped)
	return report.Message
}

// stopUnrecordedPlan stops the moves that this process is still executing although the ConfigMap that recorded them was deleted.
func (s *reconciliation) stopUnrecordedPlan(ctx context.Context) (time.Duration, error) {
	result := s.advanceExecutor(ctx, moves.Scaling, true)
	if result.State == moves.Stopping || result.State == moves.Blocked {
		return result.NextCallDelay, result.Err
	}
	s.endPlan("Stopping the reassignments after Sluice's state ConfigMap was deleted", result)
	return driver.Immediately, nil
}
