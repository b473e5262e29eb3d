package replicationfactor

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-logr/logr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

const (
	// replanInterval is the minimum time between plans: with each plan the executor forgets how fast it may copy.
	replanInterval = time.Minute
)

// Turn continues the changes, and returns how long to wait before the next turn; zero if nothing is left to
// do. With stop it ends them: reassignments in flight are cancelled if that is safe, and throttles are
// restored.
//
// The copies also stop for a mover that interrupts them and during a pause, and start again afterwards.
func (e *Engine) Turn(ctx context.Context, stop bool) (time.Duration, error) {
	defer e.reportStalled()
	if err := e.resume(ctx); err != nil {
		return 0, fmt.Errorf("change replication factors: %w", err)
	}
	now := e.opts.Clock.Now()
	cluster, pause, open := e.pending(now)
	if e.idle() && (stop || !open) {
		return 0, nil
	}
	if !e.idle() {
		pause = 0
	}
	if pause = max(pause, e.yieldsUntil.Sub(now)); pause > 0 {
		return pause, nil
	}
	if other, ok := e.opts.Locks.Lock(cluster, e.holder()); !ok {
		e.wait(other.Busy().Error())
		return busyRetry, nil
	}
	e.stopAbandoned = false
	after, err := e.advance(ctx, cluster, stop)
	if e.idle() {
		e.lifecycle.EndPlan()
	}
	e.unlock(cluster)
	if err != nil {
		e.wait(willBeRepeated(err))
		return 0, fmt.Errorf("change replication factors: %w", err)
	}
	return after, nil
}

func (e *Engine) reportStalled() {
	if e.idle() {
		e.stalled = 0
	}
	if e.opts.Stalled != nil {
		e.opts.Stalled(e.stalled)
	}
}

func (e *Engine) idle() bool { return e.run == nil && e.delegation == nil }

// run is the plan in progress.
type run struct {
	proposal *proposal.Proposal
	executor *executor.Executor
	planned  time.Time
	// stuck reports that nothing was in flight after the last turn although steps were left.
	stuck bool
}

// has reports whether a run, which may be nil, has a step for a partition.
func (r *run) has(p *observed.Partition) bool {
	if r == nil {
		return false
	}
	_, found := slices.BinarySearchFunc(r.proposal.Steps, p.Key(), func(s proposal.Step, of observed.TopicPartition) int {
		return observed.Compare(observed.TopicPartition{Topic: s.Topic, Partition: s.Partition}, of)
	})
	return found
}

// pending returns the cluster's ID, whether something is left to do, and how long until the first of it is due.
func (e *Engine) pending(now time.Time) (cluster string, pause time.Duration, open bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.requests.forget(now)
	var due []time.Time
	for _, r := range e.requests {
		switch {
		case !r.open(now):
		case e.engine == apiv1.EngineCruiseControl:
			due = append(due, now)
		case r.removal == nil:
			due = append(due, r.retryAt)
		default:
			if due = append(due, r.removal.due); r.adds {
				due = append(due, r.retryAt)
			}
		}
	}
	if len(due) == 0 {
		return e.cluster, 0, false
	}
	return e.cluster, max(0, slices.MinFunc(due, time.Time.Compare).Sub(now)), true
}

// wait records why nothing is being copied.
func (e *Engine) wait(why string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.waits = why
}

// advance makes a turn while holding the lock.
func (e *Engine) advance(ctx context.Context, cluster string, stop bool) (time.Duration, error) {
	e.refreshLimits(ctx)
	endTurn, err := e.opts.Locks.BeginTurn(ctx, cluster)
	if err != nil {
		return 0, err
	}
	defer endTurn()
	_, isInterrupted := e.opts.Locks.InterruptedBy(cluster, e.holder().Name)
	stop = stop || isInterrupted || e.limits.Paused != ""
	if e.idle() && stop {
		e.wait(e.limits.Paused)
		return busyRetry, nil
	}
	if !stop && !e.delegates() {
		if err := e.prepare(ctx); err != nil {
			return 0, err
		}
	}
	switch {
	case e.run != nil:
		// It has to end before Cruise Control takes over.
		return e.advanceRun(ctx, stop || e.delegates())
	case e.delegates():
		return e.advanceDelegation(ctx, stop)
	}
	if _, pause, open := e.pending(e.opts.Clock.Now()); open {
		return max(pause, time.Second), nil
	}
	return 0, nil
}

