package rebalance

import (
	"context"
	"errors"
	"fmt"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// serveRequest makes the next step for a requested rebalance, while the brokers are settled and nothing moves.
func (s *scaling) serveRequest(ctx context.Context) (time.Duration, error) {
	switch {
	case s.request.State == apiv1.RebalancePendingProposal:
		return s.offer(ctx)
	case s.request.Starts(s.kept.Plan, s.asked.Approved):
		s.request.State, s.request.Message = apiv1.RebalanceRebalancing, "proposal "+s.request.ID+" is approved, and its replicas are being moved"
		return immediately, s.announce(ctx, reasonRebalanceStarted)
	}
	return scalingInterval, s.showRequest(ctx)
}

// showRequest writes the state of the request as that of the ConfigMap.
func (s *scaling) showRequest(ctx context.Context) error {
	r := s.request
	state, message := string(r.State), r.Message
	switch {
	case r.State == apiv1.RebalancePendingProposal:
		state = kafkarebalance.ScalingWaiting
	case r.State == apiv1.RebalanceProposalReady && s.kafka.Annotations[apiv1.AnnotationRebalanceApprove] != "":
		message = fmt.Sprintf("the annotation %s does not have the ID of this proposal; %s", apiv1.AnnotationRebalanceApprove, message)
	}
	return s.rest(ctx, state, message)
}

// announce writes a new state of the request, and records its Event.
func (s *scaling) announce(ctx context.Context, why reason) error {
	if err := s.showRequest(ctx); err != nil {
		return err
	}
	s.event(why, s.request.String()+": "+s.request.Message)
	return nil
}

// offer makes the proposal of the request.
func (s *scaling) offer(ctx context.Context) (time.Duration, error) {
	if why := s.problemOf(apiv1.AnnotationRebalanceRequest); why != "" {
		s.request.State, s.request.Message = apiv1.RebalanceNotReady, why
		return scalingInterval, s.announce(ctx, reasonInvalidResource)
	}
	p, err := s.plan(ctx, s.asked.Operation)
	switch {
	case errors.Is(err, errInvalid):
		s.request = s.request.Refused(err.Error())
		return scalingInterval, s.announce(ctx, reasonInvalidResource)
	case errors.Is(err, errUnmeasured):
		s.request = s.request.Refused(err.Error())
		return scalingInterval, s.announce(ctx, reasonRebalanceIncomplete)
	case errors.Is(err, errBusy), errors.Is(err, errUnanswered), errors.Is(err, errSampling):
		return busyRetry, s.rest(ctx, kafkarebalance.ScalingWaiting, s.request.String()+": "+err.Error())
	case err != nil:
		return scalingInterval, s.warn(ctx, s.request.String()+": "+s.explain(err))
	}
	var verdict goal.Verdict
	if len(p.Steps) == 0 {
		g := goal.Of(p)
		g.Steps = s.attempts.unmet
		if verdict = s.runner.check(ctx, s.target(), g); !s.attempts.watch.Final(verdict, s.opts.Clock.Now()) {
			return settleRetry, s.rest(ctx, kafkarebalance.ScalingWaiting, fmt.Sprintf("%s: %v: %s", s.request, errSettling, verdict.Why))
		}
	}
	return scalingInterval, s.publish(ctx, p, verdict)
}

// publish stores a proposal before the ConfigMap names it.
func (s *scaling) publish(ctx context.Context, p *proposal.Proposal, verdict goal.Verdict) (err error) {
	if s.request, err = s.request.Proposed(p, s.asked.Throttle, verdict, s.attempts.runs > 0); err != nil {
		return err
	}
	if s.request.HasPlan() {
		if s.kept.Plan, err = s.store.save(ctx, recordOf(s.kafka), s.kept.Plan, p); err != nil {
			return err
		}
		s.request.ID, s.request.Among = s.kept.Plan.ID(), s.pools.Staying
		s.request.Message += "; to start: " +
			words.Kubectl("annotate", "kafka", []string{s.kafka.Name}, s.kafka.Namespace, apiv1.AnnotationRebalanceApprove+"="+s.request.ID, "--overwrite")
	}
	return s.announce(ctx, reasonOfEntering(s.request.State))
}

// moveRequested continues the approved proposal, or stops it. After a hold it goes on with the same one.
func (s *scaling) moveRequested(ctx context.Context) (time.Duration, error) {
	stop := s.hold.message
	switch {
	case stop != "", s.request.HasPlan():
	case s.request.Text != s.kept.Request.Text:
		stop = "the annotation " + apiv1.AnnotationRebalanceRequest + " was removed or changed"
	default:
		stop = s.request.Message
	}
	return s.turn(ctx, stop, func(progress executor.Progress) (time.Duration, error) {
		if stop == "" {
			return s.judgeRequested(ctx, progress)
		}
		s.endTurns(s.kept.Request.String(), progress)
		report, _ := kafkarebalance.Ended(progress, apiv1.RebalanceStopped)
		return s.stopped(ctx, s.kept.Request.String(), stop+"; "+report.Message)
	})
}

// judgeRequested ends a run that has done what it could, with what Kafka shows of its goal.
func (s *scaling) judgeRequested(ctx context.Context, progress executor.Progress) (time.Duration, error) {
	run, err := s.runner.run(ctx, s.target(), s.holder(), s.load(ctx))
	if err != nil {
		return s.failedTurn(ctx, err)
	}
	m, g := s.attempts, goal.Of(run.proposal)
	verdict := s.runner.check(ctx, s.target(), g)
	judged := progress.State != executor.Failed && !kafkarebalance.PlansAgain(progress, m.runs+1)
	if judged && !m.watch.Final(verdict, s.opts.Clock.Now()) {
		return settleRetry, s.say(ctx, fmt.Sprintf("%v (%s)", errSettling, verdict.Why), nil)
	}
	s.request = s.request.Ended(progress, verdict, m.runs+1)
	if err := s.announce(ctx, reasonOfEntering(s.request.State)); err != nil {
		return 0, err
	}
	s.endTurns(s.request.String(), progress)
	m.runs, m.unmet = m.runs+1, g.Steps
	return staleRetry, nil
}
