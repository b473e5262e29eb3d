package executor

import (
	"cmp"
	"slices"
	"strings"
)

// startReadySteps starts the reassignments of as many steps as the concurrency limits allow. A step is the planned change of
// one partition. The limits are per broker, so the work is spread over all brokers.
func (d *decisionState) startReadySteps() {
	var candidates []candidate
	for i := range d.steps {
		s := &d.steps[i]
		if s.phase != ready {
			continue
		}
		if len(s.addingReplicas) == 0 {
			d.tryReorder(s)
			continue
		}
		leader := d.brokers[s.current.Leader]
		if !d.hasCopySlots(s, leader) {
			continue
		}
		candidates = append(candidates, d.newCandidate(s, leader))
	}
	slices.SortFunc(candidates, compareStartOrder)
	for _, c := range candidates {
		d.tryCopy(c.step)
	}
}

// compareStartOrder sorts the candidates into the order in which they start. The brokers with the most to copy determine how long
// the rebalance takes, so their partitions go first, and large partitions go before small ones.
func compareStartOrder(a, b candidate) int {
	return cmp.Or(cmp.Compare(b.busiestBrokerBytes, a.busiestBrokerBytes),
		cmp.Compare(b.allBrokersBytes, a.allBrokersBytes), cmp.Compare(b.step.Bytes, a.step.Bytes),
		strings.Compare(a.step.Topic, b.step.Topic), cmp.Compare(a.step.Partition, b.step.Partition))
}

// candidate is a step that can be started.
type candidate struct {
	step *step
	// Each broker of this copy (the leader and the receivers) still has some bytes to send or receive in the whole rebalance.
	// busiestBrokerBytes is the largest of these numbers, and allBrokersBytes is their sum.
	busiestBrokerBytes, allBrokersBytes int64
}

func (d *decisionState) newCandidate(s *step, leader *broker) candidate {
	c := candidate{step: s, busiestBrokerBytes: leader.outbound.unfinishedBytes, allBrokersBytes: leader.outbound.unfinishedBytes}
	for _, id := range s.addingReplicas {
		inboundBytes := d.brokers[id].inbound.unfinishedBytes
		c.busiestBrokerBytes = max(c.busiestBrokerBytes, inboundBytes)
		c.allBrokersBytes += inboundBytes
	}
	return c
}

// tryReorder starts a step that only reorders or removes replicas, if the limits on leader changes allow it.
func (d *decisionState) tryReorder(s *step) {
	if d.reorderCount >= d.maxLeaderMoves() || d.movesCoordinator(s) && !d.tryReserveCoordinatorChange() {
		return
	}
	d.reorderCount++
	d.startReassignment(s)
}

// tryCopy starts a step that copies replicas, if its brokers are below their limits and have enough disk space. The topic's
// throttled replicas configs must also have room for the step's entries.
func (d *decisionState) tryCopy(s *step) {
	leader := d.brokers[s.current.Leader]
	if !d.hasCopySlots(s, leader) || !d.areThrottlesKnown(s) || !d.tryReserveThrottleEntries(s) {
		return
	}
	size := max(s.Bytes, d.replicaSize(s))
	for _, id := range s.addingReplicas {
		b := d.brokers[id]
		if reason, why := b.checkFreeSpace(b.destinationDir(s.LogDirs[id]), size); reason != "" {
			s.markWaiting(reason, "%s", why)
			return
		}
	}
	if d.movesCoordinator(s) && !d.tryReserveCoordinatorChange() {
		return
	}
	for _, id := range s.addingReplicas {
		b := d.brokers[id]
		dir := b.destinationDir(s.LogDirs[id])
		dir.incomingBytes += size
		b.inbound.addCopy(size)
		leader.outbound.addCopy(size)
		if dir.Path == s.LogDirs[id] {
			d.assignDir(s.key(), id, dir.Path)
		}
	}
	d.startReassignment(s)
}

// movesCoordinator reports whether the next assignment removes the leader of a partition of __consumer_offsets or a similar
// internal topic. The group or transaction coordinator then moves to another broker, and has to reload its state.
func (d *decisionState) movesCoordinator(s *step) bool {
	return isCoordinatorTopic(s.Topic) && !slices.Contains(s.nextAssignment, s.current.Leader)
}

// startReassignment adds the next assignment of a step to the reassignments that this decision sends to Kafka.
func (d *decisionState) startReassignment(s *step) {
	if d.reassignments[s.Topic] == nil {
		d.reassignments[s.Topic] = map[int32][]int32{}
	}
	d.reassignments[s.Topic][s.Partition] = s.nextAssignment
	s.isStartingNow = true
}
