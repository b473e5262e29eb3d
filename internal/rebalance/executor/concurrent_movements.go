package executor

import (
	"cmp"
	"slices"
	"time"
)

// The limits that apply if spec.concurrentPartitionMovementsPerBroker is not set.
const (
	// A broker may always have alwaysAllowedMoves copies in each direction, whatever their size. It may have more, up to
	// maxConcurrentMoves, only if all its copies would finish within batchWindow. So only a few large partitions share the
	// bandwidth, while many small partitions are copied at once.
	alwaysAllowedMoves = 5
	maxConcurrentMoves = 100
	batchWindow        = 30 * time.Second
)

// canStartCopy reports whether a broker may start one more copy of the given size. traffic has the broker's copies in flight in
// that direction.
func (d *decisionState) canStartCopy(traffic *copyTraffic, bytes int64) bool {
	limit := d.settings.MovesPerBroker
	if limit <= 0 {
		limit = maxConcurrentMoves
	}
	return traffic.copiesInFlight < min(limit, alwaysAllowedMoves) ||
		traffic.copiesInFlight < limit && d.fitsInBatchWindow(traffic, bytes)
}

// hasCopySlots reports whether all brokers involved in the next reassignment of a partition may start one more copy. These
// are the leader, and each broker that gets a new replica.
func (d *decisionState) hasCopySlots(s *step, leader *broker) bool {
	if leader == nil || !d.canStartCopy(&leader.outbound, s.Bytes) {
		return false
	}
	return !slices.ContainsFunc(s.addingReplicas, func(id int32) bool { return !d.canStartCopy(&d.brokers[id].inbound, s.Bytes) })
}

// defaultDirMoves is how many replicas may always move between the log directories of a broker at a time, if
// spec.concurrentIntraBrokerPartitionMovements is not set. More may start if they are small, and Kafka then queues them.
const defaultDirMoves = 2

// canStartDirMove reports whether one more move between the log directories of a broker may begin.
func (d *decisionState) canStartDirMove(traffic *copyTraffic, bytes int64) bool {
	if limit := d.settings.MovesWithinBroker; limit > 0 {
		return traffic.copiesInFlight < limit
	}
	return traffic.copiesInFlight < defaultDirMoves ||
		traffic.copiesInFlight < maxConcurrentMoves && d.fitsInBatchWindow(traffic, bytes)
}

// fitsInBatchWindow reports whether the copies in flight, and one more of the given size, would finish within batchWindow at the
// current throttle rate.
func (d *decisionState) fitsInBatchWindow(traffic *copyTraffic, bytes int64) bool {
	return traffic.inFlightBytes+bytes <= int64(batchWindow.Seconds()*float64(d.throttleRate))
}

// defaultLeaderMoves is how many leaders are changed at a time if spec.concurrentLeaderMovements is not set.
const defaultLeaderMoves = 1000

func (d *decisionState) maxLeaderMoves() int {
	return cmp.Or(max(0, d.settings.LeaderMoves), defaultLeaderMoves)
}
