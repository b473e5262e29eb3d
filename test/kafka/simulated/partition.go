package simulated

import (
	"slices"
	"time"
)

const noLeader = -1

// partition is the controller's state of a partition. Its slices are replaced, never modified in place.
type partition struct {
	topic                              *topic
	id, leader                         int32
	replicas, inSync, adding, removing []int32
	held                               []*replica
	// eligible replicas left the ISR when it was already too small for writes, so they have all acknowledged records. lastLeader
	// is the last leader before the partition went offline.
	eligible   []int32
	lastLeader int32
	// stalled has the brokers that do not fetch the partition.
	stalled []int32
	// written is the write rate in bytes a second, and acknowledged is the position up to which writes were acknowledged.
	written, acknowledged int64
	active                bool
}

// replica is what a broker has of a partition.
type replica struct {
	log
	partition *partition
	broker    *broker
	// caughtUp is when it last had all that the leader had.
	caughtUp time.Time
	// future is its copy in another log directory of its broker.
	future *log
}

// runs reports whether the replica can be read and written.
func (r *replica) runs() bool { return r != nil && r.broker.up && !r.dir.offline }

// fetches reports whether the replica asks its leader for records.
func (r *replica) fetches() bool {
	return r.runs() && !slices.Contains(r.partition.stalled, r.broker.id) && slices.Contains(r.partition.replicas, r.broker.id)
}

// on returns the replica that a broker has; nil if none.
func (p *partition) on(broker int32) *replica {
	for _, r := range p.held {
		if r.broker.id == broker {
			return r
		}
	}
	return nil
}

func (p *partition) reassigning() bool { return len(p.adding)+len(p.removing) > 0 }

// assignment is what a partition changes to.
type assignment struct {
	replicas, inSync, adding, removing []int32
}

func (p *partition) assignment() assignment {
	return assignment{p.replicas, p.inSync, p.adding, p.removing}
}

// complete ends a reassignment whose added replicas are in sync, as PartitionReassignmentReplicas.maybeCompleteReassignment does
// since 4.3: only a reassignment that lowers the replication factor also waits for the other replicas.
func (a *assignment) complete(waitsForAll bool) {
	if len(a.adding)+len(a.removing) == 0 {
		return
	}
	inSync, replicas := without(a.inSync, a.removing), without(a.replicas, a.removing)
	if len(inSync) == 0 || len(replicas) == 0 || !containsAll(inSync, a.adding) ||
		(waitsForAll || len(a.adding) < len(a.removing)) && !containsAll(inSync, replicas) {
		return
	}
	*a = assignment{replicas: replicas, inSync: inSync}
}

// change is what PartitionChangeBuilder does with each change of a partition.
func (c *Cluster) change(p *partition, to assignment, preferred bool) {
	to.complete(c.opts.WaitsForAllReplicas)
	p.eligible = c.eligible(p, to)
	leader := c.elect(p, to, preferred)
	switch {
	case leader != noLeader && !slices.Contains(to.inSync, leader):
		to.inSync, p.eligible = []int32{leader}, without(p.eligible, []int32{leader})
	case len(to.inSync) == 0 && c.opts.WithoutELR:
		to.inSync = p.inSync // the last one stays in the list, though it is down
	}
	if p.leader != leader {
		p.lastLeader, p.leader = p.leader, leader
		c.truncate(p)
	}
	was := p.reassigning()
	p.replicas, p.inSync, p.adding, p.removing = to.replicas, to.inSync, to.adding, to.removing
	if !was && p.reassigning() {
		c.moving = append(c.moving, p)
	}
	for _, r := range slices.Clone(p.held) {
		if r.broker.acts() && !slices.Contains(p.replicas, r.broker.id) {
			c.deleteReplica(r)
		}
	}
	c.createReplicas(p)
	c.changed(p)
	c.activate(p)
}

