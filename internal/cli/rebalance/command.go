package rebalance

import (
	"cmp"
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

// Command is one invocation of `sluice rebalance`. It makes a plan (a proposal.Proposal, with one step for each partition to
// change), executes the plan, and then checks the goal: the state that the user asked for, such as "broker 3 is empty".
type Command struct {
	Kafka   Kafka
	Options Options
	Console Console
	// ExitNowCtx is canceled at the second Ctrl-C. The command then exits at once, and may leave reassignments in flight. In
	// contrast, canceling the context that is passed to Run stops the rebalance cleanly.
	ExitNowCtx context.Context
	// Clock defaults to the system clock.
	Clock clock.Clock
	// ReadResources is set if the user has named a Kafka resource.
	ReadResources func(context.Context) (Resources, error)

	limits limits
	// tracker follows the state of the rebalance across all of its plans, and limits how often the command makes a new plan.
	tracker *moves.Run
	// userPlan is the plan that the user has passed with --execute. It is nil if the command makes its own plan.
	userPlan *proposal.UserPlan
	// latestSnapshot is the most recent snapshot of the cluster. It is nil while the command only continues a saved plan, which
	// needs no snapshot.
	latestSnapshot *proposal.Snapshot
	rollback       rollbackFile
	// measuredTraffic holds the partition throughput for --traffic. It is nil until the traffic has been measured.
	measuredTraffic *traffic.Measurement
	// demotionConfigErr is set if a broker demotion or promotion could not be recorded in Kafka's cluster-wide config.
	// The error is reported at the end, and makes the rebalance incomplete.
	demotionConfigErr error
	// brokersWithKeptRates are the brokers whose throttle rates --stop leaves to another tool.
	brokersWithKeptRates []int32
}

// Run makes a plan, asks for confirmation and moves the replicas. If an earlier invocation was interrupted, Run continues its
// saved plan instead. A rebalance succeeds only if Kafka confirms afterward that the goal is met, for example that the removed
// brokers are empty. If the goal is not met, Run returns ErrIncomplete.
func (c *Command) Run(ctx context.Context) (err error) {
	defer func() { err = c.addCommandsForOtherMoves(err) }()
	if c.Clock == nil {
		c.Clock = clock.RealClock{}
	}
	// moves.CLIRebalance tells the tracker that the CLI is moving the replicas, and not one of the operator's controllers.
	c.tracker = moves.NewRun(moves.CLIRebalance, c.Clock)
	file, savedPlan, err := c.loadPlanFiles(ctx)
	if err != nil {
		return err
	}
	switch {
	case c.Options.DryRun && savedPlan != nil:
		defer c.say("Without --dry-run this command continues the interrupted rebalance instead of this plan: %s. Its plan is in %s; --stop ends it.",
			proposal.Title(savedPlan.Operation), file.path)
	case c.Options.DryRun:
	case savedPlan != nil:
		if err := c.resume(ctx, file, savedPlan); !errors.Is(err, errPlanOutOfDate) {
			return err
		}
	case c.Options.Stop:
		return c.removeLeftoverThrottles(ctx, file)
	}
	for {
		if err := c.planAndExecute(ctx, file); !errors.Is(err, errPlanOutOfDate) {
			return err
		}
	}
}

// loadPlanFiles reads the two files from which a plan can come:
//
//   - The user's file from --execute. Its plan is stored in c.userPlan.
//   - The plan file, in which the command saves its plan while it runs. If an interrupted rebalance has left a plan there, it is
//     returned as savedPlan.
func (c *Command) loadPlanFiles(ctx context.Context) (file planFile, savedPlan *proposal.Proposal, err error) {
	if sameFile(c.Options.Execute, c.Options.Snapshot) {
		return file, nil, fmt.Errorf("--snapshot=%s would overwrite the file of --execute; name another file", c.Options.Snapshot)
	}
	// With --stop, the file of --execute is not read, so that a rebalance can be ended even if that file is lost or damaged.
	if !c.Options.Stop {
		if c.userPlan, err = readUserPlan(c.Options, c.Console); err != nil {
			return file, nil, err
		}
	}
	registration, err := c.Kafka.DescribeCluster(ctx)
	if err != nil {
		return file, nil, err
	}
	file.path = cmp.Or(c.Options.PlanFile, "sluice-rebalance-"+fileNamePart(registration.ClusterID)+".plan")
	c.rollback = rollbackFile{folder: filepath.Dir(file.path), clusterID: registration.ClusterID}
	savedPlan, err = file.read(registration.ClusterID)
	if savedPlan != nil && c.onlyChangesLeaders() && !c.matchesSavedPlan(savedPlan) {
		// The plan file belongs to another rebalance. This command only changes leaders, which leaves no reassignments to resume
		// or to clean up, so it runs without a plan file.
		return planFile{}, nil, nil
	}
	return file, savedPlan, err
}

// planAndExecute makes a plan and, after confirmation, executes it.
func (c *Command) planAndExecute(ctx context.Context, file planFile) error {
	s, err := c.observeForPlan(ctx)
	if err != nil {
		return err
	}
	if err := refuseWithoutDisks(s); err != nil {
		return err
	}
	p, err := c.makeCheckedProposal(ctx, s)
	if err != nil {
		return err
	}
	if err := printPlan(p, c.Options, c.Console); err != nil {
		return err
	}
	c.warnAboutLeftoverThrottles(s)
	c.warnAboutMetadataLogs(ctx, p.Operation)
	c.warnAboutSleep(p)
	if c.Options.DryRun {
		c.Console.Stream.setSuccessOutcome(outcomePlanned)
		return errors.Join(c.warnAboutObstacles(ctx, p), c.warnAboutOfflineMoves(s, p), checkPlanIsComplete(p))
	}
	// p.ReassignmentsToCancel lists the reassignments in flight that add replicas to a broker that is being removed. They are
	// canceled before the plan runs.
	if len(p.Steps)+len(p.ReassignmentsToCancel) > 0 || changesDemotionConfig(s, p.Operation) {
		_ = errors.Join(c.warnAboutObstacles(ctx, p), c.warnAboutOfflineMoves(s, p)) // only warn, and move what can be moved
		if err := c.confirm(ctx, s, p); err != nil {
			return err
		}
	}
	if len(p.ReassignmentsToCancel) > 0 {
		if err := c.cancelReplacedReassignments(ctx, s, p); err != nil {
			return err
		}
	}
	return c.executeUntilGoalIsMet(ctx, file, p, true /* isNewPlan */)
}

// executeUntilGoalIsMet executes a plan, and then checks with Kafka whether the goal is met. Kafka may meanwhile have created new
// replicas on the brokers or log directories that are being emptied. These replicas are moved with a further plan, unless the
// first plan came from --execute. isNewPlan is false if p is the saved plan of an interrupted rebalance.
func (c *Command) executeUntilGoalIsMet(ctx context.Context, file planFile, p *proposal.Proposal, isNewPlan bool) error {
	// Change the leaders even if the demotion cannot be recorded in Kafka.
	c.demotionConfigErr = c.updateDemotionConfig(ctx, p.Operation)
	for {
		if len(p.Steps) > 0 || !isNewPlan {
			switch err := c.saveAndExecute(ctx, file, p, isNewPlan); {
			case errors.Is(err, errOnlyOfflineLeft):
				return c.sayIncomplete(c.ExitNowCtx, p, fmt.Sprintf("the remaining partitions had no leader for %s", offlineTimeout))
			case err != nil, c.Options.Stop:
				return err
			}
		}
		next, err := c.finishOrReplan(ctx, p)
		if next == nil {
			return err
		}
		c.say("The brokers or log directories to empty still have replicas, which may be new: %s to change.", words.Count(len(next.Steps), "partition"))
		_ = c.Console.Stream.writePlan(next, false /* resumed */) // a closed output pipe must not stop the rebalance
		p, isNewPlan = next, true
	}
}

// saveAndExecute saves a plan in the plan file, and executes it. Afterward it deletes the file, unless the rebalance is unfinished
// and can be continued by running the same command again.
func (c *Command) saveAndExecute(ctx context.Context, file planFile, p *proposal.Proposal, isNewPlan bool) error {
	if err := c.saveRollbackAndPlan(ctx, &file, p); err != nil {
		return errors.Join(err, file.unlock(false /* deleteFile */))
	}
	if p.CleanedUp { // only with --stop, because prepareToContinue clears the field
		c.sayResult("Stopped for good: the rebalance had already cleaned up, so only its plan file is deleted.")
		return file.unlock(true /* deleteFile */)
	}
	resumable, err := c.execute(ctx.Done(), file.path, p, isNewPlan)
	if p.CleanedUp {
		err = cmp.Or(file.write(*p, c.rollback.startTime), err)
	}
	if resumable {
		c.Console.Stream.setPlanFile(file.path)
	}
	return errors.Join(err, file.unlock(!resumable /* deleteFile */))
}

// checkPlanIsComplete returns ErrIncomplete if the planner could not plan everything that was asked for: the plan leaves
// partitions out, or leaves a disk above the limit.
func checkPlanIsComplete(p *proposal.Proposal) error {
	if len(p.LeftOut)+len(p.UnmetGoals) > 0 {
		return ErrIncomplete
	}
	return nil
}

// ErrIncomplete means that the rebalance did not reach its goal. What is left, and why, was already printed.
var ErrIncomplete = errors.New("the rebalance is not complete")

var (
	// errStopped means that the user has stopped the command, as with Ctrl-C.
	errStopped = fmt.Errorf("%w: it was stopped", ErrIncomplete)
	// errPlanOutOfDate means that the cluster has changed since the plan was made. Run then makes a new plan.
	errPlanOutOfDate = errors.New("the plan is out of date")
)

// Kafka is the part of the Kafka client that a rebalance needs.
type Kafka interface {
	proposal.Kafka
	executor.Kafka
	goal.Kafka
	traffic.Kafka
	// MarkDemoted records in cluster-wide configs that these brokers are demoted, so that later plans give them no leaders. If
	// demoted is false, it removes those configs.
	MarkDemoted(ctx context.Context, brokers []int32, demoted bool) error
	// MinInSyncReplicas returns the effective min.insync.replicas of each topic.
	MinInSyncReplicas(ctx context.Context, topics []string) (map[string]int, error)
}

func (c *Command) say(format string, args ...any) {
	c.Console.say(format, args...)
}

// sayResult prints the final message of the command, and also records it for the result line of -o jsonl.
func (c *Command) sayResult(format string, args ...any) {
	c.Console.Stream.setMessage(fmt.Sprintf(format, args...))
	c.say(format, args...)
}
