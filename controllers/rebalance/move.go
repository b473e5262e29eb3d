package rebalance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

const (
	// writeInterval bounds how often the progress of a run is written.
	writeInterval = 10 * time.Second
	// fruitlessRetry is the pause before a new proposal after one that could not be executed at
	// all.
	fruitlessRetry = time.Minute
)

// move continues a run, or stops it.
func (t *turn) move(ctx context.Context) (time.Duration, error) {
	halts := t.decision.Verb == kafkarebalance.Halt
	if !halts && t.Rebalance.State() != apiv1.RebalanceRebalancing {
		return t.begin(ctx)
	}
	// Without the finalizer a deletion would leave throttles behind. The annotation that asks for a
	// stop is kept until the run has stopped.
	err := t.editMetadata(ctx, !halts && t.decision.Acted, func(r *apiv1.KafkaRebalance) {
		if r.DeletionTimestamp == nil {
			controllerutil.AddFinalizer(r, apiv1.FinalizerRebalance)
		}
	})
	if err != nil {
		return 0, err
	}
	if !halts {
		if waits, again, err := t.awaitCordon(ctx); waits {
			return again, err
		}
	}
	progress, err := t.engine(t.session()).execute(ctx, halts)
	if err != nil {
		return t.failed(ctx, err)
	}
	t.memory.failing = time.Time{}
	t.opts.Metrics.Progress(t.Rebalance.Namespace, t.Rebalance.Name, progress)
	if progress.State == executor.Running {
		return progress.Again, t.reportProgress(ctx, progress)
	}
	return t.end(ctx, progress)
}

// begin enters the state Rebalancing before anything is written to Kafka.
func (t *turn) begin(ctx context.Context) (time.Duration, error) {
	err := t.checkOthers(ctx)
	if err == nil {
		err = t.runner.acquire(t.target(), holder(t.Rebalance))
	}
	if err != nil {
		return t.wait(ctx, err)
	}
	t.event(reasonStarted, "Moving replicas of Kafka %s: %s", t.kafka.Name, t.decision.Why)
	return immediately, t.report(ctx, kafkarebalance.Report{State: apiv1.RebalanceRebalancing, Message: "starting"})
}

func (t *turn) load(ctx context.Context) func() (*proposal.Proposal, error) {
	return func() (*proposal.Proposal, error) {
		p, err := t.store.load(ctx, t.record(), t.session().Plan)
		if errors.Is(err, errLost) && t.session().CruiseControl.URL != "" {
			// Cruise Control goes on without it. Only the throttles from before are lost.
			return &proposal.Proposal{ClusterID: t.target().id}, nil
		}
		return p, err
	}
}

// failed handles a turn that failed.
func (t *turn) failed(ctx context.Context, err error) (time.Duration, error) {
	lost := errors.Is(err, errLost) || errors.Is(err, errOtherCluster)
	switch {
	case t.decision.Next == "":
		return t.failedDeletion(ctx, err, lost)
	case lost:
		t.event(reasonOutOfDate, "A new proposal is being made: %v", err)
		return immediately, t.release(ctx, kafkarebalance.Report{State: apiv1.RebalancePendingProposal, Reason: kafkarebalance.ReasonProposalLost, Message: err.Error()})
	}
	return t.wait(ctx, err)
}

// reportProgress writes the progress of a run to the status, but not too often.
func (t *turn) reportProgress(ctx context.Context, p executor.Progress) error {
	recent := t.opts.Clock.Since(t.memory.written) < writeInterval && t.decision.Rejected == ""
	if recent || t.Rebalance.DeletionTimestamp != nil {
		return nil
	}
	report, data := kafkarebalance.Moving(p)
	if t.decision.Verb == kafkarebalance.Halt {
		report.Message = fmt.Sprintf("stopping, because %s: %s", t.decision.Why, report.Message)
	}
	if err := t.describe(ctx, &report, data); err != nil {
		return err
	}
	if text := t.memory.cordon.warning; text != "" {
		if report.Warnings == nil {
			report.Warnings = map[string]string{}
		}
		report.Warnings[string(reasonNotCordoned)] = text
	}
	return t.report(ctx, report)
}

// end writes the result of a run, and releases the resource.
func (t *turn) end(ctx context.Context, p executor.Progress) (time.Duration, error) {
	next := t.decision.After(p)
	if next == "" {
		t.event(reasonStopped, "%s", cmp.Or(p.Note, "No reassignment is in flight any more, and the throttles are restored"))
		return immediately, t.release(ctx, kafkarebalance.Report{})
	}
	report, data := kafkarebalance.Ended(p, next)
	switch {
	case next != apiv1.RebalancePendingProposal:
	case p.OutOfDate:
		report.Reason = kafkarebalance.ReasonOutOfDate
		report.Message = "a new proposal is being made, because too much of the last one no longer applies: " + report.Message
	default:
		report.Message = "a new proposal is being made, because " + t.decision.Why
	}
	if err := t.describe(ctx, &report, data); err != nil {
		return 0, err
	}
	t.event(endOf(next), "%s", report.Message)
	if err := t.release(ctx, report); err != nil {
		return 0, err
	}
	switch {
	case next != apiv1.RebalancePendingProposal:
		return 0, nil
	case p.OutOfDate && p.Finished == 0:
		return fruitlessRetry, nil
	}
	return immediately, nil
}

func endOf(next apiv1.RebalanceState) reason {
	switch next {
	case apiv1.RebalanceReady:
		return reasonFinished
	case apiv1.RebalancePendingProposal:
		return reasonOutOfDate
	case apiv1.RebalanceNotReady:
		return reasonFailed
	}
	return reasonStopped
}
