package rebalance

import (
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

// writeInterval bounds how often the progress of a run is written.
const writeInterval = 10 * time.Second

// move continues a run, or stops it.
func (r *reconciliation) move(ctx context.Context) (time.Duration, error) {
	halts := r.decision.Verb == kafkarebalance.Halt
	if !halts && r.Rebalance.State() != apiv1.RebalanceRebalancing {
		return r.begin(ctx)
	}
	// Without the finalizer a deletion would leave throttles behind. The annotation that asks for a
	// stop is kept until the run has stopped.
	err := r.editMetadata(ctx, !halts && r.decision.Acted, func(changed *apiv1.KafkaRebalance) {
		if changed.DeletionTimestamp == nil {
			controllerutil.AddFinalizer(changed, apiv1.FinalizerRebalance)
		}
	})
	if err != nil {
		return 0, err
	}
	if halts {
		return r.stop(ctx)
	}
	if waits, again, err := r.awaitCordon(ctx); waits {
		return again, err
	}
	return r.execute(ctx)
}

// execute makes a turn of the run, with the cordons of this moment.
func (r *reconciliation) execute(ctx context.Context) (time.Duration, error) {
	cordons, err := r.gatherer.cordons(ctx, r.kafka)
	if err != nil {
		return r.wait(ctx, err)
	}
	progress, err := r.engine(r.session()).execute(ctx, cordons, false)
	if err != nil {
		return r.failed(ctx, err)
	}
	r.opts.Metrics.Progress(r.Rebalance.Namespace, r.Rebalance.Name, progress)
	switch progress.State {
	case executor.Running:
		return progress.Again, r.reportProgress(ctx, progress)
	case executor.Failed:
		report, data := kafkarebalance.Failed(r.Rebalance, progress)
		return 0, r.end(ctx, report, data, progress.Warnings)
	}
	return r.judge(ctx, progress, cordons)
}

// begin enters the state Rebalancing before anything is written to Kafka.
func (r *reconciliation) begin(ctx context.Context) (time.Duration, error) {
	err := r.checkOthers(ctx)
	if err == nil {
		err = r.runner.acquire(r.target(), holder(r.Rebalance))
	}
	if err != nil {
		return r.wait(ctx, err)
	}
	r.event(reasonRebalanceStarted, "Moving replicas of Kafka %s: %s", r.kafka.Name, r.decision.Why)
	return immediately, r.report(ctx, kafkarebalance.Report{State: apiv1.RebalanceRebalancing, Message: "starting"})
}

func (r *reconciliation) load(ctx context.Context) func() (*proposal.Proposal, error) {
	return func() (*proposal.Proposal, error) {
		p, err := r.store.load(ctx, r.record(), r.session().Plan)
		// Cruise Control can be stopped without the proposal.
		without := errors.Is(err, errLost) || errors.Is(err, errUnreadable) && r.decision.Verb == kafkarebalance.Halt
		if without && r.session().CruiseControl.URL != "" {
			r.eventOnce(reasonCleanupIncomplete, "Cruise Control goes on, but the throttles that were set before this rebalance "+
				"cannot be restored, because %v. If there were any, set them again when it has ended", err)
			return &proposal.Proposal{ClusterID: r.target().id}, nil
		}
		return p, err
	}
}

// failed handles a turn that failed.
func (r *reconciliation) failed(ctx context.Context, err error) (time.Duration, error) {
	if errors.Is(err, errUnreadable) {
		r.eventOnce(reasonRecordUnreadable, "%v", err)
		return busyRetry, r.report(ctx, kafkarebalance.Report{
			State: apiv1.RebalanceRebalancing, Reason: kafkarebalance.ReasonRecordUnreadable, Message: err.Error(),
			Progress: kafkarebalance.Waiting(r.Rebalance, "a version of Sluice that can read its proposal"),
		})
	}
	if lost(err) {
		r.event(reasonProposalOutOfDate, "A new proposal is being made: %v", err)
		return immediately, r.release(ctx, kafkarebalance.Report{State: apiv1.RebalancePendingProposal, Reason: kafkarebalance.ReasonProposalLost, Message: err.Error()})
	}
	return r.wait(ctx, err)
}

// lost reports whether an error means that the proposal can be neither continued nor stopped.
func lost(err error) bool { return errors.Is(err, errLost) || errors.Is(err, errOtherCluster) }

// reportProgress writes the progress of a run to the status, but not too often.
func (r *reconciliation) reportProgress(ctx context.Context, p executor.Progress) error {
	recent := r.opts.Clock.Since(r.attempts.written) < writeInterval && r.decision.Rejected == ""
	if recent || r.Rebalance.DeletionTimestamp != nil {
		return nil
	}
	report, data := kafkarebalance.Moving(p)
	if r.decision.Verb == kafkarebalance.Halt {
		report.Message = fmt.Sprintf("stopping, because %s: %s", r.decision.Why, report.Message)
	}
	if err := r.describe(ctx, &report, data); err != nil {
		return err
	}
	if text := r.attempts.cordon.warning; text != "" {
		report.Warn(string(reasonNotCordoned), text)
	}
	return r.report(ctx, report)
}

// end writes the result of a run, and releases the resource.
func (r *reconciliation) end(ctx context.Context, report kafkarebalance.Report, data map[string]string, leftovers []string) error {
	if report.State != "" && data != nil {
		if err := r.describe(ctx, &report, data); err != nil {
			return err
		}
	}
	r.announce(report, leftovers)
	return r.release(ctx, report)
}
