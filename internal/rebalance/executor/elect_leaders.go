package executor

import (
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// electLeaders requests preferred leader elections for partitions that have their target assignment. Reordering the
// replicas alone does not change the leader.
func (d *decisionState) electLeaders() {
	for i := range d.steps {
		s := &d.steps[i]
		if s.phase != electing || len(d.elections) >= d.maxLeaderMoves() {
			continue
		}
		if !isCoordinatorTopic(s.Topic) || d.tryReserveCoordinatorChange() {
			d.elections = append(d.elections, s.key())
		}
	}
}

const (
	// maxElectionAttempts limits how often the election of a partition's preferred leader is requested. After that, the
	// election is left to Kafka (auto.leader.rebalance.enable).
	maxElectionAttempts = 3
	// maxCoordinatorMoves limits how many coordinators load their state at a time after a change of the leader.
	// coordinatorReloadInterval is the pause between two such batches.
	maxCoordinatorMoves       = 5
	coordinatorReloadInterval = 5 * time.Second
)

// isCoordinatorTopic reports whether a topic stores the state of group, transaction or share coordinators. A broker that
// becomes the leader of such a partition has to load the whole partition.
func isCoordinatorTopic(topic string) bool {
	return topic == "__consumer_offsets" || topic == "__transaction_state" || topic == "__share_group_state"
}

// tryReserveCoordinatorChange reports whether the leader of one more partition of a coordinator topic may change now. If so, it
// counts the change against maxCoordinatorMoves.
func (d *decisionState) tryReserveCoordinatorChange() bool {
	if d.coordinatorLeaderChanges >= maxCoordinatorMoves || d.observation.at.Sub(d.history.coordinatorMovedAt) < coordinatorReloadInterval {
		return false
	}
	d.coordinatorLeaderChanges++
	return true
}

// A demoted broker is one that the user has marked as not to lead partitions.
const leaderWasDemotedMessage = "broker %d, which would lead it, was demoted after the proposal was made"

// shouldElect reports whether to request the election of a partition's preferred leader. It returns true if the preferred
// leader meets all of these conditions:
//
//   - It is up and in the ISR. Otherwise Kafka elects it when it is back (auto.leader.rebalance.enable).
//   - Its election has been requested fewer than maxElectionAttempts times.
//   - It has not been demoted since the proposal was made.
//   - It was not already demoted when the proposal was made. This last condition is waived in the mode UserAssignment, in
//     which the user has explicitly chosen the leader.
func (d *decisionState) shouldElect(s *step) bool {
	preferred := s.To[0]
	return d.isUp(preferred) && slices.Contains(s.current.InSync, preferred) && d.history.electionAttempts[s.key()] < maxElectionAttempts &&
		!d.isDemotedSinceProposal(preferred) &&
		(d.proposal.Operation.Mode == placement.UserAssignment || !slices.Contains(d.proposal.Demoted(), preferred))
}
