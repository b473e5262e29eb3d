package traffic

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

const (
	// autoCommitInterval is the default of auto.commit.interval.ms in Kafka's consumers. A commit counts as recent for
	// freshFor, so a consumer that has committed within that time is assumed to be reading.
	autoCommitInterval = 5 * time.Second
	freshFor           = 12 * time.Second
	// missedCommitAfter is the time after which a consumer with the default interval should have committed.
	missedCommitAfter = autoCommitInterval + time.Second
	// slowAfter decides when a group counts as lagging: it has committed twice, and still has not reached the offset at
	// which the log ended slowAfter ago.
	slowAfter = 10 * time.Second
	// stuckAfter is how long a group member whose commit interval is not known yet may go without a commit before it counts
	// as stopped. Kafka Connect commits only once a minute (offset.flush.interval.ms).
	stuckAfter = 90 * time.Second
	// longestCommitInterval is how long a consumer that joins no group may go without a commit before it counts as stopped.
	// Flink is such a consumer, and commits only at each checkpoint.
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
	// member is the group member that the partition was last assigned to.
	member *observed.Member
	// observedAt is when the group last had an assignment or a commit for the partition. assignedAt is when the partition
	// was last seen assigned to a member.
	observedAt, assignedAt timestamp
	// joinedAt is when the partition was assigned after a time without a member.
	joinedAt timestamp

	// committedOffset and endOffset are the group's offset and the log end offset, as last read at readAt. firstLag is
	// their difference when they were first read, at firstReadAt.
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

// progress records how the committed offset of a consumer advances. The consumer's rate is measured from one commit to
// another, because the window of a measurement may begin and end anywhere between two commits.
type progress struct {
	// offsets has how far the commits advanced in each period, newest first, and seconds has the time that they took for
	// it. A period is one of the parts into which the window is divided.
	offsets, seconds [periods + 1]float32
	// lastAdvance is by how many offsets the last commit advanced. committedAt has the times of the last commits, newest
	// first.
	lastAdvance float32
	committedAt [3]timestamp
	// behind reports that the last commit was not near the end of the log. unsteadyAt is the time of the last commit that
	// was behind in this way, or that directly followed such a commit.
	behind     bool
	unsteadyAt timestamp
	// burstAt is when the consumer's rate last changed sharply.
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
	// The first observed commit also covered records that were read before sampling began. The second commit reveals the
	// commit interval, so now scale the first advance down to the part that falls into the sampled time.
	if i := slices.IndexFunc(p.seconds[:], func(s float32) bool { return s > 0 }); i >= 0 && p.committedAt[1] == 0 {
		p.seconds[i] = float32(p.committedAt[0].since(r.firstReadAt).Seconds())
		p.offsets[i] *= min(1, p.seconds[i]/float32(took.Seconds()))
	}
	previous := r.committedOffset
	if commit >= log.startOffset { // Records that retention has deleted were skipped, not read.
		previous = max(previous, log.startOffset)
	}
	advance := float32(max(min(commit, max(log.endOffset+writtenIn(commitDelay), previous))-previous, 0))
	if p.committedAt[1] != 0 {
		// The timing of the samples distorts either the size of an advance or its rate, but not both. Only a sharp change
		// in both means that the consumer has changed its pace.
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

// needsTiming reports whether the group should be sampled often, so that the time of its next commit is known precisely.
// That is needed while the consumer has recently been behind, and for a short time after it is first seen with a lag, until
// it is known whether it keeps up.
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
