package batch

// line holds the ready items of one priority in the order of their sequence numbers. Unlike in a
// heap, the time to take the first does not grow with their number.
type line[K comparable] struct {
	first, last *item[K]
	len         int
}

// insert is quick for the newest item, and for one of the oldest that was set aside.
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

// link makes two items neighbours; nil stands for an end of the line.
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
