package rebalances

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/records"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/sampler"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

// propose makes a proposal. It stores the proposal in ConfigMaps first, and only then writes their location to
// status.sessionId, so that the status never names a proposal that does not exist. kafkarebalance.Session is the parsed form
// of that field.
func (r *reconciliation) propose(ctx context.Context) (time.Duration, error) {
	// Remove the annotation strimzi.io/rebalance first: an old approval must not apply to this proposal, which nobody has
	// read.
	if err := r.editMetadata(ctx, r.decision.RemovesRebalanceAnnotation, func(*apiv1.KafkaRebalance) {}); err != nil {
		return 0, err
	}
	session := kafkarebalance.Session{
		Kafka: r.policy.Kafka.Name, SpecHash: kafkarebalance.HashSpec(r.Rebalance, r.CruiseControl),
		PlanLocation: r.parseSessionID().PlanLocation, CruiseControl: r.CruiseControl,
	}
	// offer has the proposal, and the status and ConfigMap data that present it to the user.
	offer, err := r.makeCheckedProposal(ctx, session)
	switch {
	case errors.Is(err, moves.ErrInvalid), errors.Is(err, sampler.ErrUnmeasured):
		return 0, r.refuseRequest(ctx, session, err)
	case errors.Is(err, kafkarebalance.ErrVerifying), errors.Is(err, moves.ErrAwaitingReplicaSizes), errors.Is(err, sampler.ErrAwaitingSamples):
		return driver.WaitPollInterval, r.writeStatus(ctx, kafkarebalance.Report{State: apiv1.RebalancePendingProposal, Message: err.Error()})
	case err != nil:
		return r.reportWait(ctx, err)
	}
	if session.PlanLocation, err = r.store.SavePlan(ctx, r.configMaps(), session.PlanLocation, offer.Proposal); err != nil {
		return r.reportWait(ctx, err)
	}
	report := offer.Report
	report.Session = &session
	if err := r.writeProgressConfigMap(ctx, &report, offer.ConfigMapData); err != nil {
		return 0, err
	}
	if err := r.writeStatusAndClearAnnotation(ctx, report); err != nil {
		return 0, err
	}
	r.recordStateEvent(report, "")
	r.pruneOldProposals(ctx)
	if report.State == apiv1.RebalanceProposalReady && kafkarebalance.IsApproved(r.Rebalance) {
		return driver.Immediately, nil
	}
	return 0, nil
}

// refuseRequest reports a request that cannot be planned.
func (r *reconciliation) refuseRequest(ctx context.Context, session kafkarebalance.Session, cause error) error {
	// With no ConfigMaps and no hash, status.sessionId names no stored proposal.
	session.PlanLocation.ConfigMapCount = 0
	session.PlanLocation.Hash = ""
	report := kafkarebalance.Report{State: apiv1.RebalanceNotReady, Reason: apiv1.ReasonInvalidResourceException, Message: cause.Error(), Session: &session}
	eventReason := driver.ReasonInvalidResource
	if errors.Is(cause, sampler.ErrUnmeasured) {
		eventReason = driver.ReasonTrafficNotMeasured
		report.Reason = kafkarebalance.ReasonTrafficNotMeasured
		report.Message += fmt.Sprintf("; then refresh this KafkaRebalance, or plan without traffic by annotating it with %s=false", apiv1.AnnotationTraffic)
	}
	r.eventOnce(eventReason, "%s", report.Message)
	if r.Rebalance.Status.OptimizationResult != nil { // clear the progress that an earlier request has left
		if err := r.writeProgressConfigMap(ctx, &report, kafkarebalance.NoProgress()); err != nil {
			return err
		}
	}
	return r.writeStatusAndClearAnnotation(ctx, report)
}

// pruneOldProposals deletes the stored proposals that are older than the proposal that the status names.
func (r *reconciliation) pruneOldProposals(ctx context.Context) {
	if err := r.store.PrunePlans(ctx, r.configMaps(), r.parseSessionID().PlanLocation); err != nil {
		ctrl.LoggerFrom(ctx).Info("Failed to delete an earlier proposal", "error", err.Error())
	}
}

// makeCheckedProposal has the engine (Sluice's planner or Cruise Control) make a proposal. The returned Offer has that
// proposal and the status that presents it to the user. If the proposal moves nothing, makeCheckedProposal also asks Kafka
// whether the cluster already is as requested.
func (r *reconciliation) makeCheckedProposal(ctx context.Context, session kafkarebalance.Session) (kafkarebalance.Offer, error) {
	// r.policy has the Kafka and the related resources that say whether and how replicas may be moved. Its method CruiseControl
	// only validates here: if the Kafka's Cruise Control annotations are invalid, neither engine may be used.
	_, annotationErr := r.policy.CruiseControl()
	if err := cmp.Or(annotationErr, r.checkOtherRebalances(ctx)); err != nil {
		return kafkarebalance.Offer{}, err
	}
	offer, err := r.engineFor(session).makeProposal(ctx)
	if err != nil {
		return offer, err
	}
	// The runner knows whether an earlier plan has missed the goal, so that this proposal is for the rest (IsReplanning).
	runner := r.inMemory.runner
	if err := kafkarebalance.CheckBrokers(r.Rebalance, offer.Proposal); err != nil && !runner.IsReplanning() {
		return offer, moves.Invalid(err)
	}
	if !offer.Empty {
		if runner.IsReplanning() {
			offer.Report = offer.Report.Replanned()
		}
		return offer, nil
	}
	result := runner.Verify(ctx, r.env.Checker(r.policy), goal.Of(offer.Proposal))
	if result.State == moves.Verifying {
		return offer, fmt.Errorf("%w: %s", kafkarebalance.ErrVerifying, result.Verdict.Why)
	}
	return offer.WithVerdict(r.Rebalance, result.Verdict, runner.IsReplanning()), nil
}

// reasonNameTaken is the reason of a warning condition: the progress ConfigMap cannot be written, because a ConfigMap of that
// name belongs to somebody else.
const reasonNameTaken = "NameTaken"

// writeProgressConfigMap writes the ConfigMap with the brokers' load and the progress. If the name is taken, it adds a warning
// to the report.
func (r *reconciliation) writeProgressConfigMap(ctx context.Context, report *kafkarebalance.Report, data map[string]string) error {
	err := r.store.Write(ctx, r.configMaps(), func(before map[string]string) map[string]string {
		return kafkarebalance.MergeProgressData(before, data)
	})
	if errors.Is(err, records.ErrNameTaken) {
		report.Warn(reasonNameTaken, "the progress is not published: "+err.Error())
		return nil
	}
	report.Warn(reasonNameTaken) // without a message, this clears the warning
	if err == nil && report.Progress != nil {
		report.Progress.RebalanceProgressConfigMap = r.Rebalance.Name
	}
	return err
}
