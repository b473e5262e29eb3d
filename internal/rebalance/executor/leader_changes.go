package executor

import (
	"context"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// A rebalance that only changes leaders may run at the same time as one that copies replicas. The first half of this file
// keeps any plan from undoing a change of leaders. The second half, from skipIfMoved on, keeps a change of leaders from
// moving a replica.

// findDemotions sets d.demoted and d.newlyDemoted. For the brokers that this proposal itself demotes or promotes, the
// proposal overrides the demotions in Kafka and in the settings.
func (d *decision) findDemotions() {
	op := d.proposal.Operation
	for _, b := range d.now.registration.Brokers {
		isDemoted := d.now.demotionMarks.Demotes(b.ID) || d.settings.Demoted[b.ID]
		if op.Mode.OnlyReorders() && slices.Contains(op.Brokers, b.ID) {
			isDemoted = op.Mode == placement.DemoteBrokers
		}
		if isDemoted {
			d.demoted = append(d.demoted, b.ID)
		}
	}
	d.newlyDemoted = brokerids.Without(d.demoted, d.proposal.Demoted())
}

func (d *decision) isNewlyDemoted(id int32) bool { return slices.Contains(d.newlyDemoted, id) }

// demotedLast moves the demoted brokers to the end of an assignment, where Kafka elects them last.
func (d *decision) demotedLast(replicas []int32) []int32 {
	others := brokerids.Without(replicas, d.demoted)
	return append(others, brokerids.Without(replicas, others)...)
}

// adaptOrder changes the order of a step's target assignment, so that the step does not undo a leader change or a demotion
// that happened after the proposal was made. The brokers of the target assignment stay the same.
func (d *decision) adaptOrder(s *step, planned *proposal.Step) {
	s.Step = planned
	current := s.current.Replicas
	target := planned.To
	switch {
	case d.proposal.Operation.Mode == placement.Assigned: // the user has specified the order
	case slices.Equal(current, planned.From):
	case brokerids.Same(current, planned.To):
		target = current
	case s.showsForeignLeader():
		s.hasForeignLeader = true
		target = append([]int32{current[0]}, brokerids.Without(planned.To, current[:1])...)
	}
	if !slices.Equal(target, planned.To) || containsAny(target, d.newlyDemoted) {
		adapted := *planned
		adapted.To = d.demotedLast(target)
		s.Step = &adapted
	}
}

// showsForeignLeader reports whether somebody else has changed the preferred leader of the partition to a replica that the
// step keeps.
func (s *step) showsForeignLeader() bool {
	current := s.current.Replicas
	return len(current) == len(s.From) && current[0] != s.From[0] && slices.Contains(current, s.From[0]) &&
		slices.Contains(s.From, current[0]) && slices.Contains(s.To, current[0]) && (s.previous.hasForeignLeader || !s.mayBeCancelled())
}

// mayBeCancelled reports whether the current order of the replicas may be the result of a canceled reassignment, which leaves
// the staying replicas in their target order. A change of leaders can produce the same order. So the result is false if this
// process has watched the partition and has seen no sign of a reassignment.
func (s *step) mayBeCancelled() bool {
	current := s.current.Replicas
	if s.previous.isUntouched || len(current) == 0 || slices.Equal(current, s.From) {
		return false
	}
	return s.hasCancelledOrder() || slices.Index(brokerids.Both(s.To, current), current[0]) == 0
}

// skipIfMoved leaves a partition out of a change of leaders if somebody else has reassigned it, or is doing so.
func skipIfMoved(s *step) bool {
	switch {
	case s.current.Reassigning():
		s.skip("it is being reassigned")
	case !brokerids.Same(s.current.Replicas, s.To):
		s.skip(replicasChanged, s.current.Replicas)
	}
	return s.phase == skipped
}

// mayHaveJustMoved reports whether somebody may just have reassigned a partition, so that the assignment in the metadata is
// stale. Sending that stale assignment in a new order would copy the removed replica back. There are two signs:
//
//   - A broker has a log of the partition without being in the assignment, or the other way around.
//   - A running broker of the assignment is not in the ISR. A broker with stale metadata shows the old and the new replicas
//     together, with the new replica outside the ISR. This sign is ignored if the controller can refuse a change of the
//     replication factor, because it would refuse the overlong assignment.
func (d *decision) mayHaveJustMoved(s *step) bool {
	for id, b := range d.brokers {
		isAssigned := slices.Contains(s.existing, id)
		if b.dirsErr == nil && isAssigned == d.lacksLog(s, id) {
			return true
		}
		if isAssigned && !b.Fenced && !slices.Contains(s.current.InSync, id) && !d.now.features.GuardsReplicationFactor() {
			return true
		}
	}
	return false
}

// dropChangedPartitions reads the partitions again just before a change of leaders is sent, and drops from the decision those
// that have changed. A slow broker can make the earlier observation many seconds old, and Kafka has no conditional write: the
// new order would overwrite a reassignment that has begun meanwhile.
func (e *Executor) dropChangedPartitions(ctx context.Context, d *decision) error {
	if !e.history.onlyLeaders || len(d.reassign) == 0 {
		return nil
	}
	partitions, err := e.kafka.Partitions(ctx)
	if err != nil {
		return err
	}
	for topic, assignments := range d.reassign {
		maps.DeleteFunc(assignments, func(id int32, _ []int32) bool {
			s := d.step(topic, id)
			p := observed.FindPartition(partitions, s.key())
			return p == nil || p.TopicID != s.TopicID || p.Reassigning() || !slices.Equal(p.Replicas, s.current.Replicas)
		})
		if len(assignments) == 0 {
			delete(d.reassign, topic)
		}
	}
	return nil
}
