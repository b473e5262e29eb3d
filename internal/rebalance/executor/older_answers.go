package executor

import (
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// Each broker answers from its own copy of the metadata, and stays up however far behind that is
// (BrokerHeartbeatManager.calculateNextBrokerState). A list of replicas that follows from an old answer would
// delete the replicas that were added since.

// reached is a partition at rest that has come some of the way, and when that was first shown.
type reached struct {
	observed.Partition
	at time.Time
}

// distance is how far replicas are from those of a step; zero if they are these, in order.
func distance(s *proposal.Step, replicas []int32) int {
	if slices.Equal(replicas, s.To) {
		return 0
	}
	return 1 + len(brokerids.Without(s.To, replicas)) + len(brokerids.Without(replicas, s.To))
}

// newest returns what an earlier answer showed of a partition at rest if that was further on, unless a
// broker has since shown that it no longer has its replica.
func (d *decision) newest(s *step) *observed.Partition {
	r := d.history.reached[s.key()]
	if r == nil || !mixed(s.Step, s.current.Replicas) || distance(s.Step, s.current.Replicas) <= distance(s.Step, r.Replicas) {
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
	if b == nil || b.unread != nil {
		return false
	}
	_, at := b.held(s.key(), false)
	return at < 0
}

// mayBeFurther reports whether a partition may have replicas of its step that it is not shown with. Then only
// the step's final list is safe to send: it deletes none of them.
func (d *decision) mayBeFurther(s *step) bool {
	if sent, known := d.history.sent[s.key()]; known {
		return len(brokerids.Without(sent.replicas, s.current.Replicas)) > 0
	}
	return slices.ContainsFunc(brokerids.Without(s.To, s.current.Replicas), func(id int32) bool { return d.up(id) && !d.lacksLog(s, id) })
}

// advanced reports whether a partition at rest has come some of the way. A reassignment that was just
// cancelled can look like that, but for the replicas in sync.
func (s *step) advanced() bool {
	return distance(s.Step, s.current.Replicas) < distance(s.Step, s.From) && containsAll(s.current.InSync, brokerids.Without(s.current.Replicas, s.From))
}

func (h *history) rememberReached(d *decision) {
	for i := range d.steps {
		s := &d.steps[i]
		r := h.reached[s.key()]
		switch {
		case s.phase == skipped || s.reason == OtherReassignment:
			delete(h.reached, s.key())
		case s.phase == copying || s.reason == NotShown || r != nil && s.current == &r.Partition:
		case r != nil && slices.Equal(r.Replicas, s.current.Replicas):
			r.Leader, r.InSync = s.current.Leader, append(r.InSync[:0], s.current.InSync...)
		case s.advanced():
			r = &reached{Partition: *s.current, at: d.now.at}
			// The lists of an answer share their memory.
			r.Replicas, r.InSync = slices.Clone(r.Replicas), slices.Clone(r.InSync)
			h.reached[s.key()] = r
		default:
			delete(h.reached, s.key())
		}
	}
}
