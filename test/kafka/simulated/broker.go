package simulated

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

// Broker describes a broker of the simulated cluster.
type Broker struct {
	ID   int32
	Rack string
	// Bandwidth is the speed of the broker's network in each direction, in bytes a second. Copies between log directories run at
	// the same speed. It defaults to DefaultBandwidth.
	Bandwidth int64
	// LogDirs defaults to one directory of size DefaultDisk.
	LogDirs []LogDir
}

// Defaults of a Broker.
const (
	DefaultBandwidth = 1 << 30
	DefaultDisk      = 1 << 40
)

// LogDir is a log directory on a disk of its own.
type LogDir struct {
	Path string
	// Total is the size of the disk in bytes, and Other is the number of bytes that are used by anything but replicas.
	Total, Other int64
}

type broker struct {
	id        int32
	rack      string
	bandwidth int64
	dirs      []*logDir // sorted by path
	// held has the replicas, sorted by topic and partition.
	held []*replica
	// chosen has the log directories that were requested for replicas that the broker does not have yet.
	chosen map[string]*logDir
	rates  rates
	view   *view
	// up reports that the process runs, and fenced that the controller has noticed its death at diedAt.
	up, fenced bool
	diedAt     time.Time
	// cutOff brokers run, and have had no contact with the controllers since diedAt.
	cutOff bool
	// These are the remaining bandwidth and throttle quotas in the current tick.
	in, out, leader, follower, disk limit
	// copying is the replica that each of its threads copies between log directories.
	copying map[int]*replica
}

type logDir struct {
	path              string
	total, used       int64
	replicas          int
	cordoned, offline bool
	discarded         []discarded
	// leaving replicas are deleted, but the broker still lists them.
	leaving []leaving
}

type leaving struct {
	partition *partition
	bytes     int64
	until     time.Time
}

// discarded is the size of a removed replica, and the time at which its bytes leave the disk.
type discarded struct {
	at    time.Time
	bytes int64
}

func (d *logDir) discard(bytes int64, now time.Time) {
	if bytes > 0 {
		d.discarded = append(d.discarded, discarded{now.Add(deletionDelay), bytes})
	}
}

// clean deletes the removed replicas whose delay has passed.
func (d *logDir) clean(now time.Time) {
	for len(d.discarded) > 0 && !d.discarded[0].at.After(now) {
		d.used -= d.discarded[0].bytes
		d.discarded = d.discarded[1:]
	}
	d.leaving = slices.DeleteFunc(d.leaving, func(l leaving) bool { return !l.until.After(now) })
}

func (c *Cluster) add(in Broker) {
	b := &broker{id: in.ID, rack: in.Rack, bandwidth: cmp.Or(in.Bandwidth, DefaultBandwidth), up: true, chosen: map[string]*logDir{}}
	b.view, b.copying = c.views[0], map[int]*replica{}
	if len(in.LogDirs) == 0 {
		in.LogDirs = []LogDir{{Path: "/data", Total: DefaultDisk}}
	}
	for _, d := range in.LogDirs {
		b.dirs = append(b.dirs, &logDir{path: d.Path, total: d.Total, used: d.Other})
	}
	slices.SortFunc(b.dirs, func(a, b *logDir) int { return cmp.Compare(a.path, b.path) })
	i, there := c.find(in.ID)
	if there {
		panic(fmt.Sprintf("broker %d is there", in.ID))
	}
	c.brokers = slices.Insert(c.brokers, i, b)
}

// Add a broker to the cluster.
func (c *Cluster) Add(b Broker) {
	c.lock()
	defer c.mu.Unlock()
	c.add(b)
}

// Unregister a broker that is stopped. Its disks go with it.
func (c *Cluster) Unregister(id int32) {
	c.lock()
	defer c.mu.Unlock()
	c.wipe(c.broker(id))
	i, _ := c.find(id)
	c.brokers = slices.Delete(c.brokers, i, i+1)
}

// Wipe kills a broker, has it fenced at once, and deletes all its replicas. It is empty when it starts.
func (c *Cluster) Wipe(id int32) {
	c.lock()
	defer c.mu.Unlock()
	c.wipe(c.broker(id))
}

func (c *Cluster) wipe(b *broker) {
	c.stop(b)
	c.fenceOne(b)
	for _, r := range slices.Clone(b.held) {
		r.partition.eligible = without(r.partition.eligible, []int32{b.id})
		c.deleteReplica(r)
	}
}

func (c *Cluster) find(id int32) (int, bool) {
	return slices.BinarySearchFunc(c.brokers, id, func(b *broker, id int32) int { return cmp.Compare(b.id, id) })
}

// broker returns the broker with this ID, or nil if it is not registered.
func (c *Cluster) broker(id int32) *broker {
	if i, ok := c.find(id); ok {
		return c.brokers[i]
	}
	return nil
}

func (b *broker) find(p *partition) (int, bool) {
	return slices.BinarySearchFunc(b.held, p, func(r *replica, p *partition) int {
		return cmp.Or(comparePartitions(r.partition, p), cmp.Compare(r.partition.topic.id, p.topic.id))
	})
}

