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
func (e *Engine) lock(cluster string, now time.Time) (other string, ok bool) {
	other, ok = e.opts.Locks.Acquire(cluster, e.holder())
	if !ok || e.opts.Locks.Waiting(cluster) == "" {
		e.awaitedSince = time.Time{}
	} else if e.awaitedSince.IsZero() {
		e.awaitedSince = now
	}
	return other, ok
}

// unlock releases the lock after a turn, unless a run needs it. A run that has to give it up is kept, and
// continues after the rebalance.
func (e *Engine) unlock(cluster string) {
	overdue := !e.awaitedSince.IsZero() && e.opts.Clock.Since(e.awaitedSince) >= longestStop
	if overdue {
		e.yieldTo(e.opts.Locks.Waiting(cluster))
	}
	if overdue || e.idle() {
		e.opts.Locks.Release(cluster, e.holder())
	}
}

// awaitRebalance returns when to try again while a rebalance is in progress.
func (e *Engine) awaitRebalance(other string) time.Duration {
	e.wait(forRebalance(other))
	return busyRetry
}

// yieldTo returns how long copies wait after they were stopped for a rebalance.
func (e *Engine) yieldTo(other string) time.Duration {
	e.yieldsUntil = e.opts.Clock.Now().Add(yieldTime)
	e.wait(forRebalance(other))
	return yieldTime
}

func forRebalance(other string) string {
	return "waiting for " + other + ", which moves replicas of this Kafka cluster"
}

// holder is the name of these changes in the messages of others that wait for them.
func (e *Engine) holder() string { return "changes of replication factors in " + e.opts.Name }

// Release lets others move replicas of the cluster, whatever is in flight.
func (e *Engine) Release() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.opts.Locks.Release(e.cluster, e.holder())
}