// eligible is PartitionChangeBuilder.maybePopulateTargetElr.
func (c *Cluster) eligible(p *partition, to assignment) []int32 {
	if c.opts.WithoutELR || len(to.inSync) >= p.topic.minInSync(to.replicas) {
		return nil
	}
	return slices.DeleteFunc(slices.Concat(without(p.eligible, p.inSync), p.inSync), func(id int32) bool {
		return slices.Contains(to.inSync, id) || !slices.Contains(to.replicas, id)
	})
}

// elect keeps the current leader if it can still lead, unless a preferred leader election was requested.
func (c *Cluster) elect(p *partition, to assignment, preferred bool) int32 {
	candidates := to.inSync
	switch {
	case len(candidates) > 0 || c.opts.WithoutELR:
	case len(p.eligible) > 0:
		candidates = p.eligible
	case p.leader == noLeader:
		candidates = []int32{p.lastLeader}
	}
	may := func(id int32) bool { return slices.Contains(candidates, id) && p.acceptable(id) }
	if preferred && may(to.replicas[0]) {
		return to.replicas[0]
	}
	if may(p.leader) {
		return p.leader
	}
	i := slices.IndexFunc(to.replicas, may)
	if i < 0 && p.topic.config.UncleanElection {
		i = slices.IndexFunc(to.replicas, p.acceptable)
	}
	if i < 0 {
		return noLeader
	}
	return to.replicas[i]
}

// acceptable reports whether the controller considers a broker's replica alive.
func (p *partition) acceptable(id int32) bool {
	r := p.on(id)
	return r != nil && !r.broker.fenced && !r.dir.offline
}

// truncate removes from the followers the records that the new leader does not have.
func (c *Cluster) truncate(p *partition) {
	leader := p.on(p.leader)
	if leader == nil {
		return
	}
	c.keep(p, leader.end)
	for _, r := range p.held {
		r.truncate(leader.end)
		if r.future != nil {
			r.future.truncate(leader.end)
		}
	}
}

// createReplicas creates the replicas that are assigned to running brokers but do not exist yet.
func (c *Cluster) createReplicas(p *partition) {
	for _, id := range p.replicas {
		b := c.broker(id)
		if b == nil || !b.acts() || p.on(id) != nil {
			continue
		}
		if dir := b.place(p); dir != nil {
			r := &replica{log: log{dir: dir}, partition: p, broker: b, caughtUp: c.at}
			for _, d := range b.dirs {
				d.leaving = slices.DeleteFunc(d.leaving, func(l leaving) bool { return l.partition.id == p.id && l.partition.topic.name == p.topic.name })
			}
			dir.replicas++
			p.held = append(p.held, r)
			b.hold(r)
		}
	}
}

// deleteReplica leaves the bytes on the disk for a while. A running broker lists the replica until it
// has heard of the change, and for a moment more.
func (c *Cluster) deleteReplica(r *replica) {
	c.cancelFuture(r)
	r.dir.discard(r.size(), c.at)
	if b := r.broker; b.up {
		r.dir.leaving = append(r.dir.leaving, leaving{r.partition, r.size(), c.at.Add(b.view.behind + moment)})
	}
	r.dir.replicas--
	r.partition.held = slices.DeleteFunc(r.partition.held, func(other *replica) bool { return other == r })
	r.broker.drop(r)
	c.keep(r.partition, r.partition.longest())
}

// activate includes a partition in each tick until it no longer changes.
func (c *Cluster) activate(p *partition) {
	if p.active {
		return
	}
	p.active = true
	c.active = append(c.active, p)
	leader := p.on(p.leader)
	for _, r := range p.held {
		if leader != nil && r.end >= leader.end {
			r.caughtUp = c.at
		}
	}
}

func without(list, taken []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(list), func(id int32) bool { return slices.Contains(taken, id) })
}

func containsAll(list, desired []int32) bool {
	return !slices.ContainsFunc(desired, func(id int32) bool { return !slices.Contains(list, id) })
}
