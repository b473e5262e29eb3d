package rebalance

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Command is one call of `sluice rebalance`.
type Command struct {
	Kafka   Kafka
	Options Options
	Console Console
	// Abandon ends the command at once, with copies still in flight, while the end of Run's context
	// stops the rebalance cleanly.
	Abandon context.Context
	// Clock is the system's if nil.
	Clock clock.Clock

	// run limits how often the command plans again.
	run *moves.Run
	// given is the plan of Options.Execute; nil if the command plans by itself.
	given *proposal.Given
	// latest is the last observation; nil for a plan that is only continued.
	latest   *proposal.Snapshot
	rollback rollbackFile
	// measured is nil until traffic has been measured.
	measured *traffic.Measurement
	// unmarked is why Kafka does not show the mark of a demotion, or its removal.
	unmarked error
}

// Run plans, asks for confirmation and moves replicas. It only succeeds if Kafka shows the goal; ErrIncomplete
// means that it does not.
func (c *Command) Run(ctx context.Context) error {
	if c.Clock == nil {
		c.Clock = clock.RealClock{}
	}
	c.run = moves.NewRun(moves.Command, c.Clock)
	file, saved, err := c.open(ctx)
	if err != nil {
		return err
	}
	switch {
	case c.Options.DryRun && saved != nil:
		defer c.say("Without --dry-run this command continues the interrupted rebalance instead of this plan: %s. Its plan is in %s; --stop ends it.",
			proposal.Title(saved.Operation), file.path)
	case c.Options.DryRun:
	case saved != nil:
		if err := c.resume(ctx, file, saved); !errors.Is(err, errOutOfDate) {
			return err
		}
	case c.Options.Stop:
		return c.removeLeftovers(ctx, file)
	}
	for {
		if err := c.begin(ctx, file); !errors.Is(err, errOutOfDate) {
			return err
		}
	}
}

// open reads the files of the command, and returns the plan of an interrupted rebalance if there is one.
func (c *Command) open(ctx context.Context) (file planFile, saved *proposal.Proposal, err error) {
	if sameFile(c.Options.Execute, c.Options.Snapshot) {
		return file, nil, fmt.Errorf("--snapshot=%s would overwrite the file of --execute; name another file", c.Options.Snapshot)
	}
	// A rebalance can be ended whatever has become of the file that it came from.
	if !c.Options.Stop {
		if c.given, err = readGiven(c.Options, c.Console); err != nil {
			return file, nil, err
		}
	}
	registration, err := c.Kafka.DescribeCluster(ctx)
	if err != nil {
		return file, nil, err
	}
	file = newPlanFile(c.Options.PlanFile, registration.ClusterID)
	c.rollback = rollbackFile{folder: filepath.Dir(file.path), clusterID: registration.ClusterID}
	saved, err = file.read(registration.ClusterID)
	if saved != nil && c.onlyChangesLeaders() && !c.continues(saved) {
		// The file belongs to another run. A change of leaders leaves nothing in flight, so it can do without one.
		return planFile{}, nil, nil
	}
	return file, saved, err
}

// begin makes a plan and, after confirmation, executes it.
func (c *Command) begin(ctx context.Context, file planFile) error {
	s, err := c.observeForPlan(ctx)
	if err != nil {
		return err
	}
	p, err := c.propose(ctx, s)
	if err != nil {
		return err
	}
	if err := show(p, c.Options, c.Console); err != nil {
		return err
	}
	c.nameLeftovers(s)
	c.warnOfMetadataLogs(ctx, p.Operation)
	if c.Options.DryRun {
		c.Console.Stream.noteSuccess(outcomePlanned)
		return errors.Join(c.nameObstacles(ctx, p), c.nameOfflineSteps(s, p), complete(p))
	}
	if len(p.Steps)+len(p.Replaces) > 0 || changesMarks(s, p.Operation) {
		_ = errors.Join(c.nameObstacles(ctx, p), c.nameOfflineSteps(s, p)) // what can be moved is moved all the same
		if err := c.confirm(ctx, s, p); err != nil {
			return err
		}
	}
	if len(p.Replaces) > 0 {
		if err := c.cancelReplaced(ctx, s, p); err != nil {
			return err
		}
	}
	return c.carryOut(ctx, file, p, true)
}

// carryOut executes a proposal, and asks Kafka for the goal. Brokers or log directories that are being emptied
// may have got new replicas meanwhile: these are moved, too, unless the plan was given. A fresh proposal has not
// been begun before.
func (c *Command) carryOut(ctx context.Context, file planFile, p *proposal.Proposal, fresh bool) error {
	c.unmarked = c.mark(ctx, p.Operation) // leaders are handed over even where Kafka refuses the mark
	for {
		if len(p.Steps) > 0 || !fresh {
			switch err := c.executeSaved(ctx, file, p, fresh); {
			case errors.Is(err, errOnlyOffline):
				return c.sayIncomplete(c.Abandon, p, fmt.Sprintf("the remaining partitions had no leader for %s", offlineWait))
			case err != nil, c.Options.Stop:
				return err
			}
		}
		next, err := c.conclude(ctx, p)
		if next == nil {
			return err
		}
		c.say("Replicas are still there, or have been created there meanwhile: %s to change.", words.Count(len(next.Steps), "partition"))
		_ = c.Console.Stream.plan(next, false) // a reader that is gone does not stop the rebalance
		p, fresh = next, true
	}
}

// executeSaved keeps the plan in its file for as long as the same command can continue it.
func (c *Command) executeSaved(ctx context.Context, file planFile, p *proposal.Proposal, fresh bool) error {
	if err := c.save(&file, p); err != nil {
		return err
	}
	resumable, err := c.execute(ctx.Done(), file.path, p, fresh)
	if resumable {
		c.Console.Stream.notePlanFile(file.path)
	}
	return errors.Join(err, file.release(!resumable))
}

// complete returns ErrIncomplete if a plan that is only shown says that it cannot do everything.
func complete(p *proposal.Proposal) error {
	if len(p.LeftOut)+len(p.Unmet) > 0 {
		return ErrIncomplete
	}
	return nil
}

// ErrIncomplete means that the rebalance did not reach its goal. What is left, and why, was already printed.
var ErrIncomplete = errors.New("the rebalance is not complete")

var (
	errStopped   = fmt.Errorf("%w: it was stopped", ErrIncomplete)
	errOutOfDate = errors.New("the plan is out of date")
)

// Kafka has the calls that a rebalance makes.
type Kafka interface {
	proposal.Kafka
	executor.Kafka
	goal.Kafka
	traffic.Kafka
	// MarkDemoted sets or removes the marks of brokers.
	MarkDemoted(ctx context.Context, brokers []int32, demoted bool) error
	// MinInSyncReplicas reads the min.insync.replicas in effect of topics.
	MinInSyncReplicas(ctx context.Context, topics []string) (map[string]int, error)
}

func (c *Command) say(format string, args ...any) {
	c.Console.say(format, args...)
}

// sayResult says how the command ends.
func (c *Command) sayResult(format string, args ...any) {
	c.Console.Stream.noteMessage(fmt.Sprintf(format, args...))
	c.say(format, args...)
}
