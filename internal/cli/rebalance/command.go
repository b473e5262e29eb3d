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

// Command is one invocation of `sluice rebalance`.
type Command struct {
	Kafka   Kafka
	Options Options
	Console Console
	// Abandon is canceled at the second Ctrl-C. The command then exits at once, and may leave reassignments in flight. In
	// contrast, canceling the context that is passed to Run stops the rebalance cleanly.
	Abandon context.Context
	// Clock defaults to the system clock.
	Clock clock.Clock

	// run tracks the rebalance across all of its plans, and limits how often the command makes a new plan.
	run *moves.Run
	// given is the plan that the user has passed with --execute. It is nil if the command makes its own plan.
	given *proposal.Given
	// latest is the most recent snapshot of the cluster. It is nil while the command only continues a saved plan, which needs no
	// snapshot.
	latest   *proposal.Snapshot
	rollback rollbackFile
	// measured holds the partition throughput for --traffic. It is nil until the traffic has been measured.
	measured *traffic.Measurement
	// unmarked is the error, if any, from recording a demotion or a promotion of brokers in Kafka's cluster-wide config.
	unmarked error
}

// Run makes a plan, asks for confirmation and moves the replicas. If an earlier invocation was interrupted, Run continues its
// saved plan instead. A rebalance succeeds only if Kafka confirms afterward that the goal is met, for example that the removed
// brokers are empty. If the goal is not met, Run returns ErrIncomplete.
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

// open reads the file of --execute, and finds the plan file, in which a rebalance is saved while it runs. If the plan file
// contains the plan of an interrupted rebalance, open returns that plan as saved.
func (c *Command) open(ctx context.Context) (file planFile, saved *proposal.Proposal, err error) {
	if sameFile(c.Options.Execute, c.Options.Snapshot) {
		return file, nil, fmt.Errorf("--snapshot=%s would overwrite the file of --execute; name another file", c.Options.Snapshot)
	}
	// With --stop, the file of --execute is not read, so that a rebalance can be ended even if that file is lost or damaged.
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
		// The plan file belongs to another rebalance. This command only changes leaders, which leaves no reassignments to resume
		// or to clean up, so it runs without a plan file.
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
		_ = errors.Join(c.nameObstacles(ctx, p), c.nameOfflineSteps(s, p)) // only warn, and move the rest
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

// carryOut executes a proposal, and then checks with Kafka whether the goal is met. Kafka may meanwhile have created new replicas
// on the brokers or log directories that are being emptied. carryOut then moves those replicas with a further plan, unless the
// plan came from --execute. fresh is false if p is the saved plan of an interrupted rebalance.
func (c *Command) carryOut(ctx context.Context, file planFile, p *proposal.Proposal, fresh bool) error {
	c.unmarked = c.mark(ctx, p.Operation) // change the leaders even if the demotion cannot be recorded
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
		_ = c.Console.Stream.plan(next, false) // a closed output pipe must not stop the rebalance
		p, fresh = next, true
	}
}

// executeSaved saves a plan in the plan file, and executes it. Afterward it deletes the file, unless the rebalance is unfinished
// and can be continued by running the same command again.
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

// complete returns ErrIncomplete if the planner could not plan everything that was asked for: the plan leaves partitions out, or
// leaves a disk above the limit.
func complete(p *proposal.Proposal) error {
	if len(p.LeftOut)+len(p.Unmet) > 0 {
		return ErrIncomplete
	}
	return nil
}

// ErrIncomplete means that the rebalance did not reach its goal. What is left, and why, was already printed.
var ErrIncomplete = errors.New("the rebalance is not complete")

var (
	// errStopped means that the user has stopped the command, as with Ctrl-C.
	errStopped = fmt.Errorf("%w: it was stopped", ErrIncomplete)
	// errOutOfDate means that the cluster has changed since the plan was made. Run then makes a new plan.
	errOutOfDate = errors.New("the plan is out of date")
)

// Kafka is the part of the Kafka client that a rebalance needs.
type Kafka interface {
	proposal.Kafka
	executor.Kafka
	goal.Kafka
	traffic.Kafka
	// MarkDemoted sets or removes the cluster-wide configs which record that these brokers are demoted, and so get no leaders.
	MarkDemoted(ctx context.Context, brokers []int32, demoted bool) error
	// MinInSyncReplicas returns the effective min.insync.replicas of each topic.
	MinInSyncReplicas(ctx context.Context, topics []string) (map[string]int, error)
}

func (c *Command) say(format string, args ...any) {
	c.Console.say(format, args...)
}

// sayResult prints the final message of the command, and also records it for the result line of -o jsonl.
func (c *Command) sayResult(format string, args ...any) {
	c.Console.Stream.noteMessage(fmt.Sprintf(format, args...))
	c.say(format, args...)
}
