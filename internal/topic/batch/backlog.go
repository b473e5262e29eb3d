package batch

import (
	"slices"
	"time"
)

// backlog has resync keys that wait behind all other keys. A plain slice needs a sixth of the memory of queue items, and gives
// the garbage collector no item pointers to follow.
type backlog[K comparable] struct {
	keys  []K
	since time.Time
}

// AddAll queues a large number of keys with the priority Resync, and takes ownership of the slice. A key that is also added by
// another method before its turn may be handed out twice.
func (q *Queue[K]) AddAll(keys []K) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.admit(len(q.backlog.keys))
	q.backlog.since = q.clock.Now()
	q.backlog.keys = slices.DeleteFunc(keys, func(k K) bool { return q.waiting[k] != nil })
	q.signal()
}

// admit moves keys from the backlog until n more are ready.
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
