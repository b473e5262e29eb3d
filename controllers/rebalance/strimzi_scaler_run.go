package rebalance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// propose plans an operation, stores the proposal and starts it.
func (s *scaling) propose(ctx context.Context, op autorebalance.Operation) (time.Duration, error) {
	p, err := s.runner.propose(ctx, s.target(), s.holder(), s.cordons(), func(*proposal.Snapshot) (placement.Operation, error) {
		limit, err := kafkarebalance.DiskLimit(s.kafka)
		return placement.Operation{Mode: placement.Mode(op.Mode), Brokers: op.Brokers, DiskLimit: limit}, err
	})
	switch {
	case errors.Is(err, errBusy):
		return busyRetry, s.rest(ctx, kafkarebalance.ScalingWaiting, op.String()+": "+err.Error())
	case err != nil:
		return s.fail(ctx, op, err.Error())
	case len(p.Steps) == 0:
		return s.conclude(ctx, op, obstacles(p))
	}
	next := kafkarebalance.Scaling{State: kafkarebalance.ScalingState(op.Mode), Operation: op, Known: s.known()}
	if next.Plan, err = s.store.save(ctx, recordOf(s.kafka), s.kept.Plan.Next(), p); err != nil {
		return 0, err
	}
	next.Message = strings.Join(append(p.Warnings(), fmt.Sprintf("%s of %d partitions will be copied", words.Size(p.Bytes()), len(p.Steps))), " ")
	if err := s.write(ctx, next, nil); err != nil {
		return 0, err
	}
	s.attempts.reported.End(reasonRebalanceFinished)
	s.eventOnce(corev1.EventTypeNormal, reasonRebalanceStarted, fmt.Sprintf("%s: %s", op, next.Message))
	return immediately, s.store.prune(ctx, recordOf(s.kafka), next.Plan)
}

// obstacles say why a proposal does not move more.
func obstacles(p *proposal.Proposal) (why []string) {
	if len(p.LeftOut) > 0 {
		l := p.LeftOut[0]
		why = append(why, fmt.Sprintf("%s cannot be moved, such as %s-%d: %s", words.Count(len(p.LeftOut), "partition"), l.Topic, l.Partition, l.Why))
	}
	if len(p.Unmet) > 0 {
		why = append(why, fmt.Sprintf("broker %d: %s", p.Unmet[0].Broker, p.Unmet[0].Why))
	}
	return why
}

// cordons are the leaving brokers, which Strimzi cannot cordon before Kafka 4.3.
func (s *scaling) cordons() map[int32]bool {
	cordons := map[int32]bool{}
	for _, id := range s.pools.Leaving {
		cordons[id] = true
	}
	return cordons
}

// move continues the current operation, or stops it.
func (s *scaling) move(ctx context.Context, stop bool) (time.Duration, error) {
	load := func() (*proposal.Proposal, error) { return s.store.load(ctx, recordOf(s.kafka), s.kept.Plan) }
	progress, err := s.runner.turn(ctx, s.target(), s.holder(), load, executor.Settings{Stop: stop, Cordons: s.cordons()})
	next := s.kept
	switch {
	case errors.Is(err, errLost) || errors.Is(err, errOtherCluster):
		s.endRun(s.key())
		return immediately, s.rest(ctx, kafkarebalance.ScalingIdle, "planned again: "+err.Error())
	case errors.Is(err, errBusy):
		next.Message = err.Error()
		return busyRetry, s.write(ctx, next, nil)
	case err != nil:
		next.Message = err.Error()
		return 0, errors.Join(err, s.write(ctx, next, nil))
	}
	s.opts.Metrics.Progress(s.kafka.Namespace, scalingLabel(s.key()), progress)
	if progress.State != executor.Running {
		return s.finish(ctx, progress, stop)
	}
	if s.opts.Clock.Since(s.attempts.written) < writeInterval {
		return progress.Again, nil
	}
	report, data := kafkarebalance.Moving(progress)
	next.Message = report.Message
	return progress.Again, s.write(ctx, next, data)
}

// finish ends a run. After a complete one the ConfigMap keeps the operation, whose goal is checked next.
func (s *scaling) finish(ctx context.Context, progress executor.Progress, stopped bool) (time.Duration, error) {
	op := s.kept.Operation
	s.endRun(s.key())
	if len(progress.Warnings) > 0 {
		s.eventOnce(corev1.EventTypeWarning, reasonRebalanceAbandoned, op.String()+": "+strings.Join(progress.Warnings, "; "))
	}
	report, _ := kafkarebalance.Ended(progress, apiv1.RebalanceStopped)
	switch {
	case progress.State == executor.Failed, progress.OutOfDate && progress.Finished == 0 && !stopped:
		return s.fail(ctx, op, report.Message)
	case stopped, progress.OutOfDate:
		message := op.String() + ": " + report.Message
		if err := s.rest(ctx, kafkarebalance.ScalingIdle, message); err != nil {
			return 0, err
		}
		s.eventOnce(corev1.EventTypeNormal, reasonRebalanceStopped, message)
		return staleRetry, nil
	}
	next := s.kept
	next.Message, next.Plan = op.String()+": checking the result", next.Plan.Next()
	return immediately, s.write(ctx, next, nil)
}

func (s *scaling) check(ctx context.Context, op autorebalance.Operation) goal.Verdict {
	return s.runner.check(ctx, s.target(), goal.Goal{Operation: placement.Operation{Mode: placement.Mode(op.Mode), Brokers: op.Brokers}, Cordons: s.cordons()})
}

// conclude asks Kafka for the result of an operation that has nothing left to move.
func (s *scaling) conclude(ctx context.Context, op autorebalance.Operation, obstacles []string) (time.Duration, error) {
	verdict := s.check(ctx, op)
	switch {
	case !s.attempts.watch.Final(verdict, s.opts.Clock.Now()):
		return goal.Again, nil
	case verdict.Answer != goal.Met:
		return s.fail(ctx, op, strings.Join(append([]string{verdict.Why}, obstacles...), "; "))
	}
	s.attempts.failures = 0
	s.pools.Gained = slices.DeleteFunc(s.pools.Gained, func(id int32) bool { return op.Mode == apiv1.ModeAddBrokers && slices.Contains(op.Brokers, id) })
	if err := s.rest(ctx, kafkarebalance.ScalingIdle, success(op)); err != nil {
		return 0, err
	}
	s.eventOnce(corev1.EventTypeNormal, reasonRebalanceFinished, strings.Join(append([]string{success(op)}, verdict.Warnings...), "; "))
	return staleRetry, nil
}

// success is the message for an operation whose goal is met.
func success(op autorebalance.Operation) string {
	if op.Mode == apiv1.ModeRemoveBrokers {
		return op.String() + ": they are empty, and Strimzi removes them with its next reconciliation"
	}
	return op.String() + ": they have their share"
}

// fail says why an operation has not reached its goal. It is planned again after a pause.
func (s *scaling) fail(ctx context.Context, op autorebalance.Operation, why string) (time.Duration, error) {
	m := s.attempts
	if m.failedAt != op.String() {
		m.failedAt, m.failures = op.String(), 0
	}
	m.failures++
	pause := autorebalance.Pause(m.failures)
	m.retryAt = s.opts.Clock.Now().Add(pause)
	return min(pause, scalingInterval), s.warn(ctx, op.String()+": "+why)
}
