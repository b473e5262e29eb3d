package replicationfactor

import "time"

const (
	// busyRetry is how often to try again while a rebalance is in progress.
	busyRetry = 10 * time.Second
	// yieldTime is how long copies wait for a rebalance after they were stopped for it: it tries
	// again after 10 s, and once more when its proposal is approved.
	yieldTime = time.Minute
	// longestStop is how long a rebalance waits for a stop that cannot end, because Cruise Control or the
	// store does not answer. It is longer than the engines take to give up by themselves.
	longestStop = 15 * time.Minute
)

// lock takes the lock of the cluster, or returns who has it.
func (b *Engine) lock(cluster string, now time.Time) (other string, ok bool) {
	other, ok = b.opts.Locks.Acquire(cluster, b.holder())
	if !ok || b.opts.Locks.Waiting(cluster) == "" {
		b.awaitedSince = time.Time{}
	} else if b.awaitedSince.IsZero() {
		b.awaitedSince = now
	}
	return other, ok
}

// unlock releases the lock after a turn, unless a run needs it. A run that has to give it up is kept, and
// continues after the rebalance.
func (b *Engine) unlock(cluster string) {
	overdue := !b.awaitedSince.IsZero() && b.opts.Clock.Since(b.awaitedSince) >= longestStop
	if overdue {
		b.yieldTo(b.opts.Locks.Waiting(cluster))
	}
	if overdue || b.idle() {
		b.opts.Locks.Release(cluster, b.holder())
	}
}

// awaitRebalance returns when to try again while a rebalance is in progress.
func (b *Engine) awaitRebalance(other string) time.Duration {
	b.wait(forRebalance(other))
	return busyRetry
}

// yieldTo returns how long copies wait after they were stopped for a rebalance.
func (b *Engine) yieldTo(other string) time.Duration {
	b.yieldsUntil = b.opts.Clock.Now().Add(yieldTime)
	b.wait(forRebalance(other))
	return yieldTime
}

func forRebalance(other string) string {
	return "waiting for " + other + ", which moves replicas of this Kafka cluster"
}

// holder is the name of these changes in the messages of others that wait for them.
func (b *Engine) holder() string { return "changes of replication factors in " + b.opts.Name }

// Release lets others move replicas of the cluster, whatever is in flight.
func (b *Engine) Release() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.opts.Locks.Release(b.cluster, b.holder())
}
