package simulated

import (
	"slices"
	"time"
)

// flow is what a replica fetches from its leader.
type flow struct {
	to *log
	// lacks is how many bytes the replica is behind, and gets is how many it receives in this tick.
	lacks, gets float64
	limits      [4]*limit
	done        bool
}

// limit is a bandwidth that flows share.
type limit struct {
	left, share float64
	flows       int
	tight       bool
}

func (l *limit) set(bytesPerSecond int64, d time.Duration) {
	*l = limit{left: float64(bytesPerSecond) * d.Seconds()}
}

// copy moves the bytes of a tick between brokers.
func (c *Cluster) copy(d time.Duration) {
	if len(c.active) == 0 {
		return
	}
	for _, b := range c.brokers {
		b.in.set(b.bandwidth, d)
		b.out.set(b.bandwidth, d)
		b.leader.set(b.rates.leader(), d)
		b.follower.set(b.rates.follower(), d)
	}
	c.flows = c.flows[:0]
	for _, p := range c.active {
		c.produce(p, d)
		if leader := p.on(p.leader); leader.runs() {
			c.fetch(p, leader)
		}
	}
	share(c.flows)
	for i := range c.flows {
		f := &c.flows[i]
		f.to.grow(int64(f.gets))
		c.copied += int64(f.gets)
	}
	c.failDirs()
	active := c.active
	c.active = nil
	for _, p := range active {
		c.settle(p)
	}
	c.active = append(active, c.active...)
	c.retain(d)
	c.active = slices.DeleteFunc(c.active, func(p *partition) bool {
		p.active = c.unsettled(p)
		return !p.active
	})
	c.moving = slices.DeleteFunc(c.moving, func(p *partition) bool { return !p.reassigning() })
}

// produce appends what is written to a partition in a tick.
func (c *Cluster) produce(p *partition, d time.Duration) {
	switch {
	case p.written == 0 || p.topic.deleted:
	case !p.writable():
		c.damage.FailedWrites += d
	default:
		leader, bytes := p.on(p.leader), float64(p.written)*d.Seconds()
		leader.grow(int64(bytes))
		leader.broker.in.left = max(0, leader.broker.in.left-bytes)
	}
}

// StopFetching makes a broker stop or resume fetching one partition from its leader. A restart also resumes fetching. The broker
// stays up (AbstractFetcherThread.markPartitionFailed), and the replica stays in sync for as long as nothing is written. The
// broker need not have the replica yet.
func (c *Cluster) StopFetching(topic string, id, broker int32, stopped bool) {
	c.lock()
	defer c.mu.Unlock()
	p := c.topics[topic].partitions[id]
	p.stalled = without(p.stalled, []int32{broker})
	if stopped {
		p.stalled = append(p.stalled, broker)
	}
	c.activate(p)
}

// fetch adds what the followers of a partition lack. A leader throttles all followers that
// are out of sync, whether they are being moved or not (ReplicaManager.shouldLeaderThrottle).
func (c *Cluster) fetch(p *partition, leader *replica) {
	for _, r := range p.held {
		if r == leader || !r.fetches() || r.end >= leader.end {
			continue
		}
		if r.end < leader.start {
			r.expire(leader.start, c.at)
		}
		f := flow{to: &r.log, lacks: float64(leader.end - r.end), limits: [4]*limit{&leader.broker.out, &r.broker.in}}
		if p.topic.throttled.leaders.has(p.id, leader.broker.id) {
			f.limits[2] = &leader.broker.leader
		}
		if p.topic.throttled.followers.has(p.id, r.broker.id) {
			f.limits[3] = &r.broker.follower
		}
		if slices.Contains(p.inSync, r.broker.id) {
			// An in-sync follower is not throttled, but its bytes count against the quota (KafkaApis.sizeOfThrottledPartitions).
			for i := 2; i < len(f.limits); i++ {
				if f.limits[i] != nil {
					f.limits[i].left = max(0, f.limits[i].left-f.lacks)
					f.limits[i] = nil
				}
			}
		}
		c.flows = append(c.flows, f)
	}
}

