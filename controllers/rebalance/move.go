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
	if halts {
		return t.stop(ctx)
	}
	if waits, again, err := t.awaitCordon(ctx); waits {
		return again, err
	}
	return t.execute(ctx)
}

// execute makes a turn of the run, with the cordons of this moment.
func (t *turn) execute(ctx context.Context) (time.Duration, error) {
	cordons, err := t.gatherer.cordons(ctx, t.kafka)
	if err != nil {
		return t.wait(ctx, err)
	}
	progress, err := t.engine(t.session()).execute(ctx, cordons, false)
	if err != nil {
		return t.failed(ctx, err)
	}
	t.opts.Metrics.Progress(t.Rebalance.Namespace, t.Rebalance.Name, progress)
	switch progress.State {
	case executor.Running:
		return progress.Again, t.reportProgress(ctx, progress)
	case executor.Failed:
		report, data := kafkarebalance.Failed(t.Rebalance, progress)
		return 0, t.end(ctx, report, data, progress.Warnings)
	}
	return t.judge(ctx, progress, cordons)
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
	if lost(err) {
		t.event(reasonOutOfDate, "A new proposal is being made: %v", err)
		return immediately, t.release(ctx, kafkarebalance.Report{State: apiv1.RebalancePendingProposal, Reason: kafkarebalance.ReasonProposalLost, Message: err.Error()})
	}
	return t.wait(ctx, err)
}

// lost reports whether an error means that the proposal can be neither continued nor stopped.
func lost(err error) bool { return errors.Is(err, errLost) || errors.Is(err, errOtherCluster) }

// reportProgress writes the progress of a run to the status, but not too often.
func (t *turn) reportProgress(ctx context.Context, p executor.Progress) error {
	recent := t.opts.Clock.Since(t.attempts.written) < writeInterval && t.decision.Rejected == ""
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
	if text := t.attempts.cordon.warning; text != "" {
		report.Warn(string(reasonNotCordoned), text)
	}
	return t.report(ctx, report)
}

// end writes the result of a run, and releases the resource.
func (t *turn) end(ctx context.Context, report kafkarebalance.Report, data map[string]string, leftovers []string) error {
	if report.State != "" && data != nil {
		if err := t.describe(ctx, &report, data); err != nil {
			return err
		}
	}
	t.announce(report, leftovers)
	return t.release(ctx, report)
}
