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

// This file has Engine.Turn, which the owner of the Engine calls repeatedly to take the changes of replication factors a
// little further. A request is the desired replication factor of one topic, and is open until it has ended or expired. Many
// requests are executed together as a batch, by one of two backends: Sluice itself (the builtin backend) or Cruise Control.
// e.batchRunner calls the backend, limits how long stopping a batch may take, and counts failed attempts. The Engine works
// only while it holds the cluster's lock for moving replicas, which it shares with the rebalances of this process.

const (
	// replanInterval is how long new requests wait before the running plan is replaced to include them. Each new plan gets
	// a new executor, which has to find out again how fast it may copy.
	replanInterval = time.Minute
)

// Turn continues the requested changes. It returns how long to wait before the next call, or zero if nothing is left to
// do. If stop is true, it ends the changes: reassignments in flight are canceled if that is safe, and throttles are
// restored.
//
// The copies also stop when an operation with a higher priority, such as a rebalance, needs the lock, or when the user pauses
// all moves. They restart afterward.
func (e *Engine) Turn(ctx context.Context, stop bool) (time.Duration, error) {
	defer e.reportStalled()
	if err := e.resumeStoredBatch(ctx); err != nil {
		return 0, fmt.Errorf("change replication factors: %w", err)
	}
	now := e.opts.Clock.Now()
	clusterID, delay, hasOpenRequest := e.nextDueRequest(now)
	if e.isIdle() && (stop || !hasOpenRequest) {
		return 0, nil
	}
	if !e.isIdle() {
		delay = 0
	}
	delay = max(delay, e.yieldLockUntil.Sub(now))
	if delay > 0 {
		return delay, nil
	}
	if other, ok := e.opts.Locks.Lock(clusterID, e.lockHolder()); !ok {
		e.setWaitMessage(other.Busy().Error()) // the message names the holder of the lock
		return busyRetryInterval, nil
	}
	e.stopTimedOut = false
	nextDelay, err := e.advance(ctx, clusterID, stop)
	if e.isIdle() {
		e.batchRunner.EndPlan() // The batch has ended, so the runner forgets it.
	}
	e.unlockIfDone(clusterID)
	if err != nil {
		e.setWaitMessage(describeRetry(err))
		return 0, fmt.Errorf("change replication factors: %w", err)
	}
	return nextDelay, nil
}

func (e *Engine) reportStalled() {
	if e.isIdle() {
		e.stalledCopies = 0
	}
	if e.opts.ReportStalledReplicas != nil {
		e.opts.ReportStalledReplicas(e.stalledCopies)
	}
}

func (e *Engine) isIdle() bool { return e.runningPlan == nil && e.cruiseControlBatch == nil }

// runningPlan is a batch that the builtin backend is executing. Each step of its proposal changes one partition.
type runningPlan struct {
	proposal  *proposal.Proposal
	executor  *executor.Executor
	plannedAt time.Time
	// isStuck reports that steps are left, but that no reassignment was in flight after the last call of Turn.
	isStuck bool
}

// hasStep reports whether the plan has a step for a partition. The receiver may be nil.
func (r *runningPlan) hasStep(p *observed.Partition) bool {
	if r == nil {
		return false
	}
	_, found := slices.BinarySearchFunc(r.proposal.Steps, p.Key(), func(s proposal.Step, target observed.TopicPartition) int {
		return observed.Compare(observed.TopicPartition{Topic: s.Topic, Partition: s.Partition}, target)
	})
	return found
}

// nextDueRequest returns the cluster's ID, how long it is until the next request needs attention, and whether any request is open.
func (e *Engine) nextDueRequest(now time.Time) (clusterID string, delay time.Duration, hasOpenRequest bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.requests.dropExpired(now)
	var dueTimes []time.Time
	for _, r := range e.requests {
		switch {
		case !r.isOpen(now):
		case e.backend == apiv1.EngineCruiseControl:
			dueTimes = append(dueTimes, now)
		case r.replicaRemoval == nil:
			dueTimes = append(dueTimes, r.retryAt)
		default:
			dueTimes = append(dueTimes, r.replicaRemoval.dueAt)
			if r.addsReplicas {
				dueTimes = append(dueTimes, r.retryAt)
			}
		}
	}
	if len(dueTimes) == 0 {
		return e.clusterID, 0, false
	}
	return e.clusterID, max(0, slices.MinFunc(dueTimes, time.Time.Compare).Sub(now)), true
}

// setWaitMessage records why nothing is being copied.
func (e *Engine) setWaitMessage(why string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.waitMessage = why
}

