package strimzi

import (
	"context"
	"errors"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/sampler"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/rebalance/strimziscaling"
	"github.com/sluice-kafka/sluice/internal/words"
)

// writeRequest stores the new state of the request, and records an Event. The request is the rebalance that a user has asked
// for with the annotation sluice.dev/rebalance-request on the Kafka.
func (s *reconciliation) writeRequest(ctx context.Context, eventReason driver.EventReason) error {
	state, message := s.Request.Status(s.Approval)
	if err := s.writeStateAndPrunePlans(ctx, state, message); err != nil {
		return err
	}
	s.event(eventReason, s.Request.String()+": "+s.Request.Message)
	return nil
}

// planRequest plans the requested rebalance, and publishes the proposal for the user to approve.
func (s *reconciliation) planRequest(ctx context.Context) (time.Duration, error) {
	for _, problem := range s.annotationProblems {
		if problem.Annotation == apiv1.AnnotationRebalanceRequest {
			s.Request.State = apiv1.RebalanceNotReady
			s.Request.Message = problem.String()
			return pollInterval, s.writeRequest(ctx, driver.ReasonInvalidResource)
		}
	}
	p, err := s.makePlan(ctx, moves.RequestedRebalance, s.annotations.Operation)
	switch {
	case errors.Is(err, moves.ErrInvalid):
		s.Request = s.Request.Refused(err.Error())
		return pollInterval, s.writeRequest(ctx, driver.ReasonInvalidResource)
	case errors.Is(err, sampler.ErrUnmeasured):
		s.Request = s.Request.Refused(err.Error())
		return pollInterval, s.writeRequest(ctx, driver.ReasonRebalanceIncomplete)
	case isTemporary(err):
		return driver.WaitPollInterval, s.writeStateAndPrunePlans(ctx, strimziscaling.Waiting, s.Request.String()+": "+err.Error())
	case err != nil:
		return pollInterval, s.writeFailure(ctx, s.Request.String()+": "+s.explainError(err))
	}
	var result moves.Result
	if len(p.Steps) == 0 {
		result = s.inMemory.requestRunner.Verify(ctx, s.env.Checker(s.policy), goal.Of(p))
	}
	if result.State == moves.Verifying {
		return driver.VerifyInterval, s.writeStateAndPrunePlans(ctx, strimziscaling.Waiting,
			s.Request.String()+": "+kafkarebalance.VerifyingMessage(result.Verdict))
	}
	return pollInterval, s.publishProposal(ctx, p, result.Verdict)
}

// publishProposal stores a proposal, and only then writes the state ConfigMap that refers to it and tells the user how to
// approve it.
func (s *reconciliation) publishProposal(ctx context.Context, p *proposal.Proposal, verdict goal.Verdict) (err error) {
	if s.Request, err = s.Request.WithProposal(p, s.annotations.Throttle, verdict, s.inMemory.requestRunner.IsReplanning()); err != nil {
		return err
	}
	if s.Request.HasPlan() {
		if s.Stored.PlanLocation, err = s.store.SavePlan(ctx, s.stateConfigMap(), s.Stored.PlanLocation, p); err != nil {
			return err
		}
		s.Request.ID = s.Stored.PlanLocation.ID()
		s.Request.PlannedForBrokers = s.BrokerChanges.Staying
		kind := "kafka.v1beta2." + apiv1.Group // kubectl prefers v1, which erases fields: see served.PreferV1beta2
		old := &metav1.PartialObjectMetadata{TypeMeta: metav1.TypeMeta{APIVersion: apiv1.Group + "/v1beta2", Kind: apiv1.KindKafka}}
		if err := s.env.Live.Get(ctx, driver.Key{Namespace: s.kafka.Namespace, Name: s.kafka.Name}, old); meta.IsNoMatchError(err) || apierrors.IsNotFound(err) {
			kind = "kafka"
		}
		s.Request.Message += "; to start: " +
			words.Kubectl("annotate", kind, []string{s.kafka.Name}, s.kafka.Namespace, apiv1.AnnotationRebalanceApprove+"="+s.Request.ID, "--overwrite")
	}
	return s.writeRequest(ctx, driver.EventReasonForState(s.Request.State))
}

// executeRequest continues to execute the approved proposal, or stops it if stopReason is not empty. A request that was stopped
// by a pause keeps its proposal, and resumes with it.
func (s *reconciliation) executeRequest(ctx context.Context, stopReason string) (time.Duration, error) {
	subject := s.Stored.Request.String()
	return s.continuePlan(ctx, moves.RequestedRebalance, stopReason, func(result moves.Result) (time.Duration, error) {
		if stopReason != "" {
			s.endPlan(subject, result)
			return s.writeStopped(ctx, subject, stopReason+"; "+describeProgress(result))
		}
		if result.State == moves.MovesEnded {
			plan := s.executions.Of(s.lockHolder(moves.RequestedRebalance).Name).Plan
			result = s.inMemory.requestRunner.Verify(ctx, s.env.Checker(s.policy), goal.Of(plan))
		}
		if result.State == moves.Verifying {
			return driver.VerifyInterval, s.writeMessage(ctx, kafkarebalance.VerifyingMessage(result.Verdict), nil)
		}
		s.Request = s.Request.AsEnded(result)
		if err := s.writeRequest(ctx, driver.EventReasonForState(s.Request.State)); err != nil {
			return 0, err
		}
		s.endPlan(subject, result)
		return max(result.NextCallDelay, driver.ShortPause), nil
	})
}
