package traffic

import (
	"math"
	"time"
)

// Kafka does not report how much a consumer group reads, so this file infers it from committed offsets. A group that keeps
// up reads what producers write. For any other group, the rate comes from how fast its commits advance. A blind spot is a
// note for the user that some traffic is missing or may be wrong.
//
// The longer a group with consumer lag goes without a commit, the less likely it is to be reading. The thresholds are:
//
//   - missedCommitAfter (6s): a consumer with the default commit interval should have committed.
//   - recentCommitAge (12s): up to this age of its last commit, a consumer is assumed to be reading.
//   - stalledAfter (90s): a group member counts as stalled, unless it is known to commit rarely.
//   - longestCommitInterval (15m): any consumer counts as stopped.
//
// A consumption's commitHistory is nil until the committed offset has been seen to change. For each period, it has how far
// that offset advanced (offsetsAdvanced) and how long that took (advanceSeconds). The arrays describedAt and committedAt are
// sorted newest first: index 0 is the latest time, and index 1 the time before.

// windowSpan is the window of a measurement, expressed in the Sampler's timestamps.
type windowSpan struct {
	from, to timestamp
	// periods is how many periods the window covers. The Sampler divides time into periods of about an eighth of the window,
	// and keeps its totals for each period.
	periods int
}

func (w windowSpan) seconds() float64 { return w.to.since(w.from).Seconds() }

// throughput is a rate in bytes per second and in records per second.
type throughput struct{ bytes, records float64 }

// readEstimate is the estimated rate at which one consumer group reads one partition.
type readEstimate struct {
	throughput
	// steady reports that the group is a regular reader, which in the long run reads what is written.
	steady bool
	// blindSpotReason says why the throughput may be wrong, such as RareCommits. It is empty if the throughput is reliable.
	blindSpotReason string
}

// estimateRead estimates how much a group reads of a partition. c has the group's assignments and commits for the
// partition, and written is the rate of the producers.
func (g *group) estimateRead(c *consumption, p *partition, w windowSpan, written throughput) readEstimate {
	// The partition counts as assigned if a member had it either of the last two times that the group was described,
	// because assignments are missing during a group rebalance.
	assigned := c.assignedAt != 0 && c.assignedAt >= max(g.describedAt[1], w.from)
	// Some clients commit only the partitions from which they have received records. g.offsetsChecksum is computed from all
	// committed offsets of the group, and is zero if there are none. Any other value shows that the group does commit, even if
	// it has no commit for this partition.
	nothingToCommit := g.offsetsChecksum != 0 && written.records == 0
	switch {
	// If offsetsSeenAt is zero, no committed offset has been seen for the partition.
	case c.offsetsSeenAt == 0 && assigned && p.lastLogState.bytes > 0 && !nothingToCommit:
		return readEstimate{written, true, GroupsWithoutCommits}
	case c.offsetsSeenAt == 0:
		return readEstimate{steady: assigned}
	}
	read := c.estimateWithoutNewCommit(assigned, written)
	if c.commitHistory != nil {
		read = c.estimateFromCommits(assigned, p, w, written)
	}
	if read.blindSpotReason == "" && max(c.offsetsFirstSeenAt, c.joinedAt) > w.from && read.bytes > 0 {
		read.blindSpotReason = NewGroups
	}
	return read
}

// estimateWithoutNewCommit handles a group whose committed offset has not changed since sampling began. The older the last
// commit, the less likely it is that the group is reading. The commit's age is estimated from the consumer lag: at 100
// records per second, a lag of 6,000 means about a minute. assigned says whether a member has the partition.
func (c *consumption) estimateWithoutNewCommit(assigned bool, written throughput) readEstimate {
	waited := c.offsetsSeenAt.since(c.lastCommitOrNoLagAt)
	commitOlderThan := func(d time.Duration) bool {
		// Transaction markers have offsets but are never delivered, so a small lag does not mean unread records.
		return waited > d || float64(c.lag()-maxTransactionMarkers) > written.records*d.Seconds()
	}
	switch {
	case !assigned && (c.assignedAt != 0 || written.records == 0 || commitOlderThan(longestCommitInterval)):
		return readEstimate{}
	case !assigned:
		return readEstimate{blindSpotReason: RareCommits}
	case !commitOlderThan(recentCommitAge):
		return readEstimate{written, true, ""}
	case !commitOlderThan(stalledAfter):
		return readEstimate{written, true, RareCommits}
	case waited <= missedCommitAfter:
		return readEstimate{steady: true, blindSpotReason: RareCommits}
	}
	// The member seems stalled. But a sink connector that commits only when it closes a file looks the same, so the group
	// counts as a regular reader until its commit is older than longestCommitInterval.
	return readEstimate{steady: !commitOlderThan(longestCommitInterval), blindSpotReason: StalledGroups}
}

