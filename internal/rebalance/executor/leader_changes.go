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
// keeps any rebalance from undoing a change of leaders. The second half, from skipIfReassigned on, keeps a change of leaders
// from moving a replica.
//
// A step is the planned change of one partition, from the assignment From to the assignment To. Demoting a broker takes
// the leadership of its partitions away from it.

// findDemotions sets d.demoted and d.demotedSinceProposal. Kafka has no demotions of its own: the sluice CLI records them as
// marks in the default broker config, and the operator passes them in Settings.Demoted. For the brokers that this proposal
// itself demotes or promotes, the proposal overrides both.
func (d *decisionState) findDemotions() {
	op := d.proposal.Operation
	for _, b := range d.observation.registration.Brokers {
		isDemoted := d.observation.defaultBrokerConfig.Demotes(b.ID) || d.settings.Demoted[b.ID]
		if op.Mode.OnlyReorders() && slices.Contains(op.Brokers, b.ID) {
			isDemoted = op.Mode == placement.DemoteBrokers
		}
		if isDemoted {
			d.demoted = append(d.demoted, b.ID)
		}
	}
	d.demotedSinceProposal = brokerids.Without(d.demoted, d.proposal.Demoted())
}

func (d *decisionState) isDemotedSinceProposal(id int32) bool {
	return slices.Contains(d.demotedSinceProposal, id)
}

// withDemotedLast moves the demoted brokers to the end of an assignment, where Kafka elects them last.
func (d *decisionState) withDemotedLast(replicas []int32) []int32 {
	others := brokerids.Without(replicas, d.demoted)
	return append(others, brokerids.Without(replicas, others)...)
}

// adaptTargetOrder changes the order of a step's target assignment, so that the step does not undo a leader change or a demotion
// that happened after the proposal was made. The brokers of the target assignment stay the same.
func (d *decisionState) adaptTargetOrder(s *step, planned *proposal.Step) {
	s.Step = planned
	current := s.current.Replicas
	target := planned.To
	switch {
	case d.proposal.Operation.Mode == placement.UserAssignment: // the user has specified the order
	case slices.Equal(current, planned.From):
	case brokerids.Same(current, planned.To):
		target = current
	case s.detectExternalLeaderChange():
		s.hasExternalLeaderChange = true
		target = append([]int32{current[0]}, brokerids.Without(planned.To, current[:1])...)
	}
	if !slices.Equal(target, planned.To) || containsAny(target, d.demotedSinceProposal) {
		adapted := *planned
		adapted.To = d.withDemotedLast(target)
		s.Step = &adapted
	}
}

// detectExternalLeaderChange reports whether somebody else has changed the preferred leader of the partition to a replica that the
// step keeps.
func (s *step) detectExternalLeaderChange() bool {
	current := s.current.Replicas
	return len(current) == len(s.From) && current[0] != s.From[0] && slices.Contains(current, s.From[0]) &&
		slices.Contains(s.From, current[0]) && slices.Contains(s.To, current[0]) &&
		(s.previousIteration.hasExternalLeaderChange || !s.orderMayComeFromCancellation())
}

// orderMayComeFromCancellation reports whether the current order of the replicas may be the result of a canceled
// reassignment. A cancellation leaves the replicas in their target order, followed by the ones that would have been removed.
// For example, canceling a move from [1,2,3] to [2,3,4] leaves [2,3,1].
//
// A change of the preferred leader can produce the same order. The two causes normally cannot be told apart, so this method
// then returns true as well. It returns false if this process has watched the partition and has never seen a sign of a
// reassignment, because then nothing can have been canceled.
func (s *step) orderMayComeFromCancellation() bool {
	current := s.current.Replicas
	if s.previousIteration.wasNeverReassigned || len(current) == 0 || slices.Equal(current, s.From) {
		return false
	}
	// There are two signs: the last replica is one that the step removes, or the first replica is the one that comes first in
	// the target assignment.
	return s.isReorderedWithLeavingReplicaLast() || slices.Index(brokerids.Intersection(s.To, current), current[0]) == 0
}

// skipIfReassigned skips the leader change of a partition that somebody else has reassigned, or is reassigning. It reports
// whether the step is skipped.
func skipIfReassigned(s *step) bool {
	switch {
	case s.current.Reassigning():
		s.markSkipped("it is being reassigned")
	case !brokerids.Same(s.current.Replicas, s.To):
		s.markSkipped(replicasChangedMessage, s.current.Replicas)
	}
	return s.phase == skipped
}

// mayHaveJustBeenReassigned reports whether somebody may just have reassigned a partition, so that the assignment in the
// metadata is stale. Sending that stale assignment in a new order would copy the removed replica back. There are two signs:
//
//   - A broker has a log of the partition without being in the assignment, or the other way around.
//   - A running broker of the assignment is not in the ISR. A broker with stale metadata shows the old and the new replicas
//     together, with the new replica outside the ISR. This sign is ignored if the controller can refuse a reassignment that
//     changes the replication factor (KIP-860), because the stale assignment has too many replicas and would be refused.
func (d *decisionState) mayHaveJustBeenReassigned(s *step) bool {
	for id, b := range d.brokers {
		isAssigned := slices.Contains(s.existingReplicas, id)
		if b.dirsErr == nil && isAssigned == d.lacksLog(s, id) {
			return true
		}
		if isAssigned && !b.Fenced && !slices.Contains(s.current.InSync, id) && !d.observation.features.GuardsReplicationFactor() {
			return true
		}
	}
	return false
}

// discardOutdatedLeaderChanges reads the partitions again just before a change of leaders is sent, and drops from the decision
// those that have changed. A slow broker can make the earlier observation many seconds old, and Kafka has no conditional write:
// the new order would overwrite a reassignment that has begun meanwhile.
func (e *Executor) discardOutdatedLeaderChanges(ctx context.Context, d *decisionState) error {
	if !e.history.onlyChangesLeaders || len(d.reassignments) == 0 {
		return nil
	}
	partitions, err := e.kafka.Partitions(ctx)
	if err != nil {
		return err
	}
	for topic, assignments := range d.reassignments {
		maps.DeleteFunc(assignments, func(id int32, _ []int32) bool {
			s := d.findStep(topic, id)
			p := observed.FindPartition(partitions, s.key())
			return p == nil || p.TopicID != s.TopicID || p.Reassigning() || !slices.Equal(p.Replicas, s.current.Replicas)
		})
		if len(assignments) == 0 {
			delete(d.reassignments, topic)
		}
	}
	return nil
}
