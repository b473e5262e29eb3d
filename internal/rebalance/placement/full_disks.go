package placement

import (
	"cmp"
	"slices"
	"sort"
)

// This file relieves disks that are fuller than Operation.DiskLimit allows, by moving replicas off them. The excess of a
// disk is the number of bytes above its limit.

// maxOvershoot is the fraction of a disk's excess that may be moved on top of the excess, if that saves moves. With an excess
// of 100 GB, one replica of 105 GB is preferred to several replicas that add up to exactly 100 GB.
const maxOvershoot = 0.05

// diskReplica is a replica on the disk that is being relieved.
type diskReplica struct {
	part *partition
	// replica is the position in the partition's target assignment.
	replica int
	// fitsNowhere caches that the replica has no destination. Moving other replicas does not change that.
	fitsNowhere bool
}

// fullDisk is a broker, or one of its log directories, that exceeds the disk limit.
type fullDisk struct {
	// broker and dir are indexes. dir is noDir if the broker as a whole exceeds the limit.
	broker, dir int32
	// usage is the fraction of the disk that is in use.
	usage float64
}

// relieveFullDisks moves replicas off disks above the limit, the fullest first, until all are below it or nothing more can
// move. Each move lowers the bytes above the limits, so the loop terminates.
func (p *planner) relieveFullDisks() {
	for moved := true; moved; {
		moved = false
		for _, disk := range p.fullDisks() {
			if disk.dir != noDir {
				moved = p.relieveDisk(disk, p.relocateToOtherDir) || moved
			}
			moved = p.relieveDisk(disk, p.relocateToOtherBroker) || moved
		}
	}
}

