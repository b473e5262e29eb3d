package batch

import (
	"slices"
	"time"
)

// backlog has the keys of a full resync, which AddAll queues behind all other keys. They become queue items only when a batch
// is about to take them. Until then they stay in a plain slice, which needs a sixth of the memory, and gives the garbage
// collector no item pointers to follow.
type backlog[K comparable] struct {
	keys  []K
	since time.Time
}

// AddAll queues a large number of keys with the priority Resync, and takes ownership of the slice. If Add is called for a key
// that is still in the backlog, that key may be handed out twice.
func (q *Queue[K]) AddAll(keys []K) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.admit(len(q.backlog.keys))
	q.backlog.since = q.clock.Now()
	q.backlog.keys = slices.DeleteFunc(keys, func(k K) bool { return q.waiting[k] != nil })
	q.signal()
}

// admit moves keys from the backlog to the ready items, until there are n more ready items or the backlog is empty.
func (q *Queue[K]) admit(n int) {
	for enough := q.ready.len() + n; len(q.backlog.keys) > 0 && q.ready.len() < enough; {
		q.add(q.backlog.keys[0], Resync, q.backlog.since)
		q.backlog.keys = q.backlog.keys[1:]
	}
	if len(q.backlog.keys) == 0 {
		q.backlog.keys = nil
	}
}

func (q *Queue[K]) len() int { return len(q.waiting) + len(q.backlog.keys) }
