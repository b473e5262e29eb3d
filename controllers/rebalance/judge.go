package rebalance

import (
	"context"
	"errors"
	"fmt"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

const (
	// settleRetry is the pause before a verdict is asked for again. Each time the engine makes a turn, too,
	// and Cruise Control accepts few requests.
	settleRetry = 5 * time.Second
	// fruitlessRetry is the pause before a new proposal after one that could not be executed at all.
	fruitlessRetry = time.Minute
)

// errSettling means that the goal is not met, but may be in some seconds.
var errSettling = errors.New("waiting for Kafka to show the result")

// judge ends a run that has done what it could, with what Kafka shows of its goal.
func (r *reconciliation) judge(ctx context.Context, p executor.Progress, cordons map[int32]bool) (time.Duration, error) {
	run, err := r.runner.run(ctx, r.target(), holder(r.Rebalance), r.load(ctx))
	if err != nil {
		return r.failed(ctx, err)
	}
	runs := r.attempts.runs + 1
	g, verdict := r.engine(r.session()).judge(ctx, run, cordons)
	if !kafkarebalance.PlansAgain(p, runs) && !r.attempts.watch.Final(verdict, r.opts.Clock.Now()) {
		p.Note = fmt.Sprintf("%v (%s)", errSettling, verdict.Why)
		return settleRetry, r.reportProgress(ctx, p)
	}
	report, data := kafkarebalance.Outcome(r.Rebalance, p, verdict, runs)
	if err := r.end(ctx, report, data, p.Warnings); err != nil || report.State != apiv1.RebalancePendingProposal {
		return 0, err
	}
	r.attempts.runs, r.attempts.unmet = runs, g.Steps
	if p.OutOfDate && p.Finished == 0 {
		return fruitlessRetry, nil
	}
	return immediately, nil
}

func (b builtin) judge(ctx context.Context, run *run, cordons map[int32]bool) (goal.Goal, goal.Verdict) {
	g := goal.Of(run.proposal)
	g.Cordons = cordons
	return g, b.runner.check(ctx, run.target, g)
}

// judge takes the goal from the specification, because the stored proposal may be missing. For mode full it is
// what Cruise Control has planned for its task.
func (c cruiseControl) judge(ctx context.Context, run *run, cordons map[int32]bool) (goal.Goal, goal.Verdict) {
	request, _ := kafkarebalance.Request(c.Rebalance) // it was valid for the proposal, and has not changed
	g := goal.Goal{Operation: kafkarebalance.CruiseControlOperation(c.Rebalance, request), Cordons: cordons}
	g.Operation.ExcludedTopics = run.proposal.Operation.ExcludedTopics
	var known bool
	if g.Steps, known = run.execution.Steps(); !known && g.Operation.Mode == placement.Full {
		return g, goal.Verdict{Answer: goal.Unknown, Why: "Cruise Control has completed its task, but does not list the moves: it has forgotten them, or they are too many"}
	}
	verdict := c.runner.check(ctx, run.target, g)
	if request.RebalanceDisk && len(g.Steps) > 0 {
		verdict.Warnings = append(verdict.Warnings, "Cruise Control does not say to which log directories it moves replicas, so these were not checked")
	}
	return g, verdict
}
