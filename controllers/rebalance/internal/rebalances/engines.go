package rebalances

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/rebalance/ccexecutor"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// engine plans and executes the moves of a KafkaRebalance.
type engine interface {
	// offer makes a proposal. An error may be moves.ErrInvalid.
	offer(ctx context.Context) (kafkarebalance.Offer, error)
	// move advances the execution of the proposal that the status names by one step, without waiting for the moves to finish.
	move(ctx context.Context, settings executor.Settings) moves.Result
	// verify checks, when the moves are over, whether the rebalance has achieved what was requested.
	verify(ctx context.Context, e *driver.Execution) moves.Result
}

// engine returns the engine that a proposal was, or is being, made with: Cruise Control if s has its URL, and otherwise
// Sluice's own.
func (r *reconciliation) engine(s kafkarebalance.Session) engine {
	if s.CruiseControl.URL == "" {
		return builtin{r}
	}
	return cruiseControl{r, r.env.CruiseControl(r.cluster().Name, s.CruiseControl)}
}

// matchLimit bounds the time for matching all topic names against the regular expression in spec.excludedTopics.
const matchLimit = 10 * time.Second

type builtin struct{ *reconciliation }

func (b builtin) offer(ctx context.Context) (none kafkarebalance.Offer, err error) {
	request := driver.PlanRequest{Policy: b.policy, Holder: b.holder(), Mode: kafkarebalance.PlannedMode(b.Rebalance)}
	request.Operation = func(snapshot *proposal.Snapshot) (placement.Operation, error) {
		ctx, cancel := context.WithTimeout(ctx, matchLimit)
		defer cancel()
		return kafkarebalance.Operation(ctx, b.Rebalance, snapshot)
	}
	// Validate the spec against an empty snapshot first, so that an invalid one is refused before it waits for traffic
	// samples or interrupts another rebalance by asking for the cluster's lock.
	if _, err := request.Operation(&proposal.Snapshot{}); err != nil {
		return none, moves.Invalid(err)
	}
	wantsTraffic := kafkarebalance.WantsTraffic(b.Rebalance, b.policy.Kafka)
	if wantsTraffic {
		if request.Traffic, err = b.measurements.ForPlan(b.cluster(), request.Mode, &b.attempts.traffic); err != nil {
			return none, err
		}
	}
	p, err := b.executions.Plan(ctx, b.attempts.run, request)
	if err != nil {
		return none, err
	}
	offer, err := kafkarebalance.BuiltinOffer(b.Rebalance, p)
	if wantsTraffic && request.Traffic == nil {
		offer.Report.Warn(kafkarebalance.ReasonTrafficNotMeasured, kafkarebalance.WithoutTraffic)
	}
	return offer, err
}

func (b builtin) move(ctx context.Context, settings executor.Settings) moves.Result {
	return b.attempts.run.Move(ctx, b.executions.Builtin(b.job(), b.policy), settings)
}

type cruiseControl struct {
	*reconciliation
	client ccexecutor.CruiseControl
}

// offer asks Cruise Control for a dry run. Cruise Control keeps the moves to itself, so the stored proposal has no steps,
// only the operation and the throttles to restore.
func (c cruiseControl) offer(ctx context.Context) (none kafkarebalance.Offer, err error) {
	request, err := kafkarebalance.Request(c.Rebalance)
	if err != nil {
		return none, moves.Invalid(err)
	}
	closed, err := c.policy.Closed()
	if err != nil {
		return none, err
	}
	if err := c.executions.Lock(c.cluster(), c.holder()); err != nil {
		return none, err
	}
	defer c.executions.End(c.holder().Name)
	kafka, err := c.env.Connect(ctx, c.cluster())
	if err != nil {
		return none, err
	}
	defer kafka.Close()
	result, err := c.dryRun(ctx, kafka, ccexecutor.Order{Request: request, Cordons: moves.WithoutReasons(closed)})
	if err != nil {
		return none, err
	}
	if err := kafkarebalance.CheckCluster(c.policy.Kafka, result); err != nil {
		return none, moves.Invalid(err)
	}
	snapshot, err := c.env.Observe(ctx, c.policy, kafkarebalance.PlannedMode(c.Rebalance))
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

// dryRun asks Cruise Control for a proposal, or polls the task of an earlier call. The result is empty if there is nothing to
// ask for.
func (c cruiseControl) dryRun(ctx context.Context, kafka driver.Kafka, order ccexecutor.Order) (none cruisecontrol.Result, err error) {
	current, err := c.client.Executor(ctx)
	if err != nil {
		return none, err
	}
	if current.Busy { // a busy Cruise Control would answer, but with a proposal that is out of date at once
		return none, cruisecontrol.ErrBusy
	}
	cluster, err := ccexecutor.Observe(ctx, kafka)
	if err != nil {
		return none, err
	}
	request, needed, err := cluster.Request(order)
	if err != nil {
		return none, moves.Invalid(err)
	}
	if !needed {
		return none, nil
	}
	result, err := c.client.Submit(ctx, request, c.attempts.dryRunTask)
	c.attempts.dryRunTask = ""
	switch {
	case errors.Is(err, cruisecontrol.ErrPending):
		c.attempts.dryRunTask = result.Task
	case cluster.Final(request, err):
		return none, moves.Invalid(err)
	}
	return result, err
}

func (c cruiseControl) move(ctx context.Context, settings executor.Settings) moves.Result {
	return c.attempts.run.Move(ctx, moves.Engine{Turn: c.turn, IsCruiseControl: true}, settings)
}

func (c cruiseControl) turn(ctx context.Context, settings executor.Settings) (none executor.Progress, err error) {
	// The error is ignored: the spec can only be invalid after an edit, and an edit stops the rebalance, which needs no valid
	// request.
	request, _ := kafkarebalance.Request(c.Rebalance)
	e, err := c.executions.Open(ctx, c.job())
	if err != nil {
		return none, err
	}
	if settings, err = c.policy.Restrict(settings); err != nil {
		return none, err
	}
	if e.CruiseControl == nil {
		e.CruiseControl = &ccexecutor.Execution{
			CruiseControl: c.client, Kafka: e.Client, Clock: c.env.Clock,
			ID: fmt.Sprint(c.Rebalance.UID, c.Rebalance.Status.SessionID), Rates: e.Plan.Throttles.Rates, Begun: c.hadFinalizer || settings.Stop,
		}
	}
	progress, err := e.CruiseControl.Turn(ctx, ccexecutor.Order{Request: request, Cordons: settings.Cordons, Stop: settings.Stop})
	e.LastCallFailed = err != nil
	return progress, err
}
