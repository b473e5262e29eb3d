package placement

// This file keeps partitions rack-aware. The argument replica is a position in a partition's target assignment, and racks
// and brokers are indexes into the planner's slices. The cheapest broker or move is the one that leaves the cluster best
// balanced.

// rackPeers returns with how many other replicas of the partition the given replica would share rack r. Replicas on brokers
// that are being emptied do not count.
//
// The rack p.noRack groups the brokers without a rack. Such a broker could physically be in the rack of any other replica,
// so the result for p.noRack is 1, as for a rack that already holds a replica. It is 0 only if all other replicas are on
// remaining brokers without a rack too.
func (p *planner) rackPeers(part *partition, replica int, r int32) int {
	n := 0
	for i, b := range part.target {
		e := &p.costs[b]
		switch {
		case i == replica:
		case r == p.noRack:
			if e.leaving || e.rack != r {
				return 1
			}
		case e.rack == r && !e.leaving:
			n++
		}
	}
	return n
}

// distinctRacks reports as spread whether the replicas of a partition are all in different racks, and if so returns these
// racks as a bit set. A replica of such a partition can move only within its rack, or to a rack outside the set.
func (p *planner) distinctRacks(part *partition) (racks uint64, spread bool) {
	for _, b := range part.target {
		e := &p.costs[b]
		bit := uint64(1) << e.rack // This is zero from the 65th rack on.
		if e.leaving || e.rack == p.noRack || bit == 0 || racks&bit != 0 {
			return 0, false
		}
		racks |= bit
	}
	return racks, true
}

// minRackPeers returns the least number of other replicas with which a replica has to share a rack. A rack counts
// even if none of its brokers can take a replica right now, because a broker that is down for an hour is no reason
// to give up rack awareness. Brokers that are being removed or are out of scope do not count.
func (p *planner) minRackPeers(part *partition, replica int) int {
	least := len(part.target)
	for r := range p.racks {
		if n := p.rackPeers(part, replica, int32(r)); n < p.racks[r].remaining-p.unusableInRack(part, replica, r) && int32(r) != p.noRack {
			least = min(least, n)
		}
	}
	return least
}

// violatesRackAwareness reports whether a replica shares its rack with more replicas than necessary.
func (p *planner) violatesRackAwareness(part *partition, replica int) bool {
	r := p.brokers[part.target[replica]].rack
	ownRackPeers := p.rackPeers(part, replica, r)
	return ownRackPeers > 0 && r != p.noRack && ownRackPeers > p.minRackPeers(part, replica)
}

// rackAwareDestination returns the cheapest broker for a replica in the racks with the fewest replicas of the partition,
// and the cost there. It returns -1 if no broker in these racks can take the replica.
func (p *planner) rackAwareDestination(part *partition, replica int) (to int32, cost float64) {
	fewest := p.minRackPeers(part, replica)
	to = -1
	cost = infinite
	for r := range p.racks {
		if p.rackPeers(part, replica, int32(r)) <= fewest {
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
	for _, part := range p.movable {
		for p.fixRack(part) {
		}
	}
}

// fixRack makes the cheapest move that improves the rack awareness of a partition, and reports whether there was
// one.
func (p *planner) fixRack(part *partition) bool {
	if _, spread := p.distinctRacks(part); spread {
		return false
	}
	replica := -1
	best := int32(-1)
	least := infinite
	for i, from := range part.target {
		if !p.mayMove(part, i) || !p.violatesRackAwareness(part, i) {
			continue
		}
		to, cost := p.rackAwareDestination(part, i)
		cost -= p.balanceGain(part, from) + p.crowdingGain(part, from)
		if to >= 0 && cost < least {
			replica = i
			best = to
			least = cost
		}
	}
	if replica >= 0 {
		p.moveReplica(part, replica, best)
	}
	return replica >= 0
}
