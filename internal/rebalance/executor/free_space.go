package executor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Shares of a disk that stay free: a copy only begins if beginFree is left after it, and is cancelled
// before less than keepFree is left. A full disk goes offline, and a broker stops with its last one.
const (
	keepFree  = 0.05
	beginFree = 0.06
)

// room reports why there is no room for so many bytes more; empty where there is.
func (b *broker) room(d *dir, bytes int64) (reason, why string) {
	switch {
	case b.unread != nil:
		return DiskUnknown, fmt.Sprintf("the disks of broker %d cannot be read: %v; no replica is moved there", b.ID, b.unread)
	case d == nil:
		return DiskOffline, fmt.Sprintf("broker %d has no log directory online; repair its disk", b.ID)
	case d.Usable < 0 || d.Total <= 0:
		return DiskUnknown, fmt.Sprintf("broker %d does not report how much of %s is free; no replica is moved there", b.ID, d.Path)
	case float64(d.Usable-d.coming-bytes) < beginFree*float64(d.Total):
		return DiskFull, fmt.Sprintf("%s of broker %d has too little space for it: %d %% must stay free; delete data, or add a disk or brokers", d.Path, b.ID, int(100*keepFree))
	}
	return "", ""
}

// tooFull reports whether less than keepFree would be left after all copies in flight, or
// after what comes until the next observation but one.
func (d *dir) tooFull(rate int64) bool {
	if d == nil || d.Usable < 0 || d.Total <= 0 || d.coming == 0 {
		return false
	}
	soon := min(d.coming, rate*int64(2*brokersEvery/time.Second))
	return float64(min(d.Usable+d.freeing-d.coming, d.Usable-soon)) < keepFree*float64(d.Total)
}

// addArrivals counts replicas that have arrived since the brokers were asked for their
// disks: the space that they take does not show yet.
func (d *decision) addArrivals() {
	for key, a := range d.history.arrivals {
		s, b := d.step(key.of.Topic, key.of.Partition), d.brokers[key.broker]
		if b == nil || s.phase == copying {
			continue
		}
		replica, at := b.held(key.of, false)
		switch {
		case at < 0:
			if dir := b.destination(s.LogDirs[key.broker]); dir != nil {
				dir.coming += a.bytes
			}
		case s.current != nil && slices.Contains(s.current.Replicas, key.broker):
			// It was on its way then, and was not cancelled: the rest has come since.
			b.dirs[at].coming += max(0, a.bytes-replica.Bytes)
		}
	}
}

// relieveDisks cancels copies to disks that would be too full with them, those first of
// which the least has arrived.
func (d *decision) relieveDisks() {
	var copies []*copied
	for i := range d.steps {
		for j := range d.steps[i].copies {
			copies = append(copies, &d.steps[i].copies[j])
		}
	}
	slices.SortFunc(copies, func(a, b *copied) int {
		return cmp.Or(cmp.Compare(a.bytes, b.bytes), strings.Compare(b.step.Topic, a.step.Topic), cmp.Compare(b.step.Partition, a.step.Partition))
	})
	for _, c := range copies {
		if !c.dir.tooFull(d.rate) || c.step.cancelled || !c.step.current.Reassigning() {
			continue
		}
		if !d.tryCancel(c.step) {
			d.pause(c)
			continue
		}
		c.step.reason, c.step.why = DiskFull, fmt.Sprintf("the copy to broker %d was cancelled, because %s would have become too full; delete data, or add a disk or brokers", c.broker.ID, c.dir.Path)
		for _, other := range c.step.copies {
			if other.dir != nil {
				d.free(other.broker, other.dir, other.bytes, other.left)
			}
		}
	}
}

// pause holds back all copies to a broker, because one that cannot be cancelled, or not yet, would fill its disk.
func (d *decision) pause(c *copied) {
	if slices.Contains(c.step.current.InSync, c.broker.ID) {
		return
	}
	c.broker.in.paused = true
	c.step.say(DiskFull, "the copy to broker %d is paused, because %s would become too full, and it cannot be cancelled safely; delete data, or add a disk", c.broker.ID, c.dir.Path)
}

// cancellation is how long a broker may go on fetching after its disks were read, until it has
// learnt that a copy is cancelled.
const cancellation = 5 * time.Second

// free counts a copy that is cancelled.
func (d *decision) free(b *broker, in *dir, arrived, left int64) {
	late := min(left, max(0, d.rate*int64(cancellation/time.Second)-in.late))
	in.coming -= left - late
	in.late += late
	in.freeing += arrived
	d.freed = append(d.freed, freed{broker: b.ID, path: in.Path, bytes: arrived, late: late, at: d.now.at})
}

// deletion is after what time the bytes of a cancelled copy are gone: a minute, and a
// little more.
const deletion = 70 * time.Second

// freed are bytes of a cancelled copy that are on the disk until they are deleted.
type freed struct {
	broker int32
	path   string
	bytes  int64
	// late bytes may still have come after the cancellation.
	late int64
	at   time.Time
}

// withCancelled adds to an observation of a log directory what it does not show of cancelled
// copies: the bytes that will be deleted, and those that have come since.
func (h *history) withCancelled(broker int32, in observed.LogDir, at time.Time) dir {
	d := dir{LogDir: in}
	for _, f := range h.freed {
		if f.broker != broker || f.path != in.Path {
			continue
		}
		if at.Before(f.at.Add(deletion)) {
			d.freeing += f.bytes
		}
		if !at.After(f.at) {
			d.late += f.late
		}
	}
	d.coming = d.late
	return d
}
