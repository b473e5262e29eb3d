package rebalance

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/rebalance/ccexecutor"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// engine plans and executes the moves of a KafkaRebalance.
type engine interface {
	// offer makes a proposal. An error may be errInvalid.
	offer(ctx context.Context, cordons map[int32]bool) (kafkarebalance.Offer, error)
	// execute continues the run of the proposal in the status, or stops it.
	execute(ctx context.Context, cordons map[int32]bool, stop bool) (executor.Progress, error)
	// judge returns the goal of a run that has ended, and whether it is met.
	judge(ctx context.Context, run *run, cordons map[int32]bool) (goal.Goal, goal.Verdict)
}

func (r *reconciliation) engine(s kafkarebalance.Session) engine {
	if s.CruiseControl.URL == "" {
		return builtin{r}
	}
	return cruiseControl{r, r.opts.CruiseControl(r.target().name, s.CruiseControl)}
}

// matchLimit bounds how long to match topics with spec.excludedTopics.
const matchLimit = 10 * time.Second

type builtin struct{ *reconciliation }

func (b builtin) offer(ctx context.Context, cordons map[int32]bool) (kafkarebalance.Offer, error) {
	asked := kafkarebalance.WantsTraffic(b.Rebalance, b.kafka)
	on, err := b.opts.measurements.basisOf(b.kafka, b.target(), kafkarebalance.PlannedMode(b.Rebalance), asked, &b.attempts.traffic)
	if err != nil {
		if _, mistake := kafkarebalance.Operation(ctx, b.Rebalance, &proposal.Snapshot{}); mistake != nil {
			err = invalid(mistake) // no need to wait for that
		}
		return kafkarebalance.Offer{}, err
	}
	on.cordons = cordons
	p, err := b.runner.propose(ctx, b.target(), holder(b.Rebalance), on, &b.attempts.answers, func(snapshot *proposal.Snapshot) (placement.Operation, error) {
		ctx, cancel := context.WithTimeout(ctx, matchLimit)
		defer cancel()
		op, err := kafkarebalance.Operation(ctx, b.Rebalance, snapshot)
		if err == nil && op.DiskLimit == 0 {
			op.DiskLimit, err = moves.PolicyOf(b.kafka).DiskLimit()
		}
		return op, err
	})
	if err != nil {
		return kafkarebalance.Offer{}, err
	}
	offer, err := kafkarebalance.BuiltinOffer(b.Rebalance, p)
	if asked && on.traffic == nil {
		offer.Report.Warn(kafkarebalance.ReasonTrafficNotMeasured, kafkarebalance.WithoutTraffic)
	}
	return offer, err
}

func (b builtin) execute(ctx context.Context, cordons map[int32]bool, stop bool) (executor.Progress, error) {
	settings := kafkarebalance.Settings(b.Rebalance)
	settings.Cordons, settings.Stop = cordons, stop
	return b.runner.turnUnlessDemoted(ctx, b.kafka, b.target(), holder(b.Rebalance), b.load(ctx), settings)
}

type cruiseControl struct {
	*reconciliation
	client ccexecutor.CruiseControl
}

// offer makes a dry run. The stored proposal has no steps, only the operation and the throttles to restore.
func (c cruiseControl) offer(ctx context.Context, cordons map[int32]bool) (none kafkarebalance.Offer, err error) {
	request, err := kafkarebalance.Request(c.Rebalance)
	if err != nil {
		return none, invalid(err)
	}
	kafka, release, err := c.runner.open(ctx, c.target(), holder(c.Rebalance))
	if err != nil {
		return none, err
	}
	defer release()
	result, err := c.dryRun(ctx, kafka, ccexecutor.Order{Request: request, Cordons: cordons})
	if err != nil {
		return none, err
	}
	if err := kafkarebalance.CheckCluster(c.kafka, result); err != nil {
		return none, invalid(err)
	}
	snapshot, err := c.runner.observe(ctx, kafka, c.target(), basis{cordons: cordons})
	if err != nil {
		return none, err
	}
	matching, cancel := context.WithTimeout(ctx, matchLimit)
	defer cancel()
	p := proposal.Empty(snapshot)
	p.Operation = kafkarebalance.CruiseControlOperation(c.Rebalance, request)
	p.Operation.ExcludedTopics = kafkarebalance.ExcludedByCruiseControl(matching, c.Rebalance, snapshot)
	p.Throttles.Rates = ccexecutor.RatesBefore(snapshot)
	return kafkarebalance.CruiseControlOffer(c.Rebalance, p, result)
}

func (c cruiseControl) dryRun(ctx context.Context, kafka Kafka, order ccexecutor.Order) (none cruisecontrol.Result, err error) {
	current, err := c.client.Executor(ctx)
	if err != nil {
		return none, err
	}
	if current.Busy { // it would answer, but with a proposal that is out of date at once
		return none, cruisecontrol.ErrBusy
	}
	cluster, err := ccexecutor.Observe(ctx, kafka)
	if err != nil {
		return none, err
	}
	request, needed, err := cluster.Request(order)
	if err != nil {
		return none, invalid(err)
	}
	if !needed {
		return none, nil
	}
	result, err := c.client.Submit(ctx, request, c.attempts.dryRun)
	c.attempts.dryRun = ""
	switch {
	case errors.Is(err, cruisecontrol.ErrPending):
		c.attempts.dryRun = result.Task
	case cluster.Final(request, err):
		return none, invalid(err)
	}
	return result, err
}

func (c cruiseControl) execute(ctx context.Context, cordons map[int32]bool, stop bool) (none executor.Progress, err error) {
	// Only the specification of a run that is being stopped can be invalid.
	request, _ := kafkarebalance.Request(c.Rebalance)
	run, err := c.runner.run(ctx, c.target(), holder(c.Rebalance), c.load(ctx))
	if err != nil {
		return none, err
	}
	if run.execution == nil {
		run.execution = &ccexecutor.Execution{
			CruiseControl: c.client, Kafka: run.client, Clock: c.opts.Clock,
			ID: fmt.Sprint(c.Rebalance.UID, c.Rebalance.Status.SessionID), Rates: run.proposal.Throttles.Rates, Begun: c.begun || stop,
		}
	}
	progress, err := run.execution.Turn(ctx, ccexecutor.Order{Request: request, Cordons: cordons, Stop: stop})
	run.failed = err != nil
	return progress, err
}