// advance does the work of one call of Turn. The caller holds the cluster's lock for moving replicas.
func (e *Engine) advance(ctx context.Context, clusterID string, stop bool) (time.Duration, error) {
	e.refreshSettings(ctx)
	// The lock keeps out other operations that move replicas, but is shared with a rebalance that only changes leaders. So
	// that the two do not overwrite each other's assignments, BeginTurn takes a second, exclusive lock for one round of
	// reading partitions and reassigning them. It blocks until that second lock is free.
	unlockRound, err := e.opts.Locks.BeginTurn(ctx, clusterID)
	if err != nil {
		return 0, err
	}
	defer unlockRound()
	_, isInterrupted := e.opts.Locks.InterruptedBy(clusterID, e.lockHolder().Name)
	// settings.Paused is the message that says why moves are paused. It is empty if they are allowed.
	stop = stop || isInterrupted || e.settings.Paused != ""
	if e.isIdle() && stop {
		e.setWaitMessage(e.settings.Paused)
		return busyRetryInterval, nil
	}
	if !stop && !e.usesCruiseControl() {
		if err := e.removeAndPlan(ctx); err != nil {
			return 0, err
		}
	}
	switch {
	case e.runningPlan != nil:
		// The builtin plan has to end before Cruise Control takes over.
		return e.advanceBuiltin(ctx, stop || e.usesCruiseControl())
	case e.usesCruiseControl():
		return e.advanceCruiseControl(ctx, stop)
	}
	if _, delay, hasOpenRequest := e.nextDueRequest(e.opts.Clock.Now()); hasOpenRequest {
		return max(delay, time.Second), nil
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
	return e.makeCombinedPlan(ctx)
}

// usesCruiseControl reports whether Cruise Control is the backend. It is false as long as no backend has been selected.
func (e *Engine) usesCruiseControl() bool {
	return e.selectedBackendOr("") == apiv1.EngineCruiseControl
}

// advanceBuiltin lets the executor continue or stop the running plan, and cleans up if the plan has ended.
func (e *Engine) advanceBuiltin(ctx context.Context, stop bool) (time.Duration, error) {
	// moves.Engine is unrelated to this package's Engine. It only wraps the callback that runs one iteration of a backend.
	result := e.callBackend(ctx, stop,
		moves.Engine{RunIteration: func(ctx context.Context, settings executor.Settings) (executor.Progress, error) {
			p, err := e.runningPlan.executor.Turn(ctx, settings)
			// The executor reports the plan as out of date if a tenth of its steps no longer apply, for example because a topic
			// was deleted. That would stop the plan and cancel the copies of all topics. Clear the flag, and let the next plan
			// drop the obsolete steps instead.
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
	return result.NextCallDelay, nil
}

// needsNewPlan reports whether the requests need a new plan.
func (e *Engine) needsNewPlan(now time.Time) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	for topic, r := range e.requests {
		if e.runningPlan == nil && r.needsNewReplicas(now) || e.runningPlan != nil && e.runningPlan.isOutdatedBy(topic, r, now) {
			return true
		}
	}
	return e.runningPlan != nil && e.runningPlan.isStuck && now.Sub(e.runningPlan.plannedAt) >= replanInterval
}

// isOutdatedBy reports whether the running plan has to be replaced because of a request. There are three cases:
//   - The request is part of the plan, but has expired because nobody polls it. Its remaining steps should not begin.
//   - The request is new, and supersedes a change of the same topic in the plan.
//   - The request is new and needs copies, and the plan is at least replanInterval old.
func (r *runningPlan) isOutdatedBy(topic string, request *request, now time.Time) bool {
	if request.isPlanned {
		return request.endedAt.IsZero() && !request.isOpen(now)
	}
	_, topicIsInPlan := r.proposal.Operation.Factors[topic]
	return request.isOpen(now) && (topicIsInPlan || request.needsNewReplicas(now) && now.Sub(r.plannedAt) >= replanInterval)
}

// recordProgress saves the executor's progress for PollReplicas and Turn: what each topic waits for, and whether copies are
// stuck.
func (e *Engine) recordProgress(p executor.Progress) {
	e.runningPlan.isStuck = p.InFlight == 0 && len(p.Waits) > 0
	e.stalledCopies = p.Stalled
	e.mu.Lock()
	defer e.mu.Unlock()
	e.waitMessage = ""
	e.topicWaits = p.TopicWaits
}

// endPlan records the end of the running plan. If the plan was stopped or has failed, its requests stay open, so that they are
// tried again.
func (e *Engine) endPlan(p executor.Progress) {
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.opts.Clock.Now()
	e.waitMessage = ""
	e.topicWaits = nil
	e.runningPlan = nil
	retryAt := now
	if p.State == executor.Failed {
		// Postpone counts the failed attempt, and returns the delay before the next attempt.
		retryAt = now.Add(e.batchRunner.Postpone())
	}
	failure := strings.Join(slices.Concat([]string{p.Note}, p.Warnings, []string{"the next attempt is at " + retryAt.UTC().Format(time.RFC3339)}), "; ")
	for _, r := range e.requests {
		switch {
		case !r.isPlanned || !r.endedAt.IsZero():
		case p.State == executor.Done:
			r.endAddingReplicas(r.leftOutReason, now)
		case p.State == executor.Failed:
			r.failure = failure
			r.retryAt = retryAt
		}
		r.isPlanned = false
	}
}

// callBackend calls the builtin backend or Cruise Control once, and reports throttles or reassignments that a batch leaves
// behind. Unlike a rebalance, it does not call moves.Run.Verify at the end, because PollReplicas checks the result of each
// topic separately.
func (e *Engine) callBackend(ctx context.Context, stop bool, backend moves.Engine) moves.Result {
	// The executor needs only the IDs of the cordoned brokers, not why each is cordoned.
	result := e.batchRunner.Move(ctx, backend,
		executor.Settings{Stop: stop, Cordons: moves.BrokerIDSet(e.settings.Cordons), Demoted: e.settings.Demoted})
	e.stopTimedOut = result.State == moves.Abandoned
	if leftovers := result.LeftBehind(); leftovers != "" && (e.isIdle() || e.stopTimedOut && !e.stopTimeoutReported) {
		logr.FromContextOrDiscard(ctx).Info("A change of replication factors has left something behind",
			"cluster", e.opts.Name, "warning", leftovers)
		if e.opts.OnIncompleteCleanup != nil {
			e.opts.OnIncompleteCleanup(ctx, leftovers)
		}
	}
	e.stopTimeoutReported = e.stopTimedOut
	return result
}

func (e *Engine) newRunningPlan(p *proposal.Proposal) *runningPlan {
	return &runningPlan{proposal: p, executor: executor.New(e.kafka, p, e.opts.Clock), plannedAt: e.opts.Clock.Now()}
}
