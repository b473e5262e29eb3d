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
func (t *turn) propose(ctx context.Context) (time.Duration, error) {
	// An old approval must not apply to this proposal, which nobody has read.
	if err := t.editMetadata(ctx, t.decision.Acted, func(*apiv1.KafkaRebalance) {}); err != nil {
		return 0, err
	}
	session := kafkarebalance.Session{
		Kafka: t.kafka.Name, Request: kafkarebalance.Digest(t.Rebalance, t.CruiseControl), Plan: t.session().Plan, CruiseControl: t.CruiseControl,
	}
	offer, err := t.plan(ctx, session)
	switch {
	case errors.Is(err, errInvalid):
		return 0, t.refuse(ctx, session, err)
	case errors.Is(err, errSettling):
		return busyRetry, t.report(ctx, kafkarebalance.Report{State: apiv1.RebalancePendingProposal, Message: err.Error()})
	case err != nil:
		return t.wait(ctx, err)
	}
	if session.Plan, err = t.store.save(ctx, t.record(), session.Plan, offer.Proposal); err != nil {
		return t.wait(ctx, err)
	}
	report := offer.Report
	report.Session = &session
	if err := t.describe(ctx, &report, offer.Data); err != nil {
		return 0, err
	}
	if err := t.finish(ctx, report); err != nil {
		return 0, err
	}
	t.attempts.unmet = nil
	t.announce(report, nil)
	t.prune(ctx)
	return t.next(report.State), nil
}

// refuse reports a request that cannot be planned.
func (t *turn) refuse(ctx context.Context, session kafkarebalance.Session, why error) error {
	session.Plan.Count, session.Plan.Hash = 0, ""
	t.eventOnce(reasonInvalid, "%v", why)
	report := kafkarebalance.Report{State: apiv1.RebalanceNotReady, Reason: apiv1.ReasonInvalidResource, Message: why.Error(), Session: &session}
	if t.Rebalance.Status.OptimizationResult != nil { // the progress is that of another request
		if err := t.describe(ctx, &report, kafkarebalance.NoProgress()); err != nil {
			return err
		}
	}
	return t.finish(ctx, report)
}

// prune deletes the proposals before the one in the status.
func (t *turn) prune(ctx context.Context) {
	if err := t.store.prune(ctx, t.record(), t.session().Plan); err != nil {
		ctrl.LoggerFrom(ctx).Info("Failed to delete an earlier proposal", "error", err.Error())
	}
}

// next is how long after entering a state a KafkaRebalance is checked again.
func (t *turn) next(state apiv1.RebalanceState) time.Duration {
	if state == apiv1.RebalanceProposalReady && t.Rebalance.Annotations[apiv1.AnnotationRebalanceAutoApproval] == "true" {
		return immediately
	}
	return 0
}

func (t *turn) plan(ctx context.Context, session kafkarebalance.Session) (kafkarebalance.Offer, error) {
	if err := cmp.Or(t.noEngine, t.checkOthers(ctx)); err != nil {
		return kafkarebalance.Offer{}, err
	}
	cordons, err := t.gatherer.cordons(ctx, t.kafka)
	if err != nil {
		return kafkarebalance.Offer{}, err
	}
	offer, err := t.engine(session).offer(ctx, cordons)
	if err != nil {
		return offer, err
	}
	rest := t.attempts.runs > 0
	if err := kafkarebalance.CheckBrokers(t.Rebalance, offer.Proposal); err != nil && !rest {
		return offer, invalid(err)
	}
	if !offer.Empty {
		if rest {
			offer.Report.Message = "the last proposal has not reached the goal; " + offer.Report.Message
		}
		return offer, nil
	}
	g := goal.Of(offer.Proposal)
	g.Steps, g.Cordons = t.attempts.unmet, cordons
	verdict := t.runner.check(ctx, t.target(), g)
	if !t.attempts.watch.Final(verdict, t.opts.Clock.Now()) {
		return offer, fmt.Errorf("%w: %s", errSettling, verdict.Why)
	}
	return offer.Judged(t.Rebalance, verdict, rest), nil
}

// describe writes the ConfigMap with the brokers' load and the progress. If the name is taken, it adds a warning
// to the report.
func (t *turn) describe(ctx context.Context, report *kafkarebalance.Report, data map[string]string) error {
	err := t.store.describe(ctx, t.record(), func(before map[string]string) map[string]string { return kafkarebalance.Data(before, data) })
	if errors.Is(err, errNameTaken) {
		report.Warn(reasonNameTaken, "the progress is not published: "+err.Error())
		return nil
	}
	report.Warn(reasonNameTaken)
	if err == nil && report.Progress != nil {
		report.Progress.RebalanceProgressConfigMap = t.Rebalance.Name
	}
	return err
}
