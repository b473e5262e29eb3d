package executor

import (
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// electLeaders requests preferred leader elections for partitions that have their target assignment. Reordering the
// replicas alone does not change the leader.
func (d *decision) electLeaders() {
	for i := range d.steps {
		s := &d.steps[i]
		if s.phase != electing || len(d.elect) >= d.leaderMoves() {
			continue
		}
		if !isCoordinatorTopic(s.Topic) || d.tryMoveCoordinator() {
			d.elect = append(d.elect, s.key())
		}
	}
}

const (
	// maxElections limits how often the election of a partition's preferred leader is requested. After that, the election is
	// left to Kafka (auto.leader.rebalance.enable).
	maxElections = 3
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

// tryMoveCoordinator reports whether one more coordinator may move now, and counts it.
func (d *decision) tryMoveCoordinator() bool {
	if d.coordinators >= maxCoordinatorMoves || d.now.at.Sub(d.history.coordinatorMovedAt) < coordinatorReloadInterval {
		return false
	}
	d.coordinators++
	return true
}

const leaderWasDemoted = "broker %d, which would lead it, was demoted after the proposal was made"

// mayElect reports whether to request the election of a step's preferred leader. A broker that is down or outside the ISR is
// left to Kafka, which elects it when it is back (auto.leader.rebalance.enable). A demoted broker is elected only in the mode
// Assigned, where the user has specified the assignment, and only if it was demoted before the proposal was made.
func (d *decision) mayElect(s *step) bool {
	preferred := s.To[0]
	return d.isUp(preferred) && slices.Contains(s.current.InSync, preferred) && d.history.elections[s.key()] < maxElections &&
		!d.isNewlyDemoted(preferred) && (d.proposal.Operation.Mode == placement.Assigned || !slices.Contains(d.proposal.Demoted(), preferred))
}
