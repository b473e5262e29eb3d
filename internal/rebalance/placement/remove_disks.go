package placement

// emptyDisks moves replicas off the log directories of the operation, to others of the
// same broker in proportion to their free space.
func (p *planner) emptyDisks() {
	for i := range p.brokers {
		for j := range p.brokers[i].dirs {
			d := &p.brokers[i].dirs[j]
			d.start.bytes = d.bytes
			d.start.replicas = d.replicas
			d.room = float64(max(1, d.limit-d.bytes))
		}
	}
	for i := range p.parts {
		part := &p.parts[i]
		if p.topics[part.topic].pinned {
			continue
		}
		dirs := part.dirs()
		for j, d := range dirs {
			b := &p.brokers[part.now[j]]
			if d == noDir || !b.dirs[d].leaving || b.closed() != "" {
				continue
			}
			if to := p.bestDir(b.dirs, part.bytes); to != noDir {
				b.dirs[d].add(-part.bytes, -1)
				b.dirs[to].add(part.bytes, 1)
				dirs[j] = to
			}
		}
	}
}
