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

// Two engines can plan and execute a KafkaRebalance: Sluice's builtin engine, and Cruise Control. This file puts both behind
// one interface. Their verify methods are in verify.go.

// engine plans and executes the moves of a KafkaRebalance.
type engine interface {
	// makeProposal returns an Offer, which is a proposal together with the status that presents it to the user. An error may
	// be moves.ErrInvalid.
	makeProposal(ctx context.Context) (kafkarebalance.Offer, error)
	// move advances the execution of the proposal that the status names by one step, without waiting for the moves to finish.
	move(ctx context.Context, settings executor.Settings) moves.Result
	// verify checks, when the moves are over, whether the rebalance has achieved what was requested.
	verify(ctx context.Context, e *driver.Execution) moves.Result
}

// engineFor returns the engine of a proposal. session is the parsed status.sessionId of the proposal. If it has the URL of a
// Cruise Control, that is the engine; otherwise the builtin engine is.
func (r *reconciliation) engineFor(session kafkarebalance.Session) engine {
	if session.CruiseControl.URL == "" {
		return builtinEngine{r}
	}
	return cruiseControlEngine{r, r.env.CruiseControl(r.cluster().Name, session.CruiseControl)}
}

// topicMatchTimeout bounds the time for matching all topic names against the regular expression in spec.excludedTopics.
const topicMatchTimeout = 10 * time.Second

type builtinEngine struct{ *reconciliation }

func (b builtinEngine) makeProposal(ctx context.Context) (none kafkarebalance.Offer, err error) {
	request := driver.PlanRequest{Policy: b.policy, Holder: b.lockHolder(), Mode: kafkarebalance.PlannedMode(b.Rebalance)}
	request.Operation = func(snapshot *proposal.Snapshot) (placement.Operation, error) {
		ctx, cancel := context.WithTimeout(ctx, topicMatchTimeout)
		defer cancel()
		return kafkarebalance.Operation(ctx, b.Rebalance, snapshot)
	}
	// Validate the spec against an empty snapshot first, so that an invalid one is refused before it waits for traffic
	// samples or interrupts another rebalance by asking for the cluster's lock.
	if _, err := request.Operation(&proposal.Snapshot{}); err != nil {
		return none, moves.Invalid(err)
	}
	wantsTraffic := kafkarebalance.ShouldBalanceTraffic(b.Rebalance, b.policy.Kafka)
	if wantsTraffic {
		if request.Traffic, err = b.measurements.ForPlan(b.cluster(), request.Mode, &b.inMemory.trafficWait); err != nil {
			return none, err
		}
	}
	// The runner takes the rebalance through planning, moving and verifying, and counts its plans and failures.
	p, err := b.executions.Plan(ctx, b.inMemory.runner, request)
	if err != nil {
		return none, err
	}
	offer, err := kafkarebalance.BuiltinOffer(b.Rebalance, p)
	if wantsTraffic && request.Traffic == nil {
		offer.Report.Warn(kafkarebalance.ReasonTrafficNotMeasured, kafkarebalance.MessagePlannedWithoutTraffic)
	}
	return offer, err
}

func (b builtinEngine) move(ctx context.Context, settings executor.Settings) moves.Result {
	return b.inMemory.runner.Move(ctx, b.executions.BuiltinEngine(b.job(), b.policy), settings)
}

type cruiseControlEngine struct {
	*reconciliation
	client ccexecutor.CruiseControl
}

