package executor

import (
	"cmp"
	"slices"
	"time"
)

// The limits that apply if spec.concurrentPartitionMovementsPerBroker is not set.
const (
	// fewMoves of a broker are in flight in each direction whatever their size; beyond
	// them, up to manyMoves, only as many as it copies within window. So large partitions
	// do not compete, and small ones do not wait for one another.
	fewMoves  = 5
	manyMoves = 100
	window    = 30 * time.Second
)

// takes reports whether one more move may begin.
func (d *decision) takes(f *flow, bytes int64) bool {
	limit := d.settings.MovesPerBroker
	if limit <= 0 {
		limit = manyMoves
	}
	return f.moves < min(limit, fewMoves) || f.moves < limit && d.withinWindow(f, bytes)
}

// hasPlace reports whether the brokers of a step take one more move.
func (d *decision) hasPlace(s *step, leader *broker) bool {
	if leader == nil || !d.takes(&leader.out, s.Bytes) {
		return false
	}
	return !slices.ContainsFunc(s.adding, func(id int32) bool { return !d.takes(&d.brokers[id].in, s.Bytes) })
}

// dirMoves is how many large replicas move within a broker at a time if
// spec.concurrentIntraBrokerPartitionMovements is not set. Small ones start together: Kafka queues them.
const dirMoves = 2

// takesWithin reports whether one more move between the log directories of a broker may begin.
func (d *decision) takesWithin(f *flow, bytes int64) bool {
	if limit := d.settings.MovesWithinBroker; limit > 0 {
		return f.moves < limit
	}
	return f.moves < dirMoves || f.moves < manyMoves && d.withinWindow(f, bytes)
}

func (d *decision) withinWindow(f *flow, bytes int64) bool {
	return f.bytes+bytes <= int64(window.Seconds()*float64(d.rate))
}

// leaderMoves are the leaders that are elected at a time if spec.concurrentLeaderMovements is not set.
const leaderMoves = 1000

func (d *decision) leaderMoves() int { return cmp.Or(max(0, d.settings.LeaderMoves), leaderMoves) }
