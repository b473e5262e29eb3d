package executor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// A copy starts only if minFreeShareToStart of its disk is left afterwards, and is cancelled before less than
// minFreeShare is left. A full log directory goes offline, and a broker stops when its last one does.
const (
	minFreeShare        = 0.05
	minFreeShareToStart = 0.06
)

// checkFreeSpace returns a Reason and a message if a log directory cannot take a copy of the given size. Both are empty if it
// can.
func (b *broker) checkFreeSpace(d *dir, bytes int64) (reason, why string) {
	switch {
	case b.dirsErr != nil:
		return DiskUnknown, fmt.Sprintf("the disks of broker %d cannot be read: %v; no replica is moved there", b.ID, b.dirsErr)
	case d == nil:
		return DiskOffline, fmt.Sprintf("broker %d has no log directory online; repair its disk", b.ID)
	case d.Usable < 0 || d.Total <= 0:
		return DiskUnknown, fmt.Sprintf("broker %d does not report how much of %s is free; no replica is moved there", b.ID, d.Path)
	case float64(d.Usable-d.incoming-bytes) < minFreeShareToStart*float64(d.Total):
		return DiskFull, fmt.Sprintf("%s of broker %d has too little space for it: %d %% must stay free; delete data, or add a disk or brokers", d.Path, b.ID, int(100*minFreeShare))
	}
	return "", ""
}

// tooFull reports whether the copies in flight would leave less than minFreeShare of the directory free. It checks two
// moments: when all copies have ended, and two polls of the brokers from now, when the logs of canceled copies may not have
// been deleted yet.
func (d *dir) tooFull(rate int64) bool {
	if d == nil || d.Usable < 0 || d.Total <= 0 || d.incoming == 0 {
		return false
	}
	soon := min(d.incoming, rate*int64(2*brokerPollInterval/time.Second))
	return float64(min(d.Usable+d.pendingDeletion-d.incoming, d.Usable-soon)) < minFreeShare*float64(d.Total)
}

// addArrivals reserves disk space for copies that have completed since the log directories were last read, because the
// reported free space does not include them yet.
func (d *decision) addArrivals() {
	for key, a := range d.history.arrivals {
		s := d.step(key.partition.Topic, key.partition.Partition)
		b := d.brokers[key.broker]
		if b == nil || s.phase == copying {
			continue
		}
		replica, at := b.findLog(key.partition, false)
		switch {
		case at < 0:
			if dir := b.destination(s.LogDirs[key.broker]); dir != nil {
				dir.incoming += a.bytes
			}
		case s.current != nil && slices.Contains(s.current.Replicas, key.broker):
			// The copy was still running when the disks were read, and has completed since.
			b.dirs[at].incoming += max(0, a.bytes-replica.Bytes)
		}
	}
}

// protectDisks cancels copies that would fill a disk, beginning with those that have copied the least.
func (d *decision) protectDisks() {
	var copies []*replicaCopy
	for i := range d.steps {
		for j := range d.steps[i].copies {
			copies = append(copies, &d.steps[i].copies[j])
		}
	}
	slices.SortFunc(copies, func(a, b *replicaCopy) int {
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
		c.step.reason = DiskFull
		c.step.message = fmt.Sprintf("the copy to broker %d was cancelled, because %s would have become too full; delete data, or add a disk or brokers", c.broker.ID, c.dir.Path)
		for _, other := range c.step.copies {
			if other.dir != nil {
				d.recordCancelledCopy(other.broker, other.dir, other.bytes, other.remainingBytes)
			}
		}
	}
}

// pause has all copies to a broker throttled to a standstill. It is for a copy that would fill a disk, and cannot be canceled
// now. It does nothing if that copy has already caught up.
func (d *decision) pause(c *replicaCopy) {
	if slices.Contains(c.step.current.InSync, c.broker.ID) {
		return
	}
	c.broker.in.paused = true
	c.step.setReason(DiskFull, "the copy to broker %d is paused, because %s would become too full, and it cannot be cancelled safely; delete data, or add a disk", c.broker.ID, c.dir.Path)
}

// cancellationDelay is how long a broker may go on fetching after its disks were read, until it has
// learnt that a copy is cancelled.
const cancellationDelay = 5 * time.Second

// quotaWindow is the time over which Kafka averages a replication throttle (replication.quota.window.num samples of a
// second). A follower may fetch the bytes of a whole window at once, in addition to those of the time that passes.
const quotaWindow = 11 * time.Second

// recordCancelledCopy updates the expected free space of the directory in for a copy that is being canceled. The bytes that
// have arrived will be deleted. Of the bytes that are left, only those still come that the broker fetches before it learns of
// the cancellation.
func (d *decision) recordCancelledCopy(b *broker, in *dir, arrived, left int64) {
	late := min(left, max(0, d.rate*int64((cancellationDelay+quotaWindow)/time.Second)-in.lateBytes))
	in.incoming -= left - late
	in.lateBytes += late
	in.pendingDeletion += arrived
	d.cancelledCopies = append(d.cancelledCopies, cancelledCopy{broker: b.ID, path: in.Path, bytes: arrived, late: late, at: d.now.at})
}

// logDeletionDelay is when the log of a cancelled copy is gone: file.delete.delay.ms, plus a margin.
const logDeletionDelay = 70 * time.Second

// cancelledCopy is a log that takes disk space until Kafka deletes it.
type cancelledCopy struct {
	broker int32
	path   string
	bytes  int64
	// late is the number of bytes that the broker may still have fetched after the cancellation.
	late int64
	at   time.Time
}

// withCancelled returns a log directory that was read at the given time, together with the effects of canceled copies on it:
// the bytes that Kafka will delete, and the bytes that may have arrived after the reading.
func (h *history) withCancelled(broker int32, in observed.LogDir, at time.Time) dir {
	d := dir{LogDir: in}
	for _, f := range h.cancelledCopies {
		if f.broker != broker || f.path != in.Path {
			continue
		}
		if at.Before(f.at.Add(logDeletionDelay)) {
			d.pendingDeletion += f.bytes
		}
		if !at.After(f.at) {
			d.lateBytes += f.late
		}
	}
	d.incoming = d.lateBytes
	return d
}