func (b *broker) hold(r *replica) {
	i, _ := b.find(r.partition)
	b.held = slices.Insert(b.held, i, r)
}

func (b *broker) drop(r *replica) {
	if i, ok := b.find(r.partition); ok {
		b.held = slices.Delete(b.held, i, i+1)
	}
}

// place finds the directory for a new replica, as LogManager does: the one that was
// chosen, else the one with the fewest replicas, whatever their size.
func (b *broker) place(p *partition) *logDir {
	if d := b.chosen[p.name()]; d != nil && !d.offline {
		delete(b.chosen, p.name())
		return d
	}
	var best *logDir
	for _, d := range b.dirs {
		if !d.offline && (best == nil || cmp.Or(compareBools(d.cordoned, best.cordoned), cmp.Compare(d.replicas, best.replicas)) < 0) {
			best = d
		}
	}
	return best
}

func compareBools(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	default:
		return -1
	}
}

// cordoned reports whether a broker takes no new replicas.
func (b *broker) cordoned() bool {
	return !slices.ContainsFunc(b.dirs, func(d *logDir) bool { return !d.offline && !d.cordoned })
}

// Cordon sets which log directories of a broker take no new replicas; "*" is all.
func (c *Cluster) Cordon(id int32, paths ...string) {
	c.lock()
	defer c.mu.Unlock()
	for _, d := range c.broker(id).dirs {
		d.cordoned = slices.Contains(paths, "*") || slices.Contains(paths, d.path)
	}
}

// Kill a broker. The controller fences it when its session ends.
func (c *Cluster) Kill(id int32) {
	c.lock()
	defer c.mu.Unlock()
	c.stop(c.broker(id))
}

func (c *Cluster) stop(b *broker) {
	b.up, b.diedAt = false, c.at
}

// fence the brokers whose session has ended.
func (c *Cluster) fence() {
	for _, b := range c.brokers {
		if b.isSilent() && !b.fenced && c.at.Sub(b.diedAt) >= session {
			c.fenceOne(b)
		}
	}
}

func (c *Cluster) fenceOne(b *broker) {
	b.fenced = true
	for _, r := range slices.Clone(b.held) {
		c.leaveInSync(r)
	}
}

// leaveInSync removes a replica that the controller knows to be lost from the ISR.
func (c *Cluster) leaveInSync(r *replica) {
	p := r.partition
	if !slices.Contains(p.replicas, r.broker.id) || !slices.Contains(p.inSync, r.broker.id) {
		return
	}
	to := p.assignment()
	to.inSync = without(to.inSync, []int32{r.broker.id})
	c.change(p, to, false)
}

// Start a broker that was killed. Log directories that were offline are used again if they
// have room.
func (c *Cluster) Start(id int32) {
	c.lock()
	defer c.mu.Unlock()
	b := c.broker(id)
	b.up, b.fenced, b.chosen, b.view.stuck = true, false, map[string]*logDir{}, false
	b.cutOff = false
	for _, d := range b.dirs {
		d.clean(c.at)
		d.offline = d.used >= d.total
	}
	for _, r := range b.held {
		// After a crash, the replica is not an eligible leader, because it may have lost records
		// (ReplicationControlManager.handleBrokerShutdown).
		r.partition.eligible = without(r.partition.eligible, []int32{id})
		r.partition.stalled = without(r.partition.stalled, []int32{id})
	}
	c.takeAssignments(b)
}

// takeAssignments has a broker catch up with what the controller has assigned to it.
func (c *Cluster) takeAssignments(b *broker) {
	for _, r := range slices.Clone(b.held) {
		if !slices.Contains(r.partition.replicas, b.id) {
			c.deleteReplica(r)
			c.keepStray(r)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.topics)) {
		for _, p := range c.topics[name].partitions {
			if slices.Contains(p.replicas, b.id) {
				c.createReplicas(p)
				c.change(p, p.assignment(), false)
				c.truncate(p)
			}
		}
	}
}

// Fill adds bytes that belong to no replica to a disk, or removes them.
func (c *Cluster) Fill(id int32, path string, bytes int64) {
	c.lock()
	defer c.mu.Unlock()
	for _, d := range c.broker(id).dirs {
		if d.path == path {
			d.used += bytes
		}
	}
	c.failDirs()
}

// failDirs takes full disks offline, and stops brokers that have no disk left.
func (c *Cluster) failDirs() {
	for _, b := range c.brokers {
		if !b.up {
			continue
		}
		lost := false
		for _, d := range b.dirs {
			d.clean(c.at)
			if !d.offline && d.used >= d.total {
				d.offline, lost = true, true
			}
		}
		if !lost {
			continue
		}
		for _, r := range slices.Clone(b.held) {
			if r.dir.offline {
				c.leaveInSync(r)
			}
		}
		if !slices.ContainsFunc(b.dirs, func(d *logDir) bool { return !d.offline }) {
			c.stop(b)
		}
	}
}
