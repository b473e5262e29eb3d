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

func (t *turn) engine(s kafkarebalance.Session) engine {
	if s.CruiseControl.URL == "" {
		return builtin{t}
	}
	return cruiseControl{t, t.opts.CruiseControl(t.target().name, s.CruiseControl)}
}

// matchLimit bounds how long to match topics with spec.excludedTopics.
const matchLimit = 10 * time.Second

type builtin struct{ *turn }

func (t builtin) offer(ctx context.Context, cordons map[int32]bool) (kafkarebalance.Offer, error) {
	p, err := t.runner.propose(ctx, t.target(), holder(t.Rebalance), cordons, func(snapshot *proposal.Snapshot) (placement.Operation, error) {
		ctx, cancel := context.WithTimeout(ctx, matchLimit)
		defer cancel()
		op, err := kafkarebalance.Operation(ctx, t.Rebalance, snapshot)
		if err == nil && op.DiskLimit == 0 {
			op.DiskLimit, err = kafkarebalance.DiskLimit(t.kafka)
		}
		return op, err
	})
	if err != nil {
		return kafkarebalance.Offer{}, err
	}
	return kafkarebalance.BuiltinOffer(t.Rebalance, p)
}

func (t builtin) execute(ctx context.Context, cordons map[int32]bool, stop bool) (executor.Progress, error) {
	settings := kafkarebalance.Settings(t.Rebalance)
	settings.Cordons, settings.Stop = cordons, stop
	return t.runner.turn(ctx, t.target(), holder(t.Rebalance), t.load(ctx), settings)
}

type cruiseControl struct {
	*turn
	client ccexecutor.CruiseControl
}

// offer makes a dry run. The stored proposal has no steps, only the operation and the throttles to restore.
func (t cruiseControl) offer(ctx context.Context, cordons map[int32]bool) (none kafkarebalance.Offer, err error) {
	request, err := kafkarebalance.Request(t.Rebalance)
	if err != nil {
		return none, invalid(err)
	}
	kafka, release, err := t.runner.open(ctx, t.target(), holder(t.Rebalance))
	if err != nil {
		return none, err
	}
	defer release()
	result, err := t.dryRun(ctx, kafka, ccexecutor.Order{Request: request, Cordons: cordons})
	if err != nil {
		return none, err
	}
	if err := kafkarebalance.CheckCluster(t.kafka, result); err != nil {
		return none, invalid(err)
	}
	snapshot, err := t.runner.observe(ctx, kafka, t.target(), cordons)
	if err != nil {
		return none, err
	}
	matching, cancel := context.WithTimeout(ctx, matchLimit)
	defer cancel()
	p := proposal.Empty(snapshot)
	p.Operation = kafkarebalance.CruiseControlOperation(t.Rebalance, request)
	p.Operation.ExcludedTopics = kafkarebalance.ExcludedByCruiseControl(matching, t.Rebalance, snapshot)
	p.Throttles.Rates = ccexecutor.RatesBefore(snapshot)
	return kafkarebalance.CruiseControlOffer(t.Rebalance, p, result)
}

func (t cruiseControl) dryRun(ctx context.Context, kafka Kafka, order ccexecutor.Order) (none cruisecontrol.Result, err error) {
	current, err := t.client.Executor(ctx)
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
	result, err := t.client.Submit(ctx, request, t.attempts.dryRun)
	t.attempts.dryRun = ""
	switch {
	case errors.Is(err, cruisecontrol.ErrPending):
		t.attempts.dryRun = result.Task
	case cluster.Final(request, err):
		return none, invalid(err)
	}
	return result, err
}

func (t cruiseControl) execute(ctx context.Context, cordons map[int32]bool, stop bool) (none executor.Progress, err error) {
	// Only the specification of a run that is being stopped can be invalid.
	request, _ := kafkarebalance.Request(t.Rebalance)
	run, err := t.runner.run(ctx, t.target(), holder(t.Rebalance), t.load(ctx))
	if err != nil {
		return none, err
	}
	if run.execution == nil {
		run.execution = &ccexecutor.Execution{
			CruiseControl: t.client, Kafka: run.client, Clock: t.opts.Clock,
			ID: fmt.Sprint(t.Rebalance.UID, t.Rebalance.Status.SessionID), Rates: run.proposal.Throttles.Rates, Begun: t.begun || stop,
		}
	}
	progress, err := run.execution.Turn(ctx, ccexecutor.Order{Request: request, Cordons: cordons, Stop: stop})
	run.failed = err != nil
	return progress, err
}
