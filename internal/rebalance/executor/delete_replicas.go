package executor

import (
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
)

// canDeleteReplicas reports whether it is safe to delete some replicas of a partition now. Canceling a reassignment deletes
// the replicas that were being added, and a shorter assignment deletes the replicas that it omits.
//
// Kafka does not protect the data here. It ignores min.insync.replicas (PartitionReassignmentRevert), and it trusts the ISR,
// in which a dead broker stays until its session with the controller expires. So canDeleteReplicas also compares two readings
// of the replicas' end offsets. A replica is caught up if it has reached the highest end offset of the previous reading.
// Deleting is safe in two cases:
//
//   - All staying replicas are in the ISR and caught up.
//   - At least one staying replica is in the ISR and caught up, and no deleted replica is in the ISR or caught up.
//
// If the offsets were not read in this iteration of the executor, it requests a new reading and returns false. If deleting is not
// safe, it records in s why the partition has to wait.
func (d *decisionState) canDeleteReplicas(s *step, staying, deleted []int32) bool {
	previousEnd, hasPreviousEnd := d.observation.logs.previousEnds[s.key()]
	if !d.observation.polledAt.Equal(d.observation.at) {
		d.needsBrokerPoll = true
		return false
	}
	isCaughtUp := func(id int32) bool {
		end, reported := d.observation.logs.ends[replica{s.key(), id}]
		return hasPreviousEnd && reported && end >= previousEnd
	}
	isInSync := func(id int32) bool { return slices.Contains(s.current.InSync, id) }
	stayingButBehind := slices.DeleteFunc(slices.Clone(staying), func(id int32) bool { return isInSync(id) && isCaughtUp(id) })
	deletesGoodReplica := slices.ContainsFunc(deleted, func(id int32) bool { return isInSync(id) || isCaughtUp(id) })
	if len(stayingButBehind) == 0 || len(stayingButBehind) < len(staying) && !deletesGoodReplica {
		return true
	}
	state := "is not in sync"
	if _, reported := d.observation.logs.ends[replica{s.key(), stayingButBehind[0]}]; !reported {
		state = "does not answer"
	}
	s.setReason(OutOfSync, "the replica on broker %d %s, so the one on broker %d is not deleted; start broker %d if it is down", stayingButBehind[0], state, deleted[0], stayingButBehind[0])
	return false
}

// tryCancel adds the cancellation of a partition's reassignment to the decision if that is safe. It reports whether it did.
func (d *decisionState) tryCancel(s *step) bool {
	if s.cancelled || !s.current.Reassigning() {
		return false
	}
	if r, refused := d.history.refusedCancels[s.key()]; refused {
		s.setReason(Refused, "Kafka did not cancel its reassignment: %v", r.err)
		if d.observation.at.Before(r.retryAt) {
			return false
		}
	}
	// Replicas on brokers that will never return are not waited for, unless the partition has no others.
	staying := brokerids.Without(s.existingReplicas, d.settings.LostBrokers)
	if len(staying) == 0 {
		staying = s.existingReplicas
	}
	// Cancelling a reassignment that only removes replicas deletes nothing.
	if len(s.addingReplicas) > 0 && !d.canDeleteReplicas(s, staying, s.addingReplicas) {
		if s.reason == OutOfSync {
			s.message = fmt.Sprintf("it cannot be cancelled: %s", s.message)
		}
		return false
	}
	s.cancelled = true
	d.cancellations = append(d.cancellations, s.key())
	return true
}
