package replicationfactor

import (
	"context"
	"fmt"
	"strings"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// replanInterval is the minimum time between plans: with each plan the executor forgets how fast it may copy.
const replanInterval = time.Minute

// Turn continues the copies, and returns how long to wait before the next turn; zero if nothing is left to
// do. With stop it ends them: reassignments in flight are cancelled if that is safe, and throttles are
// restored.
//
// A rebalance of the same cluster has priority: the copies stop, and start again when it is done. Otherwise
// one large topic could delay the removal of a broker for hours.
func (b *Engine) Turn(ctx context.Context, stop bool) (time.Duration, error) {
	if err := b.resume(ctx); err != nil {
		return 0, fmt.Errorf("change replication factors: %w", err)
	}
	now := b.opts.Clock.Now()
	cluster, open := b.pending(now)
	if b.idle() && (stop || !open) {
		return 0, nil
	}
	if pause := b.yieldsUntil.Sub(now); b.idle() && pause > 0 {
		return pause, nil
	}
	if other, ok := b.opts.Locks.Acquire(cluster, b.holder()); !ok {
		return b.awaitRebalance(other), nil
	}
	after, err := b.advance(ctx, cluster, stop)
	if b.idle() {
		b.opts.Locks.Release(cluster, b.holder())
	}
	if err != nil {
		b.wait("the last attempt failed and will be repeated: " + err.Error())
		return 0, fmt.Errorf("change replication factors: %w", err)
	}
	return after, nil
}

func (b *Engine) idle() bool { return b.run == nil && b.delegation == nil }

// run is the plan in progress.
type run struct {
	proposal *proposal.Proposal
	executor *executor.Executor
	planned  time.Time
	// stuck reports that nothing was in flight after the last turn although steps were left.
	stuck bool
}

// pending reports whether something is left to do, and returns the cluster's ID.
func (b *Engine) pending(now time.Time) (cluster string, open bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.requests.forget(now)
	for _, r := range b.requests {
		open = open || r.open(now)
	}
	return b.cluster, open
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
	if !stop && !b.delegates() && b.outdated(b.opts.Clock.Now()) {
		if err := b.plan(ctx); err != nil {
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
	return 0, nil
}

func (b *Engine) delegates() bool { return b.engineOr("") == apiv1.EngineCruiseControl }

// advanceRun is the turn of the builtin engine. other is a rebalance that waits for it.
func (b *Engine) advanceRun(ctx context.Context, stop bool, other string) (time.Duration, error) {
	p, err := b.run.executor.Turn(ctx, executor.Settings{Stop: stop})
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
	b.end(p.State == executor.Done)
	if other != "" {
		return b.yieldTo(other), nil
	}
	return time.Second, nil
}

// outdated reports whether the requests need a new plan. Steps that are no longer needed should not begin;
// new requests can wait a little.
func (b *Engine) outdated(now time.Time) bool {
	if b.run == nil {
		return true
	}
	waited := now.Sub(b.run.planned) >= replanInterval
	if waited && b.run.stuck {
		return true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for topic, r := range b.requests {
		_, known := b.run.proposal.Operation.Factors[topic]
		switch {
		case r.planned && r.ended.IsZero() && !r.open(now):
			return true
		case !r.planned && r.open(now) && (known || waited):
			return true
		}
	}
	return false
}

// report remembers, by topic, what the steps wait for.
func (b *Engine) report(p executor.Progress) {
	b.run.stuck = p.InFlight == 0 && len(p.Waits) > 0
	b.mu.Lock()
	defer b.mu.Unlock()
	b.waits, b.steps = "", map[string]string{}
	for _, w := range p.Waits {
		partition, why, _ := strings.Cut(w.Message, ": ")
		if i := strings.LastIndexByte(partition, '-'); i > 0 {
			b.steps[partition[:i]] = "partition " + partition[i+1:] + ": " + why
		}
	}
}

// end records the end of a run. Requests that were stopped stay open.
func (b *Engine) end(done bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.waits, b.steps, b.run = "", nil, nil
	for _, r := range b.requests {
		if done && r.planned && r.ended.IsZero() {
			r.end(r.left, b.opts.Clock.Now())
		}
		r.planned = false
	}
}

func (b *Engine) newRun(p *proposal.Proposal) *run {
	return &run{proposal: p, executor: executor.New(b.kafka, p, b.opts.Clock), planned: b.opts.Clock.Now()}
}
