package traffic

import (
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

const (
	// A group lags if it has committed twice and still has not reached the log end offset of slowAfter ago.
	slowAfter = 10 * time.Second
	// A group also lags if it has not reached the log end offset of stuckAfter ago, however often it has committed. Kafka
	// Connect commits only once a minute (offset.flush.interval.ms).
	stuckAfter = 90 * time.Second
	// maxTransactionMarkers is how far a committed offset may stay behind without counting as consumer lag. Transaction
	// markers have offsets, too, but are not delivered to consumers.
	maxTransactionMarkers = 16
)

// timestamp is the number of milliseconds since the Sampler was created, plus one, so that zero means never. It needs a
// third of the memory of a time.Time.
type timestamp int64

func (m timestamp) since(earlier timestamp) time.Duration {
	return time.Duration(m-earlier) * time.Millisecond
}

// consumption tracks how one consumer group consumes one partition.
type consumption struct {
	// committedOffset is the latest offset that the group committed. targetOffset was the log end offset at targetSetAt,
	// and the time that the group takes to reach it shows whether the group lags.
	committedOffset, targetOffset int64
	targetSetAt                   timestamp
	// advancedAt has the last two times at which the committed offset increased, newest first.
	advancedAt                       [2]timestamp
	observedAt, assignedAt, laggedAt timestamp
}

// recordCommit records the committed offset, and compares it with the log end offset to detect consumer lag.
func (r *consumption) recordCommit(now timestamp, commit, end int64) {
	if r.targetSetAt != 0 && commit > r.committedOffset {
		pushFront(r.advancedAt[:], now)
	}
	r.committedOffset = commit
	behind := now.since(r.targetSetAt)
	switch {
	case r.targetSetAt == 0 || commit+maxTransactionMarkers >= min(r.targetOffset, end):
		r.targetOffset = end
		r.targetSetAt = now
	case behind >= stuckAfter, behind >= slowAfter && r.advancedAt[1] > r.targetSetAt:
		r.laggedAt = now
	}
}

// group is the known state of a consumer group.
type group struct {
	partitions map[*partition]*consumption
	// describedAt has the last two times at which the group was described, newest first. listedAt is when a broker last
	// listed the group.
	describedAt [2]timestamp
	listedAt    timestamp
	err         error
}

// add records the assignments and committed offsets that the group coordinator returned.
func (g *group) add(now timestamp, described observed.Group, partitions map[observed.TopicPartition]*partition) {
	g.listedAt = now
	g.err = described.Err
	consumptionOf := func(p *partition) *consumption {
		r := g.partitions[p]
		if r == nil {
			r = &consumption{}
			g.partitions[p] = r
		}
		r.observedAt = now
		return r
	}
	if described.Err == nil {
		pushFront(g.describedAt[:], now)
	}
	for _, name := range described.Assigned {
		if p := partitions[name]; p != nil {
			consumptionOf(p).assignedAt = now
		}
	}
	for _, c := range described.Commits {
		if p := partitions[c.TopicPartition]; p != nil {
			consumptionOf(p).recordCommit(now, c.Offset, p.last.endOffset)
		}
	}
}

// isConsuming reports whether the group has consumed a partition since a time. Either of the last two assignments
// counts, because an assignment may be missing during a group rebalance. Without an assignment, the committed offset
// must have increased twice, because a single increase may be an offset reset.
func (g *group) isConsuming(r *consumption, from timestamp) bool {
	return r.assignedAt >= max(g.describedAt[1], from) || r.advancedAt[1] > from
}
