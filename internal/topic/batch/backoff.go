package batch

import "time"

// The backoff of a key, or of a paused queue, starts at MinBackoff and doubles with each failure up to MaxBackoff.
const (
	MinBackoff = time.Second
	MaxBackoff = time.Minute
)

// failureStreak counts the consecutive failures of a key, and says when they began.
type failureStreak struct {
	since time.Time
	count int
}

// queuePause is the backoff of the whole queue: until is the time when batches are handed out again, and count is the number of
// consecutive pauses.
type queuePause struct {
	until time.Time
	count int
}

// Retry queues a key again after its backoff, but not before atLeast has
// passed, and returns the delay. Forget resets the backoff.
func (q *Queue[K]) Retry(k K, p Priority, atLeast time.Duration) time.Duration {
	q.mu.Lock()
	defer q.mu.Unlock()
	failures := q.failures[k]
	if failures.since.IsZero() {
		failures.since = q.clock.Now()
	}
	d := max(Backoff(failures.count), atLeast)
	failures.count++
	q.failures[k] = failures
	q.addAfter(k, p, d)
	q.wakeWaiters()
	return d
}

// Forget resets the backoff of a key.
func (q *Queue[K]) Forget(k K) {
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.failures, k)
}

// ResetFailing restarts the measurement of how long a key has been failing: Failing returns 0 until the next Retry. Unlike
// Forget, it keeps the key's backoff. Call it after a Retry that should not count toward how long the key has been failing.
func (q *Queue[K]) ResetFailing(k K) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if failures, ok := q.failures[k]; ok {
		failures.since = time.Time{}
		q.failures[k] = failures
	}
}

// Failing returns the duration for which a key has been failing: the time since its first Retry after the last Forget or
// ResetFailing, or 0.
func (q *Queue[K]) Failing(k K) time.Duration {
	q.mu.Lock()
	defer q.mu.Unlock()
	failures, ok := q.failures[k]
	if !ok || failures.since.IsZero() {
		return 0
	}
	return q.clock.Since(failures.since)
}

// Pause stops handing out batches for a backoff period, which it returns. The backoff grows with each call until Resume is
// called.
func (q *Queue[K]) Pause() time.Duration {
	q.mu.Lock()
	defer q.mu.Unlock()
	d := Backoff(q.pause.count)
	q.pause.count++
	q.pause.until = q.clock.Now().Add(d)
	q.wakeWaiters()
	return d
}

// Resume ends a pause and resets its backoff.
func (q *Queue[K]) Resume() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.pause.count == 0 {
		return
	}
	q.pause = queuePause{}
	q.wakeWaiters()
}

// Backoff is the delay after a number of failures in a row.
func Backoff(failures int) time.Duration {
	d := MinBackoff
	for range failures {
		if d >= MaxBackoff {
			return MaxBackoff
		}
		d *= 2
	}
	return min(d, MaxBackoff)
}
