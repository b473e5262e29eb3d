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

// replaced returns the reassignments in flight that the command replaces. A given plan only replaces those that it
// lists.
func replaced(s *proposal.Snapshot, opts Options, given *proposal.Given, minInSync map[string]int) []proposal.Step {
	if given == nil {
		return s.Replaceable(opts.Operation, minInSync)
	}
	return slices.DeleteFunc(s.Replaceable(given.Operation(), minInSync), func(s proposal.Step) bool { return !given.Lists(s) })
}

// takesOver reports whether a reassignment adds a replica to a broker that the command removes. It then does not
// keep the command from running, even if it cannot be canceled.
func (c *Command) takesOver(topic string, adding []int32) bool {
	return !c.Options.Stop && proposal.AddsToRemovedBroker(c.operation(), topic, adding)
}

func (c *Command) countTakenOver(s *proposal.Snapshot) (n int) {
	for i := range s.Partitions {
		if p := &s.Partitions[i]; copies(p) && c.takesOver(p.Topic, p.Adding) {
			n++
		}
	}
	return n
}

// cancelReplaced cancels the reassignments that a proposal replaces, and removes their throttles. The executor does
// that as it stops a run of its own, so it deletes no replica that is needed. It returns errOutOfDate if the
// cluster then is not as the proposal expects.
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
		// Like any stop, it goes on after the first Ctrl-C.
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

// awaitCancellations observes the cluster until it shows none of the reassignments, because the metadata of a broker
// may be behind.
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
