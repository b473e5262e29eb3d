package rebalance

import (
	"context"
	"errors"
	"strings"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// conclude is called when a proposal has no steps left to execute. It checks with Kafka whether the goal is met, such as "broker
// 3 is empty", and has three possible results:
//
//   - If the cluster has changed so much that the plan had to be stopped early, it returns errOutOfDate.
//   - If replicas remain on the brokers or disks that are being emptied, and a further plan can move them, it returns that plan.
//   - Otherwise it prints the outcome, and returns no plan. The error is nil only if the goal is met.
func (c *Command) conclude(ctx context.Context, p *proposal.Proposal) (*proposal.Proposal, error) {
	result := c.verify(ctx, p)
	if result.State == moves.Replanning && result.Progress.OutOfDate {
		if result.Progress.State != executor.Done {
			return nil, errOutOfDate
		}
		// The plan became outdated, but it still ran to its end. The goal may therefore be met without a new plan, so check it
		// now.
		result.Verdict = c.verify(ctx, p).Verdict
	}
	v := result.Verdict
	switch {
	case v.Answer == goal.Met || ctx.Err() != nil:
	case result.State == moves.Incomplete && result.Progress.OutOfDate:
		v.Why += "; the cluster changes too fast for a plan: run the same command again when fewer topics are created and deleted"
	case result.State == moves.Incomplete && v.Answer == goal.NotMet && c.plansAgain(p):
		v.Why += "; new replicas keep being created there: cordon it (cordoned.log.dirs, from Kafka 4.3 on), then run the same command again"
	case result.State == moves.Replanning && c.plansAgain(p):
		s, err := c.observeAlone(ctx)
		if err != nil {
			return nil, err
		}
		if p, err = proposal.Make(s, p.Operation); err != nil {
			return nil, err
		}
		if len(p.Steps) > 0 {
			c.warn(p.Warnings())
			return p, nil
		}
		// The new plan finds nothing to move, so check the goal again: the first check may have asked a broker with stale
		// metadata.
		if v = c.verify(ctx, p).Verdict; v.Answer != goal.Met && complete(p) != nil {
			return nil, errors.Join(p.Write(c.Console.Err, rate(c.Options)), c.report(v, p))
		}
	}
	return nil, c.report(v, p)
}

// plansAgain reports whether the command may follow p with a further plan for the remaining replicas. It never does after a plan
// from --execute, because nobody would have reviewed the further plan.
func (c *Command) plansAgain(p *proposal.Proposal) bool {
	return c.given == nil && empties(p.Operation) && len(p.Steps) > 0
}

// empties reports whether an operation must leave no replicas in certain places: on the removed brokers, on the removed disks or,
// for the topics that it moves, on any broker other than the chosen ones.
func empties(op placement.Operation) bool {
	return op.Mode == placement.RemoveBrokers || op.Mode == placement.RemoveDisks || op.Mode == placement.MoveTopics
}

// verify checks the goal of a plan repeatedly, until the result is final or the user stops the command. It then tells c.run that
// the plan has ended.
func (c *Command) verify(ctx context.Context, p *proposal.Proposal) moves.Result {
	defer c.run.EndPlan()
	// After an outdated plan, c.run would still demand the unfinished steps of that plan. But the user has confirmed the new
	// plan, so check ignores the goal that c.run passes to it, and uses the goal of p.
	g := c.goalOf(p)
	check := func(ctx context.Context, _ goal.Goal) goal.Verdict { return goal.Check(ctx, c.Kafka, g) }
	for {
		result := c.run.Verify(c.Abandon, check, g)
		if result.State != moves.Verifying || !c.pause(ctx, result.Again) {
			return result
		}
	}
}

// report prints the outcome of the goal check. It returns nil if the goal is met, and ErrIncomplete otherwise. No other function
// declares a rebalance successful.
func (c *Command) report(v goal.Verdict, p *proposal.Proposal) error {
	c.warn(v.Warnings)
	if len(p.Steps) > 0 { // without steps, the same warning was printed just before, with the plan
		c.warnOfMetadataLogs(c.Abandon, p.Operation)
	}
	if c.unmarked != nil {
		v.Answer, v.Why = goal.NotMet, strings.TrimPrefix(v.Why+"; later plans will not know of this change of leadership: "+c.unmarked.Error(), "; ")
	}
	switch v.Answer {
	case goal.NotMet:
		return c.sayIncomplete(c.Abandon, p, v.Why)
	case goal.Unknown:
		c.sayResult("Not known to be complete: %s.", v.Why)
		return ErrIncomplete
	}
	c.saySuccess(p)
	return nil
}

func (c *Command) saySuccess(p *proposal.Proposal) {
	switch p.Operation.Mode {
	case placement.DemoteBrokers:
		c.sayResult("The demoted brokers lead no partition, and are the preferred leaders of none.")
	case placement.PromoteBrokers:
		c.sayResult("The brokers are no longer demoted, and lead their share of the partitions.")
	case placement.RemoveBrokers:
		c.sayResult("No replica is left on the removed brokers.")
	case placement.RemoveDisks:
		c.sayResult("No replica is left in the emptied log directories.")
	case placement.MoveTopics:
		c.sayResult("All replicas of the chosen topics are on the chosen brokers.")
	case placement.ChangeReplicas:
		c.sayResult("Every partition of the chosen topics has the requested replication factor.")
	case placement.AddBrokers:
		c.sayResult("The added brokers hold their share of the replicas.")
	default:
		if complete(p) != nil {
			c.warn([]string{"the cluster is not as even as you asked for; the plan above says why"})
		}
		if len(c.goalOf(p).Steps) > 0 {
			c.sayResult("Kafka shows every step of the plan.")
		}
	}
}

// nameObstacles warns, before anything moves, of problems that will keep a removal or a demotion from reaching its goal no matter
// which replicas are moved. It returns ErrIncomplete if there are any.
func (c *Command) nameObstacles(ctx context.Context, p *proposal.Proposal) error {
	if !empties(p.Operation) && p.Operation.Mode != placement.DemoteBrokers {
		return nil
	}
	obstacles := goal.Check(ctx, c.Kafka, commandGoal(p)).Obstacles
	if c.warn(obstacles); len(obstacles) > 0 {
		return ErrIncomplete
	}
	return nil
}
