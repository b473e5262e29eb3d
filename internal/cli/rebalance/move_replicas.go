package rebalance

import (
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

const (
	// firstRetry and lastRetry are the waits after errors.
	firstRetry = time.Second
	lastRetry  = 30 * time.Second
)

// execute runs the executor until everything is done or, after stop is closed, until nothing is in flight.
// errStopped means that steps are left. It reports whether the plan is still needed.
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

// execution is that of one plan.
type execution struct {
	*Command
	file     string
	engine   moves.Engine
	settings executor.Settings
	view     *progressView
	// saidOutOfDate reports that the user knows why the plan is being stopped.
	saidOutOfDate bool
	// yieldsUntil is how long another mover makes it stop: the two began at the same time, and neither found
	// the other. yielded reports that this has happened.
	yieldsUntil time.Time
	yielded     bool
	// knownMoves counts the reassignments to removed brokers that could not be canceled. They are no sign of another
	// mover.
	knownMoves int
	// onlyOfflineSince is zero unless all steps that are left wait for a leader. gaveUpOffline reports that the plan
	// is being ended for that reason.
	onlyOfflineSince time.Time
	gaveUpOffline    bool
	// resumable reports that it has ended with steps or throttles left for the same command.
	resumable bool
	// retry is the next wait after an error.
	retry time.Duration
}

// turn returns how long to wait for the next one, or how the execution ended.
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
