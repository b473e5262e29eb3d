package rebalance

import (
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

const (
	// minRetryDelay is the pause after a first error. The pause doubles with each further error, up to maxRetryDelay.
	minRetryDelay = time.Second
	maxRetryDelay = 30 * time.Second
)

// execute moves the replicas of plan p, and returns when the plan has ended. When stop is closed, as by Ctrl-C, it cancels the
// reassignments in flight, and returns errStopped if partitions are left to move.
//
// planPath is the file in which the plan is saved, and isNewPlan is false if the plan is being resumed. resumable reports whether
// that file must be kept, so that running the same command again can continue the plan. A clean stop sets p.CleanedUp.
func (c *Command) execute(stop <-chan struct{}, planPath string, p *proposal.Proposal, isNewPlan bool) (resumable bool, err error) {
	// The executor's method Turn runs one iteration: it observes Kafka, and starts or cancels reassignments.
	r := &execution{
		Command: c, plan: p, planPath: planPath, engine: moves.Engine{RunIteration: executor.New(c.Kafka, p, c.Clock).Turn},
		settings: executor.Settings{Throttle: c.Options.Throttle, Stop: c.Options.Stop, RemovedBrokersMayReturn: true},
		view:     newProgressView(c.Console, c.Clock), retryDelay: minRetryDelay,
	}
	defer r.view.finish()
	if isNewPlan && !c.onlyChangesLeaders() {
		// A running rebalance starts a reassignment at least once per maxGapBetweenMoves, so a competing rebalance shows itself
		// within that time.
		r.conflictWindowEnd = c.Clock.Now().Add(maxGapBetweenMoves)
		r.toleratedOtherMoves = c.countCopiesToRemovedBrokers(c.latestSnapshot)
	}
	isTerminal := c.Console.Columns != nil
	if r.settings.Stop {
		stop = nil
	} else if isTerminal && !c.onlyChangesLeaders() {
		c.say("Moving replicas. Ctrl-C stops cleanly, and the same command continues from there.")
	}
	for {
		wait, ended, err := r.iterate()
		if ended {
			return r.resumable, err
		}
		select {
		case <-c.Clock.After(wait):
		case <-c.ExitNowCtx.Done(): // the second Ctrl-C: exit without cleanup
		case <-stop:
			stop = nil
			r.settings.Stop = true
			r.view.say("Stopping: copies in flight are cancelled, or left to Kafka after two minutes if that is not safe. Press Ctrl-C again to exit at once.")
		}
	}
}

// execution holds the state of one plan while it is being executed.
type execution struct {
	*Command
	plan     *proposal.Proposal
	planPath string
	// engine wraps the executor. Each call of engine.RunIteration observes Kafka once, and starts or cancels the next reassignments.
	engine   moves.Engine
	settings executor.Settings
	view     *progressView
	// reportedOutOfDate is true once the user was told that the plan is being stopped because it is outdated.
	reportedOutOfDate bool
	// Two rebalances that start at the same time do not see each other beforehand. So until conflictWindowEnd, shortly after the
	// start, this execution stops if it sees reassignments of another tool. stoppedForConflict is true if that has happened.
	conflictWindowEnd  time.Time
	stoppedForConflict bool
	// toleratedOtherMoves is how many reassignments of other tools may run without counting as a conflict. These reassignments
	// were already adding replicas to the brokers being removed when this execution started, and could not be canceled.
	toleratedOtherMoves int
	// allRemainingOfflineSince is the time since which all partitions that are left to move have been offline. It is zero if
	// any of them has a leader. stoppedForOffline is true if the plan is being stopped because they stayed offline for too
	// long.
	allRemainingOfflineSince time.Time
	stoppedForOffline        bool
	// resumable is true if the execution has ended with partitions left to move or throttles left to remove. Running the same
	// command again finishes that work.
	resumable bool
	// retryDelay is the pause to make after the next error.
	retryDelay time.Duration
}

// iterate runs one iteration of the executor, and shows the progress. It returns how long to wait before the next iteration or,
// if the execution has ended, its result.
func (r *execution) iterate() (wait time.Duration, ended bool, err error) {
	r.followResources()
	// The tracker runs the engine once, and translates its progress into the state of the rebalance, such as Moving or Blocked.
	result := r.tracker.Move(r.ExitNowCtx, r.engine, r.settings)
	switch {
	case r.ExitNowCtx.Err() != nil:
		return 0, true, r.reportExitWithoutCleanup()
	case result.State == moves.Abandoned: // an error has made the tracker give up on stopping cleanly
		r.view.say("%v", result.Err)
		return 0, true, r.reportExitWithoutCleanup()
	case result.State == moves.Blocked:
		r.view.say("%s; trying again", observed.Reason(result.Err))
		wait = r.retryDelay
		r.retryDelay = min(2*r.retryDelay, maxRetryDelay)
		return wait, false, nil
	}
	r.retryDelay = minRetryDelay
	r.view.show(result.Progress)
	switch {
	case result.State != moves.Moving && result.State != moves.Stopping:
		return 0, true, r.reportEnd(result)
	case r.settings.Stop, r.reportedOutOfDate:
	case result.Progress.OthersMoving > r.toleratedOtherMoves && r.Clock.Now().Before(r.conflictWindowEnd):
		r.settings.Stop = true
		r.stoppedForConflict = true
		r.view.say("Somebody else has begun to move replicas at the same time: stopping.")
	case r.hasOfflineWaitTimedOut(result.Progress):
		r.settings.Stop = true
		r.stoppedForOffline = true
	case result.State == moves.Stopping:
		r.reportedOutOfDate = true
		r.view.say("The cluster has changed, and too much of the plan no longer applies: stopping.")
	}
	return result.NextCallDelay, false, nil
}
