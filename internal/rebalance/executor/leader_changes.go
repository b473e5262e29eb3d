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

// A change of leaders runs beside a plan that copies replicas. The first half of this file keeps any plan from undoing
// such a change. The second half keeps a change of leaders from moving a replica.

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

// adaptOrder gives a step the order of replicas that respects the changes of leaders since the proposal was made. The
// brokers of its target assignment stay the same.
func (d *decision) adaptOrder(s *step, planned *proposal.Step) {
	s.Step = planned
	current := s.current.Replicas
	target := planned.To
	switch {
	case d.proposal.Operation.Mode == placement.Assigned: // the user has written the order down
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

// showsForeignLeader reports whether somebody else has made another one of the staying replicas the preferred leader.
func (s *step) showsForeignLeader() bool {
	current := s.current.Replicas
	return len(current) == len(s.From) && current[0] != s.From[0] && slices.Contains(current, s.From[0]) &&
		slices.Contains(s.From, current[0]) && slices.Contains(s.To, current[0]) && (s.previous.hasForeignLeader || !s.mayBeCancelled())
}

// mayBeCancelled reports whether the order of the replicas may come from a cancelled reassignment, which leaves the
// staying replicas in their target order. A change of leaders can produce the same order, so this is false for a partition
// that this process has watched and has never observed moving.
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

// mayHaveJustMoved reports whether the assignment that Kafka shows may be from before the end of a reassignment. Writing
// it in another order would copy the removed replica back. There are two signs:
//
//   - The log directories of the brokers disagree with the assignment.
//   - A running broker is not in the ISR. A broker whose metadata is behind shows the old and the new replicas together,
//     and the new one like that. This does not matter where the controller refuses another replication factor.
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

// dropChangedPartitions rereads the partitions just before a change of leaders writes them, because a slow broker can
// make the observation of a turn many seconds old. Kafka has no conditional write: a new order replaces a reassignment
// that has begun meanwhile.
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
