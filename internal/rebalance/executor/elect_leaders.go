package executor

import (
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// electLeaders has preferred leaders elected where the replicas are where they belong:
// a new order alone elects nobody.
func (d *decision) electLeaders() {
	for i := range d.steps {
		s := &d.steps[i]
		if s.phase != electing || len(d.elect) >= d.leaderMoves() {
			continue
		}
		if !coordinates(s.Topic) || d.mayReload() {
			d.elect = append(d.elect, s.key())
		}
	}
}

const (
	// maxElections bounds how often a partition's preferred leader is asked for. After that
	// it is left to Kafka (auto.leader.rebalance.enable).
	maxElections = 3
	// coordinatorMoves are the partitions in flight that make a coordinator reload its
	// state, as their leader changes. reload is the time between them.
	coordinatorMoves = 5
	reload           = 5 * time.Second
)

// coordinates reports whether the leaders of a topic's partitions are coordinators, which
// load all of it when they begin to lead.
func coordinates(topic string) bool {
	return topic == "__consumer_offsets" || topic == "__transaction_state" || topic == "__share_group_state"
}

// mayReload counts one more coordinator that changes, if there may be one.
func (d *decision) mayReload() bool {
	if d.coordinators >= coordinatorMoves || d.now.at.Sub(d.history.reloadedAt) < reload {
		return false
	}
	d.coordinators++
	return true
}

const wasDemoted = "broker %d, which would lead it, was demoted after the proposal was made"

// mayElect reports whether the preferred leader of a step is asked for. One that is down or out of sync is
// elected by Kafka when it is back (auto.leader.rebalance.enable). A demoted one only leads by an assignment.
func (d *decision) mayElect(s *step) bool {
	preferred := s.To[0]
	return d.up(preferred) && slices.Contains(s.current.InSync, preferred) && d.history.elections[s.key()] < maxElections &&
		!d.isNewlyDemoted(preferred) && (d.proposal.Operation.Mode == placement.Assigned || !slices.Contains(d.proposal.Demoted(), preferred))
}