// estimateFromCommits handles a group whose committed offset has been seen to change. Normally the group keeps up, and
// reads what is written. If the group is behind or has stopped, the rate comes from how far its commits advanced.
func (c *consumption) estimateFromCommits(assigned bool, p *partition, w windowSpan, written throughput) readEstimate {
	history := c.commitHistory
	interval, _ := c.commitIntervals()
	memberHasLeft := !assigned && c.assignedAt != 0 && history.committedAt[1] <= c.assignedAt
	switch overdue := c.offsetsSeenAt.since(c.lastCommitOrNoLagAt) > c.commitTimeout(); {
	case !assigned && c.assignedAt == 0 && interval == 0:
		return c.estimateFromOneCommit(overdue, w, written)
	case overdue || memberHasLeft:
		read := p.estimateFromRecordRate(sum(history.offsetsAdvanced[:w.periods])/w.seconds(), written)
		mayCommitRarely := assigned && interval == 0 && c.offsetsSeenAt.since(c.lastCommitOrNoLagAt) <= longestCommitInterval
		read.steady = mayCommitRarely || history.committedAt[1] > w.from
		if assigned {
			read.blindSpotReason = StalledGroups
		} else if history.paceChangedAt > w.from {
			read.blindSpotReason = BurstyGroups
		}
		return read
	case history.lastFarFromEndAt <= w.from && !history.farFromEnd && !c.hasResumed(w):
		return readEstimate{written, true, ""}
	}
	read := p.estimateFromRecordRate(c.commitRate(w), written)
	// Commits do not show what was read before the first and after the last commit in the window. The rate is therefore
	// doubtful if commits are rare or the pace is uneven.
	switch read.steady = true; {
	case interval == 0 || interval.Seconds() > w.seconds()/4:
		read.blindSpotReason = RareCommits
	case history.paceChangedAt > w.from:
		read.blindSpotReason = BurstyGroups
	}
	return read
}

// hasResumed reports whether the consumer has committed again after a pause that began before the window. Each commit adds the
// time since the previous commit to advanceSeconds, so the first commit after a pause adds the whole pause. The sum for the
// window's periods is then clearly longer than the window itself.
func (c *consumption) hasResumed(w windowSpan) bool {
	interval, _ := c.commitIntervals()
	return interval > 0 && sum(c.commitHistory.advanceSeconds[:w.periods]) > w.seconds()+max(3*interval, recentCommitAge).Seconds()
}

// estimateFromOneCommit handles a group without members that has been seen to commit once. A single commit may be an offset
// reset. The group therefore counts as reading only if it was near the end of the log when it was first seen, which shows
// that it had also committed shortly before. overdue means that the next commit has taken too long.
func (c *consumption) estimateFromOneCommit(overdue bool, w windowSpan, written throughput) readEstimate {
	switch {
	case overdue, w.to.since(c.commitHistory.committedAt[0]) > longestCommitInterval:
		return readEstimate{}
	case c.commitHistory.lastAdvance == 0 || float64(c.firstLag) > written.records*recentCommitAge.Seconds():
		return readEstimate{blindSpotReason: RareCommits}
	}
	return readEstimate{written, true, RareCommits}
}

// commitRate returns how many offsets per second a consumer reads, judging by its commits. It is for consumers that are not
// keeping up with the end of the log.
func (c *consumption) commitRate(w windowSpan) float64 {
	history := c.commitHistory
	offsets, seconds := sum(history.offsetsAdvanced[:w.periods]), sum(history.advanceSeconds[:w.periods])
	switch caughtUp := c.lag() <= maxTransactionMarkers; {
	case seconds == 0 && history.committedAt[1] != 0: // it commits less often than once in a window
		return float64(history.lastAdvance) / history.committedAt[0].since(history.committedAt[1]).Seconds()
	case seconds == 0, c.hasResumed(w), history.committedAt[1] == 0 && seconds > max(w.seconds(), stalledAfter.Seconds()):
		return offsets / w.seconds()
	case caughtUp:
		seconds += w.to.since(history.committedAt[0]).Seconds()
	}
	return offsets / seconds
}

// sizeTolerance is the fraction by which the size of newly written records may differ from the mean record size of the log.
// Beyond it, a byte rate that is computed from that mean is marked as doubtful.
const sizeTolerance = 0.1

// estimateFromRecordRate returns the estimate for a consumer that reads the given number of records per second. It converts
// records to bytes with the mean size of the records on disk.
func (p *partition) estimateFromRecordRate(records float64, written throughput) readEstimate {
	if records == 0 {
		return readEstimate{}
	}
	newRecordSize := written.bytes / max(written.records, math.SmallestNonzeroFloat32)
	size := newRecordSize
	if retained := p.lastLogState.endOffset - p.lastLogState.startOffset; retained > 0 {
		size = float64(p.lastLogState.bytes) / float64(retained)
	}
	read := readEstimate{throughput: throughput{records * size, records}}
	if size == 0 || p.isCompacted() || newRecordSize > 0 && math.Abs(newRecordSize/size-1) > sizeTolerance {
		read.blindSpotReason = VaryingRecordSize
	}
	return read
}
