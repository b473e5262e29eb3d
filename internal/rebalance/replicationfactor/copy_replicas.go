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

// The Engine does its work in turns: its owner calls Turn repeatedly, and each call takes the changes a little further. A
// request is the desired change of one topic. A run executes many requests together, either as a plan of the builtin
// engine, or as a delegation, which is a task that Cruise Control executes. A mover is anything in this process that moves
// replicas of the cluster, such as a rebalance. Movers share one lock per cluster.

const (
	// replanInterval is how long new requests wait before the running plan is replaced to include them. Each new plan gets
	// a new executor, which has to find out again how fast it may copy.
	replanInterval = time.Minute
)

// Turn continues the requested changes. It returns how long to wait before the next call, or zero if nothing is left to
// do. If stop is true, it ends the changes: reassignments in flight are canceled if that is safe, and throttles are
// restored.
//
// The copies also stop when a mover with a higher priority needs the lock, or when moves are paused. They restart afterward.
func (e *Engine) Turn(ctx context.Context, stop bool) (time.Duration, error) {
	defer e.reportStalled()
	if err := e.resume(ctx); err != nil {
		return 0, fmt.Errorf("change replication factors: %w", err)
	}
	now := e.opts.Clock.Now()
	cluster, pause, open := e.nextDue(now)
	if e.isIdle() && (stop || !open) {
		return 0, nil
	}
	if !e.isIdle() {
		pause = 0
	}
	pause = max(pause, e.yieldsUntil.Sub(now))
	if pause > 0 {
		return pause, nil
	}
	if other, ok := e.opts.Locks.Lock(cluster, e.holder()); !ok {
		e.setWaitMessage(other.Busy().Error())
		return busyRetry, nil
	}
	e.stopAbandoned = false
	after, err := e.advance(ctx, cluster, stop)
	if e.isIdle() {
		e.run.EndPlan()
	}
	e.unlock(cluster)
	if err != nil {
		e.setWaitMessage(retryMessage(err))
		return 0, fmt.Errorf("change replication factors: %w", err)
	}
	return after, nil
}

func (e *Engine) reportStalled() {
	if e.isIdle() {
		e.stalledCopies = 0
	}
	if e.opts.Stalled != nil {
		e.opts.Stalled(e.stalledCopies)
	}
}

func (e *Engine) isIdle() bool { return e.current == nil && e.delegation == nil }

// runningPlan is the plan in progress.
type runningPlan struct {
	proposal  *proposal.Proposal
	executor  *executor.Executor
	plannedAt time.Time
	// isStuck reports that nothing was in flight after the last turn although steps were left.
	isStuck bool
}

// hasStep reports whether the plan has a step for a partition. The receiver may be nil.
func (r *runningPlan) hasStep(p *observed.Partition) bool {
	if r == nil {
		return false
	}
	_, found := slices.BinarySearchFunc(r.proposal.Steps, p.Key(), func(s proposal.Step, of observed.TopicPartition) int {
		return observed.Compare(observed.TopicPartition{Topic: s.Topic, Partition: s.Partition}, of)
	})
	return found
}

// nextDue returns the cluster's ID, how long it is until the next request needs attention, and whether any request is open.
func (e *Engine) nextDue(now time.Time) (cluster string, pause time.Duration, open bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.requests.dropExpired(now)
	var due []time.Time
	for _, r := range e.requests {
		switch {
		case !r.isOpen(now):
		case e.engineName == apiv1.EngineCruiseControl:
			due = append(due, now)
		case r.removal == nil:
			due = append(due, r.retryAt)
		default:
			due = append(due, r.removal.dueAt)
			if r.addsReplicas {
				due = append(due, r.retryAt)
			}
		}
	}
	if len(due) == 0 {
		return e.clusterID, 0, false
	}
	return e.clusterID, max(0, slices.MinFunc(due, time.Time.Compare).Sub(now)), true
}

// setWaitMessage records why nothing is being copied.
func (e *Engine) setWaitMessage(why string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.waitMessage = why
}

// advance does the work of one turn. The caller holds the cluster's lock for movers.
func (e *Engine) advance(ctx context.Context, cluster string, stop bool) (time.Duration, error) {
	e.refreshLimits(ctx)
	endTurn, err := e.opts.Locks.BeginTurn(ctx, cluster)
	if err != nil {
		return 0, err
	}
	defer endTurn()
	_, isInterrupted := e.opts.Locks.InterruptedBy(cluster, e.holder().Name)
	stop = stop || isInterrupted || e.limits.Paused != ""
	if e.isIdle() && stop {
		e.setWaitMessage(e.limits.Paused)
		return busyRetry, nil
	}
	if !stop && !e.usesCruiseControl() {
		if err := e.removeAndPlan(ctx); err != nil {
			return 0, err
		}
	}
	switch {
	case e.current != nil:
		// The builtin plan has to end before Cruise Control takes over.
		return e.advanceBuiltin(ctx, stop || e.usesCruiseControl())
	case e.usesCruiseControl():
		return e.advanceDelegation(ctx, stop)
	}
	if _, pause, open := e.nextDue(e.opts.Clock.Now()); open {
		return max(pause, time.Second), nil
	}
	return 0, nil
}