// prepare removes replicas, which makes room, and then plans the copies.
func (e *Engine) prepare(ctx context.Context) error {
	if e.idle() {
		e.wait("")
	}
	e.removeReplicas(ctx)
	if e.delegates() || !e.outdated(e.opts.Clock.Now()) {
		return ctx.Err()
	}
	return e.plan(ctx)
}

func (e *Engine) delegates() bool { return e.engineOr("") == apiv1.EngineCruiseControl }

// advanceRun is the turn of the builtin engine.
func (e *Engine) advanceRun(ctx context.Context, stop bool) (time.Duration, error) {
	result := e.move(ctx, stop, moves.Engine{Turn: func(ctx context.Context, settings executor.Settings) (executor.Progress, error) {
		p, err := e.run.executor.Turn(ctx, settings)
		// Such a plan is amended instead: a stop would cancel the copies of all topics because one of them was deleted.
		p.OutOfDate = false
		if err != nil || p.State == executor.Running {
			return p, err
		}
		if err := e.opts.Store.Save(ctx, nil); err != nil {
			return p, fmt.Errorf("delete the finished plan: %w", err)
		}
		e.end(p)
		return p, nil
	}})
	if result.Err != nil || e.idle() {
		return time.Second, result.Err
	}
	e.report(result.Progress)
	return result.Again, nil
}

// outdated reports whether the requests need a new plan.
func (e *Engine) outdated(now time.Time) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	for topic, r := range e.requests {
		if e.run == nil && r.copies(now) || e.run != nil && e.run.outdatedBy(topic, r, now) {
			return true
		}
	}
	return e.run != nil && e.run.stuck && now.Sub(e.run.planned) >= replanInterval
}

// outdatedBy reports whether a request needs a new plan. Steps that are no longer needed should not begin;
// new requests can wait a little.
func (r *run) outdatedBy(topic string, request *request, now time.Time) bool {
	if request.planned {
		return request.ended.IsZero() && !request.open(now)
	}
	_, known := r.proposal.Operation.Factors[topic]
	return request.open(now) && (known || request.copies(now) && now.Sub(r.planned) >= replanInterval)
}

// report remembers, by topic, what the steps wait for.
func (e *Engine) report(p executor.Progress) {
	e.run.stuck, e.stalled = p.InFlight == 0 && len(p.Waits) > 0, p.Stalled
	e.mu.Lock()
	defer e.mu.Unlock()
	e.waits, e.steps = "", p.TopicWaits
}

// end records the end of a run. Requests that were stopped or have failed stay open.
func (e *Engine) end(p executor.Progress) {
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.opts.Clock.Now()
	e.waits, e.steps, e.run = "", nil, nil
	retryAt := now
	if p.State == executor.Failed {
		retryAt = now.Add(e.lifecycle.Postpone())
	}
	failure := strings.Join(slices.Concat([]string{p.Note}, p.Warnings, []string{"the next attempt is at " + retryAt.UTC().Format(time.RFC3339)}), "; ")
	for _, r := range e.requests {
		switch {
		case !r.planned || !r.ended.IsZero():
		case p.State == executor.Done:
			r.endCopies(r.left, now)
		case p.State == executor.Failed:
			r.failure, r.retryAt = failure, retryAt
		}
		r.planned = false
	}
}

// move makes a turn of either engine. No Verify follows: each topic has its own goal, which PollReplicas checks.
func (e *Engine) move(ctx context.Context, stop bool, engine moves.Engine) moves.Result {
	result := e.lifecycle.Move(ctx, engine, executor.Settings{Stop: stop, Cordons: moves.WithoutReasons(e.limits.Cordons), Demoted: e.limits.Demoted})
	e.stopAbandoned = result.State == moves.Abandoned
	if left := result.LeftBehind(); left != "" && (e.idle() || e.stopAbandoned && !e.abandonmentReported) {
		logr.FromContextOrDiscard(ctx).Info("A change of replication factors has left something behind", "cluster", e.opts.Name, "warning", left)
		if e.opts.LeftBehind != nil {
			e.opts.LeftBehind(ctx, left)
		}
	}
	e.abandonmentReported = e.stopAbandoned
	return result
}

func (e *Engine) newRun(p *proposal.Proposal) *run {
	return &run{proposal: p, executor: executor.New(e.kafka, p, e.opts.Clock), planned: e.opts.Clock.Now()}
}
