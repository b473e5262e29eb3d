package placement

import "cmp"

// leastNeeded is the replica that goes first. The last one in sync stays.
func (p *planner) leastNeeded(part *partition) int {
	inSync := 0
	for _, b := range part.now {
		if p.inSync(part, b) {
			inSync++
		}
	}
	least := -1
	lowest := need{}
	for i, id := range part.now {
		b := &p.brokers[id]
		n := need{standing: b.standing(lost(part, b, i)), inSync: p.inSync(part, id), leader: b.ID == part.in.Leader, demoted: b.Demoted}
		if n.inSync && inSync == 1 {
			continue
		}
		if !b.unknown {
			n.inRack = p.inRack(part, b.rack)
			n.gain = p.evenGain(part, id) + p.crowdGain(part, id)
		}
		// Of equals the later one goes: the first is the preferred leader.
		if least < 0 || n.compare(lowest) <= 0 {
			least = i
			lowest = n
		}
	}
	return least
}

// need is how much a partition needs a replica.
type need struct {
	standing int
	// inRack is the number of replicas in its rack, itself included.
	inRack                  int
	inSync, demoted, leader bool
	// gain is how much more even the brokers are without it.
	gain float64
}

// compare is below zero if n is needed less.
func (n need) compare(other need) int {
	return cmp.Or(
		cmp.Compare(n.standing, other.standing),
		cmp.Compare(other.inRack, n.inRack),
		compareBools(n.inSync, other.inSync),
		compareBools(other.demoted, n.demoted),
		compareBools(n.leader, other.leader),
		cmp.Compare(other.gain, n.gain),
	)
}

// lost reports whether a broker has several log directories, and shows a replica in none of them.
func lost(part *partition, b *broker, replica int) bool {
	return b.dirs != nil && len(part.in.LogDirs) > 0 && part.dirs()[replica] == noDir
}

// standing ranks brokers by who loses replicas first: those that are not registered, then those that get
// none, then those that are down or do not show the replica. One that has just died is not fenced yet, but
// did not report its disks.
func (b *broker) standing(lost bool) int {
	switch {
	case b.unknown:
		return 0
	case b.Cordoned || b.Excluded:
		return 1
	case b.Fenced || b.Capacity <= 0 || lost:
		return 2
	default:
		return 3
	}
}

// inRack counts the replicas in a rack on brokers that are registered. A broker without a rack, beside others
// that have one, may be in any of them.
func (p *planner) inRack(part *partition, r int32) int {
	if r == p.noRack {
		return len(part.now)
	}
	n := 0
	for _, b := range part.now {
		if p.brokers[b].rack == r && !p.brokers[b].unknown {
			n++
		}
	}
	return n
}