// makeProposal asks Cruise Control for a dry run. Cruise Control decides on the reassignments itself, so the stored proposal
// lists none. It only has the operation, and the throttles to restore afterward.
func (c cruiseControlEngine) makeProposal(ctx context.Context) (none kafkarebalance.Offer, err error) {
	request, err := kafkarebalance.Request(c.Rebalance)
	if err != nil {
		return none, moves.Invalid(err)
	}
	// Brokers that must get no new replicas are treated as cordoned, even if Kafka does not report a cordon for them.
	closedBrokers, err := c.policy.BrokersClosedToReplicas()
	if err != nil {
		return none, err
	}
	if err := c.executions.Lock(c.cluster(), c.lockHolder()); err != nil {
		return none, err
	}
	defer c.executions.End(c.lockHolder().Name)
	kafka, err := c.env.Connect(ctx, c.cluster())
	if err != nil {
		return none, err
	}
	defer kafka.Close()
	result, err := c.dryRun(ctx, kafka, ccexecutor.RebalanceSpec{Request: request, Cordons: moves.BrokerIDSet(closedBrokers)})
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
	matchCtx, cancel := context.WithTimeout(ctx, topicMatchTimeout)
	defer cancel()
	p := proposal.Empty(snapshot)
	p.Operation = kafkarebalance.CruiseControlOperation(c.Rebalance, request)
	p.Operation.ExcludedTopics = kafkarebalance.ExcludedByCruiseControl(matchCtx, c.Rebalance, snapshot)
	p.Throttles.Rates = ccexecutor.RatesBefore(snapshot)
	return kafkarebalance.CruiseControlOffer(c.Rebalance, p, result)
}

// dryRun asks Cruise Control for a proposal, or polls the task of an earlier call. The result is empty if the state of the
// cluster makes a request unnecessary.
func (c cruiseControlEngine) dryRun(ctx context.Context, kafka driver.Kafka, order ccexecutor.RebalanceSpec) (none cruisecontrol.Result, err error) {
	current, err := c.client.Executor(ctx)
	if err != nil {
		return none, err
	}
	if current.Busy { // a busy Cruise Control would return a proposal that its running task soon outdates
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
	result, err := c.client.Submit(ctx, request, c.inMemory.dryRunTask)
	c.inMemory.dryRunTask = ""
	switch {
	case errors.Is(err, cruisecontrol.ErrPending):
		c.inMemory.dryRunTask = result.Task
	case cluster.IsPermanentError(request, err):
		return none, moves.Invalid(err)
	}
	return result, err
}

func (c cruiseControlEngine) move(ctx context.Context, settings executor.Settings) moves.Result {
	// moves.Engine only wraps the function that Move calls once to advance the execution.
	return c.inMemory.runner.Move(ctx, moves.Engine{RunIteration: c.advanceTask, IsCruiseControl: true}, settings)
}

// advanceTask starts, polls or stops the task in which Cruise Control executes the proposal.
func (c cruiseControlEngine) advanceTask(ctx context.Context, settings executor.Settings) (none executor.Progress, err error) {
	// The error is ignored: the spec can only be invalid after an edit, and an edit stops the rebalance, which needs no valid
	// request.
	request, _ := kafkarebalance.Request(c.Rebalance)
	e, err := c.executions.Open(ctx, c.job())
	if err != nil {
		return none, err
	}
	if settings, err = c.policy.WithCordonsAndDemotions(settings); err != nil {
		return none, err
	}
	if e.CruiseControl == nil {
		// MayHaveStartedTask means that Cruise Control may already have moved replicas, as before a restart of the operator. It
		// is set in two cases:
		//   - The KafkaRebalance already had the finalizer, which is added before the first move.
		//   - The rebalance is being stopped. Sluice then assumes that there is a task to stop.
		e.CruiseControl = &ccexecutor.Execution{
			CruiseControl: c.client, Kafka: e.Client, Clock: c.env.Clock,
			ID: fmt.Sprint(c.Rebalance.UID, c.Rebalance.Status.SessionID), OriginalRates: e.Plan.Throttles.Rates,
			MayHaveStartedTask: c.hadFinalizer || settings.Stop,
		}
	}
	// Turn runs one iteration: it polls the task, and starts or stops the task if needed.
	return e.CruiseControl.Turn(ctx, ccexecutor.RebalanceSpec{Request: request, Cordons: settings.Cordons, Stop: settings.Stop})
}
