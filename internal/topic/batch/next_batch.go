package batch

import (
	"container/heap"
	"context"
	"maps"
	"time"
)

// Window says when a batch closes.
type Window struct {
	// MaxSize is the number of keys at which a batch closes immediately.
	MaxSize int
	// Linger is how long after its first key a smaller batch closes.
	Linger time.Duration
}

// forever is the wait time that means "until the queue changes".
const forever = time.Duration(-1)

// Next blocks until a batch is ready: MaxSize keys are waiting, Linger has passed since the first key, or a resync key is
// waiting. Its only error is the error of ctx. The caller must call Done with the batch.
func (q *Queue[K]) Next(ctx context.Context, w Window) (Batch[K], error) {
	for {
		if err := ctx.Err(); err != nil {
			return Batch[K]{}, err
		}
		b, wait, changed := q.tryTake(w)
		if len(b.Keys) > 0 {
			return b, nil
		}
		if err := q.sleep(ctx, wait, changed); err != nil {
			return Batch[K]{}, err
		}
	}
}

func (q *Queue[K]) sleep(ctx context.Context, wait time.Duration, changed <-chan struct{}) error {
	var due <-chan time.Time
	if wait != forever {
		t := q.clock.NewTimer(wait)
		defer t.Stop()
		due = t.C()
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-changed:
	case <-due:
	}
	return nil
}

// tryTake returns a batch if one is ready. Otherwise it returns how long to wait, and a channel that is closed when the queue
// changes.
func (q *Queue[K]) tryTake(w Window) (Batch[K], time.Duration, <-chan struct{}) {
	q.mu.Lock()
	defer q.mu.Unlock()
	now := q.clock.Now()
	if wait := q.pause.until.Sub(now); wait > 0 {
		return Batch[K]{}, wait, q.changed
	}
	q.promote(now)
	for q.ready.len()+len(q.backlog.keys) > 0 {
		q.admit(w.MaxSize - q.ready[Resync].len)
		if q.ready.len() == 0 {
			break // the remaining backlog keys were already queued, and are delayed or set aside
		}
		if wait := q.remainingLinger(w, now); wait > 0 {
			return Batch[K]{}, wait, q.changed
		}
		if b := q.take(w.MaxSize); len(b.Keys) > 0 {
			return b, 0, nil
		}
	}
	if q.delayed.Len() > 0 {
		return Batch[K]{}, q.delayed[0].since.Sub(now), q.changed
	}
	return Batch[K]{}, forever, q.changed
}

// promote makes keys ready whose delay is over.
func (q *Queue[K]) promote(now time.Time) {
	for q.delayed.Len() > 0 && !q.delayed[0].since.After(now) {
		it := heap.Pop(&q.delayed).(*item[K])
		q.pushReady(it)
	}
}

// remainingLinger returns how much longer the next batch should wait for more keys.
func (q *Queue[K]) remainingLinger(w Window, now time.Time) time.Duration {
	if q.ready.len() >= w.MaxSize || q.ready[Resync].len > 0 {
		return 0
	}
	return q.ready.first().since.Add(w.Linger).Sub(now)
}

// take hands out up to size ready keys. It skips a key if that key, or another key with the same lock name, is in flight.
// Skipped keys are set aside until Done is called.
func (q *Queue[K]) take(size int) Batch[K] {
	n := min(size, q.ready.len())
	b := Batch[K]{Keys: make([]K, 0, n), Priorities: make([]Priority, 0, n), Locks: make([]string, 0, n)}
	changes := 0
	for q.ready.len() > 0 && len(b.Keys) < q.room(changes, size) {
		it := q.ready.first()
		q.ready[it.priority].remove(it)
		lock := q.lockOf(it.key)
		if q.inFlight(it.key, lock) {
			it.place = inAside
			q.aside = append(q.aside, it)
			q.setAside++
			continue
		}
		delete(q.waiting, it.key)
		q.inFlightLocks[it.key] = lock
		if lock != "" {
			q.locks[lock] = struct{}{}
		}
		if it.priority == Change {
			changes++
		}
		b.Keys = append(b.Keys, it.key)
		b.Priorities = append(b.Priorities, it.priority)
		b.Locks = append(b.Locks, lock)
	}
	if len(b.Keys) > 0 {
		b.SetAside, q.setAside = q.setAside, 0
		b.Left = q.len()
	}
	q.shrink(size)
	return b
}

// shrink reallocates the map of waiting keys after a large backlog has drained, as after startup, because Go maps never shrink.
func (q *Queue[K]) shrink(size int) {
	if len(q.waiting) > 2*size {
		q.grown = true
	} else if q.grown {
		q.waiting, q.grown = maps.Collect(maps.All(q.waiting)), false
	}
}

// resyncShareDivisor limits resync keys to a tenth of the batch size in a batch that also has keys of the priority Change. The
// resync thus gets a share of each such batch that has room left, but a change does not have to wait for a whole batch of
// resync keys to be processed.
const resyncShareDivisor = 10

// room returns how many keys the batch being formed may have. changes is the number of its keys with the priority Change. The
// limit is size, unless the batch has changes and the next ready key is a resync key: see resyncShareDivisor.
func (q *Queue[K]) room(changes, size int) int {
	if changes == 0 || q.ready.first().priority == Change {
		return size
	}
	return min(size, changes+max(1, size/resyncShareDivisor))
}

func (q *Queue[K]) inFlight(k K, lock string) bool {
	if _, ok := q.inFlightLocks[k]; ok {
		return true
	}
	_, ok := q.locks[lock]
	return ok && lock != ""
}
