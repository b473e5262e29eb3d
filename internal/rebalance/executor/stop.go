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

// leaveInFlight ends a stop that has run out of time. It abandons the unfinished steps, and warns of the moves that could not
// be canceled. Kafka completes the reassignments without a throttle. Waiting longer would do harm: these partitions are short
// of in-sync replicas, and every other rebalance of the cluster waits for this one.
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

// warnOfFullDisks warns of the disks that an abandoned copy would fill. The copy cannot stay throttled to protect them,
// because the throttle would slow down the next rebalance, and also the replica itself once it is complete.
func (d *decision) warnOfFullDisks(s *step) {
	for _, c := range s.copies {
		if c.dir.tooFull(d.rate) && len(d.warnings) < maxNamed {
			d.warn("%s of broker %d has too little space for the rest of %s-%d; make room there at once", c.dir.Path, c.broker.ID, s.Topic, s.Partition)
		}
	}
}

// keepPaused keeps the moves between a broker's log directories throttled to a standstill if an abandoned move would fill its
// target disk. It is the only throttle that a stop leaves behind on purpose.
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
				continue // the current order may be the result of the demotion, so keep it
			}
		}
		// Kafka would refuse an assignment that names a cordoned or unregistered broker.
		if !slices.ContainsFunc(before, func(id int32) bool { return !d.brokers[id].isAssignable() }) {
			s.nextAssignment = before
			s.adding = nil
			d.start(s)
		}
	}
}

// hasCancelledOrder reports whether the order of the replicas looks like the result of a canceled reassignment: the last
// replica is one that the step removes, and the order is not the original one.
func (s *step) hasCancelledOrder() bool {
	if s.current == nil || s.current.TopicID != s.TopicID || s.current.Reassigning() || len(s.current.Replicas) != len(s.From) || !isOnPath(s.Step, s.current.Replicas) {
		return false
	}
	replicas := s.current.Replicas
	return !slices.Contains(s.To, replicas[len(replicas)-1]) && !slices.Equal(originalOrder(s.Step, replicas), replicas)
}
