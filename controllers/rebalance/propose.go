package rebalance

import (
	"cmp"
	"context"
	"errors"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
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
		session.Plan.Count, session.Plan.Hash = 0, ""
		t.eventOnce(reasonInvalid, "%v", err)
		return 0, t.finish(ctx, kafkarebalance.Report{State: apiv1.RebalanceNotReady, Reason: apiv1.ReasonInvalidResource, Message: err.Error(), Session: &session})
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
	t.event(reasonProposed, "%s", report.Message)
	if err := t.store.prune(ctx, t.record(), session.Plan); err != nil {
		ctrl.LoggerFrom(ctx).Info("Failed to delete an earlier proposal", "error", err.Error())
	}
	return t.next(report.State), nil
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
	return t.engine(session).offer(ctx, cordons)
}

// describe writes the ConfigMap with the brokers' load and the progress. If the name is taken, it adds a warning
// to the report.
func (t *turn) describe(ctx context.Context, report *kafkarebalance.Report, data map[string]string) error {
	err := t.store.describe(ctx, t.record(), func(before map[string]string) map[string]string { return kafkarebalance.Data(before, data) })
	if errors.Is(err, errNameTaken) {
		report.Warnings = map[string]string{reasonNameTaken: "the progress is not published: " + err.Error()}
		return nil
	}
	if err == nil && report.Progress != nil {
		report.Progress.RebalanceProgressConfigMap = t.Rebalance.Name
	}
	return err
}
