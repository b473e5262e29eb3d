package rebalance

import (
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

const (
	// firstRetry is the pause after a first error. The pause doubles with each further error, up to lastRetry.
	firstRetry = time.Second
	lastRetry  = 30 * time.Second
)

// execute runs the executor until the plan has ended. When stop is closed, it cancels the reassignments in flight, and returns
// errStopped if steps are left. file is the path of the saved plan, and fresh is false if the plan is being resumed. resumable
// reports whether the saved plan must be kept, so that the same command can continue it.
func (c *Command) execute(stop <-chan struct{}, file string, p *proposal.Proposal, fresh bool) (resumable bool, err error) {
	r := &execution{
		Command: c, file: file, engine: moves.Engine{Turn: executor.New(c.Kafka, p, c.Clock).Turn},
		settings: executor.Settings{Throttle: c.Options.Throttle, Stop: c.Options.Stop},
		view:     newProgressView(c.Console, c.Clock), retry: firstRetry,
	}
	defer r.view.finish()
	if fresh && !c.onlyChangesLeaders() {
		r.yieldsUntil = c.Clock.Now().Add(betweenMoves)
		r.knownMoves = c.countTakenOver(c.latest)
	}
	if r.settings.Stop {
		stop = nil
	} else if c.Console.Columns != nil && !c.onlyChangesLeaders() {
		c.say("Moving replicas. Ctrl-C stops cleanly, and the same command continues from there.")
	}
	for {
		wait, ended, err := r.turn()
		if ended {
			return r.resumable, err
		}
		select {
		case <-c.Clock.After(wait):
		case <-c.Abandon.Done():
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
	file     string
	engine   moves.Engine
	settings executor.Settings
	view     *progressView
	// saidOutOfDate is true once the user was told that the plan is being stopped because it is outdated.
	saidOutOfDate bool
	// yieldsUntil is the end of a short period after the start, in which this execution stops if it sees reassignments of another
	// tool. That covers two rebalances that start at the same time, so that neither saw the other beforehand. yielded is true if
	// the execution has stopped for this reason.
	yieldsUntil time.Time
	yielded     bool
	// knownMoves counts the reassignments that were already in flight at the start, add replicas to the brokers being removed,
	// and could not be canceled. They are expected, and do not mean that another tool has just started.
	knownMoves int
	// onlyOfflineSince is the time since which all remaining steps have been waiting for offline partitions to get a leader, or
	// zero if that is not the case. gaveUpOffline is true if the plan is being stopped because that wait took too long.
	onlyOfflineSince time.Time
	gaveUpOffline    bool
	// resumable is true if the execution has ended with steps or throttles left, which running the same command again handles.
	resumable bool
	// retry is the pause to make after the next error.
	retry time.Duration
}

// turn runs one iteration of the executor, which observes Kafka and makes the next changes, and shows the progress. It returns
// how long to wait before the next iteration or, if the execution has ended, its result.
func (r *execution) turn() (wait time.Duration, ended bool, err error) {
	result := r.run.Move(r.Abandon, r.engine, r.settings)
	switch {
	case r.Abandon.Err() != nil:
		return 0, true, r.leftBehind()
	case result.State == moves.Abandoned:
		r.view.say("%v", result.Err)
		return 0, true, r.leftBehind()
	case result.State == moves.Blocked:
		r.view.say("%v; trying again", result.Err)
		wait = r.retry
		r.retry = min(2*r.retry, lastRetry)
		return wait, false, nil
	}
	r.retry = firstRetry
	r.view.show(result.Progress)
	switch {
	case result.State != moves.Moving && result.State != moves.Stopping:
		return 0, true, r.end(result)
	case r.settings.Stop, r.saidOutOfDate:
	case result.Progress.OthersMoving > r.knownMoves && r.Clock.Now().Before(r.yieldsUntil):
		r.settings.Stop = true
		r.yielded = true
		r.view.say("Somebody else has begun to move replicas at the same time: stopping.")
	case r.hasWaitedForOffline(result.Progress):
		r.settings.Stop = true
		r.gaveUpOffline = true
	case result.State == moves.Stopping:
		r.saidOutOfDate = true
		r.view.say("The cluster has changed, and too much of the plan no longer applies: stopping.")
	}
	return result.Again, false, nil
}
