package executor

import (
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/words"
)

// This file stops a rebalance (Settings.Stop): it cancels the reassignments in flight, and repairs the order of replicas that
// a cancellation leaves behind. A step is the planned change of one partition.

// cancelReassignments cancels the reassignments in flight for which that is safe.
func (d *decisionState) cancelReassignments() {
	for i := range d.steps {
		if s := &d.steps[i]; s.phase == copying {
			d.tryCancel(s)
		}
	}
}

// abandonUnfinishedSteps gives up on canceling once cancelTimeout has passed. It warns of the moves that are still in flight,
// and leaves Kafka to complete the reassignments without a throttle. Waiting longer would do harm: these partitions are short
// of in-sync replicas, and every other rebalance of the cluster waits for this one.
func (d *decisionState) abandonUnfinishedSteps() {
	var stillReassigning, stillMovingDirs []string
	for i := range d.steps {
		s := &d.steps[i]
		if s.phase == finished || s.phase == skipped || s.phase == failed {
			continue
		}
		if s.phase == copying && s.current.Reassigning() {
			stillReassigning = append(stillReassigning, fmt.Sprintf("%s-%d", s.Topic, s.Partition))
			d.warnAboutFullDisks(s)
		}
		for j := range s.dirMoves {
			if move := &s.dirMoves[j]; move.copiedBytes >= 0 { // copiedBytes is -1 until the move has started
				stillMovingDirs = append(stillMovingDirs, fmt.Sprintf("%s-%d", s.Topic, s.Partition))
				move.to.incomingBytes += move.remainingBytes
				d.keepDirMovesPaused(move)
			}
		}
		s.phase = abandoned
		s.mayBeMovingDirs = false
	}
	if len(stillReassigning) > 0 {
		d.warn("the reassignment of %s could not be cancelled safely, and is still in flight; Kafka completes it, without a throttle, when the brokers of its replicas run", words.NounWithNames("partition", stillReassigning, maxListedItems))
	}
	if len(stillMovingDirs) > 0 {
		d.warn("the move of %s to another log directory could not be cancelled, and is still in flight", words.NounWithNames("partition", stillMovingDirs, maxListedItems))
	}
}

// warnAboutFullDisks warns of the disks that an abandoned copy would fill. Leaving the throttle in place to protect these
// disks is not an option. The throttle would slow down the next rebalance, and would keep limiting the new replica's
// replication after the copy is complete.
func (d *decisionState) warnAboutFullDisks(s *step) {
	for _, c := range s.copies {
		// A disk counts as too full if it lacks free space either when all copies have ended, or two broker polls from now.
		// The throttle rate is used only to estimate how many bytes arrive during these two polls.
		if c.dir.wouldBeTooFull(d.throttleRate) && len(d.warnings) < maxListedItems {
			d.warn("%s of broker %d has too little space for the rest of %s-%d; make room there at once", c.dir.Path, c.broker.ID, s.Topic, s.Partition)
		}
	}
}

// keepDirMovesPaused keeps the moves between a broker's log directories throttled to a standstill if an abandoned move would
// fill its target disk. It is the only throttle that a stop leaves behind on purpose.
func (d *decisionState) keepDirMovesPaused(move *dirMove) {
	if move.to.wouldBeTooFull(d.throttleRate) && !move.broker.dirMoveTraffic.paused {
		move.broker.dirMoveTraffic.paused = true
		d.warn("moves between the log directories of broker %d stay paused, because %s would become too full; make room there, then delete the broker's replica.alter.log.dirs.io.max.bytes.per.second", move.broker.ID, move.to.Path)
	}
}

// restoreReplicaOrder gives partitions back the order of replicas that they had before a reassignment was cancelled. Kafka
// moves the replica that would have been removed to the end of the assignment, and that replica is often the preferred
// leader. For example, canceling a move from [1,2,3] to [4,2,3] leaves [2,3,1].
func (d *decisionState) restoreReplicaOrder() {
	for i := range d.steps {
		s := &d.steps[i]
		if s.phase == finished || s.phase == failed || s.phase == copying || s.isStartingNow ||
			s.previousIteration.wasNeverReassigned || s.hasExternalLeaderChange ||
			!s.isReorderedWithLeavingReplicaLast() || d.isBackingOff(s.key()) || d.metadataMayLackNewReplicas(s) {
			continue
		}
		original := originalOrder(s.Step, s.current.Replicas)
		if containsAny(original, d.demotedSinceProposal) {
			original = d.withDemotedLast(original)
			if !d.isDemotedSinceProposal(s.current.Replicas[0]) || slices.Equal(original, s.current.Replicas) {
				continue // the current order may be the result of the demotion, so keep it
			}
		}
		// Kafka would refuse an assignment that names a cordoned or unregistered broker.
		if !slices.ContainsFunc(original, func(id int32) bool { return !d.brokers[id].isAssignable() }) {
			s.nextAssignment = original
			s.addingReplicas = nil
			d.startReassignment(s)
		}
	}
}

// isReorderedWithLeavingReplicaLast reports whether the replicas are out of their original order, and the last replica is one
// that the step removes. A canceled reassignment leaves such an order.
func (s *step) isReorderedWithLeavingReplicaLast() bool {
	if s.current == nil || s.current.TopicID != s.TopicID || s.current.Reassigning() ||
		len(s.current.Replicas) != len(s.From) || !isAssignmentOfStep(s.Step, s.current.Replicas) {
		return false
	}
	replicas := s.current.Replicas
	return !slices.Contains(s.To, replicas[len(replicas)-1]) && !slices.Equal(originalOrder(s.Step, replicas), replicas)
}
