package executor

import (
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/words"
)

// cancelReassignments cancels the reassignments in flight for which that is safe.
func (d *decision) cancelReassignments() {
	for i := range d.steps {
		if s := &d.steps[i]; s.phase == copying {
			d.tryCancel(s)
		}
	}
}

// leaveInFlight ends a stop: what could not be cancelled is left to Kafka, without a throttle. These
// partitions lack replicas, and every other rebalance of the cluster waits for this one.
func (d *decision) leaveInFlight() {
	var reassigned, moved []string
	for i := range d.steps {
		s := &d.steps[i]
		if s.phase == finished || s.phase == skipped || s.phase == failed {
			continue
		}
		if s.phase == copying && s.current.Reassigning() {
			reassigned = append(reassigned, fmt.Sprintf("%s-%d", s.Topic, s.Partition))
			d.warnOfFullDisks(s)
		}
		for j := range s.dirMoves {
			if p := &s.dirMoves[j]; p.copiedBytes >= 0 {
				moved = append(moved, fmt.Sprintf("%s-%d", s.Topic, s.Partition))
				p.to.incoming += p.remainingBytes
				d.keepPaused(p)
			}
		}
		s.phase = abandoned
		s.mayBeInFlight = false
	}
	if len(reassigned) > 0 {
		d.warn("the reassignment of %s could not be cancelled safely, and is still in flight; Kafka completes it, without a throttle, when the brokers of its replicas run", words.Named("partition", reassigned, maxNamed))
	}
	if len(moved) > 0 {
		d.warn("the move of %s to another log directory could not be cancelled, and is still in flight", words.Named("partition", moved, maxNamed))
	}
}

// warnOfFullDisks names the disks that an abandoned copy would fill. Its throttle cannot stay: that would slow down
// the next rebalance, and the replica itself once it is complete.
func (d *decision) warnOfFullDisks(s *step) {
	for _, c := range s.copies {
		if c.dir.tooFull(d.rate) && len(d.warnings) < maxNamed {
			d.warn("%s of broker %d has too little space for the rest of %s-%d; make room there at once", c.dir.Path, c.broker.ID, s.Topic, s.Partition)
		}
	}
}

// keepPaused leaves the one throttle without which a disk would fill up.
func (d *decision) keepPaused(p *dirMove) {
	if p.to.tooFull(d.rate) && !p.broker.within.paused {
		p.broker.within.paused = true
		d.warn("moves between the log directories of broker %d stay paused, because %s would become too full; make room there, then delete the broker's replica.alter.log.dirs.io.max.bytes.per.second", p.broker.ID, p.to.Path)
	}
}

// restoreOrder gives partitions back the order of replicas that they had before a
// reassignment was cancelled: Kafka leaves the replica that would have been removed
// last in the assignment, and it is often the preferred leader.
func (d *decision) restoreOrder() {
	for i := range d.steps {
		s := &d.steps[i]
		if s.phase == finished || s.phase == failed || s.phase == copying || s.started || s.previous.isUntouched || s.hasForeignLeader || !s.hasCancelledOrder() || d.isBackingOff(s.key()) || d.mayBeFurther(s) {
			continue
		}
		before := originalOrder(s.Step, s.current.Replicas)
		if containsAny(before, d.newlyDemoted) {
			before = d.demotedLast(before)
			if !d.isNewlyDemoted(s.current.Replicas[0]) || slices.Equal(before, s.current.Replicas) {
				continue // the demotion may have chosen this order
			}
		}
		if !slices.ContainsFunc(before, func(id int32) bool { return !d.brokers[id].isAssignable() }) { // else Kafka refuses it
			s.nextAssignment = before
			s.adding = nil
			d.start(s)
		}
	}
}

// hasCancelledOrder reports whether the replicas are in an order that a cancelled
// reassignment leaves.
func (s *step) hasCancelledOrder() bool {
	if s.current == nil || s.current.TopicID != s.TopicID || s.current.Reassigning() || len(s.current.Replicas) != len(s.From) || !isOnPath(s.Step, s.current.Replicas) {
		return false
	}
	replicas := s.current.Replicas
	return !slices.Contains(s.To, replicas[len(replicas)-1]) && !slices.Equal(originalOrder(s.Step, replicas), replicas)
}
