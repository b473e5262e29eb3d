package placement

// This file keeps partitions rack-aware. The argument replica is a position in a partition's target assignment, and racks
// and brokers are indexes into the planner's slices. The cheapest broker or move is the one that leaves the cluster best
// balanced. p.brokerCosts has a compact copy of each broker's rack and leaving fields, which is faster to read than
// p.brokers.

// otherReplicasInRack returns how many other replicas of the partition are in rack r, not counting the given replica. Replicas on
// brokers that are being emptied do not count either.
//
// The rack p.noRackIndex groups the brokers without a rack. Such a broker could physically be in the rack of any other
// replica, so the result for p.noRackIndex is normally 1. It is 0 only if all other replicas are also on brokers without a
// rack, and none of these brokers is being emptied.
func (p *planner) otherReplicasInRack(part *partition, replica int, r int32) int {
	n := 0
	for i, b := range part.target {
		holder := &p.brokerCosts[b]
		switch {
		case i == replica:
		case r == p.noRackIndex:
			if holder.leaving || holder.rack != r {
				return 1
			}
		case holder.rack == r && !holder.leaving:
			n++
		}
	}
	return n
}

// distinctRacks reports whether the replicas of a partition are all in different racks, and if so returns these racks as a
// bit set. A replica of such a partition can move only within its rack, or to a rack outside the set.
func (p *planner) distinctRacks(part *partition) (racks uint64, allDistinct bool) {
	for _, b := range part.target {
		holder := &p.brokerCosts[b]
		bit := uint64(1) << holder.rack // This is zero from the 65th rack on.
		if holder.leaving || holder.rack == p.noRackIndex || bit == 0 || racks&bit != 0 {
			return 0, false
		}
		racks |= bit
	}
	return racks, true
}

// fewestOthersInAnyRack returns the lowest number of other replicas with which a replica would share a rack, among the racks that
// have a broker left for it. For example, with three racks that is 0, unless the partition's other replicas already occupy
// all three racks.
//
// A rack counts even if none of its brokers can take a replica right now, because a broker that is down for an hour is no
// reason to give up rack awareness. Brokers that are being removed, or that Operation.Scope excludes, do not count.
func (p *planner) fewestOthersInAnyRack(part *partition, replica int) int {
	fewestOthers := len(part.target)
	for r := range p.racks {
		if n := p.otherReplicasInRack(part, replica, int32(r)); n < p.racks[r].brokersAfterOperation-p.outOfScopeBrokersInRack(part, replica, r) &&
			int32(r) != p.noRackIndex {
			fewestOthers = min(fewestOthers, n)
		}
	}
	return fewestOthers
}

// violatesRackAwareness reports whether a replica shares its rack with more replicas than necessary.
func (p *planner) violatesRackAwareness(part *partition, replica int) bool {
	r := p.brokers[part.target[replica]].rack
	othersInOwnRack := p.otherReplicasInRack(part, replica, r)
	return othersInOwnRack > 0 && r != p.noRackIndex && othersInOwnRack > p.fewestOthersInAnyRack(part, replica)
}

// rackAwareDestination returns the cheapest broker for a replica in the racks with the fewest replicas of the partition,
// and the cost there. It returns -1 if no broker in these racks can take the replica.
func (p *planner) rackAwareDestination(part *partition, replica int) (to int32, cost float64) {
	fewestOthers := p.fewestOthersInAnyRack(part, replica)
	to = -1
	cost = infinite
	for r := range p.racks {
		if p.otherReplicasInRack(part, replica, int32(r)) <= fewestOthers {
			if b, c := p.cheapestInRack(part, r, cost); b >= 0 {
				to = b
				cost = c
			}
		}
	}
	return to, cost
}

// fixRacks moves the replicas that share a rack unnecessarily.
func (p *planner) fixRacks() {
	for _, part := range p.movablePartitions {
		for p.fixRack(part) {
		}
	}
}

// fixRack makes the cheapest move that improves the rack awareness of a partition, and reports whether there was
// one.
func (p *planner) fixRack(part *partition) bool {
	if _, allDistinct := p.distinctRacks(part); allDistinct {
		return false
	}
	replica := -1
	bestBroker := int32(-1)
	lowestCost := infinite
	for i, from := range part.target {
		if !p.mayMove(part, i) || !p.violatesRackAwareness(part, i) {
			continue
		}
		to, cost := p.rackAwareDestination(part, i)
		// Subtract what the old broker gains by losing the replica: more even disk usage and replica counts, and less
		// crowding, which is the cost of spreading a topic unevenly.
		cost -= p.balanceGain(part, from) + p.savedCrowdingCost(part, from)
		if to >= 0 && cost < lowestCost {
			replica = i
			bestBroker = to
			lowestCost = cost
		}
	}
	if replica >= 0 {
		p.moveReplica(part, replica, bestBroker)
	}
	return replica >= 0
}
