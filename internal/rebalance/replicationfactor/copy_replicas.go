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
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

const (
	// replanInterval is the minimum time between plans: with each plan the executor forgets how fast it may copy.
	replanInterval = time.Minute
	// failurePause is how long the topics of a run that has failed wait: somebody has to remove the cause.
	failurePause = 10 * time.Minute
	// cordonsInterval is how often a run reads the cordons that Kubernetes knows of.
	cordonsInterval = 10 * time.Second
)

// Turn continues the changes, and returns how long to wait before the next turn; zero if nothing is left to
// do. With stop it ends them: reassignments in flight are cancelled if that is safe, and throttles are
// restored.
//
// A rebalance of the same cluster has priority: the copies stop, and start again when it is done. Otherwise
// one large topic could delay the removal of a broker for hours.
func (b *Engine) Turn(ctx context.Context, stop bool) (time.Duration, error) {
	defer b.reportStalled()
	if err := b.resume(ctx); err != nil {
		return 0, fmt.Errorf("change replication factors: %w", err)
	}
	now := b.opts.Clock.Now()
	cluster, pause, open := b.pending(now)
	if b.idle() && (stop || !open) {
		return 0, nil
	}
	if !b.idle() {
		pause = 0
	}
	if pause = max(pause, b.yieldsUntil.Sub(now)); pause > 0 {
		return pause, nil
	}
	if other, ok := b.lock(cluster, now); !ok {
		return b.awaitRebalance(other), nil
	}
	after, err := b.advance(ctx, cluster, stop)
	b.unlock(cluster)
	if err != nil {
		b.wait(willBeRepeated(err))
		return 0, fmt.Errorf("change replication factors: %w", err)
	}
	return after, nil
}

func (b *Engine) reportStalled() {
	if b.idle() {
		b.stalled = 0
	}
	if b.opts.Stalled != nil {
		b.opts.Stalled(b.stalled)
	}
}

func (b *Engine) idle() bool { return b.run == nil && b.delegation == nil }

// run is the plan in progress.
type run struct {
	proposal *proposal.Proposal
	executor *executor.Executor
	planned  time.Time
	// stuck reports that nothing was in flight after the last turn although steps were left.
	stuck bool
	// cordons are as they were read at cordonsAt.
	cordons   map[int32]bool
	cordonsAt time.Time
}

// has reports whether a run, which may be nil, has a step for a partition.
func (r *run) has(p *observed.Partition) bool {
	if r == nil {
		return false
	}
	_, found := slices.BinarySearchFunc(r.proposal.Steps, *p, func(s proposal.Step, p observed.Partition) int {
		return comparePartitions(observed.Partition{Topic: s.Topic, ID: s.Partition}, p)
	})
	return found
}

// pending returns the cluster's ID, whether something is left to do, and how long until the first of it is due.
func (b *Engine) pending(now time.Time) (cluster string, pause time.Duration, open bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.requests.forget(now)
	var due []time.Time
	for _, r := range b.requests {
		switch {
		case !r.open(now):
		case b.engine == apiv1.EngineCruiseControl:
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
		return b.cluster, 0, false
	}
	return b.cluster, max(0, slices.MinFunc(due, time.Time.Compare).Sub(now)), true
}

// wait records why nothing is being copied.
func (b *Engine) wait(why string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.waits = why
}

// advance makes a turn while holding the lock.
func (b *Engine) advance(ctx context.Context, cluster string, stop bool) (time.Duration, error) {
	other := b.opts.Locks.Waiting(cluster)
	stop = stop || other != ""
	if b.idle() && stop {
		return busyRetry, nil
	}
	if !stop && !b.delegates() {
		if err := b.prepare(ctx); err != nil {
			return 0, err
		}
	}
	switch {
	case b.run != nil:
		// It has to end before Cruise Control takes over.
		return b.advanceRun(ctx, stop || b.delegates(), other)
	case b.delegates():
		return b.advanceDelegation(ctx, stop, other)
	}
	if _, pause, open := b.pending(b.opts.Clock.Now()); open {
		return max(pause, time.Second), nil
	}
	return 0, nil
}

// prepare removes replicas, which makes room, and then plans the copies.
func (b *Engine) prepare(ctx context.Context) error {
	if b.idle() {
		b.wait("")
	}
	b.removeReplicas(ctx)
	if b.delegates() || !b.outdated(b.opts.Clock.Now()) {
		return ctx.Err()
	}
	return b.plan(ctx)
}

func (b *Engine) delegates() bool { return b.engineOr("") == apiv1.EngineCruiseControl }

// advanceRun is the turn of the builtin engine. other is a rebalance that waits for it.
func (b *Engine) advanceRun(ctx context.Context, stop bool, other string) (time.Duration, error) {
	p, err := b.run.executor.Turn(ctx, executor.Settings{Stop: stop, Cordons: b.cordons(ctx)})
	if err != nil {
		return 0, err
	}
	if p.State == executor.Running {
		b.report(p)
		return p.Again, nil
	}
	if err := b.opts.Store.Save(ctx, nil); err != nil {
		return 0, fmt.Errorf("delete the finished plan: %w", err)
	}
	b.end(p)
	b.warn(ctx, p)
	if other != "" {
		return b.yieldTo(other), nil
	}
	return time.Second, nil
}

// cordons returns the brokers that must get no replicas. After an error the last ones stay in effect.
func (b *Engine) cordons(ctx context.Context) map[int32]bool {
	r := b.run
	if b.opts.Clock.Since(r.cordonsAt) < cordonsInterval {
		return r.cordons
	}
	r.cordonsAt = b.opts.Clock.Now()
	if limits, err := b.opts.Limits(ctx); err == nil {
		r.cordons = map[int32]bool{}
		for id, c := range limits.Cordons {
			r.cordons[id] = c != NotCordoned
		}
	}
	return r.cordons
}

// outdated reports whether the requests need a new plan.
func (b *Engine) outdated(now time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	for topic, r := range b.requests {
		if b.run == nil && r.copies(now) || b.run != nil && b.run.outdatedBy(topic, r, now) {
			return true
		}
	}
	return b.run != nil && b.run.stuck && now.Sub(b.run.planned) >= replanInterval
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
func (b *Engine) report(p executor.Progress) {
	b.run.stuck, b.stalled = p.InFlight == 0 && len(p.Waits) > 0, p.Stalled
	b.mu.Lock()
	defer b.mu.Unlock()
	b.waits, b.steps = "", p.TopicWaits
}

// end records the end of a run. Requests that were stopped or have failed stay open.
func (b *Engine) end(p executor.Progress) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.opts.Clock.Now()
	b.waits, b.steps, b.run = "", nil, nil
	retryAt := now.Add(failurePause)
	failure := strings.Join(slices.Concat([]string{p.Note}, p.Warnings, []string{"the next attempt is at " + retryAt.UTC().Format(time.RFC3339)}), "; ")
	for _, r := range b.requests {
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

// warn logs what a run leaves behind, such as a throttle: its topics may have no status that could say it.
func (b *Engine) warn(ctx context.Context, p executor.Progress) {
	for _, warning := range p.Warnings {
		logr.FromContextOrDiscard(ctx).Info("A change of replication factors has left something behind", "cluster", b.opts.Name, "warning", warning)
	}
}

func (b *Engine) newRun(p *proposal.Proposal) *run {
	return &run{proposal: p, executor: executor.New(b.kafka, p, b.opts.Clock), planned: b.opts.Clock.Now()}
}
