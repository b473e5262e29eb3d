package executor

import (
	"cmp"
	"slices"
	"strings"
)

// startReadySteps starts as many ready steps as the limits allow. The limits are per broker, so the work is spread
// over all brokers.
func (d *decision) startReadySteps() {
	var candidates []candidate
	for i := range d.steps {
		s := &d.steps[i]
		if s.phase != ready {
			continue
		}
		if len(s.adding) == 0 {
			d.tryReorder(s)
			continue
		}
		leader := d.brokers[s.current.Leader]
		if !d.hasCopySlots(s, leader) {
			continue
		}
		candidates = append(candidates, d.candidate(s, leader))
	}
	slices.SortFunc(candidates, firstToStart)
	for _, c := range candidates {
		d.tryCopy(c.step)
	}
}

// firstToStart sorts the candidates into the order in which they start. The brokers with the most to copy determine how long
// the rebalance takes, so their partitions go first, and large partitions go before small ones.
func firstToStart(a, b candidate) int {
	return cmp.Or(cmp.Compare(b.most, a.most), cmp.Compare(b.sum, a.sum), cmp.Compare(b.step.Bytes, a.step.Bytes),
		strings.Compare(a.step.Topic, b.step.Topic), cmp.Compare(a.step.Partition, b.step.Partition))
}

// candidate is a step that can be started.
type candidate struct {
	step *step
	// most is the number of bytes that the busiest broker of this copy still has to send or receive in the whole rebalance.
	// sum is the total of that number over the leader and the receiving brokers.
	most, sum int64
}

func (d *decision) candidate(s *step, leader *broker) candidate {
	c := candidate{step: s, most: leader.out.total, sum: leader.out.total}
	for _, id := range s.adding {
		in := d.brokers[id].in.total
		c.most = max(c.most, in)
		c.sum += in
	}
	return c
}

// tryReorder starts a step that only reorders or removes replicas, if the limits on leader changes allow it.
func (d *decision) tryReorder(s *step) {
	if d.reorders >= d.leaderMoves() || d.movesCoordinator(s) && !d.tryMoveCoordinator() {
		return
	}
	d.reorders++
	d.start(s)
}

// tryCopy starts a step that copies replicas, if its brokers have a free slot and enough disk space.
func (d *decision) tryCopy(s *step) {
	leader := d.brokers[s.current.Leader]
	if !d.hasCopySlots(s, leader) || !d.throttleKnown(s) || !d.hasListRoom(s) {
		return
	}
	size := max(s.Bytes, d.replicaSize(s))
	for _, id := range s.adding {
		b := d.brokers[id]
		if reason, why := b.checkFreeSpace(b.destination(s.LogDirs[id]), size); reason != "" {
			s.wait(reason, "%s", why)
			return
		}
	}
	if d.movesCoordinator(s) && !d.tryMoveCoordinator() {
		return
	}
	for _, id := range s.adding {
		b := d.brokers[id]
		dir := b.destination(s.LogDirs[id])
		dir.incoming += size
		b.in.add(size)
		leader.out.add(size)
		if dir.Path == s.LogDirs[id] {
			d.assignDir(s.key(), id, dir.Path)
		}
	}
	d.start(s)
}

// movesCoordinator reports whether the next assignment removes the leader of a partition of __consumer_offsets or a similar
// internal topic. The group or transaction coordinator then moves to another broker, and has to reload its state.
func (d *decision) movesCoordinator(s *step) bool {
	return isCoordinatorTopic(s.Topic) && !slices.Contains(s.nextAssignment, s.current.Leader)
}

// start adds the next assignment of a step to the reassignments that this decision sends to Kafka.
func (d *decision) start(s *step) {
	if d.reassign[s.Topic] == nil {
		d.reassign[s.Topic] = map[int32][]int32{}
	}
	d.reassign[s.Topic][s.Partition] = s.nextAssignment
	s.started = true
}
