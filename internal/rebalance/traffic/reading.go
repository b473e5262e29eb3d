package traffic

import (
	"math"
	"time"
)

// Kafka does not report how much a consumer group reads, so this file infers it from committed offsets. A group that keeps
// up reads what producers write. For any other group, the rate comes from how fast its commits advance. A blind spot is a
// note for the user that some traffic is missing or may be wrong.

// span is the window of a measurement, expressed in the Sampler's timestamps.
type span struct {
	from, to timestamp
	// periods is how many of the latest periods the window covers. The Sampler keeps its totals by period, a part of the
	// window.
	periods int
}

func (w span) seconds() float64 { return w.to.since(w.from).Seconds() }

// flow is an amount per second.
type flow struct{ bytes, records float64 }

// reading is what one group reads of one partition.
type reading struct {
	flow
	// steady reports that the group is a regular reader, which in the long run reads what is written.
	steady bool
	// doubt is the reason of a blind spot, if the flow may be wrong.
	doubt string
}

// readingOf decides how much a group reads of a partition, given what is written to it.
func (g *group) readingOf(r *consumption, p *partition, w span, written flow) reading {
	// The partition counts as assigned if a member had it in either of the group's last two descriptions, because
	// assignments are missing during a group rebalance.
	assigned := r.assignedAt != 0 && r.assignedAt >= max(g.describedAt[1], w.from)
	// Some clients commit only the partitions from which they have got records.
	nothingToCommit := g.checksum != 0 && written.records == 0
	switch {
	case r.readAt == 0 && assigned && p.last.bytes > 0 && !nothingToCommit:
		return reading{written, true, GroupsWithoutCommits}
	case r.readAt == 0:
		return reading{steady: assigned}
	}
	read := r.beforeFirstCommit(assigned, written)
	if r.progress != nil {
		read = r.byCommits(assigned, p, w, written)
	}
	if read.doubt == "" && max(r.firstReadAt, r.joinedAt) > w.from && read.bytes > 0 {
		read.doubt = NewGroups
	}
	return read
}

// beforeFirstCommit estimates the reading of a group whose committed offset has not changed since sampling began. It
// estimates the age of the last commit from the consumer lag and the write rate. The older the commit, the less likely it
// is that the group is reading. assigned says whether a member has the partition.
func (r *consumption) beforeFirstCommit(assigned bool, written flow) reading {
	waited := r.readAt.since(r.waitingSince)
	olderThan := func(d time.Duration) bool {
		return waited > d || float64(r.lag()-maxTransactionMarkers) > written.records*d.Seconds()
	}
	switch {
	case !assigned && (r.assignedAt != 0 || written.records == 0 || olderThan(longestCommitInterval)):
		return reading{}
	case !assigned:
		return reading{doubt: RareCommits}
	case !olderThan(freshFor):
		return reading{written, true, ""}
	case !olderThan(stuckAfter):
		return reading{written, true, RareCommits}
	case waited <= missedCommitAfter:
		return reading{steady: true, doubt: RareCommits}
	}
	// A sink that commits whenever it closes a file looks the same, so it still counts as a regular reader.
	return reading{steady: !olderThan(longestCommitInterval), doubt: StalledGroups}
}

// byCommits estimates the reading of a group whose committed offset has been seen to change.
func (r *consumption) byCommits(assigned bool, p *partition, w span, written flow) reading {
	commits := r.progress
	interval, _ := r.intervals()
	left := !assigned && r.assignedAt != 0 && commits.committedAt[1] <= r.assignedAt
	switch overdue := r.readAt.since(r.waitingSince) > r.patience(); {
	case !assigned && r.assignedAt == 0 && interval == 0:
		return r.afterOneCommit(overdue, w, written)
	case overdue || left:
		read := p.readingAt(sum(commits.offsets[:w.periods])/w.seconds(), written)
		mayCommitRarely := assigned && interval == 0 && r.readAt.since(r.waitingSince) <= longestCommitInterval
		read.steady = mayCommitRarely || commits.committedAt[1] > w.from
		if assigned {
			read.doubt = StalledGroups
		} else if commits.burstAt > w.from {
			read.doubt = BurstyGroups
		}
		return read
	case commits.unsteadyAt <= w.from && !commits.behind && !r.resumed(w):
		return reading{written, true, ""}
	}
	read := p.readingAt(r.commitRate(w), written)
	// Commits do not show what was read before the first and after the last commit in the window. The rate is therefore
	// doubtful if commits are rare or the pace is uneven.
	switch read.steady = true; {
	case interval == 0 || interval.Seconds() > w.seconds()/4:
		read.doubt = RareCommits
	case commits.burstAt > w.from:
		read.doubt = BurstyGroups
	}
	return read
}

// resumed reports whether the consumer has committed again after a pause that began before the window. The time that its
// commits cover is then clearly longer than the window.
func (r *consumption) resumed(w span) bool {
	interval, _ := r.intervals()
	return interval > 0 && sum(r.progress.seconds[:w.periods]) > w.seconds()+max(3*interval, freshFor).Seconds()
}

// afterOneCommit estimates the reading of a group without members that has been seen to commit once. A single commit may be
// an offset reset. It counts as reading only if the group was near the end of the log when it was first seen, which shows
// that it had also committed shortly before.
func (r *consumption) afterOneCommit(overdue bool, w span, written flow) reading {
	switch {
	case overdue, w.to.since(r.progress.committedAt[0]) > longestCommitInterval:
		return reading{}
	case r.progress.lastAdvance == 0 || float64(r.firstLag) > written.records*freshFor.Seconds():
		return reading{doubt: RareCommits}
	}
	return reading{written, true, RareCommits}
}

// commitRate returns how many offsets per second a consumer reads, judging by its commits. It is for consumers that are not
// keeping up with the end of the log.
func (r *consumption) commitRate(w span) float64 {
	commits := r.progress
	offsets, seconds := sum(commits.offsets[:w.periods]), sum(commits.seconds[:w.periods])
	switch finished := r.lag() <= maxTransactionMarkers; {
	case seconds == 0 && commits.committedAt[1] != 0: // it commits less often than once in a window
		return float64(commits.lastAdvance) / commits.committedAt[0].since(commits.committedAt[1]).Seconds()
	case seconds == 0, r.resumed(w), commits.committedAt[1] == 0 && seconds > max(w.seconds(), stuckAfter.Seconds()):
		return offsets / w.seconds()
	case finished:
		seconds += w.to.since(commits.committedAt[0]).Seconds()
	}
	return offsets / seconds
}

// sizeTolerance is the fraction by which the size of newly written records may differ from the mean record size of the log.
// Beyond it, a byte rate that is computed from that mean is marked as doubtful.
const sizeTolerance = 0.1

// readingAt returns the reading of a consumer that reads the given number of records per second. It converts records to
// bytes with the mean size of the records on disk.
func (p *partition) readingAt(records float64, written flow) reading {
	if records == 0 {
		return reading{}
	}
	recent := written.bytes / max(written.records, math.SmallestNonzeroFloat32)
	size := recent
	if retained := p.last.endOffset - p.last.startOffset; retained > 0 {
		size = float64(p.last.bytes) / float64(retained)
	}
	read := reading{flow: flow{records * size, records}}
	if size == 0 || p.compacted() || recent > 0 && math.Abs(recent/size-1) > sizeTolerance {
		read.doubt = VaryingRecordSize
	}
	return read
}
