package traffic

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

const (
	// autoCommitInterval is the default of Kafka's consumers. A commit that is younger than freshFor is no cause for doubt.
	autoCommitInterval = 5 * time.Second
	freshFor           = 12 * time.Second
	// missedCommitAfter is the time after which a consumer with the default interval should have committed.
	missedCommitAfter = autoCommitInterval + time.Second
	// A group lags if it has committed twice and still has not reached the log end offset of slowAfter ago.
	slowAfter = 10 * time.Second
	// stuckAfter is how long a member whose rhythm is unknown may go without a commit. Kafka Connect commits only once a
	// minute (offset.flush.interval.ms).
	stuckAfter = 90 * time.Second
	// longestCommitInterval is the same for a consumer that joins no group, such as Flink, which commits at each checkpoint.
	longestCommitInterval = 15 * time.Minute
	// maxTransactionMarkers is how far a committed offset may stay behind without counting as consumer lag. Transaction
	// markers have offsets, too, but are not delivered to consumers.
	maxTransactionMarkers = 16
	// commitDelay is how far the commit of a consumer that keeps up may trail the end of the log.
	commitDelay = 2 * time.Second
)

// timestamp is the number of milliseconds since the Sampler was created, plus one, so that zero means never. It needs a
// third of the memory of a time.Time.
type timestamp int64

func (m timestamp) since(earlier timestamp) time.Duration {
	return time.Duration(m-earlier) * time.Millisecond
}

// consumption tracks how one consumer group consumes one partition.
type consumption struct {
	// member is the last one that the partition was assigned to.
	member                 *observed.Member
	observedAt, assignedAt timestamp
	// joinedAt is when it was assigned after a time without a member.
	joinedAt timestamp

	// committedOffset and endOffset were read at readAt, and for the first time at firstReadAt.
	committedOffset, endOffset int64
	firstLag                   int64
	firstReadAt, readAt        timestamp
	// waitingSince is when the group last committed, or had nothing to read.
	waitingSince timestamp
	// atStableOffset reports that FindOpenTransactions has found the committed offset just before an open transaction.
	atStableOffset bool
	// progress is nil until the committed offset changes.
	progress *progress
}

// progress has the commits of a consumer. Its rate is measured from one commit to another, because a window may begin and
// end anywhere between two.
type progress struct {
	// offsets has the advance of the commits in each period, newest first, and seconds the time that it took.
	offsets, seconds [periods + 1]float32
	// lastAdvance is that of the last commit, and committedAt has the times of the last commits, newest first.
	lastAdvance float32
	committedAt [3]timestamp
	// behind reports that the last commit was not near the end of the log. unsteadyAt is the last time at which that
	// was true of a commit or the one before it.
	behind     bool
	unsteadyAt timestamp
	// burstAt is when the pace last changed sharply.
	burstAt timestamp
	// targetOffset was the log end offset at targetSetAt. laggedAt is when the group last took too long to reach it.
	targetOffset          int64
	targetSetAt, laggedAt timestamp
}

func (r *consumption) lag() int64 { return max(r.endOffset-r.committedOffset, 0) }

func (r *consumption) recordAssignment(now, describedBefore timestamp) {
	if r.assignedAt == 0 || describedBefore.since(r.assignedAt) > freshFor {
		r.joinedAt = now
	}
	r.assignedAt = now
}

func (r *consumption) recordCommit(now timestamp, commit int64, log logState) {
	if r.readAt == now {
		return
	}
	if r.readAt == 0 {
		r.firstLag = log.endOffset - commit
	}
	changed := r.readAt != 0 && commit != r.committedOffset
	if changed {
		r.recordProgress(now, commit, log)
	}
	if changed || r.lag() <= maxTransactionMarkers {
		r.waitingSince = now
	}
	r.committedOffset, r.endOffset, r.firstReadAt, r.readAt = commit, log.endOffset, cmp.Or(r.firstReadAt, now), now
}

func (r *consumption) recordProgress(now timestamp, commit int64, log logState) {
	elapsed := now.since(r.readAt)
	writtenIn := func(d time.Duration) int64 {
		return maxTransactionMarkers + int64(float64(log.endOffset-r.endOffset)*d.Seconds()/elapsed.Seconds())
	}
	took := max(now.since(r.firstReadAt), autoCommitInterval)
	if r.progress == nil {
		r.progress = &progress{behind: r.lag() > writtenIn(r.patience()), targetOffset: r.endOffset, targetSetAt: r.readAt}
	} else {
		took = now.since(r.progress.committedAt[0])
	}
	p := r.progress
	// The second commit shows how much of the first covered reading from before the first sample.
	if i := slices.IndexFunc(p.seconds[:], func(s float32) bool { return s > 0 }); i >= 0 && p.committedAt[1] == 0 {
		p.seconds[i] = float32(p.committedAt[0].since(r.firstReadAt).Seconds())
		p.offsets[i] *= min(1, p.seconds[i]/float32(took.Seconds()))
	}
	previous := r.committedOffset
	if commit >= log.startOffset { // it has skipped what retention deleted
		previous = max(previous, log.startOffset)
	}
	advance := float32(max(min(commit, max(log.endOffset+writtenIn(commitDelay), previous))-previous, 0))
	if p.committedAt[1] != 0 {
		// Samples alone can change the size or the rate of an advance, but not both.
		slower := float32(took) / float32(p.committedAt[0].since(p.committedAt[1]))
		if farApart(advance, p.lastAdvance) && farApart(advance, p.lastAdvance*slower) {
			p.burstAt = now
		}
	}
	p.lastAdvance = advance
	p.offsets[0] += advance
	p.seconds[0] += float32(took.Seconds())
	pushFront(p.committedAt[:], now)

	wasBehind := p.behind
	if p.behind = log.endOffset-commit > writtenIn(elapsed+commitDelay); p.behind || wasBehind {
		p.unsteadyAt = now
	}
	switch {
	case commit+maxTransactionMarkers >= min(p.targetOffset, log.endOffset):
		p.targetOffset, p.targetSetAt = log.endOffset, now
	case now.since(p.targetSetAt) >= slowAfter && p.committedAt[1] > p.targetSetAt:
		p.laggedAt = now
	}
}

func farApart(a, b float32) bool { return max(a, b) > 1.5*min(a, b) }

// needsTiming reports whether the time of the next commit matters. It does for a while at first, until it is known
// whether the consumer keeps up.
func (r *consumption) needsTiming(now timestamp, window time.Duration) bool {
	if r.progress == nil {
		return r.lag() > maxTransactionMarkers && now.since(r.firstReadAt) < freshFor
	}
	return r.progress.unsteadyAt != 0 && now.since(r.progress.unsteadyAt) < window
}

// intervals returns the shorter and the longer of the last two times between commits; zero before the second commit.
func (r *consumption) intervals() (shorter, longer time.Duration) {
	if r.progress == nil || r.progress.committedAt[1] == 0 {
		return 0, 0
	}
	at := r.progress.committedAt
	last, before := at[0].since(at[1]), at[1].since(at[2])
	if at[2] == 0 {
		before = last
	}
	return min(last, before), max(last, before)
}

// patience is how long unread records may wait for a commit before the consumer counts as stopped.
func (r *consumption) patience() time.Duration {
	switch _, interval := r.intervals(); {
	case interval > 0:
		return min(max(3*interval, freshFor), longestCommitInterval)
	case r.assignedAt != 0:
		return stuckAfter
	}
	return longestCommitInterval
}
