package strimzi

import (
	"cmp"
	"context"
	"strings"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/strimziscaling"
)

// This file handles a scaling of a cluster that Strimzi runs: Sluice empties the brokers that are being removed, or fills new
// brokers with replicas. A scaling is planned, executed and then verified. Between reconciliations, its progress is kept in the
// state ConfigMap (s.Stored), and its plans and failures are counted in memory by scalingRunner.

// goalOf returns what Kafka has to show after an operation: its brokers are empty, or have their share of replicas.
func goalOf(op autorebalance.Operation) goal.Goal {
	return goal.Goal{Operation: placement.Operation{Mode: placement.Mode(op.Mode), Brokers: op.Brokers}}
}

// planScaling plans the emptying of leaving brokers or the filling of new brokers, and stores the plan. The next
// reconciliation executes it.
func (s *reconciliation) planScaling(ctx context.Context, op autorebalance.Operation) (time.Duration, error) {
	p, err := s.makePlan(ctx, moves.Scaling, goalOf(op).Operation)
	if err == nil {
		s.inMemory.obstacles = kafkarebalance.Obstacles(p)
	}
	switch {
	case isTemporary(err):
		return driver.WaitPollInterval, s.writeStateAndPrunePlans(ctx, strimziscaling.Waiting, op.String()+": "+err.Error())
	case err != nil:
		return s.failScaling(ctx, op, s.explainError(err))
	// The plan is empty because a new broker cannot take replicas, for example because it is down. That is no success.
	case len(p.Steps) == 0 && strimziscaling.TargetsUnavailableBroker(p):
		return s.failScaling(ctx, op, strings.Join(s.inMemory.obstacles, "; "))
	case len(p.Steps) == 0:
		return s.verifyScaling(ctx, op)
	}
	next := strimziscaling.Record{State: strimziscaling.StateOf(op.Mode), Operation: op, KnownBrokers: s.knownBrokers(), Request: s.Request}
	if next.PlanLocation, err = s.store.SavePlan(ctx, s.stateConfigMap(), s.Stored.PlanLocation, p); err != nil {
		return 0, err
	}
	next.Message = kafkarebalance.Announcement(p, s.kafka.MeasuresTraffic())
	if err := s.writeRecord(ctx, next, nil); err != nil {
		return 0, err
	}
	s.event(driver.ReasonRebalanceStarted, op.String()+": "+next.Message)
	s.prunePlans(ctx, next.PlanLocation)
	return driver.Immediately, nil
}

// executeScaling continues the stored operation, or stops it if stopReason is not empty.
func (s *reconciliation) executeScaling(ctx context.Context, stopReason string) (time.Duration, error) {
	op := s.Stored.Operation
	return s.continuePlan(ctx, moves.Scaling, stopReason, func(result moves.Result) (time.Duration, error) {
		defer s.endPlan(op.String(), result)
		switch {
		case result.Progress.State == executor.Failed:
			return s.failScaling(ctx, op, describeProgress(result))
		case op.Mode == "": // somebody has removed the operation from the state ConfigMap: plan again
		case result.State == moves.MovesEnded:
			return s.verifyScaling(ctx, op)
		case result.EndedBeforeStop(), result.State == moves.Stopped && s.BrokerChanges.HasRemoved(op):
			// The stop came too late to matter, so check whether the goal is met instead of reporting a stop. Strimzi removes
			// a broker the moment that it is empty, even if the plan still has leaders to change.
			return driver.Immediately, s.writeVerifying(ctx)
		}
		return s.writeStopped(ctx, op.String(), cmp.Or(stopReason, replanMessage)+"; "+describeProgress(result))
	})
}

const replanMessage = "it has to be planned again"

// writeVerifying keeps the stored operation without its plan, so that its goal is checked next.
func (s *reconciliation) writeVerifying(ctx context.Context) error {
	if !s.Stored.Running() {
		return nil
	}
	next := s.Stored
	next.Message = next.Operation.String() + ": checking the result"
	next.PlanLocation = next.PlanLocation.Next() // points past the stored plan, to ConfigMaps that do not exist yet
	return s.writeRecord(ctx, next, nil)
}

