package placement

// others counts the other replicas of a partition in a rack that stay there. A broker without a rack
// may be in that of any of them: it is never better than a rack that holds one already.
func (p *planner) others(part *partition, replica int, r int32) int {
	n := 0
	for i, b := range part.now {
		e := &p.entries[b]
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

// spreadOver are the racks of a partition as a set of bits, if each of its replicas has one
// of its own: a replica can then only move within its rack, and to one that is not in the set.
func (p *planner) spreadOver(part *partition) (racks uint64, spread bool) {
	for _, b := range part.now {
		e := &p.entries[b]
		bit := uint64(1) << e.rack // none from the 65th rack on
		if e.leaving || e.rack == p.noRack || bit == 0 || racks&bit != 0 {
			return 0, false
		}
		racks |= bit
	}
	return racks, true
}

// fewest is the least number of other replicas that a replica can share a rack with.
// Racks count by the brokers that stay, also where none of them can take a replica just
// now: a broker that is down for an hour is no reason to place replicas side by side. Those that are
// barred do not count, as if they were being removed.
func (p *planner) fewest(part *partition, replica int) int {
	least := len(part.now)
	for r := range p.racks {
		if n := p.others(part, replica, int32(r)); n < p.racks[r].staying-p.barredWithout(part, replica, r) && int32(r) != p.noRack {
			least = min(least, n)
		}
	}
	return least
}

// misplaced reports whether a replica shares its rack with more others than it has to.
func (p *planner) misplaced(part *partition, replica int) bool {
	r := p.brokers[part.now[replica]].rack
	own := p.others(part, replica, r)
	return own > 0 && r != p.noRack && own > p.fewest(part, replica)
}

// spread finds the cheapest target in the racks that hold the fewest of the partition;
// -1 if there is none.
func (p *planner) spread(part *partition, replica int) (to int32, cost float64) {
	fewest := p.fewest(part, replica)
	to = -1
	cost = infinite
	for r := range p.racks {
		if p.others(part, replica, int32(r)) <= fewest {
			if b, c := p.cheapest(part, r, cost); b >= 0 {
				to = b
				cost = c
			}
		}
	}
	return to, cost
}

// fixRacks moves replicas that share a rack without need.
func (p *planner) fixRacks() {
	for _, part := range p.movable {
		for p.fixRack(part) {
		}
	}
}

// fixRack moves that misplaced replica of a partition for which it costs least.
func (p *planner) fixRack(part *partition) bool {
	if _, spread := p.spreadOver(part); spread {
		return false
	}
	replica := -1
	best := int32(-1)
	least := infinite
	for i, from := range part.now {
		if !p.mayMove(part, i) || !p.misplaced(part, i) {
			continue
		}
		to, cost := p.spread(part, i)
		cost -= p.evenGain(part, from) + p.crowdGain(part, from)
		if to >= 0 && cost < least {
			replica = i
			best = to
			least = cost
		}
	}
	if replica >= 0 {
		p.move(part, replica, best)
	}
	return replica >= 0
}
