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

// This file ends a rebalance. After a plan (a proposal.Proposal) has been executed, it asks Kafka whether the goal is met, that
// is, whether the cluster is in the state that the user asked for, such as "broker 3 is empty".

// finishOrReplan checks the goal after plan p has been executed. It has three possible results:
//
//   - Normally it prints the outcome, and returns no plan. The error is nil only if the goal is met.
//   - If replicas remain on the brokers or disks that are being emptied, and a further plan can move them, it returns that plan.
//   - If the cluster has changed so much that p had to be stopped early, it returns errPlanOutOfDate.
func (c *Command) finishOrReplan(ctx context.Context, p *proposal.Proposal) (*proposal.Proposal, error) {
	result := c.verifyGoal(ctx, p)
	if result.State == moves.Replanning && result.Progress.OutOfDate {
		if result.Progress.State != executor.Done {
			return nil, errPlanOutOfDate
		}
		// The plan became outdated, but it still ran to its end, so the goal may be met without a new plan. For an outdated plan,
		// the tracker asks for replanning without checking the goal, so call verifyGoal again to get a verdict.
		result.Verdict = c.verifyGoal(ctx, p).Verdict
	}
	verdict := result.Verdict
	switch {
	case verdict.Answer == goal.Met || ctx.Err() != nil || c.limits.conflict != nil:
	case result.State == moves.Incomplete && result.Progress.OutOfDate:
		verdict.Why += "; the cluster changes too fast for a plan: run the same command again when fewer topics are created and deleted"
	case result.State == moves.Incomplete && verdict.Answer == goal.NotMet && c.mayPlanAgain(p):
		verdict.Why += "; new replicas keep being created in the log directories to empty: cordon those directories (cordoned.log.dirs, from Kafka 4.3 on), then run the same command again"
	case result.State == moves.Replanning && c.mayPlanAgain(p):
		s, err := c.observeUnlessOthersMoveReplicas(ctx)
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
		if verdict = c.verifyGoal(ctx, p).Verdict; verdict.Answer != goal.Met && checkPlanIsComplete(p) != nil {
			return nil, errors.Join(p.Write(c.Console.Err, expectedCopyRate(c.Options)), c.reportOutcome(verdict, p))
		}
	}
	return nil, c.reportOutcome(verdict, p)
}

// mayPlanAgain reports whether the command may follow p with a further plan for the remaining replicas. It never does after a plan
// from --execute, because nobody would have reviewed the further plan.
func (c *Command) mayPlanAgain(p *proposal.Proposal) bool {
	return c.userPlan == nil && isDrain(p.Operation) && len(p.Steps) > 0
}

// isDrain reports whether an operation must move all replicas off certain brokers or disks. MoveTopics counts too, because
// it moves all replicas of the selected topics off the brokers that --to-brokers does not name.
func isDrain(op placement.Operation) bool {
	return op.Mode == placement.RemoveBrokers || op.Mode == placement.RemoveDisks || op.Mode == placement.MoveTopics
}

// verifyGoal checks the goal of a plan repeatedly, until the result is final or the user stops the command. It then tells
// c.tracker, which follows the rebalance across its plans, that this plan has ended.
func (c *Command) verifyGoal(ctx context.Context, p *proposal.Proposal) moves.Result {
	defer c.tracker.EndPlan()
	// Always check the goal of p, and ignore the goal that c.tracker passes to the callback. If p replaces an outdated plan, the
	// tracker's goal may still include the unfinished moves of the old plan, but the user has confirmed only p.
	planGoal := c.goalToVerify(p)
	check := func(ctx context.Context, _ goal.Goal) goal.Verdict { return goal.Check(ctx, c.Kafka, planGoal) }
	for {
		// The first Ctrl-C cancels ctx, which ends only the pause. A running check ends at the second Ctrl-C, which cancels
		// c.ExitNowCtx.
		result := c.tracker.Verify(c.ExitNowCtx, check, planGoal)
		// If the planner could change none of the partitions, waiting for newer metadata will not meet the goal.
		cannotBeMet := result.Verdict.Answer == goal.NotMet && len(p.Steps) == 0 && len(p.LeftOut) > 0
		if result.State != moves.Verifying || cannotBeMet || !c.pause(ctx, result.NextCallDelay) {
			return result
		}
	}
}

// reportOutcome prints the outcome of the goal check. It returns nil if the goal is met, and ErrIncomplete otherwise. No other
// function declares a rebalance successful.
func (c *Command) reportOutcome(verdict goal.Verdict, p *proposal.Proposal) error {
	c.warn(verdict.Warnings)
	if len(p.Steps) > 0 { // if nothing moved, this warning has just been printed with the plan
		c.warnAboutMetadataLogs(c.ExitNowCtx, p.Operation)
	}
	if c.demotionConfigErr != nil {
		verdict.Answer, verdict.Why = goal.NotMet, strings.TrimPrefix(verdict.Why+"; later plans will not know which brokers are demoted, because recording that in Kafka failed: "+c.demotionConfigErr.Error(), "; ")
	}
	switch verdict.Answer {
	case goal.NotMet:
		return c.sayIncomplete(c.ExitNowCtx, p, verdict.Why)
	case goal.Unknown:
		c.sayResult("Not known to be complete: %s.", verdict.Why)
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
	case placement.ChangeReplicationFactor:
		c.sayResult("Every partition of the chosen topics has the requested replication factor.")
	case placement.AddBrokers:
		c.sayResult("The added brokers hold their share of the replicas.")
	default:
		if checkPlanIsComplete(p) != nil {
			c.warn([]string{"the cluster is not as even as you asked for; the plan above says why"})
		}
		// The rebalance is complete, because Kafka reports the target assignment of every step.
		if len(c.goalToVerify(p).Steps) > 0 {
			c.sayResult("Kafka confirms that every step of the plan is complete.")
		}
	}
}

// warnAboutObstacles warns, before anything moves, about problems that no plan can solve and that will keep a drain or a broker
// demotion from reaching its goal. It returns ErrIncomplete if there are any.
func (c *Command) warnAboutObstacles(ctx context.Context, p *proposal.Proposal) error {
	if !isDrain(p.Operation) && p.Operation.Mode != placement.DemoteBrokers {
		return nil
	}
	// Use the rules of the final goal check: a removed broker can count as empty even if one of its log directories is offline.
	// Such a directory is no obstacle, because users also drain a broker to replace the replicas on a failed disk.
	obstacles := goal.Check(ctx, c.Kafka, goalAllowingOfflineDirs(p)).Obstacles
	if c.warn(obstacles); len(obstacles) > 0 {
		return ErrIncomplete
	}
	return nil
}
