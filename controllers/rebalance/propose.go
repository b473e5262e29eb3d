package rebalance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
)

// propose makes a proposal and stores it before the status names it.
func (r *reconciliation) propose(ctx context.Context) (time.Duration, error) {
	// An old approval must not apply to this proposal, which nobody has read.
	if err := r.editMetadata(ctx, r.decision.Acted, func(*apiv1.KafkaRebalance) {}); err != nil {
		return 0, err
	}
	session := kafkarebalance.Session{
		Kafka: r.kafka.Name, Request: kafkarebalance.Digest(r.Rebalance, r.CruiseControl), Plan: r.session().Plan, CruiseControl: r.CruiseControl,
	}
	offer, err := r.plan(ctx, session)
	switch {
	case errors.Is(err, errInvalid), errors.Is(err, errUnmeasured):
		return 0, r.refuse(ctx, session, err)
	case errors.Is(err, errSettling), errors.Is(err, errUnanswered), errors.Is(err, errSampling):
		return busyRetry, r.report(ctx, kafkarebalance.Report{State: apiv1.RebalancePendingProposal, Message: err.Error()})
	case err != nil:
		return r.wait(ctx, err)
	}
	if session.Plan, err = r.store.save(ctx, r.record(), session.Plan, offer.Proposal); err != nil {
		return r.wait(ctx, err)
	}
	report := offer.Report
	report.Session = &session
	if err := r.describe(ctx, &report, offer.Data); err != nil {
		return 0, err
	}
	if err := r.finish(ctx, report); err != nil {
		return 0, err
	}
	r.attempts.unmet = nil
	r.announce(report, nil)
	r.prune(ctx)
	return r.next(report.State), nil
}

// refuse reports a request that cannot be planned.
func (r *reconciliation) refuse(ctx context.Context, session kafkarebalance.Session, why error) error {
	session.Plan.Count, session.Plan.Hash = 0, ""
	report := kafkarebalance.Report{State: apiv1.RebalanceNotReady, Reason: apiv1.ReasonInvalidResourceException, Message: why.Error(), Session: &session}
	cause := reasonInvalidResource
	if errors.Is(why, errUnmeasured) {
		cause, report.Reason = reasonTrafficNotMeasured, kafkarebalance.ReasonTrafficNotMeasured
		report.Message += fmt.Sprintf("; then refresh this KafkaRebalance, or plan without traffic by annotating it with %s=false", apiv1.AnnotationTraffic)
	}
	r.eventOnce(cause, "%s", report.Message)
	if r.Rebalance.Status.OptimizationResult != nil { // the progress is that of another request
		if err := r.describe(ctx, &report, kafkarebalance.NoProgress()); err != nil {
			return err
		}
	}
	return r.finish(ctx, report)
}

// prune deletes the proposals before the one in the status.
func (r *reconciliation) prune(ctx context.Context) {
	if err := r.store.prune(ctx, r.record(), r.session().Plan); err != nil {
		ctrl.LoggerFrom(ctx).Info("Failed to delete an earlier proposal", "error", err.Error())
	}
}

// next is how long after entering a state a KafkaRebalance is checked again.
func (r *reconciliation) next(state apiv1.RebalanceState) time.Duration {
	if state == apiv1.RebalanceProposalReady && r.Rebalance.Annotations[apiv1.AnnotationRebalanceAutoApproval] == "true" {
		return immediately
	}
	return 0
}

func (r *reconciliation) plan(ctx context.Context, session kafkarebalance.Session) (kafkarebalance.Offer, error) {
	if err := cmp.Or(r.noEngine, r.checkOthers(ctx)); err != nil {
		return kafkarebalance.Offer{}, err
	}
	cordons, err := r.gatherer.cordons(ctx, r.kafka)
	if err != nil {
		return kafkarebalance.Offer{}, err
	}
	offer, err := r.engine(session).offer(ctx, cordons)
	if err != nil {
		return offer, err
	}
	rest := r.attempts.runs > 0
	if err := kafkarebalance.CheckBrokers(r.Rebalance, offer.Proposal); err != nil && !rest {
		return offer, invalid(err)
	}
	if !offer.Empty {
		if rest {
			offer = offer.OfTheRest()
		}
		return offer, nil
	}
	g := goal.Of(offer.Proposal)
	g.Steps, g.Cordons = r.attempts.unmet, cordons
	verdict := r.runner.check(ctx, r.target(), g)
	if !r.attempts.watch.Final(verdict, r.opts.Clock.Now()) {
		return offer, fmt.Errorf("%w: %s", errSettling, verdict.Why)
	}
	return offer.WithVerdict(r.Rebalance, verdict, rest), nil
}

// describe writes the ConfigMap with the brokers' load and the progress. If the name is taken, it adds a warning
// to the report.
func (r *reconciliation) describe(ctx context.Context, report *kafkarebalance.Report, data map[string]string) error {
	err := r.store.describe(ctx, r.record(), func(before map[string]string) map[string]string { return kafkarebalance.Data(before, data) })
	if errors.Is(err, errNameTaken) {
		report.Warn(reasonNameTaken, "the progress is not published: "+err.Error())
		return nil
	}
	report.Warn(reasonNameTaken)
	if err == nil && report.Progress != nil {
		report.Progress.RebalanceProgressConfigMap = r.Rebalance.Name
	}
	return err
}
