package placement

import (
	"cmp"
	"slices"
	"sort"
)

// This file relieves disks that are fuller than Operation.DiskLimit allows, by moving replicas off them. The excess of a
// disk is the number of bytes above its limit.

// maxOvershoot is how many more bytes than necessary may leave a disk if that saves moves, as a fraction of the
// bytes above its limit.
const maxOvershoot = 0.05

// diskReplica is a replica on the disk that is being relieved.
type diskReplica struct {
	part    *partition
	replica int
	// fitsNowhere caches that the replica has no destination. Moving other replicas does not change that.
	fitsNowhere bool
}

// fullDisk is a broker, or one of its log directories, that exceeds the disk limit.
type fullDisk struct {
	// broker and dir are indexes. dir is noDir if the broker as a whole exceeds the limit.
	broker, dir int32
	// used is the fraction of the disk that is in use.
	used float64
}

// relieveFullDisks moves replicas off disks above the limit, the fullest first, until all are below it or nothing more can
// move. Each move lowers the bytes above the limits, so the loop terminates.
func (p *planner) relieveFullDisks() {
	for moved := true; moved; {
		moved = false
		for _, full := range p.fullDisks() {
			if full.dir != noDir {
				moved = p.relieveDisk(full, p.toOtherDir) || moved
			}
			moved = p.relieveDisk(full, p.toOtherBroker) || moved
		}
	}
}

// relieveWithFewestBytes relieves full disks, and then undoes the moves that a later, larger move has made
// unnecessary.
func (p *planner) relieveWithFewestBytes() {
	for again := true; again; {
		p.relieveFullDisks()
		again = p.reviseLogDirs()
		for _, part := range p.movable {
			for i, origin := range part.baseline {
				if now := part.target[i]; now != origin && p.fits(part, origin) && p.rackPeers(part, i, p.brokers[origin].rack) <= p.rackPeers(part, i, p.brokers[now].rack) {
					p.moveReplica(part, i, origin)
					again = true
				}
			}
		}
	}
}

// fullDisks returns the disks above their limit, the fullest first.
func (p *planner) fullDisks() []fullDisk {
	var full []fullDisk
	for i := range p.brokers {
		b := &p.brokers[i]
		if b.leaving || b.Capacity <= 0 {
			continue
		}
		if b.bytes > b.limit {
			full = append(full, fullDisk{int32(i), noDir, b.diskUsage()})
		}
		for j := range b.dirs {
			if d := &b.dirs[j]; d.Capacity > 0 && !d.Offline && d.bytes > d.limit {
				full = append(full, fullDisk{int32(i), int32(j), d.diskUsage()})
			}
		}
	}
	slices.SortStableFunc(full, func(a, b fullDisk) int { return cmp.Compare(b.used, a.used) })
	return full
}

// excessBytes returns by how many bytes a disk exceeds its limit.
func (p *planner) excessBytes(of fullDisk) int64 {
	b := &p.brokers[of.broker]
	if of.dir != noDir {
		return b.dirs[of.dir].bytes - b.dirs[of.dir].limit
	}
	return b.bytes - b.limit
}

// movableReplicasOn returns the replicas on a disk that may move, by descending size.
func (p *planner) movableReplicasOn(disk fullDisk) []diskReplica {
	var replicas []diskReplica
	for _, part := range p.movable {
		i := slices.Index(part.target, disk.broker)
		if i >= 0 && part.bytes > 0 && p.mayMove(part, i) && (disk.dir == noDir || part.targetDirs()[i] == disk.dir) {
			replicas = append(replicas, diskReplica{part: part, replica: i})
		}
	}
	return replicas
}

// relieveDisk moves replicas off one disk until it is within its limit or nothing fits elsewhere, and reports whether it
// moved any. To copy few bytes, it moves the largest replicas that are smaller than the remaining excess, and finally the
// smallest replica that covers the rest. The function to finds the destinations.
func (p *planner) relieveDisk(full fullDisk, to relocateFunc) (moved bool) {
	replicas := p.movableReplicasOn(full)
	spare := int64(maxOvershoot * float64(p.excessBytes(full)))
	for excess := p.excessBytes(full); excess > 0; excess = p.excessBytes(full) {
		// last is the smallest replica that would remove the whole excess, and next is the largest one that would not.
		last := firstThatFits(replicas, smallestAtLeast(replicas, excess), -1, -1, to)
		next := firstThatFits(replicas, smallestAtLeast(replicas, excess)+1, len(replicas), 1, to)
		if next < 0 || last >= 0 && replicas[last].part.bytes <= max(excess+spare, bytesMovedWith(replicas, next, excess)) {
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

// smallestAtLeast returns the index of the smallest replica with at least the given size, or -1. The replicas are
// sorted by descending size.
func smallestAtLeast(replicas []diskReplica, bytes int64) int {
	return sort.Search(len(replicas), func(i int) bool { return replicas[i].part.bytes < bytes }) - 1
}

// bytesMovedWith returns how many bytes leave the disk if the replica at index next moves, followed by the
// smallest replica that covers the rest of the excess.
func bytesMovedWith(replicas []diskReplica, next int, excess int64) int64 {
	bytes := replicas[next].part.bytes
	last := smallestAtLeast(replicas, excess-bytes)
	if last == next {
		last--
	}
	if last < 0 {
		return 0
	}
	return bytes + replicas[last].part.bytes
}

// relocateFunc reports whether a replica fits somewhere else. If move is true, it also moves the replica there.
type relocateFunc func(h *diskReplica, move bool) (fits bool)

// toOtherDir is the relocateFunc for another log directory of the same broker, which needs no copy between
// brokers.
func (p *planner) toOtherDir(h *diskReplica, move bool) bool {
	b := &p.brokers[h.part.target[h.replica]]
	dirs := h.part.targetDirs()
	if !b.isDestination {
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

func (p *planner) toOtherBroker(h *diskReplica, move bool) bool {
	to := p.cheapestDestination(h.part, h.replica)
	if to >= 0 && move {
		p.moveReplica(h.part, h.replica, to)
	}
	return to >= 0
}

// firstThatFits walks over the replicas from the index from up to, but not including, the index end, in the direction of
// step. It returns the index of the first replica for which the function to finds a destination, or -1.
func firstThatFits(replicas []diskReplica, from, end, step int, to relocateFunc) int {
	for i := from; i != end; i += step {
		if h := &replicas[i]; !h.fitsNowhere {
			if to(h, false) {
				return i
			}
			h.fitsNowhere = true
		}
	}
	return -1
}

// cheapestDestination returns the broker on which a replica adds the least imbalance, among the brokers where it fits
// without reducing rack awareness. It returns -1 if there is no such broker.
func (p *planner) cheapestDestination(part *partition, replica int) int32 {
	to := int32(-1)
	best := infinite
	ownRackPeers := p.rackPeers(part, replica, p.brokers[part.target[replica]].rack)
	for r := range p.racks {
		if p.rackPeers(part, replica, int32(r)) > ownRackPeers {
			continue
		}
		if b, cost := p.cheapestInRack(part, r, best); b >= 0 {
			to = b
			best = cost
		}
	}
	return to
}
