package batch

// readyList is a linked list of the queue's items that have the same priority and are ready for a batch. They are ordered by
// arrival (item.seq). Unlike a heap, the list yields its first item in constant time.
type readyList[K comparable] struct {
	first, last *item[K]
	len         int
}

// insert adds an item in sequence order. It is fast in the two common cases: a new item, which goes to the end, and an item
// that an earlier batch had to skip, which goes to the front.
func (l *readyList[K]) insert(it *item[K]) {
	it.prev, it.next = l.last, nil
	if l.last != nil && l.last.seq > it.seq {
		for it.next = l.first; it.next.seq < it.seq; {
			it.next = it.next.next
		}
		it.prev = it.next.prev
	}
	l.link(it.prev, it)
	l.link(it, it.next)
	l.len++
}

func (l *readyList[K]) remove(it *item[K]) {
	l.link(it.prev, it.next)
	it.prev, it.next = nil, nil
	l.len--
}

// link makes two items neighbors. A nil item stands for the start or end of the list.
func (l *readyList[K]) link(prev, next *item[K]) {
	if prev == nil {
		l.first = next
	} else {
		prev.next = next
	}
	if next == nil {
		l.last = prev
	} else {
		next.prev = prev
	}
}

// readyLists has one list for each Priority, and is indexed by it. There are two priorities: PriorityChange (0), which is more urgent,
// and PriorityResync (1).
type readyLists[K comparable] [PriorityResync + 1]readyList[K]

func (l *readyLists[K]) len() int { return l[PriorityChange].len + l[PriorityResync].len }

// first returns the oldest item of the most urgent priority, or nil if there is none.
func (l *readyLists[K]) first() *item[K] {
	if l[PriorityChange].len > 0 {
		return l[PriorityChange].first
	}
	return l[PriorityResync].first
}
