package traffic

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// This file follows the committed offset of one consumer group on one partition, from sample to sample. It records when and
// how far the offset advances. reading.go estimates the group's read rate from that.

const (
	// autoCommitInterval is the default of auto.commit.interval.ms in Kafka's consumers. A consumer that has committed
	// within recentCommitAge is assumed to be reading.
	autoCommitInterval = 5 * time.Second
	recentCommitAge    = 12 * time.Second
	// missedCommitAfter is the time after which a consumer with the default interval should have committed.
	missedCommitAfter = autoCommitInterval + time.Second
	// catchUpTimeout is how long a group may take to reach a target offset, which is the log end offset at an earlier moment.
	// If the group takes longer, although it has committed twice since that moment, the Sampler reports it to the user as
	// lagging (LaggingGroups).
	catchUpTimeout = 10 * time.Second
	// stalledAfter is how long a group member may go without a commit before it counts as stopped. It applies until the
	// member's commit interval is known. It is long because Kafka Connect commits only once a minute
	// (offset.flush.interval.ms).
	stalledAfter = 90 * time.Second
	// longestCommitInterval is how long a consumer that joins no group may go without a commit before it counts as stopped.
	// Flink is such a consumer, and commits only at each checkpoint.
	longestCommitInterval = 15 * time.Minute
	// maxTransactionMarkers is how far a committed offset may trail the log end offset without counting as consumer lag.
	// Transaction markers have offsets, too, but are not delivered to consumers.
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

	// committedOffset and endOffset are the group's offset and the log end offset, as last seen at offsetsSeenAt. firstLag
	// is their difference when they were first seen, at offsetsFirstSeenAt.
	committedOffset, endOffset        int64
	firstLag                          int64
	offsetsFirstSeenAt, offsetsSeenAt timestamp
	// lastCommitOrNoLagAt is the last time at which the group had a new commit, or had no consumer lag.
	lastCommitOrNoLagAt timestamp
	// atStableOffset reports that FindOpenTransactions has found the committed offset just before an open transaction.
	atStableOffset bool
	// commitHistory is nil until the Sampler has seen the committed offset change.
	commitHistory *commitHistory
}

// commitHistory records how the committed offset of a consumer advances. The consumer's rate is measured from one commit to
// another, because the window of a measurement may begin and end anywhere between two commits.
type commitHistory struct {
	// Traffic is averaged over a window of time, which is divided into periods of about an eighth of its length. For each
	// period, newest first, offsetsAdvanced has how far the committed offset advanced, and advanceSeconds has how long that
	// took. The arrays have one extra element, because the newest period is still incomplete.
	offsetsAdvanced, advanceSeconds [periodsPerWindow + 1]float32
	// lastAdvance is by how many offsets the last commit advanced. committedAt has the times of the last commits, newest
	// first.
	lastAdvance float32
	committedAt [3]timestamp
	// farFromEnd reports that the last commit was not near the end of the log. lastFarFromEndAt is the time of the last commit
	// that was far from the end, or of the first commit after catching up.
	farFromEnd       bool
	lastFarFromEndAt timestamp
	// paceChangedAt is when the consumer's rate last changed sharply.
	paceChangedAt timestamp
	// targetOffset was the log end offset at targetSetAt. Whenever the group reaches it, the current log end offset becomes
	// the next target. missedTargetAt is when the group last took longer than catchUpTimeout to reach the target.
	targetOffset                int64
	targetSetAt, missedTargetAt timestamp
}

// lag returns the consumer lag in offsets, as of the last sample.
func (c *consumption) lag() int64 { return max(c.endOffset-c.committedOffset, 0) }

// recordAssignment records that a member has the partition now. previousDescribeAt is when the group's members were read
// the time before.
func (c *consumption) recordAssignment(now, previousDescribeAt timestamp) {
	if c.assignedAt == 0 || previousDescribeAt.since(c.assignedAt) > recentCommitAge {
		c.joinedAt = now
	}
	c.assignedAt = now
}

// recordCommit records the committed offset that a sample has read, whether or not it has changed.
func (c *consumption) recordCommit(now timestamp, commit int64, log logState) {
	if c.offsetsSeenAt == now {
		return
	}
	if c.offsetsSeenAt == 0 {
		c.firstLag = log.endOffset - commit
	}
	changed := c.offsetsSeenAt != 0 && commit != c.committedOffset
	if changed {
		c.recordProgress(now, commit, log)
	}
	if changed || c.lag() <= maxTransactionMarkers {
		c.lastCommitOrNoLagAt = now
	}
	c.committedOffset, c.endOffset, c.offsetsFirstSeenAt, c.offsetsSeenAt =
		commit, log.endOffset, cmp.Or(c.offsetsFirstSeenAt, now), now
}

