package rebalance

import (
	"context"
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// When the user removes a broker, a reassignment in flight may still be adding a replica to that broker. Waiting for it would be
// pointless, so the command replaces it: it cancels the reassignment, and then moves the partition according to its own plan.

// reassignmentsToReplace returns the reassignments in flight that the command will cancel. A plan from --execute (userPlan)
// cancels only the reassignments that its file lists, because the user has not reviewed any others.
func reassignmentsToReplace(s *proposal.Snapshot, opts Options, userPlan *proposal.UserPlan, minISR map[string]int) []proposal.Step {
	if userPlan == nil {
		return s.Replaceable(opts.Operation, minISR)
	}
	return slices.DeleteFunc(s.Replaceable(userPlan.Operation(), minISR), func(s proposal.Step) bool { return !userPlan.ShowsCancellationOf(s) })
}

// targetsRemovedBroker reports whether a reassignment adds a replica to a broker that the command removes. adding lists the
// brokers to which the reassignment adds replicas. Unlike other reassignments in flight, such a reassignment does not keep the
// command from running, even if it cannot be canceled.
func (c *Command) targetsRemovedBroker(topic string, adding []int32) bool {
	return !c.Options.Stop && proposal.AddsToRemovedBroker(c.operation(), topic, adding)
}

// countCopiesToRemovedBrokers counts the reassignments in a snapshot that are copying data to a broker that the command removes.
func (c *Command) countCopiesToRemovedBrokers(s *proposal.Snapshot) (n int) {
	for i := range s.Partitions {
		if p := &s.Partitions[i]; isCopying(p) && c.targetsRemovedBroker(p.Topic, p.Adding) {
			n++
		}
	}
	return n
}

// cancelReplacedReassignments cancels the reassignments in p.ReassignmentsToCancel, and removes their throttles. before is the
// snapshot that plan p was made from. It returns errPlanOutOfDate if the replica assignment afterward differs from what p expects.
//
// The work is done by an executor, the component that normally runs a plan. It adopts the reassignments as if it had started
// them, and is told to stop at once. This reuses the executor's safety checks, so no replica that is still needed is deleted.
func (c *Command) cancelReplacedReassignments(ctx context.Context, before *proposal.Snapshot, p *proposal.Proposal) error {
	// The executor works in iterations, and its method Turn runs one iteration. Each pass of the loop below runs one iteration
	// through run.Move, which also reports the resulting state. With Stop set, an iteration cancels reassignments instead of
	// starting them.
	engine := moves.Engine{RunIteration: executor.New(c.Kafka, executor.Adopt(c.latestSnapshot, p), c.Clock).Turn}
	run := moves.NewRun(moves.CLIRebalance, c.Clock)
	c.say("Canceling %s.", words.Count(len(p.ReassignmentsToCancel), "reassignment"))
	for {
		// Brokers that are down and being removed will not return (LostBrokers), so a cancellation does not wait for their replicas to
		// be in sync. Canceling is cleanup, so it continues after the first Ctrl-C. Only the second Ctrl-C, which cancels the
		// context c.ExitNowCtx, ends it.
		result := run.Move(c.ExitNowCtx, engine, executor.Settings{Stop: true, LostBrokers: before.Down(p.Operation.Brokers)})
		if result.Progress.State == executor.Failed {
			return fmt.Errorf("%s; fix that, then run the same command again", result.Progress.Note)
		}
		if result.State == moves.Stopped || result.State == moves.Abandoned {
			c.warn(result.Progress.Warnings)
			break
		}
		if !c.pause(c.ExitNowCtx, max(result.NextCallDelay, minRetryDelay)) {
			c.sayResult("Stopped at once: reassignments may still be in flight, and throttles might still be set. Run the same command again.")
			return errStopped
		}
	}
	after, err := c.awaitCancellations(ctx, p.ReassignmentsToCancel)
	if err != nil {
		return err
	}
	if hasAssignmentChanged(before.AfterCanceling(p.ReassignmentsToCancel), after) {
		c.say("Replicas have moved meanwhile, so the plan no longer applies.")
		return errPlanOutOfDate
	}
	p.Throttles = after.Throttles
	return nil
}

// cancellationTimeout is how long Kafka may keep reporting a canceled reassignment before the command gives up. It reuses the
// time for which the command watches for other tools that move replicas: maxGapBetweenMoves, the longest pause between two
// reassignments of a running rebalance.
const cancellationTimeout = maxGapBetweenMoves

// awaitCancellations waits until Kafka no longer reports any of the canceled reassignments, and returns the snapshot that shows
// this. The wait is needed because the broker that answers may have stale metadata.
func (c *Command) awaitCancellations(ctx context.Context, canceled []proposal.Step) (*proposal.Snapshot, error) {
	for began := c.Clock.Now(); ctx.Err() == nil; c.pause(ctx, goal.RecheckInterval) {
		snapshot, err := c.observe(c.ExitNowCtx)
		if err != nil {
			return nil, err
		}
		i := slices.IndexFunc(canceled, func(s proposal.Step) bool {
			p := snapshot.Partition(s.Topic, s.Partition)
			return p != nil && p.Reassigning()
		})
		if i < 0 {
			return snapshot, nil
		}
		if c.Clock.Since(began) >= cancellationTimeout {
			c.sayResult("Not complete: %s-%d is still being reassigned. If another tool keeps starting that reassignment, stop the tool. Then run the same command again.", canceled[i].Topic, canceled[i].Partition)
			return nil, ErrIncomplete
		}
	}
	c.sayResult("Stopped before any replica was moved. Run the same command again to move the replicas.")
	return nil, errStopped
}
