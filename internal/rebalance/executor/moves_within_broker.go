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
				continue // it could not be throttled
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
	// copiedBytes are the bytes of the copy in flight; -1 without one.
	copiedBytes, remainingBytes int64
	// lag is by how many records it is behind.
	lag int64
	// isAltered reports that this turn starts or cancels the move.
	isAltered bool
}

// needsDirMoves reports whether a replica that stays on its broker is not known to be in its target log directory. It
// then sets the phase of the step.
func (d *decision) needsDirMoves(s *step) bool {
	possible := true
	for _, id := range slices.Sorted(maps.Keys(s.LogDirs)) {
		// A new replica is where Kafka created it: moving it once more would gain little.
		if d.brokers[id] != nil && slices.Contains(s.From, id) && slices.Contains(s.To, id) {
			possible = d.findDirMove(s, d.brokers[id]) && possible
		}
	}
	if possible && len(s.dirMoves) > 0 {
		s.phase = movingDirs
		possible = !d.waitsAfterRefusal(s, s.key())
	}
	if !possible {
		// A copy that has begun is followed to its end, whatever becomes of the rest.
		s.dirMoves = slices.DeleteFunc(s.dirMoves, func(p dirMove) bool { return p.copiedBytes < 0 })
		if len(s.dirMoves) > 0 {
			s.phase = movingDirs
		}
	}
	return !possible || len(s.dirMoves) > 0
}

// findDirMove finds out whether the replica on a broker has to move to another log
// directory; false where it cannot.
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
	// A cordon does not end a copy.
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

// nextBrokerPoll is when to read the log directories again. Nothing else shows the progress of moves within a broker.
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

// allDirMoves returns the moves of all steps, the least advanced and largest first, and adds them to the flows of
// their brokers. The throttle also counts what producers write meanwhile (ReplicaAlterLogDirsThread).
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

// assignDir tells a broker where a replica goes. It forgets that at a restart as long as
// the replica does not exist, so this is repeated until it does.
func (d *decision) assignDir(tp observed.TopicPartition, broker int32, path string) {
	if d.dirs[broker] == nil {
		d.dirs[broker] = map[observed.TopicPartition]string{}
	}
	d.dirs[broker][tp] = path
}

// resendLogDirs tells brokers again which log directory a replica in flight goes to that they
// do not hold yet: they forget it when they restart.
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
