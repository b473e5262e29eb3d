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
// errStopped and errOutOfDate mean that steps are left. It reports whether the plan is still needed.
func (c *Command) execute(stop <-chan struct{}, file string, p *proposal.Proposal, fresh bool) (resumable bool, err error) {
	r := &run{
		Command: c, file: file, executor: executor.New(c.Kafka, p, c.Clock),
		settings: executor.Settings{Throttle: c.Options.Throttle, Stop: c.Options.Stop},
		view:     newProgressView(c.Console, c.Clock), retry: firstRetry, answered: c.Clock.Now(),
	}
	defer r.view.finish()
	if fresh {
		r.yieldsUntil = c.Clock.Now().Add(betweenMoves)
	}
	if r.settings.Stop {
		stop = nil
	} else if c.Console.Columns != nil {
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
			stop, r.settings.Stop, r.outOfDate = nil, true, false
			r.view.say("Stopping: copies in flight are cancelled, or left to Kafka after two minutes if that is not safe. Press Ctrl-C again to exit at once.")
		}
	}
}

// run is one execution of a plan.
type run struct {
	*Command
	file     string
	executor *executor.Executor
	settings executor.Settings
	view     *progressView
	// outOfDate reports that it is stopped to plan again.
	outOfDate bool
	// yieldsUntil is how long another mover makes it stop: the two began at the same time, and neither found
	// the other. yielded reports that this has happened.
	yieldsUntil time.Time
	yielded     bool
	// resumable reports that it has ended with steps or throttles left for the same command.
	resumable bool
	// retry is the next wait after an error, answered when there was none.
	retry    time.Duration
	answered time.Time
}

// turn returns how long to wait for the next one, or how the run ended.
func (r *run) turn() (wait time.Duration, ended bool, err error) {
	progress, err := r.executor.Turn(r.Abandon, r.settings)
	now := r.Clock.Now()
	switch {
	case r.Abandon.Err() != nil:
		return 0, true, r.leftBehind()
	case err != nil && r.settings.Stop && now.Sub(r.answered) > moves.UnansweredStopLimit:
		r.view.say("%v", err)
		return 0, true, r.leftBehind()
	case err != nil:
		r.view.say("%v; trying again", err)
		wait, r.retry = r.retry, min(2*r.retry, lastRetry)
		return wait, false, nil
	}
	r.retry, r.answered = firstRetry, now
	r.view.show(progress)
	if progress.State != executor.Running {
		return 0, true, r.end(progress)
	}
	switch {
	case r.settings.Stop:
	case progress.OthersMoving > 0 && now.Before(r.yieldsUntil):
		r.settings.Stop, r.yielded = true, true
		r.view.say("Somebody else has begun to move replicas at the same time: stopping.")
	case progress.OutOfDate:
		r.settings.Stop, r.outOfDate = true, true
		r.view.say("The cluster has changed, and too much of the plan no longer applies: stopping.")
	}
	return progress.Again, false, nil
}
