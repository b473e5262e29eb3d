package executor

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// This file sums up, for each broker, the replica copies that it sends and receives, and the disk space that they will take.
// The limits on concurrent copies, the throttle rates and the free space checks use these sums. A step is the planned change
// of one partition.

// broker is a registered broker, together with the copies that go to and from it.
type broker struct {
	observed.Broker
	// cordoned reports that Kafka shows the broker as cordoned. It is false unless cordonKnown is set.
	cordoned, cordonKnown bool
	// hasReplicaOutOfISR reports that a replica on the broker is out of sync, not counting replicas that are being added.
	hasReplicaOutOfISR bool
	// dirs are the broker's log directories with the expected changes of their free space, and reportedDirs are the same
	// directories as the broker reported them. dirsErr is set if they could not be read.
	dirs         []dir
	reportedDirs []observed.LogDir
	dirsErr      error
	// inbound sums up the copies to the broker, outbound sums up the copies of partitions that it leads, and dirMoveTraffic
	// sums up the copies between its log directories.
	inbound, outbound, dirMoveTraffic copyTraffic
}

// dir is a log directory with the expected changes of its free space. incomingBytes is the number of bytes that copies will still
// write to it. pendingDeletion is the size of canceled copies, which Kafka deletes after a minute (file.delete.delay.ms).
type dir struct {
	observed.LogDir
	incomingBytes, pendingDeletion int64
	// bytesAfterCancel is the part of incomingBytes that canceled copies may still fetch before the broker learns of the
	// cancellation.
	bytesAfterCancel int64
}

// copyTraffic sums up the copies of one broker in one direction.
type copyTraffic struct {
	// copiesInFlight counts the running copies, and inFlightBytes is how much they still have to copy.
	copiesInFlight int
	inFlightBytes  int64
	// unfinishedBytes is the number of bytes of all unfinished copies, including those that have not started.
	unfinishedBytes int64
	// produceRate is the bytes per second that producers write to the throttled partitions.
	produceRate float64
	// hasExternallyThrottledLaggingFollower reports that a follower is out of the ISR, and that the user or another tool has
	// throttled its replication. The broker's throttle rate also applies to that follower, so the rate must not be lower than
	// before the rebalance.
	//
	// paused reports that the copies have to be throttled to a standstill, because a disk would become too full.
	hasExternallyThrottledLaggingFollower, paused bool
}

func (d *decisionState) indexBrokers() {
	d.brokers = make(map[int32]*broker, len(d.observation.registration.Brokers))
	cluster := observed.Cluster{LogDirs: d.observation.dirs}
	for _, r := range d.observation.registration.Brokers {
		b := &broker{Broker: r, dirsErr: d.observation.dirs[r.ID].Err()}
		b.cordoned, b.cordonKnown = cluster.Cordoned(r.ID)
		b.reportedDirs, _ = d.observation.dirs[r.ID].Get()
		for _, logDir := range b.reportedDirs {
			b.dirs = append(b.dirs, d.history.dirWithCancelledCopies(r.ID, logDir, d.observation.polledAt))
		}
		d.brokers[r.ID] = b
	}
	for i := range d.observation.partitions {
		p := &d.observation.partitions[i]
		if len(p.InSync) == len(p.Replicas) {
			continue
		}
		for _, id := range p.Replicas {
			if b := d.brokers[id]; b != nil && !slices.Contains(p.InSync, id) && !slices.Contains(p.Adding, id) {
				b.hasReplicaOutOfISR = true
			}
		}
	}
}

// isUp reports whether a broker is registered and not fenced.
func (d *decisionState) isUp(id int32) bool { return d.brokers[id] != nil && !d.brokers[id].Fenced }

// isAssignable reports whether Kafka is known to accept assignments that name the broker.
func (b *broker) isAssignable() bool { return b != nil && b.cordonKnown && !b.cordoned }

// Values for the parameter future of findLog and observed.FindReplica.
const (
	currentLog = false
	futureLog  = true
)

