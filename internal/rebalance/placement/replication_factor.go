package placement

import (
	"cmp"
	"fmt"
	"slices"
)

// changeReplicas gives topics their replication factors. The replicas that stay keep their
// order, and so does the preferred leader. Partitions that cannot be changed stay as they
// are.
func (p *planner) changeReplicas() {
	p.blocked = map[*partition]string{}
	// What is removed makes room for partitions that had none before.
	for range maxSweeps {
		changed := false
		for i := range p.parts {
			part := &p.parts[i]
			factor, asked := p.op.Factors[part.in.Topic]
			if !asked || len(part.now) == int(factor) {
				continue
			}
			if why := p.changeFactor(part, int(factor)); why != "" {
				p.setReplicas(part, part.home, part.homeDirs())
				p.blocked[part] = why
				continue
			}
			delete(p.blocked, part)
			changed = true
		}
		if !changed || len(p.blocked) == 0 {
			return
		}
	}
}

// changeFactor returns why a partition cannot have so many replicas; empty if it can.
func (p *planner) changeFactor(part *partition, factor int) (why string) {
	if factor < 1 {
		return fmt.Sprintf("the replication factor must be at least 1, and is %d", factor)
	}
	raised := len(part.now) < factor
	for len(part.now) > factor {
		p.remove(part, p.leastNeeded(part))
	}
	// Kafka takes no list that names a broker which is not registered
	// (validateManualPartitionAssignment in its ReplicationControlManager).
	if raised || slices.ContainsFunc(part.now, func(b int32) bool { return !p.brokers[b].unknown && p.inSync(part, b) }) {
		for i := len(part.now) - 1; i >= 0; i-- {
			if p.brokers[part.now[i]].unknown {
				p.remove(part, i)
			}
		}
		for len(part.now) < factor {
			to := p.next(part)
			if to < 0 {
				return p.shortage(part, factor)
			}
			p.add(part, to)
		}
	}
	// A replica that is in sync is what the others copy from.
	if !slices.ContainsFunc(part.now, func(b int32) bool { return p.inSync(part, b) }) {
		return fmt.Sprintf("none of its replicas %v is in sync on a broker that could keep it, so records would be lost; start a broker that has them all", part.in.Replicas)
	}
	return p.refused(part)
}

// maxEffort is some ten seconds of planning. 100,000 partitions of three replicas on 300
// brokers are less than a tenth of it.
const maxEffort = 3e9

// checkFactors refuses plans that would take minutes: a plan cannot be interrupted, and users choose the
// replication factors.
func (p *planner) checkFactors() error {
	effort := 0.0
	count := 0
	for i := range p.parts {
		part := &p.parts[i]
		factor, asked := p.op.Factors[part.in.Topic]
		if !asked || len(part.now) == int(factor) {
			continue
		}
		held := float64(len(part.now))
		desired := float64(factor)
		effort += max(held-desired, 0)*held*held + max(desired-held, 1)*desired*float64(len(p.brokers))
		count++
	}
	if effort > maxEffort {
		return fmt.Errorf("%d partitions on %d brokers are too many to be planned at once: change the replication factor of fewer topics at a time, or to a lower one", count, len(p.brokers))
	}
	return nil
}

func (p *planner) inSync(part *partition, b int32) bool {
	return slices.Contains(part.in.InSync, p.brokers[b].ID)
}

// refused is why Kafka takes no list with the replicas of a partition; empty if it does.
func (p *planner) refused(part *partition) string {
	for _, i := range part.now {
		switch b := &p.brokers[i]; {
		case b.unknown:
			return fmt.Sprintf("broker %d is not registered, and its replica is the only one in sync; start the broker", b.ID)
		case b.Cordoned:
			return fmt.Sprintf("broker %d, which holds a replica, is %s; %s", b.ID, b.closed(), cmp.Or(b.Remedy, "clear cordoned.log.dirs of the broker"))
		}
	}
	return ""
}

// add puts one more replica of a partition on a broker, the last in its list.
func (p *planner) add(part *partition, to int32) {
	replicas := append(slices.Clone(part.now), to)
	dirs := part.dirs()
	if p.severalDirs {
		d := int32(noDir)
		if b := &p.brokers[to]; b.dirs != nil {
			d = p.bestDir(b.dirs, part.bytes)
		}
		dirs = append(slices.Clone(dirs), d)
	}
	p.setReplicas(part, replicas, dirs)
}

func (p *planner) remove(part *partition, replica int) {
	dirs := slices.Clone(part.dirs())
	if p.severalDirs {
		dirs = slices.Delete(dirs, replica, replica+1)
	}
	p.setReplicas(part, slices.Delete(slices.Clone(part.now), replica, replica+1), dirs)
}

// setReplicas gives a partition another list of replicas, of any length.
func (p *planner) setReplicas(part *partition, replicas, dirs []int32) {
	p.count(part, -1)
	for _, b := range part.now {
		p.setEntry(b)
	}
	list := make([]int32, len(replicas)+len(dirs))
	copy(list, replicas)
	copy(list[len(replicas):], dirs)
	part.now = list[:len(replicas)]
	part.touched = true
	p.count(part, 1)
	for _, b := range part.now {
		p.setEntry(b)
	}
}
