package executor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// This file keeps replica copies from filling a disk. It predicts the free space of each log directory from the last reading
// and the copies in flight. Depending on the result, a copy does not start, is canceled, or is paused. A step is the planned
// change of one partition, and its field current is that partition as Kafka's metadata shows it.

// A copy starts only if the fraction minFreeShareToStart of its disk stays free afterward. It is cancelled if less than
// minFreeShare would stay free. Kafka takes a full log directory offline, and a broker shuts down when all its log
// directories are offline.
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
	case float64(d.Usable-d.incomingBytes-bytes) < minFreeShareToStart*float64(d.Total):
		// The caller puts the partition's name in front of the message.
		return DiskFull, fmt.Sprintf("%s of broker %d has too little space for it: %d %% must stay free; delete data, or add a disk or brokers", d.Path, b.ID, int(100*minFreeShare))
	}
	return "", ""
}

// wouldBeTooFull reports whether the copies in flight would leave less than minFreeShare of the directory free. rate is the
// throttle rate in bytes per second. Two moments are checked:
//
//   - When all copies have ended. By then Kafka has deleted the logs of canceled copies.
//   - Two broker poll intervals from now. The logs of canceled copies may then still take up space.
func (d *dir) wouldBeTooFull(rate int64) bool {
	if d == nil || d.Usable < 0 || d.Total <= 0 || d.incomingBytes == 0 {
		return false
	}
	bytesWithinTwoPolls := min(d.incomingBytes, rate*int64(2*brokerPollInterval/time.Second))
	return float64(min(d.Usable+d.pendingDeletion-d.incomingBytes, d.Usable-bytesWithinTwoPolls)) < minFreeShare*float64(d.Total)
}

// reserveSpaceForRecentCopies reserves disk space for copies that have completed since the log directories were last read,
// because the reported free space does not include them yet.
func (d *decisionState) reserveSpaceForRecentCopies() {
	for key, recent := range d.history.recentCopies {
		s := d.findStep(key.partition.Topic, key.partition.Partition)
		b := d.brokers[key.broker]
		if b == nil || s.phase == copying {
			continue
		}
		// currentLog selects the replica's regular log, as opposed to the future log of a move between log directories.
		replica, dirIndex := b.findLog(key.partition, currentLog)
		switch {
		case dirIndex < 0:
			if dir := b.destinationDir(s.LogDirs[key.broker]); dir != nil {
				dir.incomingBytes += recent.bytes
			}
		case s.current != nil && slices.Contains(s.current.Replicas, key.broker):
			// The copy was still running when the disks were read, and has completed since.
			b.dirs[dirIndex].incomingBytes += max(0, recent.bytes-replica.Bytes)
		}
	}
}

// cancelCopiesThatFillDisks cancels copies that would fill a disk, beginning with those that have copied the least.
func (d *decisionState) cancelCopiesThatFillDisks() {
	var copies []*replicaCopy
	for i := range d.steps {
		for j := range d.steps[i].copies {
			copies = append(copies, &d.steps[i].copies[j])
		}
	}
	slices.SortFunc(copies, func(a, b *replicaCopy) int {
		return cmp.Or(cmp.Compare(a.copiedBytes, b.copiedBytes),
			strings.Compare(b.step.Topic, a.step.Topic), cmp.Compare(b.step.Partition, a.step.Partition))
	})
	for _, c := range copies {
		if !c.dir.wouldBeTooFull(d.throttleRate) || c.step.cancelled || !c.step.current.Reassigning() {
			continue
		}
		if !d.tryCancel(c.step) {
			d.pauseCopiesToBroker(c)
			continue
		}
		c.step.reason = DiskFull
		c.step.message = fmt.Sprintf("the copy to broker %d was cancelled, because %s would have become too full; delete data, or add a disk or brokers", c.broker.ID, c.dir.Path)
		for _, other := range c.step.copies {
			if other.dir != nil {
				d.recordCancelledCopy(other.broker, other.dir, other.copiedBytes, other.remainingBytes)
			}
		}
	}
}

// pauseCopiesToBroker throttles all copies to the broker of c to a standstill. It is called if c would fill a disk, but
// cannot be canceled safely. It does nothing if c has already caught up.
func (d *decisionState) pauseCopiesToBroker(c *replicaCopy) {
	if slices.Contains(c.step.current.InSync, c.broker.ID) {
		return
	}
	c.broker.inbound.paused = true
	c.step.setReason(DiskFull, "the copy to broker %d is paused, because %s would become too full, and it cannot be cancelled safely; delete data, or add a disk", c.broker.ID, c.dir.Path)
}

// cancellationDelay is the time from the reading of a broker's disks until the broker learns that a copy is cancelled. The
// broker goes on fetching during that time.
const cancellationDelay = 5 * time.Second

// quotaWindow is the time over which Kafka averages a replication throttle (replication.quota.window.num samples of a
// second). So a follower can exceed its rate in a burst, by as many bytes as the rate allows in one window.
const quotaWindow = 11 * time.Second

// recordCancelledCopy updates the expected free space of logDir for a copy that is being canceled. Kafka will delete the
// copiedBytes. Most of the remainingBytes will never arrive, but the broker may fetch some before it learns of the
// cancellation.
func (d *decisionState) recordCancelledCopy(b *broker, logDir *dir, copiedBytes, remainingBytes int64) {
	lateBytes := min(remainingBytes, max(0, d.throttleRate*int64((cancellationDelay+quotaWindow)/time.Second)-logDir.bytesAfterCancel))
	logDir.incomingBytes -= remainingBytes - lateBytes
	logDir.bytesAfterCancel += lateBytes
	logDir.pendingDeletion += copiedBytes
	d.cancelledCopies = append(d.cancelledCopies,
		cancelledCopy{broker: b.ID, path: logDir.Path, bytes: copiedBytes,
			bytesAfterCancel: lateBytes, cancelledAt: d.observation.at})
}

// logDeletionDelay is how long Kafka takes to delete the log of a cancelled copy: file.delete.delay.ms, plus a margin.
const logDeletionDelay = 70 * time.Second

// cancelledCopy is a log that takes disk space until Kafka deletes it.
type cancelledCopy struct {
	broker int32
	path   string
	bytes  int64
	// bytesAfterCancel is the number of bytes that the broker may still have fetched after the cancellation.
	bytesAfterCancel int64
	cancelledAt      time.Time
}

// dirWithCancelledCopies returns a log directory that was read at the given time, together with the effects of canceled
// copies on it: the bytes that Kafka will delete, and the bytes that may have arrived after the reading.
func (h *history) dirWithCancelledCopies(broker int32, logDir observed.LogDir, readAt time.Time) dir {
	d := dir{LogDir: logDir}
	for _, c := range h.cancelledCopies {
		if c.broker != broker || c.path != logDir.Path {
			continue
		}
		if readAt.Before(c.cancelledAt.Add(logDeletionDelay)) {
			d.pendingDeletion += c.bytes
		}
		if !readAt.After(c.cancelledAt) {
			d.bytesAfterCancel += c.bytesAfterCancel
		}
	}
	d.incomingBytes = d.bytesAfterCancel
	return d
}
