// Package batch gathers keys into batches. A key is queued only once, however often it changes, so memory is bounded by the
// number of keys and the queue cannot overflow.
//
// The work queues of client-go and controller-runtime hand out one key at a time, and lock only that key. This queue closes a
// batch at a size or time limit, and keeps related keys, such as two resources for one topic, from being in flight together.
// Both features need to inspect the waiting keys, which those queues do not allow.
package batch

import (
	"container/heap"
	"slices"
	"sync"
	"time"

	"k8s.io/utils/clock"
)

// Priority decides which of the waiting keys are handed out first.
type Priority int

// Priorities, the most urgent first.
const (
	// PriorityChange is the priority of a changed resource. Its batch waits briefly (Window.Linger) to collect more keys.
	PriorityChange Priority = iota
	// PriorityResync is the priority of the periodic check of every key. Its batch never waits for more keys.
	PriorityResync
)

// Batch is a set of keys that are worked on together.
type Batch[K comparable] struct {
	// Keys in the order in which they should be worked on.
	Keys []K
	// Priorities of the keys, by index.
	Priorities []Priority
	// Locks has the lock name of each key, by index, as returned by the lockOf function of NewQueue. Keys with the same lock
	// name are never processed at the same time. An empty name locks nothing.
	Locks []string
	// SetAside counts the keys that have become blocked since the last batch. A key is blocked if it cannot be handed out because
	// the same key, or a key with the same lock name, is in flight (handed out and not yet done).
	SetAside int
	// Left is the number of keys that remain in the queue, including the delayed keys.
	Left int
}

// Queue holds keys until a batch takes them. Its methods may be called from any
// goroutine; it starts none itself.
type Queue[K comparable] struct {
	clock  clock.Clock
	lockOf func(K) string

	mu                   sync.Mutex
	seq                  uint64
	itemByKey            map[K]*item[K]
	itemByKeyIsOversized bool // set once itemByKey has grown large, so that it is reallocated when it drains
	ready                readyLists[K]
	backlog              backlog[K]
	delayed              dueHeap[K]
	// blocked has the items that cannot be handed out because their key, or a key with the same lock name, is in flight. Done
	// makes them ready again.
	blocked           []*item[K]
	blockedCount      int // since the last batch
	lockByInFlightKey map[K]string
	heldLocks         map[string]struct{}
	failures          map[K]failureStreak
	pause             queuePause
	// changed is closed and replaced whenever the queue changes, which wakes Next.
	changed chan struct{}
}

// NewQueue returns an empty queue. Keys for which lockOf returns the same non-empty name are never in flight together. lockOf
// is called under the queue's mutex when a batch is formed, and must not call the queue.
func NewQueue[K comparable](c clock.Clock, lockOf func(K) string) *Queue[K] {
	return &Queue[K]{
		clock:             c,
		lockOf:            lockOf,
		itemByKey:         map[K]*item[K]{},
		lockByInFlightKey: map[K]string{},
		heldLocks:         map[string]struct{}{},
		failures:          map[K]failureStreak{},
		changed:           make(chan struct{}),
	}
}

// Add queues keys. A key that is already queued keeps its position, unless p raises its priority. PriorityChange also ends
// a key's delay. A key in flight is handed out again after its batch is done.
func (q *Queue[K]) Add(p Priority, keys ...K) {
	if len(keys) == 0 {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	now := q.clock.Now()
	for _, k := range keys {
		q.add(k, p, now)
	}
	q.wakeWaiters()
}

func (q *Queue[K]) add(k K, p Priority, now time.Time) {
	it, ok := q.itemByKey[k]
	if !ok {
		it = &item[K]{key: k, priority: p, readyAt: now}
		q.itemByKey[k] = it
		q.appendReady(it)
		return
	}
	if p >= it.priority && it.state != stateDelayed {
		return
	}
	switch it.state {
	case stateDelayed:
		// A delayed key is usually backing off after a failure, and the periodic resync must not cut that short.
		if p == PriorityResync {
			return
		}
		heap.Remove(&q.delayed, it.heapIndex)
		it.priority, it.readyAt = p, now
		q.appendReady(it)
	case stateReady:
		q.ready[it.priority].remove(it)
		it.priority, it.readyAt = p, now
		q.appendReady(it)
	case stateBlocked:
		it.priority, it.readyAt = p, now
	}
}

// AddAfter queues a key after the delay d. If the key is already queued, the earlier time applies.
func (q *Queue[K]) AddAfter(k K, p Priority, d time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.addAfter(k, p, d)
	q.wakeWaiters()
}

func (q *Queue[K]) addAfter(k K, p Priority, d time.Duration) {
	due := q.clock.Now().Add(d)
	it, ok := q.itemByKey[k]
	if !ok {
		it = &item[K]{key: k, priority: p, readyAt: due}
		q.itemByKey[k] = it
		it.state = stateDelayed
		it.seq = q.nextSeq()
		heap.Push(&q.delayed, it)
		return
	}
	if it.state == stateDelayed && due.Before(it.readyAt) {
		it.readyAt = due
		heap.Fix(&q.delayed, it.heapIndex)
	}
}

// Done marks a batch as processed, and makes all blocked keys ready again.
func (q *Queue[K]) Done(b Batch[K]) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, k := range b.Keys {
		delete(q.heldLocks, q.lockByInFlightKey[k])
		delete(q.lockByInFlightKey, k)
	}
	for _, it := range slices.Backward(q.blocked) { // newest first, so that each insertion is at the front of the list, which is fast
		q.insertReady(it)
	}
	q.blocked = nil
	q.wakeWaiters()
}

// Len is the number of keys in the queue, which is Counts.Waiting plus Counts.Delayed.
func (q *Queue[K]) Len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.len()
}

// Counts is the number of keys in each state at one moment. A worker that queues a key again does so before it calls Done, so
// the three counts are never all zero while work remains.
type Counts struct {
	// Waiting keys can be processed now, or as soon as the batch that holds their key or lock is done.
	Waiting int
	// Delayed keys wait for their backoff.
	Delayed int
	// InFlight keys are being processed.
	InFlight int
}

// Counts returns the number of keys in each state.
func (q *Queue[K]) Counts() Counts {
	q.mu.Lock()
	defer q.mu.Unlock()
	return Counts{Waiting: q.len() - q.delayed.Len(), Delayed: q.delayed.Len(), InFlight: len(q.lockByInFlightKey)}
}

// OldestAge is the longest time that any key has been waiting, or 0 if no key is waiting. The delay of a key does not count as
// waiting.
func (q *Queue[K]) OldestAge() time.Duration {
	q.mu.Lock()
	defer q.mu.Unlock()
	now := q.clock.Now()
	oldest := now
	if len(q.backlog.keys) > 0 {
		oldest = q.backlog.queuedAt
	}
	for _, it := range q.itemByKey {
		if it.readyAt.Before(oldest) {
			oldest = it.readyAt
		}
	}
	return now.Sub(oldest)
}

func (q *Queue[K]) appendReady(it *item[K]) {
	it.seq = q.nextSeq()
	q.insertReady(it)
}

// insertReady adds an item to the ready items. Unlike appendReady, it keeps the item's sequence number, so that a key that was
// blocked returns to its old position in the queue.
func (q *Queue[K]) insertReady(it *item[K]) {
	it.state = stateReady
	q.ready[it.priority].insert(it)
}

func (q *Queue[K]) nextSeq() uint64 {
	q.seq++
	return q.seq
}

// wakeWaiters wakes all goroutines that are blocked in Next.
func (q *Queue[K]) wakeWaiters() {
	close(q.changed)
	q.changed = make(chan struct{})
}
