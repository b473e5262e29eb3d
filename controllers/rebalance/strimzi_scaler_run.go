package rebalance

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// propose plans an operation, stores the proposal and starts it.
func (s *scaling) propose(ctx context.Context, op autorebalance.Operation) (time.Duration, error) {
	p, err := s.plan(ctx, placement.Operation{Mode: placement.Mode(op.Mode), Brokers: op.Brokers})
	switch {
	case errors.Is(err, errBusy), errors.Is(err, errUnanswered), errors.Is(err, errSampling):
		return busyRetry, s.rest(ctx, kafkarebalance.ScalingWaiting, op.String()+": "+err.Error())
	case err != nil:
		return s.fail(ctx, op, s.explain(err))
	case len(p.Steps) == 0 && fillsClosed(p):
		// The broker may be open again by now, with enough for the goal but less than its share.
		return s.fail(ctx, op, strings.Join(kafkarebalance.Obstacles(p), "; "))
	case len(p.Steps) == 0:
		return s.conclude(ctx, op, kafkarebalance.Obstacles(p))
	}
	next := kafkarebalance.Scaling{State: kafkarebalance.ScalingState(op.Mode), Operation: op, Known: s.known(), Request: s.request}
	if next.Plan, err = s.store.save(ctx, recordOf(s.kafka), s.kept.Plan, p); err != nil {
		return 0, err
	}
	next.Message = kafkarebalance.Announcement(p, s.kafka.MeasuresTraffic())
	if err := s.write(ctx, next, nil); err != nil {
		return 0, err
	}
	s.event(reasonRebalanceStarted, op.String()+": "+next.Message)
	s.prune(ctx, next.Plan)
	return immediately, nil
}

// plan uses the disk limit of the Kafka, unless the operation has its own.
func (s *scaling) plan(ctx context.Context, op placement.Operation) (*proposal.Proposal, error) {
	asked := s.kafka.MeasuresTraffic() && kafkarebalance.BalancesTraffic(op.Mode)
	on, err := s.opts.measurements.basisOf(s.kafka, s.target(), op.Mode, asked, &s.attempts.traffic)
	if err != nil {
		return nil, err
	}
	on.cordons = s.cordons
	return s.runner.propose(ctx, s.target(), s.holder(), on, &s.attempts.answers, func(*proposal.Snapshot) (_ placement.Operation, err error) {
		if op.DiskLimit == 0 {
			op.DiskLimit, err = moves.PolicyOf(s.kafka).DiskLimit()
		}
		return op, err
	})
}

// fillsClosed reports whether a broker that a proposal is to fill took no replicas when it was made.
func fillsClosed(p *proposal.Proposal) bool {
	return p.Operation.Mode == placement.AddBrokers &&
		slices.ContainsFunc(p.Brokers, func(b proposal.Broker) bool { return b.Closed != "" && slices.Contains(p.Operation.Brokers, b.ID) })
}

// move continues the current operation, or stops it.
func (s *scaling) move(ctx context.Context) (time.Duration, error) {
	stop := s.hold.message
	if stop == "" && s.outdated(ctx) {
		stop = "the brokers of the pools have changed"
	}
	return s.turn(ctx, stop, func(progress executor.Progress) (time.Duration, error) { return s.finish(ctx, progress, stop) })
}

// finish ends a run. After a complete one the ConfigMap keeps the operation, whose goal is checked next. A stop may
// come too late to prevent that: Strimzi removes a broker as soon as it is empty.
func (s *scaling) finish(ctx context.Context, progress executor.Progress, stop string) (time.Duration, error) {
	op := s.kept.Operation
	s.endTurns(op.String(), progress)
	report, _ := kafkarebalance.Ended(progress, apiv1.RebalanceStopped)
	switch {
	case progress.State == executor.Failed, progress.OutOfDate && progress.Finished == 0 && stop == "":
		return s.fail(ctx, op, report.Message)
	case progress.State == executor.Stopped, progress.OutOfDate, op.Mode == "":
		return s.stopped(ctx, op.String(), cmp.Or(stop, "it has to be planned again")+"; "+report.Message)
	}
	next := s.kept
	next.Message, next.Plan = op.String()+": checking the result", next.Plan.Next()
	return immediately, s.write(ctx, next, nil)
}

func (s *scaling) check(ctx context.Context, op autorebalance.Operation) goal.Verdict {
	return s.runner.check(ctx, s.target(), goal.Goal{Operation: placement.Operation{Mode: placement.Mode(op.Mode), Brokers: op.Brokers}, Cordons: s.cordons})
}

// conclude asks Kafka for the result of an operation that has nothing left to move.
func (s *scaling) conclude(ctx context.Context, op autorebalance.Operation, obstacles []string) (time.Duration, error) {
	if s.pools.Cancels(op) {
		s.attempts.watch = goal.Watch{}
		return s.stopped(ctx, op.String(), "the brokers of the pools have changed")
	}
	verdict := s.check(ctx, op)
	switch {
	case !s.attempts.watch.Final(verdict, s.opts.Clock.Now()):
		return goal.Again, nil
	case verdict.Answer != goal.Met:
		return s.fail(ctx, op, strings.Join(append([]string{verdict.Why}, obstacles...), "; "))
	}
	s.attempts.failures = 0
	if op.Mode == apiv1.ModeAddBrokers {
		s.pools.Gained = brokerids.Without(s.pools.Gained, op.Brokers)
	} else {
		s.pools.Drained = len(brokerids.Without(s.pools.Leaving, op.Brokers)) == 0
	}
	state := kafkarebalance.ScalingWaiting
	if s.pools.Done() {
		state = kafkarebalance.ScalingIdle
	}
	if err := s.rest(ctx, state, success(op)); err != nil {
		return 0, err
	}
	s.event(reasonRebalanceFinished, strings.Join(append([]string{success(op)}, verdict.Warnings...), "; "))
	return staleRetry, nil
}

// success is the message for an operation whose goal is met.
func success(op autorebalance.Operation) string {
	one, several := "it has its share", "they have their share"
	if op.Mode == apiv1.ModeRemoveBrokers {
		one, several = "it is empty, and Strimzi removes it with its next reconciliation", "they are empty, and Strimzi removes them with its next reconciliation"
	}
	if len(op.Brokers) == 1 {
		return op.String() + ": " + one
	}
	return op.String() + ": " + several
}

// fail says why an operation has not reached its goal. It is planned again after a pause. It is no failure if
// the cluster is no longer ready for it, as when Strimzi restarts or cordons a new broker.
func (s *scaling) fail(ctx context.Context, op autorebalance.Operation, why string) (time.Duration, error) {
	if step := s.decide(ctx); step.Mode == op.Mode && step.Waits != "" && !step.Overdue {
		if s.kept.Operation.Mode != "" {
			return s.stopped(ctx, op.String(), step.Waits)
		}
		return busyRetry, s.rest(ctx, kafkarebalance.ScalingWaiting, step.String()+": "+step.Waits)
	}
	m := s.attempts
	if m.failedAt != op.String() {
		m.failedAt, m.failures = op.String(), 0
	}
	m.failures++
	pause := autorebalance.Pause(m.failures)
	m.retryAt, m.failure = s.opts.Clock.Now().Add(pause), op.String()+": "+why
	return min(pause, scalingInterval), s.warn(ctx, m.failure)
}
