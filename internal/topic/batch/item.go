package batch

import "time"

// place says where in the queue an item is: ready for the next batch, delayed until a later time, or set aside until a batch
// that holds its key or lock is done.
type place int

const (
	inReady place = iota
	inDelayed
	inAside
)

// item is a key that waits in the queue.
type item[K comparable] struct {
	key      K
	priority Priority
	seq      uint64
	// since is when the item became ready or, for a delayed item, when it will become ready.
	since time.Time
	place place
	// index is the position of a delayed item in the dueHeap.
	index int
	// before and behind are the previous and next items in the list of ready items.
	before, behind *item[K]
}

// dueHeap is a container/heap of the delayed items.
type dueHeap[K comparable] []*item[K]

func (h *dueHeap[K]) Len() int { return len(*h) }

func (h *dueHeap[K]) Less(i, j int) bool {
	a, b := (*h)[i], (*h)[j]
	if !a.since.Equal(b.since) {
		return a.since.Before(b.since)
	}
	return a.seq < b.seq
}

func (h *dueHeap[K]) Swap(i, j int) {
	items := *h
	items[i], items[j] = items[j], items[i]
	items[i].index, items[j].index = i, j
}

func (h *dueHeap[K]) Push(x any) {
	it := x.(*item[K])
	it.index = len(*h)
	*h = append(*h, it)
}

func (h *dueHeap[K]) Pop() any {
	items, last := *h, len(*h)-1
	it := items[last]
	items[last] = nil
	*h = items[:last]
	return it
}
