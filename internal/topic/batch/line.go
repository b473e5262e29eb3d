package batch

// line is a linked list of the ready items of one priority, ordered by sequence number. Unlike a heap, it yields its first item
// in constant time.
type line[K comparable] struct {
	first, last *item[K]
	len         int
}

// insert adds an item in sequence order. It is fast in the two common cases: a new item, which goes to the end, and an item
// that an earlier batch had to skip, which goes to the front.
func (l *line[K]) insert(it *item[K]) {
	it.before, it.behind = l.last, nil
	if l.last != nil && l.last.seq > it.seq {
		for it.behind = l.first; it.behind.seq < it.seq; {
			it.behind = it.behind.behind
		}
		it.before = it.behind.before
	}
	l.link(it.before, it)
	l.link(it, it.behind)
	l.len++
}

func (l *line[K]) remove(it *item[K]) {
	l.link(it.before, it.behind)
	it.before, it.behind = nil, nil
	l.len--
}

// link makes two items neighbors. A nil item stands for the start or end of the list.
func (l *line[K]) link(before, behind *item[K]) {
	if before == nil {
		l.first = behind
	} else {
		before.behind = behind
	}
	if behind == nil {
		l.last = before
	} else {
		behind.before = before
	}
}

// lines holds all ready items, by priority.
type lines[K comparable] [Resync + 1]line[K]

func (l *lines[K]) len() int { return l[Change].len + l[Resync].len }

// first returns the oldest of the most urgent items; nil if there is none.
func (l *lines[K]) first() *item[K] {
	if l[Change].len > 0 {
		return l[Change].first
	}
	return l[Resync].first
}
