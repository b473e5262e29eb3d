package placement

// headroom is how much fuller of partitions than the fullest disk a removal may make another, as a
// share of the disk, where that is possible.
const headroom = 0.003

// drainSweeps are enough: later ones gain next to nothing.
const drainSweeps = 6

// drain moves all replicas off the leaving brokers: first so that none gets fuller than the
// fullest that stays, then below the limit. What was placed early is then placed again, now that all
// the others are known.
func (p *planner) drain() {
	for _, fill := range []float64{p.fullest() + headroom, 1} {
		for i := range p.brokers {
			b := &p.brokers[i]
			b.limit = min(b.room, int64(float64(b.Capacity)*fill))
		}
		for p.placeOrphans() > 0 {
			for range drainSweeps {
				if p.sweep(0) == 0 {
					break
				}
			}
			p.arrange()
		}
	}
}

func (p *planner) fullest() float64 {
	most := 0.0
	for i := range p.brokers {
		if b := &p.brokers[i]; !b.leaving && b.Capacity > 0 {
			most = max(most, float64(b.bytes)/float64(b.Capacity))
		}
	}
	return most
}

// placeOrphans moves replicas off leaving brokers and returns how many partitions it
// cleared of them.
func (p *planner) placeOrphans() int {
	cleared := 0
	for _, part := range p.movable {
		if p.orphaned(part) && p.placeAll(part) {
			cleared++
		}
	}
	return cleared
}

// orphaned reports whether a partition has a replica on a leaving broker.
func (p *planner) orphaned(part *partition) bool {
	for _, b := range part.now {
		if p.brokers[b].leaving {
			return true
		}
	}
	return false
}

// placeAll moves all replicas of a partition that are on leaving brokers, or none: Kafka
// refuses a list that still names one of these, as they are cordoned.
func (p *planner) placeAll(part *partition) bool {
	moves := p.moves
	for i := range part.now {
		if !p.brokers[part.now[i]].leaving {
			continue
		}
		to, _ := p.spread(part, i)
		if to < 0 {
			for j := range i {
				if part.now[j] != part.home[j] {
					p.move(part, j, part.home[j])
				}
			}
			p.moves = moves
			part.unled = false // nothing has happened
			return false
		}
		p.move(part, i, to)
	}
	return true
}
