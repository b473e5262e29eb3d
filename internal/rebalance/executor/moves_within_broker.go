package executor

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// planDirMoves starts moves between the log directories of brokers, the largest first. It cancels the moves that would
// fill a disk, and all moves during a stop.
func (d *decision) planDirMoves() {
	for _, p := range d.allDirMoves() {
		switch {
		case p.copiedBytes >= 0:
			p.step.mayBeInFlight = true
			if d.settings.Stop || p.to.tooFull(d.rate) {
				d.cancelDirMove(p)
			}
		case !d.settings.Stop && !d.isBackingOff(p.step.key()) && d.canStartDirMove(&p.broker.within, p.remainingBytes):
			if reason, why := p.broker.checkFreeSpace(p.to, p.remainingBytes); reason != "" {
				p.step.setReason(reason, "%s", why)
				continue
			}
			if !d.now.rates[p.broker.ID].Known() {
				continue // without the broker's current rates, the move cannot be throttled
			}
			p.broker.within.add(p.remainingBytes)
			p.to.incoming += p.remainingBytes
			p.step.mayBeInFlight = true
			p.isAltered = true
			d.assignDir(p.step.key(), p.broker.ID, p.to.Path)
		}
	}
}

// cancelDirMove cancels a move by assigning the replica to its current log directory. Kafka refuses that for a
// cordoned directory (ReplicaManager.alterReplicaLogDirs), such as one that is being emptied. Then only a throttle can
// keep the target disk from filling up.
func (d *decision) cancelDirMove(p *dirMove) {
	if !p.from.Cordoned && !d.isBackingOff(p.step.key()) {
		p.isAltered = true
		d.recordCancelledCopy(p.broker, p.to, p.copiedBytes, p.remainingBytes)
		d.assignDir(p.step.key(), p.broker.ID, p.from.Path)
		return
	}
	switch {
	case p.to.tooFull(d.rate):
		p.broker.within.paused = true
		p.step.setReason(DiskFull, "its move to %s of broker %d is paused, because the disk would become too full, and cannot be cancelled; make room there, or uncordon %s", p.to.Path, p.broker.ID, p.from.Path)
	case p.from.Cordoned:
		p.step.setReason(Cordoned, "its move out of %s of broker %d cannot be cancelled, because the directory is cordoned; it will complete", p.from.Path, p.broker.ID)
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
	// isAltered reports that the current call of Turn starts or cancels the move.
	isAltered bool
}

// needsDirMoves reports whether a step is unfinished because a replica that stays on its broker is not known to be in its
// target log directory. If so, it also sets the phase of the step.
func (d *decision) needsDirMoves(s *step) bool {
	possible := true
	for _, id := range slices.Sorted(maps.Keys(s.LogDirs)) {
		// Only replicas that stay on their broker are moved. A new replica stays in the directory in which Kafka created it,
		// because copying it a second time would gain little.
		if d.brokers[id] != nil && slices.Contains(s.From, id) && slices.Contains(s.To, id) {
			possible = d.findDirMove(s, d.brokers[id]) && possible
		}
	}
	if possible && len(s.dirMoves) > 0 {
		s.phase = movingDirs
		possible = !d.waitsAfterRefusal(s, s.key())
	}
	if !possible {
		// Some move of the step cannot start now. Drop the moves that have not started, but keep following those in flight.
		s.dirMoves = slices.DeleteFunc(s.dirMoves, func(p dirMove) bool { return p.copiedBytes < 0 })
		if len(s.dirMoves) > 0 {
			s.phase = movingDirs
		}
	}
	return !possible || len(s.dirMoves) > 0
}

// findDirMove adds a move to s.dirMoves if the replica on a broker is not in its target log directory. It returns false if
// the move is not possible now, and then marks the step as waiting or skipped.
func (d *decision) findDirMove(s *step, b *broker) bool {
	path := s.LogDirs[b.ID]
	replica, at := b.findLog(s.key(), false)
	if at < 0 {
		s.mayBeInFlight = !b.Fenced
		s.wait(DiskUnknown, "broker %d does not show in which log directory its replica is", b.ID)
		return false
	}
	if b.dirs[at].Path == path {
		return true
	}
	to := slices.IndexFunc(b.dirs, func(d dir) bool { return d.Path == path && !d.Offline })
	future, in := b.findLog(s.key(), true)
	// A cordon on the target directory only prevents new moves. A move that is already in flight continues.
	if to < 0 || b.dirs[to].Cordoned && in != to {
		s.skip("log directory %s of broker %d is offline or cordoned", path, b.ID)
		return false
	}
	p := dirMove{step: s, broker: b, from: &b.dirs[at], to: &b.dirs[to], copiedBytes: -1, remainingBytes: replica.Bytes}
	if in == to {
		p.copiedBytes = future.Bytes
		p.remainingBytes = max(0, replica.Bytes-future.Bytes)
		p.lag = future.Lag
	} else if in >= 0 {
		s.wait(OtherReassignment, "another tool moves the replica on broker %d to log directory %s", b.ID, b.dirs[in].Path)
		return false
	}
	s.dirMoves = append(s.dirMoves, p)
	return true
}

// nextBrokerPoll returns how long after their last reading the log directories should be read again. That is sooner while
// replicas move within a broker, because nothing else shows the progress of such a move.
func (d *decision) nextBrokerPoll() time.Duration {
	if d.needsFreshDisks {
		return 0
	}
	after := brokerPollInterval
	for i := range d.steps {
		for _, p := range d.steps[i].dirMoves {
			switch {
			case p.isAltered:
				return 0
			case p.copiedBytes >= 0:
				after = min(after, d.copyTime(p.remainingBytes))
			}
		}
	}
	return after
}

// allDirMoves returns the moves of all steps, the least advanced and largest first, and adds them to the flows of their
// brokers. It also adds their produce rates, because new records count against the throttle of such a move
// (ReplicaAlterLogDirsThread).
func (d *decision) allDirMoves() (places []*dirMove) {
	for i := range d.steps {
		if d.steps[i].phase != movingDirs {
			continue
		}
		for j := range d.steps[i].dirMoves {
			p := &d.steps[i].dirMoves[j]
			places = append(places, p)
			p.broker.within.total += p.remainingBytes
			if p.copiedBytes >= 0 {
				p.broker.within.add(p.remainingBytes)
				p.broker.within.produceRate += d.produceRate(p.step.current, p.broker.ID)
				p.to.incoming += p.remainingBytes
			}
		}
	}
	slices.SortStableFunc(places, func(a, b *dirMove) int {
		return cmp.Or(cmp.Compare(a.copiedBytes, b.copiedBytes), cmp.Compare(b.remainingBytes, a.remainingBytes), strings.Compare(a.step.Topic, b.step.Topic))
	})
	return places
}

// assignDir adds a request to the decision that tells a broker which log directory a replica goes to.
func (d *decision) assignDir(tp observed.TopicPartition, broker int32, path string) {
	if d.dirs[broker] == nil {
		d.dirs[broker] = map[observed.TopicPartition]string{}
	}
	d.dirs[broker][tp] = path
}

// resendLogDirs repeats the choice of a log directory for each new replica whose log the broker has not created yet. A broker
// forgets that choice if it restarts before the log exists.
func (d *decision) resendLogDirs() {
	for i := range d.steps {
		s := &d.steps[i]
		for _, c := range s.copies {
			path := s.LogDirs[c.broker.ID]
			if path == "" || c.broker.Fenced || c.broker.dirsErr != nil || c.dir == nil || c.dir.Path != path || d.history.begunAfter(s.key(), d.now.dirsAt) {
				continue
			}
			if _, at := c.broker.findLog(s.key(), false); at < 0 {
				d.assignDir(s.key(), c.broker.ID, path)
			}
		}
	}
}
