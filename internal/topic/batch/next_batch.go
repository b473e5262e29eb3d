package batch

import (
	"container/heap"
	"context"
	"maps"
	"time"
)

// Window says how long the queue collects keys for a batch.
type Window struct {
	// MaxSize is the number of keys at which a batch is handed out immediately.
	MaxSize int
	// Linger is how long a smaller batch waits for more keys, counted from its first key.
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
	q.moveDueToReady(now)
	// Batches are taken from q.ready. The backlog has the keys of a full resync (see AddAll), which move to q.ready only as they
	// are needed to fill a batch.
	for q.ready.len()+len(q.backlog.keys) > 0 {
		q.moveBacklogToReady(w.MaxSize - q.ready[PriorityResync].len)
		if q.ready.len() == 0 {
			break // the backlog had only keys that are also queued individually, and these are delayed or blocked
		}
		if wait := q.remainingLinger(w, now); wait > 0 {
			return Batch[K]{}, wait, q.changed
		}
		if b := q.take(w.MaxSize); len(b.Keys) > 0 {
			return b, 0, nil
		}
	}
	if q.delayed.Len() > 0 {
		return Batch[K]{}, q.delayed[0].readyAt.Sub(now), q.changed
	}
	return Batch[K]{}, forever, q.changed
}

// moveDueToReady makes the delayed keys ready once their delay is over.
func (q *Queue[K]) moveDueToReady(now time.Time) {
	for q.delayed.Len() > 0 && !q.delayed[0].readyAt.After(now) {
		it := heap.Pop(&q.delayed).(*item[K])
		q.appendReady(it)
	}
}

// remainingLinger returns how much longer the next batch should wait for more keys.
func (q *Queue[K]) remainingLinger(w Window, now time.Time) time.Duration {
	if q.ready.len() >= w.MaxSize || q.ready[PriorityResync].len > 0 {
		return 0
	}
	return q.ready.first().readyAt.Add(w.Linger).Sub(now)
}

// take hands out up to maxSize ready keys. It skips a key while another batch, or this one, holds that key or a key with the
// same lock name (see NewQueue). Skipped keys stay blocked until Done is called.
func (q *Queue[K]) take(maxSize int) Batch[K] {
	n := min(maxSize, q.ready.len())
	b := Batch[K]{Keys: make([]K, 0, n), Priorities: make([]Priority, 0, n), Locks: make([]string, 0, n)}
	changeKeys := 0
	for q.ready.len() > 0 && len(b.Keys) < q.sizeLimit(changeKeys, maxSize) {
		it := q.ready.first()
		q.ready[it.priority].remove(it)
		lock := q.lockOf(it.key)
		if q.isBlocked(it.key, lock) {
			it.state = stateBlocked
			q.blocked = append(q.blocked, it)
			q.blockedCount++
			continue
		}
		delete(q.itemByKey, it.key)
		q.lockByInFlightKey[it.key] = lock
		if lock != "" {
			q.heldLocks[lock] = struct{}{}
		}
		if it.priority == PriorityChange {
			changeKeys++
		}
		b.Keys = append(b.Keys, it.key)
		b.Priorities = append(b.Priorities, it.priority)
		b.Locks = append(b.Locks, lock)
	}
	if len(b.Keys) > 0 {
		// b.SetAside is the number of keys that have become blocked since the last batch. b.Left is the number of keys that
		// remain in the queue.
		b.SetAside, q.blockedCount = q.blockedCount, 0
		b.Left = q.len()
	}
	q.shrinkItemMap(maxSize)
	return b
}

// shrinkItemMap reallocates the map of waiting keys after a large number of keys has drained, as after startup, because Go
// maps never shrink.
func (q *Queue[K]) shrinkItemMap(maxSize int) {
	if len(q.itemByKey) > 2*maxSize {
		q.itemByKeyIsOversized = true
	} else if q.itemByKeyIsOversized {
		q.itemByKey, q.itemByKeyIsOversized = maps.Collect(maps.All(q.itemByKey)), false
	}
}

// resyncShareDivisor limits the keys with PriorityResync in a batch that also has keys with PriorityChange. For example,
// with a MaxSize of 100, a batch with 3 changed keys takes at most 10 resync keys. The resync thus makes progress, but a change
// does not have to wait for a whole batch of resync keys to be processed.
const resyncShareDivisor = 10

// sizeLimit returns how many keys the batch being formed may have. changeKeys is the number of its keys with
// PriorityChange. The limit is maxSize, unless the batch has such keys and the next ready key is a resync key: see resyncShareDivisor.
func (q *Queue[K]) sizeLimit(changeKeys, maxSize int) int {
	if changeKeys == 0 || q.ready.first().priority == PriorityChange {
		return maxSize
	}
	return min(maxSize, changeKeys+max(1, maxSize/resyncShareDivisor))
}

func (q *Queue[K]) isBlocked(k K, lock string) bool {
	if _, ok := q.lockByInFlightKey[k]; ok {
		return true
	}
	_, ok := q.heldLocks[lock]
	return ok && lock != ""
}
