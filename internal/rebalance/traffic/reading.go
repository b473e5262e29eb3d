package traffic

import (
	"math"
	"time"
)

// span is a window in the terms of the Sampler.
type span struct {
	from, to timestamp
	// periods is how many of the latest periods it covers.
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
	// Either of the last two assignments counts, because one may be missing during a group rebalance.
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

// beforeFirstCommit goes by the lag, which tells how long ago a consumer that keeps up would have committed.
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
	// Commits do not show what was read at the two ends of the window.
	switch read.steady = true; {
	case interval == 0 || interval.Seconds() > w.seconds()/4:
		read.doubt = RareCommits
	case commits.burstAt > w.from:
		read.doubt = BurstyGroups
	}
	return read
}

// resumed reports whether a consumer has just worked off a pause that began before the window.
func (r *consumption) resumed(w span) bool {
	interval, _ := r.intervals()
	return interval > 0 && sum(r.progress.seconds[:w.periods]) > w.seconds()+max(3*interval, freshFor).Seconds()
}

// afterOneCommit is for a group without members. One commit may be an offset reset, so it counts only if the group
// was near the end of the log when it was first seen, and so had committed just before.
func (r *consumption) afterOneCommit(overdue bool, w span, written flow) reading {
	switch {
	case overdue, w.to.since(r.progress.committedAt[0]) > longestCommitInterval:
		return reading{}
	case r.progress.lastAdvance == 0 || float64(r.firstLag) > written.records*freshFor.Seconds():
		return reading{doubt: RareCommits}
	}
	return reading{written, true, RareCommits}
}

// commitRate returns the offsets per second of a consumer that does not follow the end of the log.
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

// sizeTolerance is how much old and new records may differ in size before their mean says little about either.
const sizeTolerance = 0.1

// readingAt converts offsets per second with the mean size of the records on disk.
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
