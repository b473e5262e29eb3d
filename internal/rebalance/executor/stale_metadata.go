package executor

import (
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// Each broker answers from its own copy of the metadata, and is not fenced however far behind that is
// (BrokerHeartbeatManager.calculateNextBrokerState). An assignment that is derived from a stale answer would delete
// the replicas that were added since.

// confirmedAssignment is a partition after a completed reassignment of its step, with the time at which Kafka first
// showed it.
type confirmedAssignment struct {
	observed.Partition
	at time.Time
}

// distance counts the changes between an assignment and the target assignment of a step; zero if they are equal.
func distance(s *proposal.Step, replicas []int32) int {
	if slices.Equal(replicas, s.To) {
		return 0
	}
	return 1 + len(brokerids.Without(s.To, replicas)) + len(brokerids.Without(replicas, s.To))
}

// furthestAssignment returns the confirmed assignment of a partition if the current answer is further from the target,
// and so is stale. The current answer wins if a broker has since shown that it has lost the confirmed replica.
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

// hasAdvanced reports whether a partition is closer to its target than at the start. A reassignment that was just
// cancelled can look like that, but its new replicas are not in the ISR.
func (s *step) hasAdvanced() bool {
	return distance(s.Step, s.current.Replicas) < distance(s.Step, s.From) && containsAll(s.current.InSync, brokerids.Without(s.current.Replicas, s.From))
}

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
			// The slices of an answer share one array, which must not be kept alive.
			r.Replicas = slices.Clone(r.Replicas)
			r.InSync = slices.Clone(r.InSync)
			h.confirmed[s.key()] = r
		default:
			delete(h.confirmed, s.key())
		}
	}
}
