package executor

import "slices"

// stop cancels reassignments in flight if that loses no records; the others must complete.
func (d *decision) stop() {
	for i := range d.steps {
		s := &d.steps[i]
		switch {
		case s.phase != copying:
		case s.cancellable():
			d.cancel(s)
		case reassigning(s.current):
			s.reason, s.why = OutOfSync, "it cannot be cancelled, because none of the old replicas is in sync; it ends when the new ones are"
		}
	}
}

// restoreOrder gives partitions back the order of replicas that they had before a
// reassignment was cancelled: Kafka leaves the replica that would have been removed
// last in the list, and it is often the preferred leader.
func (d *decision) restoreOrder() {
	for i := range d.steps {
		s := &d.steps[i]
		if s.phase == finished || s.phase == copying || s.started || !s.cancelledBefore() || d.refusedJustNow(s) {
			continue
		}
		before := inOrder(s.Step, s.current.Replicas)
		if !slices.ContainsFunc(before, func(id int32) bool { return !d.brokers[id].open() }) { // else Kafka refuses it
			s.next, s.adding = before, nil
			d.start(s)
		}
	}
}

// cancelledBefore reports whether the replicas are in an order that a cancelled
// reassignment leaves.
func (s *step) cancelledBefore() bool {
	if s.current == nil || s.current.TopicID != s.TopicID || reassigning(s.current) || len(s.current.Replicas) != len(s.From) || !between(s.Step, s.current.Replicas) {
		return false
	}
	replicas := s.current.Replicas
	return !slices.Contains(s.To, replicas[len(replicas)-1]) && !slices.Equal(inOrder(s.Step, replicas), replicas)
}