// recordProgress records a committed offset that has changed since the previous sample.
func (c *consumption) recordProgress(now timestamp, commit int64, log logState) {
	elapsed := now.since(c.offsetsSeenAt)
	// lagAllowanceFor returns how many offsets producers write in the time d, plus an allowance for transaction markers.
	lagAllowanceFor := func(d time.Duration) int64 {
		return maxTransactionMarkers + int64(float64(log.endOffset-c.endOffset)*d.Seconds()/elapsed.Seconds())
	}
	commitInterval := max(now.since(c.offsetsFirstSeenAt), autoCommitInterval)
	if c.commitHistory == nil {
		c.commitHistory = &commitHistory{farFromEnd: c.lag() > lagAllowanceFor(c.commitTimeout()), targetOffset: c.endOffset,
			targetSetAt: c.offsetsSeenAt}
	} else {
		commitInterval = now.since(c.commitHistory.committedAt[0])
	}
	p := c.commitHistory
	// The first observed commit also covered records that were read before sampling began. The second commit reveals the
	// commit interval, so the first advance can be scaled down now. For example, if the interval is 60s and the first
	// commit came 15s after sampling began, a quarter of its advance counts.
	if i := slices.IndexFunc(p.advanceSeconds[:], func(s float32) bool { return s > 0 }); i >= 0 && p.committedAt[1] == 0 {
		p.advanceSeconds[i] = float32(p.committedAt[0].since(c.offsetsFirstSeenAt).Seconds())
		p.offsetsAdvanced[i] *= min(1, p.advanceSeconds[i]/float32(commitInterval.Seconds()))
	}
	readFrom := c.committedOffset
	if commit >= log.startOffset { // Records that retention has deleted were skipped, not read.
		readFrom = max(readFrom, log.startOffset)
	}
	// Offsets far beyond the end of the log cannot have been read, and a commit that goes backward counts as zero.
	advance := float32(max(min(commit, max(log.endOffset+lagAllowanceFor(commitDelay), readFrom))-readFrom, 0))
	if p.committedAt[1] != 0 {
		// A commit is noticed only at the next sample, so a steady consumer can look uneven in two ways. If a commit is
		// noticed late, the advance has its usual size, but its rate looks lower. If two commits are noticed as one, the
		// advance is larger, but its rate is as usual. The consumer has therefore changed its pace only if both the size and
		// the rate differ sharply from the previous advance.
		intervalRatio := float32(commitInterval) / float32(p.committedAt[0].since(p.committedAt[1]))
		if differSharply(advance, p.lastAdvance) && differSharply(advance, p.lastAdvance*intervalRatio) {
			p.paceChangedAt = now
		}
	}
	p.lastAdvance = advance
	p.offsetsAdvanced[0] += advance
	p.advanceSeconds[0] += float32(commitInterval.Seconds())
	pushFront(p.committedAt[:], now)

	wasFarFromEnd := p.farFromEnd
	if p.farFromEnd = log.endOffset-commit > lagAllowanceFor(elapsed+commitDelay); p.farFromEnd || wasFarFromEnd {
		p.lastFarFromEndAt = now
	}
	switch {
	case commit+maxTransactionMarkers >= min(p.targetOffset, log.endOffset):
		p.targetOffset, p.targetSetAt = log.endOffset, now
	case now.since(p.targetSetAt) >= catchUpTimeout && p.committedAt[1] > p.targetSetAt:
		p.missedTargetAt = now
	}
}

func differSharply(a, b float32) bool { return max(a, b) > 1.5*min(a, b) }

// needsFrequentSamples reports whether the group's offsets should be read in every sample, so that the time of its next
// commit is known precisely. That is needed in two cases:
//   - The consumer was first seen with a lag a moment ago, and it is not known yet whether it keeps up.
//   - At some time within the window, the consumer's commit was far from the end of the log.
func (c *consumption) needsFrequentSamples(now timestamp, window time.Duration) bool {
	if c.commitHistory == nil {
		return c.lag() > maxTransactionMarkers && now.since(c.offsetsFirstSeenAt) < recentCommitAge
	}
	return c.commitHistory.lastFarFromEndAt != 0 && now.since(c.commitHistory.lastFarFromEndAt) < window
}

// commitIntervals returns the shorter and the longer of the last two times between commits; zero before the second commit.
func (c *consumption) commitIntervals() (shorter, longer time.Duration) {
	if c.commitHistory == nil || c.commitHistory.committedAt[1] == 0 {
		return 0, 0
	}
	at := c.commitHistory.committedAt
	last, before := at[0].since(at[1]), at[1].since(at[2])
	if at[2] == 0 {
		before = last
	}
	return min(last, before), max(last, before)
}

// commitTimeout is how long unread records may wait for a commit before the consumer counts as stopped.
func (c *consumption) commitTimeout() time.Duration {
	switch _, interval := c.commitIntervals(); {
	case interval > 0:
		return min(max(3*interval, recentCommitAge), longestCommitInterval)
	case c.assignedAt != 0:
		return stalledAfter
	}
	return longestCommitInterval
}
