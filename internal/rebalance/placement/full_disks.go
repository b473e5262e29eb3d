package placement

import (
	"cmp"
	"slices"
	"sort"
)

// overshoot is how many more bytes than necessary may leave a disk if that spares moves,
// as a share of what is above its limit.
const overshoot = 0.05

// held is a replica on the broker at hand.
type held struct {
	part    *partition
	replica int
	// stuck replicas fit nowhere, which does not change while others move.
	stuck bool
}

// fullDisk is a broker above its limit, or one of several log directories that is.
type fullDisk struct {
	broker, dir int32
	used        float64
}

// relieve moves replicas off disks above the limit, the fullest first, until all are
// below it or nothing more can move. Each move lowers the bytes above the limits, so
// this ends.
func (p *planner) relieve() {
	for moved := true; moved; {
		moved = false
		for _, full := range p.aboveLimit() {
			if full.dir != noDir {
				moved = p.relieveDisk(full, p.otherDir) || moved
			}
			moved = p.relieveDisk(full, p.otherBroker) || moved
		}
	}
}

// relieveWithLeast relieves full disks, and then has replicas return whose disk has room for
// them after all: a later, larger one was enough.
func (p *planner) relieveWithLeast() {
	for again := true; again; {
		p.relieve()
		again = p.arrange()
		for _, part := range p.movable {
			for i, home := range part.home {
				if now := part.now[i]; now != home && p.fits(part, home) && p.others(part, i, p.brokers[home].rack) <= p.others(part, i, p.brokers[now].rack) {
					p.move(part, i, home)
					again = true
				}
			}
		}
	}
}

// aboveLimit are the disks above their limit, the fullest first.
func (p *planner) aboveLimit() []fullDisk {
	var full []fullDisk
	for i := range p.brokers {
		b := &p.brokers[i]
		if b.leaving || b.Capacity <= 0 {
			continue
		}
		if b.bytes > b.limit {
			full = append(full, fullDisk{int32(i), noDir, b.used()})
		}
		for j := range b.dirs {
			if d := &b.dirs[j]; d.Capacity > 0 && !d.Offline && d.bytes > d.limit {
				full = append(full, fullDisk{int32(i), int32(j), d.used()})
			}
		}
	}
	slices.SortStableFunc(full, func(a, b fullDisk) int { return cmp.Compare(b.used, a.used) })
	return full
}

// excess is how many bytes of a disk are above its limit.
func (p *planner) excess(of fullDisk) int64 {
	b := &p.brokers[of.broker]
	if of.dir != noDir {
		return b.dirs[of.dir].bytes - b.dirs[of.dir].limit
	}
	return b.bytes - b.limit
}

// on are the replicas on a disk that may move, from large to small.
func (p *planner) on(disk fullDisk) []held {
	var replicas []held
	for _, part := range p.movable {
		i := slices.Index(part.now, disk.broker)
		if i >= 0 && part.bytes > 0 && p.mayMove(part, i) && (disk.dir == noDir || part.dirs()[i] == disk.dir) {
			replicas = append(replicas, held{part: part, replica: i})
		}
	}
	return replicas
}

// relieveDisk moves the largest replicas that are not more than necessary, and last the
// smallest that is enough.
func (p *planner) relieveDisk(full fullDisk, to destination) (moved bool) {
	replicas := p.on(full)
	spare := int64(overshoot * float64(p.excess(full)))
	for excess := p.excess(full); excess > 0; excess = p.excess(full) {
		last := firstThatFits(replicas, smallest(replicas, excess), -1, -1, to)
		next := firstThatFits(replicas, smallest(replicas, excess)+1, len(replicas), 1, to)
		if next < 0 || last >= 0 && replicas[last].part.bytes <= max(excess+spare, withNext(replicas, next, excess)) {
			next = last
		}
		if next < 0 {
			return moved
		}
		to(&replicas[next], true)
		replicas = slices.Delete(replicas, next, next+1)
		moved = true
	}
	return moved
}

// smallest is the index of the last replica with at least so many bytes; -1 if there is
// none.
func smallest(replicas []held, bytes int64) int {
	return sort.Search(len(replicas), func(i int) bool { return replicas[i].part.bytes < bytes }) - 1
}

// withNext is how many bytes leave the disk if the next replica does, and then the
// smallest that is enough.
func withNext(replicas []held, next int, excess int64) int64 {
	bytes := replicas[next].part.bytes
	last := smallest(replicas, excess-bytes)
	if last == next {
		last--
	}
	if last < 0 {
		return 0
	}
	return bytes + replicas[last].part.bytes
}

// destination reports whether a replica fits somewhere else, and moves it there if it is to.
type destination func(h *held, move bool) (fits bool)

// otherDir is another log directory of the same broker: nothing is copied between brokers.
func (p *planner) otherDir(h *held, move bool) bool {
	b := &p.brokers[h.part.now[h.replica]]
	dirs := h.part.dirs()
	if !b.target {
		return false
	}
	to := p.bestDir(b.dirs, h.part.bytes)
	if to != noDir && move {
		b.dirs[dirs[h.replica]].add(-h.part.bytes, -1)
		b.dirs[to].add(h.part.bytes, 1)
		dirs[h.replica] = to
	}
	return to != noDir
}

func (p *planner) otherBroker(h *held, move bool) bool {
	to := p.elsewhere(h.part, h.replica)
	if to >= 0 && move {
		p.move(h.part, h.replica, to)
	}
	return to >= 0
}

// firstThatFits is the first replica that can move to the destination; -1 if there is none.
func firstThatFits(replicas []held, from, end, step int, to destination) int {
	for i := from; i != end; i += step {
		if h := &replicas[i]; !h.stuck {
			if to(h, false) {
				return i
			}
			h.stuck = true
		}
	}
	return -1
}

// elsewhere is the cheapest target for a replica that is no worse for the racks.
func (p *planner) elsewhere(part *partition, replica int) int32 {
	to := int32(-1)
	best := infinite
	own := p.others(part, replica, p.brokers[part.now[replica]].rack)
	for r := range p.racks {
		if p.others(part, replica, int32(r)) > own {
			continue
		}
		if b, cost := p.cheapest(part, r, best); b >= 0 {
			to = b
			best = cost
		}
	}
	return to
}
