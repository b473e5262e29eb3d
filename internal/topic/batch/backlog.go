package batch

import (
	"slices"
	"time"
)

// backlog has the keys of a full resync, which AddAll queues behind all other keys. A key gets its entry in the queue (type
// item) only when a batch is about to take it. Until then the keys stay in a plain slice, which needs a sixth of the memory,
// and gives the garbage collector no item pointers to follow.
type backlog[K comparable] struct {
	keys     []K
	queuedAt time.Time
}

// AddAll queues a large number of keys with PriorityResync, and takes ownership of the slice. If Add is called for a key
// that is still in the backlog, that key may be handed out twice.
func (q *Queue[K]) AddAll(keys []K) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.moveBacklogToReady(len(q.backlog.keys))
	q.backlog.queuedAt = q.clock.Now()
	q.backlog.keys = slices.DeleteFunc(keys, func(k K) bool { return q.itemByKey[k] != nil })
	q.wakeWaiters()
}

// moveBacklogToReady moves keys from the backlog to the list from which batches are taken, until that list has grown by n or
// the backlog is empty.
func (q *Queue[K]) moveBacklogToReady(n int) {
	for targetLen := q.ready.len() + n; len(q.backlog.keys) > 0 && q.ready.len() < targetLen; {
		q.add(q.backlog.keys[0], PriorityResync, q.backlog.queuedAt)
		q.backlog.keys = q.backlog.keys[1:]
	}
	if len(q.backlog.keys) == 0 {
		q.backlog.keys = nil
	}
}

func (q *Queue[K]) len() int { return len(q.itemByKey) + len(q.backlog.keys) }