// share divides the bandwidth equally among the flows, and gives what one flow cannot use to the other flows.
func share(flows []flow) {
	for open := len(flows); open > 0; {
		each(flows, func(_ *flow, l *limit) { l.flows, l.tight = 0, true })
		each(flows, func(_ *flow, l *limit) { l.flows++ })
		each(flows, func(_ *flow, l *limit) { l.share = max(0, l.left) / float64(l.flows) })
		for i := range flows {
			if !flows[i].done {
				flows[i].gets = flows[i].lacks
			}
		}
		each(flows, func(f *flow, l *limit) { f.gets = min(f.gets, l.share) })
		// A limit is the bottleneck of its flows only if none of them has a tighter limit elsewhere.
		each(flows, func(f *flow, l *limit) { l.tight = l.tight && f.gets == l.share })
		for i := range flows {
			if f := &flows[i]; !f.done && f.settled() {
				f.done = true
				open--
				for _, l := range f.limits {
					if l != nil {
						l.left -= f.gets
					}
				}
			}
		}
	}
}

func (f *flow) settled() bool {
	return f.gets == f.lacks || slices.ContainsFunc(f.limits[:], func(l *limit) bool { return l != nil && l.tight })
}

// each calls do with the limits of all flows that are not done.
func each(flows []flow, do func(*flow, *limit)) {
	for i := range flows {
		if f := &flows[i]; !f.done {
			for _, l := range f.limits {
				if l != nil {
					do(f, l)
				}
			}
		}
	}
}

// settle adds replicas to the ISR and removes them from it.
func (c *Cluster) settle(p *partition) {
	leader := p.on(p.leader)
	if !leader.runs() {
		return
	}
	watermark := p.highWatermark()
	if p.writable() {
		p.acknowledged = max(p.acknowledged, watermark)
	}
	to := p.assignment()
	for _, r := range p.held {
		r.catchUp(leader, c.at)
		id := r.broker.id
		if slices.Contains(p.inSync, id) {
			if c.at.Sub(r.caughtUp) > maxLag {
				to.inSync = without(to.inSync, []int32{id})
			}
		} else if r.fetches() && !r.broker.fenced && r.end >= watermark {
			to.inSync = append(slices.Clone(to.inSync), id)
		}
	}
	if !slices.Equal(to.inSync, p.inSync) {
		c.change(p, to, false)
	}
}

// highWatermark returns the position that all in-sync replicas have reached.
func (p *partition) highWatermark() int64 {
	leader := p.on(p.leader)
	if leader == nil {
		return 0
	}
	least := leader.end
	for _, r := range p.held {
		if slices.Contains(p.inSync, r.broker.id) {
			least = min(least, r.end)
		}
	}
	return least
}

// catchUp records the last time at which the leader's log ended where the replica's log ends now.
func (r *replica) catchUp(leader *replica, now time.Time) {
	lacks, written := leader.end-r.end, r.partition.written
	switch {
	case !r.runs():
	case lacks <= 0:
		r.caughtUp = now
	case written > 0:
		if at := now.Add(-time.Duration(float64(lacks) / float64(written) * float64(time.Second))); at.After(r.caughtUp) {
			r.caughtUp = at
		}
	}
}

// unsettled reports whether a partition may go on changing by itself.
func (c *Cluster) unsettled(p *partition) bool {
	leader := p.on(p.leader)
	switch {
	case p.topic.deleted:
		return false
	case p.written > 0:
		return true
	case !leader.runs():
		return false
	}
	return slices.ContainsFunc(p.held, func(r *replica) bool {
		if slices.Contains(p.inSync, r.broker.id) {
			return r.runs() && r.end < leader.end || r.retained(leader) > r.start
		}
		return r.fetches()
	})
}
