package executor

import (
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// This file guards against stale metadata. Each broker answers from its own copy of the metadata, and Kafka does not fence a
// broker for being behind (BrokerHeartbeatManager.calculateNextBrokerState).
//
// A step, the planned change of one partition from the assignment From to the assignment To, can take several reassignments.
// If the executor derived the next one from a stale answer, it would delete the replicas that were added since.

// confirmedAssignment is the state of a partition after one of its reassignments has completed.
type confirmedAssignment struct {
	observed.Partition
	firstSeenAt time.Time
}

// distanceToTarget measures how far an assignment is from the target assignment of a step. It is zero if they are equal, one
// if only the order differs, and grows by one for each replica to add or remove.
func distanceToTarget(s *proposal.Step, replicas []int32) int {
	if slices.Equal(replicas, s.To) {
		return 0
	}
	return 1 + len(brokerids.Without(s.To, replicas)) + len(brokerids.Without(replicas, s.To))
}

// partitionClosestToTarget returns the view of a partition that is closer to the target: the current metadata, or the
// assignment that was confirmed earlier. Metadata that is farther from the target than the confirmed assignment is normally
// stale, and is ignored. In two cases, such metadata is taken to be correct and is returned:
//
//   - The metadata shows an assignment that the step cannot have produced, so somebody else has reassigned the partition.
//   - A broker of the confirmed assignment has since reported that it has no log of the partition.
func (d *decisionState) partitionClosestToTarget(s *step) *observed.Partition {
	confirmed := d.history.confirmedAssignments[s.key()]
	if confirmed == nil || !isBetweenFromAndTo(s.Step, s.current.Replicas) ||
		distanceToTarget(s.Step, s.current.Replicas) <= distanceToTarget(s.Step, confirmed.Replicas) {
		return s.current
	}
	for _, id := range brokerids.Without(confirmed.Replicas, s.current.Replicas) {
		if d.observation.polledAt.After(confirmed.firstSeenAt) && d.lacksLog(s, id) {
			return s.current
		}
	}
	return &confirmed.Partition
}

// lacksLog reports whether a broker is known to have no log of a partition.
func (d *decisionState) lacksLog(s *step, id int32) bool {
	b := d.brokers[id]
	if b == nil || b.dirsErr != nil {
		return false
	}
	_, dirIndex := b.findLog(s.key(), currentLog)
	return dirIndex < 0
}

// metadataMayLackNewReplicas reports whether a partition may already have new replicas that the metadata does not show. Then only
// the target assignment is safe to send, because it deletes none of them.
func (d *decisionState) metadataMayLackNewReplicas(s *step) bool {
	if sent, known := d.history.acceptedAssignments[s.key()]; known {
		return len(brokerids.Without(sent.replicas, s.current.Replicas)) > 0
	}
	return slices.ContainsFunc(brokerids.Without(s.To, s.current.Replicas), func(id int32) bool { return d.isUp(id) && !d.lacksLog(s, id) })
}

// hasAdvanced reports whether a partition is closer to its target than at the start, with all new replicas in the ISR. The
// ISR is checked because a reassignment that was just canceled can still show its new replicas, but not as in sync.
func (s *step) hasAdvanced() bool {
	return distanceToTarget(s.Step, s.current.Replicas) < distanceToTarget(s.Step, s.From) &&
		containsAll(s.current.InSync, brokerids.Without(s.current.Replicas, s.From))
}

// rememberConfirmedAssignments stores in h.confirmedAssignments the assignment of each partition that has advanced toward its
// target, and forgets assignments that no longer apply.
func (h *history) rememberConfirmedAssignments(d *decisionState) {
	for i := range d.steps {
		s := &d.steps[i]
		confirmed := h.confirmedAssignments[s.key()]
		switch {
		case s.phase == skipped || s.reason == OtherReassignment:
			delete(h.confirmedAssignments, s.key())
		// Keep the stored assignment in three cases: a reassignment is in flight; Kafka's metadata lacks the partition or may
		// be stale (the reason NotShown); or this iteration has used the stored assignment in place of the metadata.
		case s.phase == copying || s.reason == NotShown || confirmed != nil && s.current == &confirmed.Partition:
		case confirmed != nil && slices.Equal(confirmed.Replicas, s.current.Replicas):
			confirmed.Leader = s.current.Leader
			confirmed.InSync = append(confirmed.InSync[:0], s.current.InSync...)
		case s.hasAdvanced():
			confirmed = &confirmedAssignment{Partition: *s.current, firstSeenAt: d.observation.at}
			// The slices of all partitions in a metadata response share one large array. Clone them, so that it can be freed.
			confirmed.Replicas = slices.Clone(confirmed.Replicas)
			confirmed.InSync = slices.Clone(confirmed.InSync)
			h.confirmedAssignments[s.key()] = confirmed
		default:
			delete(h.confirmedAssignments, s.key())
		}
	}
}
