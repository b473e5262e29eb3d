package simulated

import (
	"fmt"
	"slices"
	"time"
)

// Damage is what producers with acks=all have suffered since the cluster began.
type Damage struct {
	// LostRecords were acknowledged, and then no replica had them, or a new leader did not. Neither
	// retention nor the deletion of a topic counts.
	LostRecords int64
	// FailedWrites is for how long partitions that are written to had no running leader or too few
	// replicas in sync, added up. The death of a leader alone causes some.
	FailedWrites time.Duration
	// ByCalls describes each reassignment and cancellation that at once deleted the last running
	// replica in sync, or left fewer of them than min.insync.replicas where there were enough.
	ByCalls []string
}

// Damage returns what has happened so far.
func (c *Cluster) Damage() Damage {
	c.lock()
	defer c.mu.Unlock()
	out := c.damage
	out.ByCalls = slices.Clone(out.ByCalls)
	return out
}

// writable reports whether the leader accepts records with acks=all.
func (p *partition) writable() bool {
	return p.on(p.leader).runs() && len(p.inSync) >= p.topic.minInSync(p.replicas)
}

// keep counts the acknowledged records after a position as lost, because only the records before it survive.
func (c *Cluster) keep(p *partition, end int64) {
	if end < p.acknowledged && !p.topic.deleted {
		// A partly lost record counts as lost.
		c.damage.LostRecords += max(1, p.topic.offset(p.acknowledged)-p.topic.offset(end))
		p.acknowledged = end
	}
}

// longest returns the end of the longest log among all replicas, including those on stopped brokers.
func (p *partition) longest() (end int64) {
	for _, r := range p.held {
		end = max(end, r.end)
	}
	return end
}

// serving returns the replicas in sync that run, and whether they are enough for writes.
func (p *partition) serving() (ids []int32, enough bool) {
	ids = slices.DeleteFunc(slices.Clone(p.inSync), func(id int32) bool { return !p.on(id).runs() })
	return ids, len(ids) >= p.topic.minInSync(p.replicas)
}

// changeByCall is change for a call that may delete replicas.
func (c *Cluster) changeByCall(call string, p *partition, to assignment) {
	before, hadEnough := p.serving()
	c.change(p, to, false)
	if after, enough := p.serving(); len(after) < len(before) && (len(after) == 0 || hadEnough && !enough) {
		c.damage.ByCalls = append(c.damage.ByCalls, fmt.Sprintf("%s of %s took its running replicas in sync from %v to %v", call, p.name(), before, after))
	}
}
