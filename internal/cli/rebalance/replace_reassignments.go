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

// replaced returns the reassignments in flight that the command will cancel and replace with its own steps. These are
// reassignments that add a replica to a broker that is being removed. A plan from --execute (given) replaces only the
// reassignments that its file lists, because the user has reviewed only those.
func replaced(s *proposal.Snapshot, opts Options, given *proposal.Given, minInSync map[string]int) []proposal.Step {
	if given == nil {
		return s.Replaceable(opts.Operation, minInSync)
	}
	return slices.DeleteFunc(s.Replaceable(given.Operation(), minInSync), func(s proposal.Step) bool { return !given.Lists(s) })
}

// takesOver reports whether a reassignment, which adds replicas of topic to the brokers in adding, targets a broker that the
// command removes. Unlike other reassignments in flight, such a reassignment does not keep the command from running, even if it
// cannot be canceled.
func (c *Command) takesOver(topic string, adding []int32) bool {
	return !c.Options.Stop && proposal.AddsToRemovedBroker(c.operation(), topic, adding)
}

// countTakenOver counts the reassignments in a snapshot that are copying data, and for which takesOver is true.
func (c *Command) countTakenOver(s *proposal.Snapshot) (n int) {
	for i := range s.Partitions {
		if p := &s.Partitions[i]; copies(p) && c.takesOver(p.Topic, p.Adding) {
			n++
		}
	}
	return n
}

// cancelReplaced cancels the reassignments that a proposal replaces, and removes their throttles. To do so, it hands them to an
// executor as if they were its own steps, and tells the executor to stop. That reuses the executor's safety checks, so no replica
// that is still needed is deleted. It returns errOutOfDate if the replicas afterward differ from what the proposal expects.
func (c *Command) cancelReplaced(ctx context.Context, planned *proposal.Snapshot, p *proposal.Proposal) error {
	engine := moves.Engine{Turn: executor.New(c.Kafka, executor.Adopt(c.latest, p), c.Clock).Turn}
	run := moves.NewRun(moves.Command, c.Clock)
	c.say("Canceling %s.", words.Count(len(p.Replaces), "reassignment"))
	for {
		result := run.Move(c.Abandon, engine, executor.Settings{Stop: true, Lost: planned.Down(p.Operation.Brokers)})
		if result.Progress.State == executor.Failed {
			return fmt.Errorf("%s; fix that, then run the same command again", result.Progress.Note)
		}
		if result.State == moves.Stopped || result.State == moves.Abandoned {
			c.warn(result.Progress.Warnings)
			break
		}
		// Canceling is cleanup, so it continues after the first Ctrl-C. Only the second Ctrl-C, which cancels c.Abandon, ends it.
		if !c.pause(c.Abandon, max(result.Again, firstRetry)) {
			c.sayResult("Stopped at once: reassignments may still be in flight, and throttles may be set. Run the same command again.")
			return errStopped
		}
	}
	now, err := c.awaitCancellations(ctx, p.Replaces)
	if err != nil {
		return err
	}
	if moved(planned.AfterCanceling(p.Replaces), now) {
		c.say("Replicas have moved meanwhile, so the plan no longer applies.")
		return errOutOfDate
	}
	p.Throttles = now.Throttles
	return nil
}

// awaitCancellations waits until Kafka no longer reports any of the canceled reassignments, and returns the snapshot that shows
// this. The wait is needed because the broker that answers may have stale metadata.
func (c *Command) awaitCancellations(ctx context.Context, canceled []proposal.Step) (*proposal.Snapshot, error) {
	for began := c.Clock.Now(); ctx.Err() == nil; c.pause(ctx, goal.RecheckInterval) {
		now, err := c.observe(c.Abandon)
		if err != nil {
			return nil, err
		}
		i := slices.IndexFunc(canceled, func(s proposal.Step) bool {
			p := now.Partition(s.Topic, s.Partition)
			return p != nil && p.Reassigning()
		})
		if i < 0 {
			return now, nil
		}
		if c.Clock.Since(began) >= betweenMoves {
			c.sayResult("Not complete: %s-%d is still being reassigned. If another tool keeps starting that reassignment, stop the tool. Then run the same command again.", canceled[i].Topic, canceled[i].Partition)
			return nil, ErrIncomplete
		}
	}
	c.sayResult("Stopped before any replica was moved. Run the same command again for the rest.")
	return nil, errStopped
}
