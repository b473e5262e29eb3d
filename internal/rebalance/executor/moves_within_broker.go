package executor

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// This file moves replicas between the log directories of one broker (JBOD). Kafka copies such a replica into a "future log"
// in the target directory, and switches over when that log has caught up. A step is the planned change of one partition, and
// can include such moves on several brokers.

// planDirMoves starts moves between the log directories of brokers, the largest first. It cancels the moves that would fill a
// disk. While the rebalance is being stopped, it cancels all moves.
func (d *decisionState) planDirMoves() {
	for _, move := range d.collectDirMoves() {
		switch {
		case move.copiedBytes >= 0:
			move.step.mayBeMovingDirs = true
			if d.settings.Stop || move.to.wouldBeTooFull(d.throttleRate) {
				d.cancelDirMove(move)
			}
		case !d.settings.Stop && !d.isBackingOff(move.step.key()) &&
			d.canStartDirMove(&move.broker.dirMoveTraffic, move.remainingBytes):
			if reason, why := move.broker.checkFreeSpace(move.to, move.remainingBytes); reason != "" {
				move.step.setReason(reason, "%s", why)
				continue
			}
			if !d.observation.throttleRates[move.broker.ID].Known() {
				continue // without the broker's current throttle configs, the move cannot be throttled
			}
			move.broker.dirMoveTraffic.addCopy(move.remainingBytes)
			move.to.incomingBytes += move.remainingBytes
			move.step.mayBeMovingDirs = true
			move.hasNewRequest = true
			d.assignDir(move.step.key(), move.broker.ID, move.to.Path)
		}
	}
}

// cancelDirMove cancels a move by assigning the replica to its current log directory. Kafka refuses that for a cordoned
// directory (ReplicaManager.alterReplicaLogDirs), such as one that is being emptied. If a move cannot be canceled and would
// fill its target disk, it is throttled to a standstill instead.
func (d *decisionState) cancelDirMove(move *dirMove) {
	if !move.from.Cordoned && !d.isBackingOff(move.step.key()) {
		move.hasNewRequest = true
		d.recordCancelledCopy(move.broker, move.to, move.copiedBytes, move.remainingBytes)
		d.assignDir(move.step.key(), move.broker.ID, move.from.Path)
		return
	}
	switch {
	case move.to.wouldBeTooFull(d.throttleRate):
		move.broker.dirMoveTraffic.paused = true
		move.step.setReason(DiskFull, "its move to %s of broker %d is paused, because the disk would become too full, and cannot be cancelled; make room there, or uncordon %s", move.to.Path, move.broker.ID, move.from.Path)
	case move.from.Cordoned:
		move.step.setReason(Cordoned, "its move out of %s of broker %d cannot be cancelled, because the directory is cordoned; it will complete", move.from.Path, move.broker.ID)
	}
}

// dirMove is a replica that has to move to another log directory of its broker.
type dirMove struct {
	step     *step
	broker   *broker
	from, to *dir
	// copiedBytes is the size of the copy in the target directory, or -1 if the move has not started. remainingBytes are left
	// to copy.
	copiedBytes, remainingBytes int64
	// lag is the number of records by which the copy is behind the replica.
	lag int64
	// hasNewRequest reports that the current iteration of the executor starts or cancels the move.
	hasNewRequest bool
}

// setPhaseIfDirMovesRemain sets the phase of a step and returns true if a replica that stays on its broker is not known to be
// in its target log directory. Otherwise it returns false.
func (d *decisionState) setPhaseIfDirMovesRemain(s *step) bool {
	canMove := true
	for _, id := range slices.Sorted(maps.Keys(s.LogDirs)) {
		// Only replicas that stay on their broker are moved. A new replica stays in the directory in which Kafka created it,
		// because copying it a second time would gain little.
		if d.brokers[id] != nil && slices.Contains(s.From, id) && slices.Contains(s.To, id) {
			canMove = d.findDirMove(s, d.brokers[id]) && canMove
		}
	}
	if canMove && len(s.dirMoves) > 0 {
		s.phase = movingDirs
		canMove = !d.blockStepIfKafkaRefused(s, s.key())
	}
	if !canMove {
		// Some move of the step cannot start now. Drop the moves that have not started, but keep following those in flight.
		s.dirMoves = slices.DeleteFunc(s.dirMoves, func(move dirMove) bool { return move.copiedBytes < 0 })
		if len(s.dirMoves) > 0 {
			s.phase = movingDirs
		}
	}
	return !canMove || len(s.dirMoves) > 0
}