// relieveWithFewestBytes relieves full disks, and then undoes the moves that a later, larger move has made
// unnecessary.
func (p *planner) relieveWithFewestBytes() {
	for changed := true; changed; {
		p.relieveFullDisks()
		changed = p.rechooseLogDirs()
		for _, part := range p.movablePartitions {
			// part.baseline is the assignment before the moves.
			for i, origin := range part.baseline {
				if destination := part.target[i]; destination != origin && p.canTakeReplica(part, origin) &&
					p.otherReplicasInRack(part, i, p.brokers[origin].rack) <= p.otherReplicasInRack(part, i, p.brokers[destination].rack) {
					p.moveReplica(part, i, origin)
					changed = true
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
		if b.bytes > b.byteLimit {
			full = append(full, fullDisk{int32(i), noDir, b.diskUsage()})
		}
		for j := range b.dirs {
			if d := &b.dirs[j]; d.Capacity > 0 && !d.Offline && d.bytes > d.byteLimit {
				full = append(full, fullDisk{int32(i), int32(j), d.diskUsage()})
			}
		}
	}
	slices.SortStableFunc(full, func(a, b fullDisk) int { return cmp.Compare(b.usage, a.usage) })
	return full
}

// excessBytes returns by how many bytes a disk exceeds its limit.
func (p *planner) excessBytes(disk fullDisk) int64 {
	b := &p.brokers[disk.broker]
	if disk.dir != noDir {
		return b.dirs[disk.dir].bytes - b.dirs[disk.dir].byteLimit
	}
	return b.bytes - b.byteLimit
}

// movableReplicasOn returns the replicas on a disk that may move, by descending size.
func (p *planner) movableReplicasOn(disk fullDisk) []diskReplica {
	var replicas []diskReplica
	for _, part := range p.movablePartitions {
		i := slices.Index(part.target, disk.broker)
		if i >= 0 && part.bytes > 0 && p.mayMove(part, i) && (disk.dir == noDir || part.targetDirs()[i] == disk.dir) {
			replicas = append(replicas, diskReplica{part: part, replica: i})
		}
	}
	return replicas
}

// relieveDisk moves replicas off one disk until the disk is within its limit or nothing fits elsewhere, and reports whether
// it moved any. To copy few bytes, it moves the largest replicas that are smaller than the remaining excess, and finally the
// smallest replica that covers the rest.
func (p *planner) relieveDisk(disk fullDisk, relocate relocateFunc) (moved bool) {
	replicas := p.movableReplicasOn(disk)
	allowedOvershoot := int64(maxOvershoot * float64(p.excessBytes(disk)))
	for excess := p.excessBytes(disk); excess > 0; excess = p.excessBytes(disk) {
		// Choose between two replicas: "covering" is the smallest that would remove the whole excess, and "partial" is the
		// largest that would not. The covering replica wins if it overshoots only a little, or if starting with the partial
		// replica would copy at least as much.
		covering := firstThatFits(replicas, smallestAtLeast(replicas, excess), -1, -1, relocate)
		partial := firstThatFits(replicas, smallestAtLeast(replicas, excess)+1, len(replicas), 1, relocate)
		chosen := partial
		if partial < 0 || covering >= 0 &&
			replicas[covering].part.bytes <= max(excess+allowedOvershoot, bytesMovedStartingWith(replicas, partial, excess)) {
			chosen = covering
		}
		if chosen < 0 {
			return moved
		}
		relocate(&replicas[chosen], true)
		replicas = slices.Delete(replicas, chosen, chosen+1)
		moved = true
	}
	return moved
}

// smallestAtLeast returns the index of the smallest replica with at least the given size, or -1. The replicas are
// sorted by descending size.
func smallestAtLeast(replicas []diskReplica, bytes int64) int {
	return sort.Search(len(replicas), func(i int) bool { return replicas[i].part.bytes < bytes }) - 1
}

// bytesMovedStartingWith returns how many bytes leave the disk if the replica at index first moves, followed by the smallest
// replica that covers the rest of the excess. It returns 0 if no single replica covers the rest.
func bytesMovedStartingWith(replicas []diskReplica, first int, excess int64) int64 {
	bytes := replicas[first].part.bytes
	covering := smallestAtLeast(replicas, excess-bytes)
	if covering == first {
		covering--
	}
	if covering < 0 {
		return 0
	}
	return bytes + replicas[covering].part.bytes
}

// relocateFunc reports whether a replica fits somewhere else. If move is true, it also moves the replica there.
type relocateFunc func(h *diskReplica, move bool) (fits bool)

// relocateToOtherDir is the relocateFunc for another log directory of the same broker, which needs no copy between
// brokers.
func (p *planner) relocateToOtherDir(r *diskReplica, move bool) bool {
	b := &p.brokers[r.part.target[r.replica]]
	dirs := r.part.targetDirs()
	if !b.mayReceiveReplicas {
		return false
	}
	to := p.bestDir(b.dirs, r.part.bytes)
	if to != noDir && move {
		b.dirs[dirs[r.replica]].add(-r.part.bytes, -1)
		b.dirs[to].add(r.part.bytes, 1)
		dirs[r.replica] = to
	}
	return to != noDir
}

// relocateToOtherBroker is the relocateFunc that looks for room on another broker.
func (p *planner) relocateToOtherBroker(r *diskReplica, move bool) bool {
	to := p.cheapestDestination(r.part, r.replica)
	if to >= 0 && move {
		p.moveReplica(r.part, r.replica, to)
	}
	return to >= 0
}

// firstThatFits returns the index of the first replica for which relocate finds a destination, or -1. It checks the indexes
// in the range [from, end), forward if step is 1 and backward if step is -1.
func firstThatFits(replicas []diskReplica, from, end, step int, relocate relocateFunc) int {
	for i := from; i != end; i += step {
		if r := &replicas[i]; !r.fitsNowhere {
			if relocate(r, false) {
				return i
			}
			r.fitsNowhere = true
		}
	}
	return -1
}

// cheapestDestination returns the broker on which a replica adds the least imbalance, among the brokers where it fits
// without reducing rack awareness. It returns -1 if there is no such broker.
func (p *planner) cheapestDestination(part *partition, replica int) int32 {
	to := int32(-1)
	lowestCost := infinite
	othersInOwnRack := p.otherReplicasInRack(part, replica, p.brokers[part.target[replica]].rack)
	for r := range p.racks {
		if p.otherReplicasInRack(part, replica, int32(r)) > othersInOwnRack {
			continue
		}
		if b, cost := p.cheapestInRack(part, r, lowestCost); b >= 0 {
			to = b
			lowestCost = cost
		}
	}
	return to
}
