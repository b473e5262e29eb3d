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

// plan makes a plan for op. m says on whose behalf: a scaling (a scale-up or scale-down), or a rebalance that the user has
// requested.
func (s *reconciliation) plan(ctx context.Context, m moves.Mover, op placement.Operation) (_ *proposal.Proposal, err error) {
	request := driver.PlanRequest{
		Policy: s.policy, Holder: s.holder(m), Mode: op.Mode,
		Operation: func(*proposal.Snapshot) (placement.Operation, error) { return op, nil },
	}
	if s.kafka.MeasuresTraffic() && kafkarebalance.BalancesTraffic(op.Mode) {
		if request.Traffic, err = s.measurements.ForPlan(s.cluster(), op.Mode, &s.attempts.traffic); err != nil {
			return nil, err
		}
	}
	return s.executions.Plan(ctx, s.runOf(m), request)
}

// isTemporary reports whether an error of plan only means that it has to wait.
func isTemporary(err error) bool {
	return errors.Is(err, moves.ErrBusy) || errors.Is(err, moves.ErrUnanswered) || errors.Is(err, sampler.ErrSampling)
}

func (s *reconciliation) runOf(m moves.Mover) *moves.Run {
	if m == moves.Request {
		return s.attempts.requestRun
	}
	return s.attempts.scalingRun
}

// turn has the executor advance the stored plan once, or wind it down if stop is set.
func (s *reconciliation) turn(ctx context.Context, m moves.Mover, stop bool) moves.Result {
	job := driver.Job{Cluster: s.cluster(), Holder: s.holder(m), Load: func(ctx context.Context) (*proposal.Proposal, error) {
		return s.store.LoadPlan(ctx, s.record(), s.Stored.Plan)
	}}
	result := s.runOf(m).Move(ctx, s.executions.Builtin(job, s.policy), executor.Settings{Stop: stop, Throttle: s.annotations.Throttle})
	if result.Err == nil {
		s.recordAccess(nil)
		s.attempts.reported.End(driver.ReasonRecordUnreadable)
		s.env.Metrics.Progress(s.kafka.Namespace, metricsName(s.key()), result.Progress)
	}
	return result
}

// move calls turn, and handles the results that a scaling and a requested rebalance treat alike. stop is the reason for
// stopping the plan, or "" to continue it. The states Moved, Failed, Stopped and Abandoned are left to the callback ended.
func (s *reconciliation) move(ctx context.Context, m moves.Mover, stop string, ended func(moves.Result) (time.Duration, error)) (time.Duration, error) {
	switch result := s.turn(ctx, m, stop != ""); {
	case errors.Is(result.Err, moves.ErrPlanUnreadable): // even when stopping: leaving the state would delete the plan
		s.eventOnce(driver.ReasonRecordUnreadable, result.Err.Error())
		return interval, s.writeMessage(ctx, result.Err.Error(), nil)
	case result.State == moves.Blocked:
		return s.reportBlocked(ctx, result.Err)
	case result.State == moves.Lost:
		message := "the moves are planned again, because " + result.Err.Error()
		s.endPlan(message, result)
		if s.Request.HasPlan() {
			s.Request = s.Request.Pending(message)
		}
		return driver.Immediately, s.writeIdle(ctx, strimziscaling.Waiting, message)
	case result.State == moves.Moving, result.State == moves.Stopping:
		return result.Again, s.reportProgress(ctx, result.Progress, stop)
	default:
		return ended(result)
	}
}

func (s *reconciliation) reportProgress(ctx context.Context, p executor.Progress, stop string) error {
	if s.env.Clock.Since(s.attempts.recordWrittenAt) < driver.ProgressInterval {
		return nil
	}
	report, data := kafkarebalance.Moving(p)
	if stop != "" {
		report.Message = "stopping: " + stop + "; " + report.Message
	}
	return s.writeMessage(ctx, report.Message, data)
}

func (s *reconciliation) reportBlocked(ctx context.Context, err error) (time.Duration, error) {
	if errors.Is(err, moves.ErrBusy) {
		return driver.BusyRetry, s.writeMessage(ctx, err.Error(), nil)
	}
	message := s.explain(err)
	s.observe(ctx)
	if s.attempts.access.err != nil {
		s.reportNoAccess()
		message = s.noAccessMessage()
	}
	return 0, errors.Join(err, s.writeMessage(ctx, message, nil))
}

// endPlan ends the execution of a plan, and records an Event if something, such as a replication throttle, was left behind in
// Kafka. subject is the prefix of the Event's message.
func (s *reconciliation) endPlan(subject string, result moves.Result) {
	s.endExecution()
	if left := result.LeftBehind(); left != "" {
		s.event(driver.ReasonRebalanceAbandoned, subject+": "+left)
	}
}

func (s *reconciliation) endExecution() {
	s.unlock(s.key())
	s.attempts.scalingRun.EndPlan()
	s.attempts.requestRun.EndPlan()
}

// howFar says how far a plan has come, or why it has failed.
func howFar(result moves.Result) string {
	report, _ := kafkarebalance.Ended(result.Progress, apiv1.RebalanceStopped)
	return report.Message
}

// stopUnrecorded stops the moves that this process is still executing although the ConfigMap that recorded them was deleted.
func (s *reconciliation) stopUnrecorded(ctx context.Context) (time.Duration, error) {
	result := s.turn(ctx, moves.Scaling, true)
	if result.State == moves.Stopping || result.State == moves.Blocked {
		return result.Again, result.Err
	}
	s.endPlan("The moves whose record was deleted", result)
	return driver.Immediately, nil
}
