package executor

import (
	"cmp"
	"slices"
	"time"
)

// The limits that apply if spec.concurrentPartitionMovementsPerBroker is not set.
const (
	// A broker may always have minConcurrentMoves copies in each direction, whatever their size. It gets more, up to
	// maxConcurrentMoves, only if it can finish all within batchWindow. So large partitions do not compete, and small ones
	// do not wait for one another.
	minConcurrentMoves = 5
	maxConcurrentMoves = 100
	batchWindow        = 30 * time.Second
)

// canStartCopy reports whether a broker may start one more copy of the given size. f has the broker's copies in flight in
// that direction.
func (d *decision) canStartCopy(f *flow, bytes int64) bool {
	limit := d.settings.MovesPerBroker
	if limit <= 0 {
		limit = maxConcurrentMoves
	}
	return f.moves < min(limit, minConcurrentMoves) || f.moves < limit && d.withinWindow(f, bytes)
}

// hasCopySlots reports whether the leader, and each broker that gets a new replica, may start one more copy.
func (d *decision) hasCopySlots(s *step, leader *broker) bool {
	if leader == nil || !d.canStartCopy(&leader.out, s.Bytes) {
		return false
	}
	return !slices.ContainsFunc(s.adding, func(id int32) bool { return !d.canStartCopy(&d.brokers[id].in, s.Bytes) })
}

// defaultDirMoves is how many large replicas move within a broker at a time if
// spec.concurrentIntraBrokerPartitionMovements is not set. Small ones start together: Kafka queues them.
const defaultDirMoves = 2

// canStartDirMove reports whether one more move between the log directories of a broker may begin.
func (d *decision) canStartDirMove(f *flow, bytes int64) bool {
	if limit := d.settings.MovesWithinBroker; limit > 0 {
		return f.moves < limit
	}
	return f.moves < defaultDirMoves || f.moves < maxConcurrentMoves && d.withinWindow(f, bytes)
}

// withinWindow reports whether the copies in flight, and one more of the given size, would finish within batchWindow at the
// current throttle rate.
func (d *decision) withinWindow(f *flow, bytes int64) bool {
	return f.bytes+bytes <= int64(batchWindow.Seconds()*float64(d.rate))
}

// defaultLeaderMoves is how many leaders are changed at a time if spec.concurrentLeaderMovements is not set.
const defaultLeaderMoves = 1000

func (d *decision) leaderMoves() int {
	return cmp.Or(max(0, d.settings.LeaderMoves), defaultLeaderMoves)
}
