package batch

import "time"

// itemState says whether an item is ready for the next batch, delayed until a later time, or blocked. An item is blocked while
// a batch is processing the same key or a related key (one with the same lock name: see NewQueue).
type itemState int

const (
	stateReady itemState = iota
	stateDelayed
	stateBlocked
)

// item is a key that waits in the queue.
type item[K comparable] struct {
	key      K
	priority Priority
	// seq is a sequence number that orders the items by arrival.
	seq uint64
	// readyAt is when the item became ready or, for a delayed item, when it will become ready.
	readyAt time.Time
	state   itemState
	// heapIndex is the position of a delayed item in the dueHeap.
	heapIndex int
	// prev and next are the neighbors in the linked list of ready items.
	prev, next *item[K]
}

// dueHeap is a container/heap of the delayed items, with the item that becomes ready first on top.
type dueHeap[K comparable] []*item[K]

func (h *dueHeap[K]) Len() int { return len(*h) }

func (h *dueHeap[K]) Less(i, j int) bool {
	a, b := (*h)[i], (*h)[j]
	if !a.readyAt.Equal(b.readyAt) {
		return a.readyAt.Before(b.readyAt)
	}
	return a.seq < b.seq
}

func (h *dueHeap[K]) Swap(i, j int) {
	items := *h
	items[i], items[j] = items[j], items[i]
	items[i].heapIndex, items[j].heapIndex = i, j
}

func (h *dueHeap[K]) Push(x any) {
	it := x.(*item[K])
	it.heapIndex = len(*h)
	*h = append(*h, it)
}

func (h *dueHeap[K]) Pop() any {
	items, last := *h, len(*h)-1
	it := items[last]
	items[last] = nil
	*h = items[:last]
	return it
}
