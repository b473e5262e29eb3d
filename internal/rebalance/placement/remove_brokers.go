package placement

// This file empties the leaving brokers, which are the brokers that the operation moves all replicas off. A sweep is a pass
// over the replicas that may move, which puts each on the broker where it balances the cluster best.

// drainHeadroom is how much fuller than the fullest remaining broker the first pass of drain may make a broker, as a
// fraction of the disk.
const drainHeadroom = 0.003

// drainSweeps limits the sweeps of a removal. Further sweeps gain almost nothing.
const drainSweeps = 6

// drain moves all replicas off the leaving brokers, in two passes. The first pass makes no broker noticeably fuller than
// the fullest remaining broker already is. The second pass places the replicas that did not fit, up to the disk limit. In
// each pass, sweeps revise the early choices once all moves are known.
func (p *planner) drain() {
	for _, fill := range []float64{p.highestDiskUsage() + drainHeadroom, 1} {
		for i := range p.brokers {
			b := &p.brokers[i]
			b.limit = min(b.hardLimit, int64(float64(b.Capacity)*fill))
		}
		for p.evacuateAll() > 0 {
			for range drainSweeps {
				if p.sweep(0) == 0 {
					break
				}
			}
			p.reviseLogDirs()
		}
	}
}

// highestDiskUsage returns the largest fraction of its disks that any remaining broker fills with replicas.
func (p *planner) highestDiskUsage() float64 {
	most := 0.0
	for i := range p.brokers {
		if b := &p.brokers[i]; !b.leaving && b.Capacity > 0 {
			most = max(most, float64(b.bytes)/float64(b.Capacity))
		}
	}
	return most
}

// evacuateAll moves replicas off the leaving brokers, and returns for how many partitions it succeeded.
func (p *planner) evacuateAll() int {
	cleared := 0
	for _, part := range p.movable {
		if p.hasLeavingReplica(part) && p.evacuate(part) {
			cleared++
		}
	}
	return cleared
}

// hasLeavingReplica reports whether a partition has a replica on a leaving broker.
func (p *planner) hasLeavingReplica(part *partition) bool {
	for _, b := range part.target {
		if p.brokers[b].leaving {
			return true
		}
	}
	return false
}

// evacuate moves all replicas of a partition off the leaving brokers, or none. These brokers are cordoned, so Kafka refuses
// an assignment that still includes one. It reports whether it moved them.
func (p *planner) evacuate(part *partition) bool {
	moves := p.moves
	for i := range part.target {
		if !p.brokers[part.target[i]].leaving {
			continue
		}
		to, _ := p.rackAwareDestination(part, i)
		if to < 0 {
			for j := range i {
				if part.target[j] != part.baseline[j] {
					p.moveReplica(part, j, part.baseline[j])
				}
			}
			p.moves = moves
			part.needsLeader = false // All moves were undone.
			return false
		}
		p.moveReplica(part, i, to)
	}
	return true
}
