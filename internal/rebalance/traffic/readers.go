package traffic

import (
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

const (
	// A group lags if it has committed twice and is still behind where the log ended slowAfter ago, or if it is behind
	// where it ended stuckAfter ago. Kafka Connect commits only once a minute (offset.flush.interval.ms).
	slowAfter, stuckAfter = 10 * time.Second, 90 * time.Second
	// markers is by how many offsets a commit may stay behind for good: ends of transactions have offsets, too.
	markers = 16
)

// moment is a time in milliseconds after a Sampler was made, plus one; 0 is never. It takes a third of a time.Time.
type moment int64

func (m moment) since(earlier moment) time.Duration {
	return time.Duration(m-earlier) * time.Millisecond
}

// reader is what one group does with one partition.
type reader struct {
	// commit is its latest, and goal where the log ended at goalAt.
	commit, goal int64
	goalAt       moment
	// rose is when the commit last did, the newest first.
	rose                   [2]moment
	seen, assigned, lagged moment
}

// committed takes the next commit, and the end of the log.
func (r *reader) committed(now moment, commit, end int64) {
	if r.goalAt != 0 && commit > r.commit {
		push(r.rose[:], now)
	}
	r.commit = commit
	switch behind := now.since(r.goalAt); {
	case r.goalAt == 0 || commit+markers >= min(r.goal, end):
		r.goal, r.goalAt = end, now
	case behind >= stuckAfter, behind >= slowAfter && r.rose[1] > r.goalAt:
		r.lagged = now
	}
}

// group is what is known of a group.
type group struct {
	readers map[*partition]*reader
	// described is when it last was, the newest first, and listed when a broker last named it.
	described [2]moment
	listed    moment
	err       error
}

// add takes what the group's coordinator shows.
func (g *group) add(now moment, shown observed.Group, partitions map[observed.TopicPartition]*partition) {
	g.listed, g.err = now, shown.Err
	readerOf := func(p *partition) *reader {
		r := g.readers[p]
		if r == nil {
			r = &reader{}
			g.readers[p] = r
		}
		r.seen = now
		return r
	}
	if shown.Err == nil {
		push(g.described[:], now)
	}
	for _, of := range shown.Assigned {
		if p := partitions[of]; p != nil {
			readerOf(p).assigned = now
		}
	}
	for _, c := range shown.Commits {
		if p := partitions[c.TopicPartition]; p != nil {
			readerOf(p).committed(now, c.Offset, p.last.end)
		}
	}
}

// reads reports whether the group has read a partition since a time. An assignment may be missing once, while the
// group rebalances. One rise of a commit may be a reset of the offsets.
func (g *group) reads(r *reader, from moment) bool {
	return r.assigned >= max(g.described[1], from) || r.rose[1] > from
}