// findLog returns the broker's log of a partition, and the index of its log directory. The index is -1 if there is no such
// log. If future is set, it looks for the future log, which is the new copy during a move between log directories.
func (b *broker) findLog(tp observed.TopicPartition, future bool) (observed.Replica, int) {
	return observed.FindReplica(b.reportedDirs, tp, future)
}

// destinationDir returns the log directory that a new replica goes to, or nil if none is online. That is the planned directory
// if it is online. Otherwise Kafka chooses the directory with the fewest replicas (LogManager.nextLogDirs).
func (b *broker) destinationDir(plannedPath string) *dir {
	var best *dir
	for i := range b.dirs {
		d := &b.dirs[i]
		switch {
		case d.Offline:
		case plannedPath != "" && d.Path == plannedPath:
			return d
		case best == nil || d.Replicas < best.Replicas:
			best = d
		}
	}
	return best
}

func (f *copyTraffic) addCopy(bytes int64) {
	f.copiesInFlight++
	f.inFlightBytes += bytes
}

// addCopyTraffic adds the copies in flight, and those that have yet to start, to the traffic of their brokers.
func (d *decisionState) addCopyTraffic() {
	for i := range d.steps {
		s := &d.steps[i]
		switch s.phase {
		case copying:
			d.addCopiesInFlight(s)
		case waiting, ready:
		default:
			continue
		}
		if s.current == nil {
			continue
		}
		leader := d.brokers[s.current.Leader]
		for _, id := range s.To {
			if slices.Contains(s.existingReplicas, id) {
				continue
			}
			if b := d.brokers[id]; b != nil {
				b.inbound.unfinishedBytes += s.Bytes
			}
			if leader != nil {
				leader.outbound.unfinishedBytes += s.Bytes
			}
		}
	}
}

// addCopiesInFlight adds the bytes that a reassignment still has to copy to its brokers and log directories. A new replica
// counts as traffic only while it is catching up: not while its broker is down, and not once it is in the ISR.
func (d *decisionState) addCopiesInFlight(s *step) {
	size := d.replicaSize(s)
	// Removing the leader of a partition of __consumer_offsets or a similar topic moves a group or transaction coordinator.
	// Only a few coordinators may move at a time, so the ones in flight are counted.
	if isCoordinatorTopic(s.Topic) && slices.Contains(s.current.Removing, s.current.Leader) {
		d.coordinatorLeaderChanges++
	}
	for _, id := range s.addingReplicas {
		b := d.brokers[id]
		if b == nil {
			continue
		}
		c := replicaCopy{step: s, broker: b}
		replica, dirIndex := b.findLog(s.key(), currentLog)
		if dirIndex >= 0 {
			c.dir = &b.dirs[dirIndex]
		} else {
			c.dir = b.destinationDir(s.LogDirs[id])
		}
		c.copiedBytes = replica.Bytes
		c.remainingBytes = max(0, size-replica.Bytes)
		if c.dir != nil {
			c.dir.incomingBytes += c.remainingBytes
		}
		s.copies = append(s.copies, c)
		if !b.Fenced && !slices.Contains(s.current.InSync, id) {
			b.inbound.addCopy(c.remainingBytes)
			if leader := d.brokers[s.current.Leader]; leader != nil {
				leader.outbound.addCopy(c.remainingBytes)
			}
		}
	}
}

// replicaCopy is a new replica that is being copied into the log directory dir.
type replicaCopy struct {
	step                        *step
	broker                      *broker
	dir                         *dir
	copiedBytes, remainingBytes int64
}

// replicaSize is the current size of the leader's log, or else the size in the proposal.
func (d *decisionState) replicaSize(s *step) int64 {
	if s.current != nil {
		if b := d.brokers[s.current.Leader]; b != nil {
			if replica, dir := b.findLog(s.key(), currentLog); dir >= 0 {
				return replica.Bytes
			}
		}
	}
	return s.Bytes
}
