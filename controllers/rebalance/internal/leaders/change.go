package leaders

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/leadership"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// leaderChange is a plan of leader changes that is being executed: for a demotion, for its reversal, or to balance traffic.
type leaderChange struct {
	// kind says what the change is for. moves.Mover is the enum of all kinds of operation that reassign partitions, and a leader
	// change is either moves.Demotion or moves.AutoLeaderBalancing.
	kind moves.Mover
	plan *proposal.Proposal
	// run executes the plan, and checks the result.
	run *moves.Run
	// messagePrefix begins all messages about the change. successSuffix is appended to the message that reports its success.
	messagePrefix, successSuffix string
	// brokersToDemote are the brokers that the annotation sluice.dev/demote listed when the plan was made.
	brokersToDemote map[int32]bool
	// waitsForReassignments is true if every partition that the plan skips is being reassigned, or will be soon. A leader that
	// has not changed is then a reason to wait, not a failure.
	waitsForReassignments bool
}

// lockHolder returns the identity under which a change of the given kind locks the cluster.
func (l *reconciliation) lockHolder(kind moves.Mover) moves.Holder {
	return moves.Holder{Mover: kind, Name: lockHolderName(l.cluster().Name)}
}

// beginChange makes c the current change. It sends nothing to Kafka: the next reconciliation does, after the status has been
// written to the leaders ConfigMap.
func (l *reconciliation) beginChange(c *leaderChange) {
	c.run = moves.NewRun(c.kind, l.env.Clock)
	c.brokersToDemote = l.brokersToDemote
	l.inMemory.change = c
	l.setStatus(c, leadership.ChangingLeaders, c.messagePrefix)
}

func (l *reconciliation) setStatus(c *leaderChange, state leadership.State, message string) {
	status := leadership.Status{State: state, Message: message}
	if c.kind == moves.AutoLeaderBalancing {
		l.record.Balance = status
	} else {
		l.record.Demotion = status
	}
}

// advanceChange advances the current change by one round of requests to Kafka, and returns when to continue. Leader changes
// copy no data, so nothing is in flight between two rounds, and a change that has to stop is simply dropped.
func (l *reconciliation) advanceChange(ctx context.Context) (time.Duration, error) {
	c := l.inMemory.change
	job := driver.Job{Cluster: l.cluster(), Holder: l.lockHolder(c.kind), Load: func(context.Context) (*proposal.Proposal, error) { return c.plan, nil }}
	interrupter, _ := l.env.LocksOf(job.Cluster).InterruptedBy(job.Cluster.ID, job.Holder.Name)
	if why := l.whyChangeStops(c, interrupter.Name); why != "" {
		l.inMemory.change = nil
		l.setStatus(c, leadership.Waiting, why)
		l.event(driver.ReasonRebalanceStopped, c.messagePrefix+": stopped: "+why)
		return driver.ShortPause, nil
	}
	result := c.run.Move(ctx, l.executions.BuiltinEngine(job, l.policy), executor.Settings{})
	if result.State == moves.MovesEnded {
		result = c.run.Verify(ctx, l.env.Checker(l.policy), goal.Of(c.plan))
	}
	switch result.State {
	case moves.Blocked, moves.PlanLost:
		return 0, result.Err
	case moves.Moving, moves.Stopping, moves.Verifying:
		if waits := result.Progress.Waits; len(waits) > 0 {
			l.setStatus(c, leadership.ChangingLeaders, c.messagePrefix+": "+waits[0].Message)
		}
		return result.NextCallDelay, nil
	}
	l.inMemory.change = nil
	return l.reportResult(c, result), nil
}

// reportResult reports the end of a change, and returns when to reconcile the Kafka again.
func (l *reconciliation) reportResult(c *leaderChange, result moves.Result) time.Duration {
	if result.State == moves.Succeeded {
		l.inMemory.reportedEvents.Forget(driver.ReasonLeadersNotChanged)
		l.event(driver.ReasonLeadersChanged,
			words.Join(append([]string{c.messagePrefix + ": done" + c.successSuffix}, result.Verdict.Warnings...), "; "))
		l.recordGoalMet(c.plan.Operation)
		return driver.ShortPause
	}
	leftOut := slices.Concat(c.plan.LeftOut, result.Progress.SkippedSteps)
	if result.State != moves.Failed && c.kind == moves.Demotion && (c.waitsForReassignments || result.Progress.Skipped > 0) {
		l.setStatus(c, leadership.Waiting, c.messagePrefix+": "+describeWait(leftOut, result.Verdict))
		return minPollInterval // the next plan retries the partitions
	}
	message := c.messagePrefix + ": " + cmp.Or(result.Progress.Note, result.Verdict.Why) + describeLeftOut(leftOut)
	l.setStatus(c, leadership.Incomplete, message)
	l.eventOnce(driver.ReasonLeadersNotChanged, message)
	if result.State == moves.Failed {
		return c.run.Postpone()
	}
	return minPollInterval
}