// findDirMove adds a move to s.dirMoves if the replica on a broker is not in its target log directory. It returns false if
// the move is not possible now, and then marks the step as waiting or skipped.
func (d *decisionState) findDirMove(s *step, b *broker) bool {
	path := s.LogDirs[b.ID]
	replica, currentIndex := b.findLog(s.key(), currentLog)
	if currentIndex < 0 {
		s.mayBeMovingDirs = !b.Fenced
		s.markWaiting(DiskUnknown, "broker %d does not show in which log directory its replica is", b.ID)
		return false
	}
	if b.dirs[currentIndex].Path == path {
		return true
	}
	targetIndex := slices.IndexFunc(b.dirs, func(d dir) bool { return d.Path == path && !d.Offline })
	future, futureIndex := b.findLog(s.key(), futureLog)
	// A cordon on the target directory only prevents new moves. A move that is already in flight continues.
	if targetIndex < 0 || b.dirs[targetIndex].Cordoned && futureIndex != targetIndex {
		s.markSkipped("log directory %s of broker %d is offline or cordoned", path, b.ID)
		return false
	}
	move := dirMove{step: s, broker: b, from: &b.dirs[currentIndex],
		to: &b.dirs[targetIndex], copiedBytes: -1, remainingBytes: replica.Bytes}
	if futureIndex == targetIndex {
		move.copiedBytes = future.Bytes
		move.remainingBytes = max(0, replica.Bytes-future.Bytes)
		move.lag = future.Lag
	} else if futureIndex >= 0 {
		s.markWaiting(OtherReassignment, "another tool moves the replica on broker %d to log directory %s", b.ID, b.dirs[futureIndex].Path)
		return false
	}
	s.dirMoves = append(s.dirMoves, move)
	return true
}

// brokerPollDelay returns how long after their last reading the log directories should be read again. That is sooner while
// replicas move within a broker, because nothing else shows the progress of such a move.
func (d *decisionState) brokerPollDelay() time.Duration {
	if d.needsBrokerPoll {
		return 0
	}
	interval := brokerPollInterval
	for i := range d.steps {
		for _, move := range d.steps[i].dirMoves {
			switch {
			case move.hasNewRequest:
				return 0
			case move.copiedBytes >= 0:
				interval = min(interval, d.copyTime(move.remainingBytes))
			}
		}
	}
	return interval
}

// collectDirMoves returns the moves of all steps, the least advanced and largest first, and adds them to the traffic of their
// brokers. It also adds their produce rates, because new records count against the throttle of such a move
// (ReplicaAlterLogDirsThread).
func (d *decisionState) collectDirMoves() (moves []*dirMove) {
	for i := range d.steps {
		if d.steps[i].phase != movingDirs {
			continue
		}
		for j := range d.steps[i].dirMoves {
			move := &d.steps[i].dirMoves[j]
			moves = append(moves, move)
			move.broker.dirMoveTraffic.unfinishedBytes += move.remainingBytes
			if move.copiedBytes >= 0 {
				move.broker.dirMoveTraffic.addCopy(move.remainingBytes)
				move.broker.dirMoveTraffic.produceRate += d.produceRate(move.step.current, move.broker.ID)
				move.to.incomingBytes += move.remainingBytes
			}
		}
	}
	slices.SortStableFunc(moves, func(a, b *dirMove) int {
		return cmp.Or(cmp.Compare(a.copiedBytes, b.copiedBytes),
			cmp.Compare(b.remainingBytes, a.remainingBytes), strings.Compare(a.step.Topic, b.step.Topic))
	})
	return moves
}

// assignDir adds a request to the decision that tells a broker which log directory a replica goes to.
func (d *decisionState) assignDir(tp observed.TopicPartition, broker int32, path string) {
	if d.targetLogDirs[broker] == nil {
		d.targetLogDirs[broker] = map[observed.TopicPartition]string{}
	}
	d.targetLogDirs[broker][tp] = path
}

// resendLogDirs repeats the choice of a log directory for each new replica whose log the broker has not created yet. A broker
// forgets that choice if it restarts before the log exists.
func (d *decisionState) resendLogDirs() {
	for i := range d.steps {
		s := &d.steps[i]
		for _, c := range s.copies {
			path := s.LogDirs[c.broker.ID]
			if path == "" || c.broker.Fenced || c.broker.dirsErr != nil || c.dir == nil || c.dir.Path != path ||
				d.history.reassignmentBeganAfter(s.key(), d.observation.polledAt) {
				continue
			}
			if _, dirIndex := c.broker.findLog(s.key(), currentLog); dirIndex < 0 {
				d.assignDir(s.key(), c.broker.ID, path)
			}
		}
	}
}