// verifyScaling reports the result of an operation that has nothing left to move.
func (s *reconciliation) verifyScaling(ctx context.Context, op autorebalance.Operation) (time.Duration, error) {
	if s.BrokerChanges.Cancels(op) {
		s.inMemory.scalingRunner.Restart() // resets the counts of plans and failures for the next scaling
		return s.writeStopped(ctx, op.String(), strimziscaling.WhyOutdated(op, s.BrokerChanges))
	}
	switch result := s.inMemory.scalingRunner.Verify(ctx, s.env.Checker(s.policy), goalOf(op)); {
	case result.State == moves.Verifying:
		return result.NextCallDelay, s.writeVerifying(ctx)
	case result.State == moves.Succeeded:
		return driver.ShortPause, s.completeScaling(ctx, op, result.Verdict.Warnings)
	case result.State == moves.Incomplete:
		return s.failScaling(ctx, op, strings.Join(append([]string{result.Verdict.Why}, s.inMemory.obstacles...), "; "))
	case result.NothingMoved:
		return s.failScaling(ctx, op, describeProgress(result))
	default:
		return s.writeStopped(ctx, op.String(), replanMessage+"; "+describeProgress(result))
	}
}

func (s *reconciliation) completeScaling(ctx context.Context, op autorebalance.Operation, warnings []string) error {
	message := strimziscaling.SuccessMessage(op)
	if op.Mode == apiv1.ModeAddBrokers {
		s.BrokerChanges.AwaitingReplicas = brokerids.Without(s.BrokerChanges.AwaitingReplicas, op.Brokers)
	} else {
		s.BrokerChanges.Drained = len(brokerids.Without(s.BrokerChanges.Leaving, op.Brokers)) == 0
		if removed := strimziscaling.RemovedMessage(op, s.BrokerChanges, s.observeCluster(ctx)); removed != "" {
			message = removed
			warnings = nil // the warnings would only say that the removed brokers are down
		}
	}
	state := strimziscaling.Waiting
	if s.BrokerChanges.Done() {
		state = strimziscaling.Idle
	}
	if err := s.writeStateAndPrunePlans(ctx, state, message); err != nil {
		return err
	}
	s.event(driver.ReasonRebalanceFinished, strings.Join(append([]string{message}, warnings...), "; "))
	return nil
}

// failScaling reports why an operation has not reached its goal, and has it planned again after a pause.
//
// If the cluster is temporarily not ready for the operation, as when Strimzi restarts a broker or cordons a new one, failScaling
// reports a wait instead of a failure.
func (s *reconciliation) failScaling(ctx context.Context, op autorebalance.Operation, why string) (time.Duration, error) {
	nextOp := s.nextStep(ctx)
	nextOp.WaitReason = cmp.Or(nextOp.WaitReason, s.inMemory.brokerWaits.AwaitRestarts())
	if nextOp.Mode == op.Mode && nextOp.WaitReason != "" && !nextOp.WaitIsOverdue {
		if s.Stored.Operation.Mode != "" {
			return s.writeStopped(ctx, op.String(), nextOp.WaitReason)
		}
		return driver.WaitPollInterval, s.writeStateAndPrunePlans(ctx, strimziscaling.Waiting, nextOp.String()+": "+nextOp.WaitReason)
	}
	inMemory := s.inMemory
	if inMemory.failedOperation != op.String() {
		inMemory.failedOperation = op.String()
		inMemory.scalingRunner.Restart() // the failures of a different operation do not count
	}
	inMemory.failureMessage = op.String() + ": " + why
	// Postpone counts this failure, and returns the pause before the next attempt.
	return min(inMemory.scalingRunner.Postpone(), pollInterval), s.writeFailure(ctx, inMemory.failureMessage)
}