// removeAndPlan first removes replicas, which frees disk space, and then plans the copies if a new plan is needed.
func (e *Engine) removeAndPlan(ctx context.Context) error {
	if e.isIdle() {
		e.setWaitMessage("")
	}
	e.removeReplicas(ctx)
	if e.usesCruiseControl() || !e.needsNewPlan(e.opts.Clock.Now()) {
		return ctx.Err()
	}
	return e.plan(ctx)
}

func (e *Engine) usesCruiseControl() bool { return e.engineOr("") == apiv1.EngineCruiseControl }

// advanceBuiltin is the turn of the builtin engine.
func (e *Engine) advanceBuiltin(ctx context.Context, stop bool) (time.Duration, error) {
	result := e.move(ctx, stop, moves.Engine{Turn: func(ctx context.Context, settings executor.Settings) (executor.Progress, error) {
		p, err := e.current.executor.Turn(ctx, settings)
		// The executor reports the plan as out of date if a tenth of its steps no longer apply, for example because a topic
		// was deleted. That would stop the run and cancel the copies of all topics. Hide it, and let the next plan drop the
		// obsolete steps instead.
		p.OutOfDate = false
		if err != nil || p.State == executor.Running {
			return p, err
		}
		if err := e.opts.Store.Save(ctx, nil); err != nil {
			return p, fmt.Errorf("delete the finished plan: %w", err)
		}
		e.endPlan(p)
		return p, nil
	}})
	if result.Err != nil || e.isIdle() {
		return time.Second, result.Err
	}
	e.recordProgress(result.Progress)
	return result.Again, nil
}

// needsNewPlan reports whether the requests need a new plan.
func (e *Engine) needsNewPlan(now time.Time) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	for topic, r := range e.requests {
		if e.current == nil && r.needsCopies(now) || e.current != nil && e.current.isOutdatedBy(topic, r, now) {
			return true
		}
	}
	return e.current != nil && e.current.isStuck && now.Sub(e.current.plannedAt) >= replanInterval
}

// isOutdatedBy reports whether the running plan has to be replaced because of a request:
//   - The request is part of the plan, but has expired because nobody polls it. Its remaining steps should not begin.
//   - The request is new, and the plan has a factor for the same topic, which it supersedes.
//   - The request is new and needs copies, and the plan is at least replanInterval old.
func (r *runningPlan) isOutdatedBy(topic string, request *request, now time.Time) bool {
	if request.isPlanned {
		return request.endedAt.IsZero() && !request.isOpen(now)
	}
	_, known := r.proposal.Operation.Factors[topic]
	return request.isOpen(now) && (known || request.needsCopies(now) && now.Sub(r.plannedAt) >= replanInterval)
}

// recordProgress remembers, by topic, what the steps wait for.
func (e *Engine) recordProgress(p executor.Progress) {
	e.current.isStuck = p.InFlight == 0 && len(p.Waits) > 0
	e.stalledCopies = p.Stalled
	e.mu.Lock()
	defer e.mu.Unlock()
	e.waitMessage = ""
	e.topicWaits = p.TopicWaits
}

// endPlan records the end of a run. Requests that were stopped or have failed stay open.
func (e *Engine) endPlan(p executor.Progress) {
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.opts.Clock.Now()
	e.waitMessage = ""
	e.topicWaits = nil
	e.current = nil
	retryAt := now
	if p.State == executor.Failed {
		retryAt = now.Add(e.run.Postpone())
	}
	failure := strings.Join(slices.Concat([]string{p.Note}, p.Warnings, []string{"the next attempt is at " + retryAt.UTC().Format(time.RFC3339)}), "; ")
	for _, r := range e.requests {
		switch {
		case !r.isPlanned || !r.endedAt.IsZero():
		case p.State == executor.Done:
			r.endCopies(r.leftOutReason, now)
		case p.State == executor.Failed:
			r.failure = failure
			r.retryAt = retryAt
		}
		r.isPlanned = false
	}
}

// move runs one turn of the builtin engine or of Cruise Control, and reports throttles or reassignments that a run leaves
// behind. Unlike a rebalance, it does not call moves.Run.Verify at the end, because PollReplicas checks the result of each
// topic separately.
func (e *Engine) move(ctx context.Context, stop bool, engine moves.Engine) moves.Result {
	result := e.run.Move(ctx, engine, executor.Settings{Stop: stop, Cordons: moves.WithoutReasons(e.limits.Cordons), Demoted: e.limits.Demoted})
	e.stopAbandoned = result.State == moves.Abandoned
	if left := result.LeftBehind(); left != "" && (e.isIdle() || e.stopAbandoned && !e.abandonmentReported) {
		logr.FromContextOrDiscard(ctx).Info("A change of replication factors has left something behind", "cluster", e.opts.Name, "warning", left)
		if e.opts.LeftBehind != nil {
			e.opts.LeftBehind(ctx, left)
		}
	}
	e.abandonmentReported = e.stopAbandoned
	return result
}

func (e *Engine) newRunningPlan(p *proposal.Proposal) *runningPlan {
	return &runningPlan{proposal: p, executor: executor.New(e.kafka, p, e.opts.Clock), plannedAt: e.opts.Clock.Now()}
}
