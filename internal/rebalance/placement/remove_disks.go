package placement

// emptyDisks moves the replicas out of the log directories in Operation.Disks. They go to the other log directories of the
// same broker, in proportion to the space that each of those has free below the disk limit.
func (p *planner) emptyDisks() {
	// Record what each directory holds already. bestDir subtracts these initial values, so it balances only the replicas
	// that move, in proportion to each directory's weight.
	for i := range p.brokers {
		for j := range p.brokers[i].dirs {
			d := &p.brokers[i].dirs[j]
			d.initial.bytes = d.bytes
			d.initial.replicas = d.replicas
			d.weight = float64(max(1, d.byteLimit-d.bytes))
		}
	}
	for i := range p.partitions {
		part := &p.partitions[i]
		if p.topics[part.topic].outOfScope {
			continue
		}
		dirs := part.targetDirs()
		for j, d := range dirs {
			b := &p.brokers[part.target[j]]
			if d == noDir || !b.dirs[d].leaving || b.unavailableReason() != "" {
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
