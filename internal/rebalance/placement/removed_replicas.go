package placement

import "cmp"

// replicaToRemove returns the position of the replica that a lower replication factor removes first. It never returns the
// last replica in the ISR.
func (p *planner) replicaToRemove(part *partition) int {
	inSync := 0
	for _, b := range part.target {
		if p.inISR(part, b) {
			inSync++
		}
	}
	least := -1
	lowest := keepPriority{}
	for i, id := range part.target {
		b := &p.brokers[id]
		n := keepPriority{healthRank: b.healthRank(isLogMissing(part, b, i)), inSync: p.inISR(part, id), leader: b.ID == part.current.Leader, demoted: b.Demoted}
		if n.inSync && inSync == 1 {
			continue
		}
		if !b.unregistered {
			n.inRack = p.replicasInRack(part, b.rack)
			n.gain = p.balanceGain(part, id) + p.crowdingGain(part, id)
		}
		// On a tie, the later replica is removed, because the first is the preferred leader.
		if least < 0 || n.compare(lowest) <= 0 {
			least = i
			lowest = n
		}
	}
	return least
}

// keepPriority ranks the replicas of a partition when its replication factor is lowered.
type keepPriority struct {
	// healthRank is the result of broker.healthRank. A lower value means a less healthy broker.
	healthRank int
	// inRack is the number of replicas in its rack, itself included.
	inRack                  int
	inSync, demoted, leader bool
	// gain is how much removing the replica improves the balance of the cluster.
	gain float64
}

// compare returns a negative number if n should be removed before other. The criteria, in order, remove the replica that is
// on the less healthy broker, in the rack with more replicas, out of sync, on a demoted broker, not the leader, and finally
// the one whose removal improves the balance more.
func (n keepPriority) compare(other keepPriority) int {
	return cmp.Or(
		cmp.Compare(n.healthRank, other.healthRank),
		cmp.Compare(other.inRack, n.inRack),
		compareBools(n.inSync, other.inSync),
		compareBools(other.demoted, n.demoted),
		compareBools(n.leader, other.leader),
		cmp.Compare(other.gain, n.gain),
	)
}

// isLogMissing reports whether a broker has several log directories, and reported the given replica in none of them, as
// happens when a disk has failed.
func isLogMissing(part *partition, b *broker, replica int) bool {
	return b.dirs != nil && len(part.current.LogDirs) > 0 && part.targetDirs()[replica] == noDir
}

// healthRank orders brokers by which loses its replica first: unregistered brokers, then cordoned or excluded brokers, then
// brokers that are down or lack the log. A broker of unknown capacity counts as down: a broker that has just died is not
// fenced yet, but no longer reports its disks.
func (b *broker) healthRank(logMissing bool) int {
	switch {
	case b.unregistered:
		return 0
	case b.Cordoned || b.Excluded:
		return 1
	case b.Fenced || b.Capacity <= 0 || logMissing:
		return 2
	default:
		return 3
	}
}

// replicasInRack counts the replicas in a rack on brokers that are registered. If only some brokers have a rack, a broker
// without one could share a rack with any replica, so for such brokers all replicas count.
func (p *planner) replicasInRack(part *partition, r int32) int {
	if r == p.noRack {
		return len(part.target)
	}
	n := 0
	for _, b := range part.target {
		if p.brokers[b].rack == r && !p.brokers[b].unregistered {
			n++
		}
	}
	return n
}
