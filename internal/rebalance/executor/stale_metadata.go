package executor

import (
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// This file guards against stale metadata. Each broker answers from its own copy of the metadata, and Kafka does not fence a
// broker for being behind (BrokerHeartbeatManager.calculateNextBrokerState). If the executor derived its next assignment from
// a stale answer, it would delete the replicas that were added since.

// confirmedAssignment is a partition after a completed reassignment of its step, with the time at which Kafka first
// showed it.
type confirmedAssignment struct {
	observed.Partition
	at time.Time
}

// distance measures how far an assignment is from the target assignment of a step. It is zero if they are equal, one if only
// the order differs, and grows by one for each replica to add or remove.
func distance(s *proposal.Step, replicas []int32) int {
	if slices.Equal(replicas, s.To) {
		return 0
	}
	return 1 + len(brokerids.Without(s.To, replicas)) + len(brokerids.Without(replicas, s.To))
}

// furthestAssignment returns the more advanced of two views of a partition: the current metadata, and the assignment that was
// confirmed earlier. Metadata that has moved away from the target is taken to be stale. It is believed only if it has left
// the step altogether, or if a broker has since reported that it really lacks a confirmed replica.
func (d *decision) furthestAssignment(s *step) *observed.Partition {
	r := d.history.confirmed[s.key()]
	if r == nil || !isWithinStep(s.Step, s.current.Replicas) || distance(s.Step, s.current.Replicas) <= distance(s.Step, r.Replicas) {
		return s.current
	}
	for _, id := range brokerids.Without(r.Replicas, s.current.Replicas) {
		if d.now.dirsAt.After(r.at) && d.lacksLog(s, id) {
			return s.current
		}
	}
	return &r.Partition
}

// lacksLog reports whether a broker is known to have no log of a partition.
func (d *decision) lacksLog(s *step, id int32) bool {
	b := d.brokers[id]
	if b == nil || b.dirsErr != nil {
		return false
	}
	_, at := b.findLog(s.key(), false)
	return at < 0
}

// mayBeFurther reports whether a partition may already have new replicas that the metadata does not show. Then only
// the target assignment is safe to send, because it deletes none of them.
func (d *decision) mayBeFurther(s *step) bool {
	if sent, known := d.history.accepted[s.key()]; known {
		return len(brokerids.Without(sent.replicas, s.current.Replicas)) > 0
	}
	return slices.ContainsFunc(brokerids.Without(s.To, s.current.Replicas), func(id int32) bool { return d.isUp(id) && !d.lacksLog(s, id) })
}

// hasAdvanced reports whether a partition is closer to its target than at the start, with all new replicas in the ISR. The
// ISR is checked because a reassignment that was just canceled can still show its new replicas, but not as in sync.
func (s *step) hasAdvanced() bool {
	return distance(s.Step, s.current.Replicas) < distance(s.Step, s.From) && containsAll(s.current.InSync, brokerids.Without(s.current.Replicas, s.From))
}

// rememberConfirmed stores in h.confirmed the assignment of each partition that has advanced toward its target, and forgets
// assignments that no longer apply.
func (h *history) rememberConfirmed(d *decision) {
	for i := range d.steps {
		s := &d.steps[i]
		r := h.confirmed[s.key()]
		switch {
		case s.phase == skipped || s.reason == OtherReassignment:
			delete(h.confirmed, s.key())
		case s.phase == copying || s.reason == NotShown || r != nil && s.current == &r.Partition:
		case r != nil && slices.Equal(r.Replicas, s.current.Replicas):
			r.Leader = s.current.Leader
			r.InSync = append(r.InSync[:0], s.current.InSync...)
		case s.hasAdvanced():
			r = &confirmedAssignment{Partition: *s.current, at: d.now.at}
			// The slices of all partitions in a metadata response share one large array. Clone them, so that it can be freed.
			r.Replicas = slices.Clone(r.Replicas)
			r.InSync = slices.Clone(r.InSync)
			h.confirmed[s.key()] = r
		default:
			delete(h.confirmed, s.key())
		}
	}
}
