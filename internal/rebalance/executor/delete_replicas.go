package executor

import (
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
)

// mayDelete reports whether it is safe to delete some replicas of a partition now. Canceling a reassignment deletes the
// replicas that were being added, and a shorter assignment deletes those that it omits.
//
// Kafka does not protect the data here. It ignores min.insync.replicas (PartitionReassignmentRevert), and it trusts the ISR,
// in which a dead broker stays until its session with the controller expires. So mayDelete needs end offsets that were just
// read from the brokers. It calls a replica complete if it has every record that any replica had at the previous reading.
// Deleting is safe in two cases:
//
//   - All staying replicas are in sync and complete.
//   - At least one staying replica is in sync and complete, and no deleted replica is in sync or complete.
//
// If the offsets are not fresh, mayDelete asks for a new reading. If deleting is not safe, it sets the step's reason to wait.
func (d *decision) mayDelete(s *step, staying, deleted []int32) bool {
	earlier, read := d.now.logs.previousEnds[s.key()]
	if !d.now.dirsAt.Equal(d.now.at) {
		d.needsFreshDisks = true
		return false
	}
	complete := func(id int32) bool {
		end, shown := d.now.logs.ends[replica{s.key(), id}]
		return read && shown && end >= earlier
	}
	inSync := func(id int32) bool { return slices.Contains(s.current.InSync, id) }
	lacking := slices.DeleteFunc(slices.Clone(staying), func(id int32) bool { return inSync(id) && complete(id) })
	needed := slices.ContainsFunc(deleted, func(id int32) bool { return inSync(id) || complete(id) })
	if len(lacking) == 0 || len(lacking) < len(staying) && !needed {
		return true
	}
	state := "is not in sync"
	if _, shown := d.now.logs.ends[replica{s.key(), lacking[0]}]; !shown {
		state = "does not answer"
	}
	s.setReason(OutOfSync, "the replica on broker %d %s, so the one on broker %d is not deleted; start broker %d if it is down", lacking[0], state, deleted[0], lacking[0])
	return false
}

// tryCancel cancels a reassignment if that is safe, and reports whether it does.
func (d *decision) tryCancel(s *step) bool {
	if s.cancelled || !s.current.Reassigning() {
		return false
	}
	if r, refused := d.history.refusedCancels[s.key()]; refused {
		s.setReason(Refused, "Kafka did not cancel its reassignment: %v", r.err)
		if d.now.at.Before(r.retryAt) {
			return false
		}
	}
	staying := brokerids.Without(s.existing, d.settings.Lost)
	if len(staying) == 0 {
		staying = s.existing
	}
	// Cancelling a reassignment that only removes replicas deletes nothing.
	if len(s.adding) > 0 && !d.mayDelete(s, staying, s.adding) {
		if s.reason == OutOfSync {
			s.message = fmt.Sprintf("it cannot be cancelled: %s", s.message)
		}
		return false
	}
	s.cancelled = true
	d.cancels = append(d.cancels, s.key())
	return true
}
