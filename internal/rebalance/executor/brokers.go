package executor

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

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
	// in are the copies to the broker, out are the copies of partitions that it leads, and within are the copies between its
	// log directories.
	in, out, within flow
}

// dir is a log directory with the expected changes of its free space. incoming is the number of bytes that copies will still
// write to it. pendingDeletion is the size of canceled copies, which Kafka deletes after a minute (file.delete.delay.ms).
type dir struct {
	observed.LogDir
	incoming, pendingDeletion int64
	// lateBytes is the part of incoming that canceled copies may still fetch before the broker learns of the cancellation.
	lateBytes int64
}

// flow sums up the copies of one broker in one direction.
type flow struct {
	// moves counts the copies in flight, and bytes is what they still have to copy.
	moves int
	bytes int64
	// total is the number of bytes of all unfinished copies, including those that have not started.
	total int64
	// produceRate is the bytes per second that producers write to the throttled partitions.
	produceRate float64
	// hasForeignCatchUp reports that a follower which somebody else has throttled is out of sync. The broker's throttle rate
	// also applies to that follower, so it must not be lower than before the rebalance. paused reports that the copies have
	// to be throttled to a standstill, because a disk would become too full.
	hasForeignCatchUp, paused bool
}

func (d *decision) indexBrokers() {
	d.brokers = make(map[int32]*broker, len(d.now.registration.Brokers))
	cluster := observed.Cluster{LogDirs: d.now.dirs}
	for _, r := range d.now.registration.Brokers {
		b := &broker{Broker: r, dirsErr: d.now.dirs[r.ID].Err()}
		b.cordoned, b.cordonKnown = cluster.Cordoned(r.ID)
		b.reportedDirs, _ = d.now.dirs[r.ID].Get()
		for _, in := range b.reportedDirs {
			b.dirs = append(b.dirs, d.history.withCancelled(r.ID, in, d.now.dirsAt))
		}
		d.brokers[r.ID] = b
	}
	for i := range d.now.partitions {
		p := &d.now.partitions[i]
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
func (d *decision) isUp(id int32) bool { return d.brokers[id] != nil && !d.brokers[id].Fenced }

// isAssignable reports whether Kafka is known to accept assignments that name the broker.
func (b *broker) isAssignable() bool { return b != nil && b.cordonKnown && !b.cordoned }

// findLog returns the broker's log of a partition, and the index of its log directory, or -1 if it has none. With
// future it looks for the future log of a move between log directories.
func (b *broker) findLog(tp observed.TopicPartition, future bool) (observed.Replica, int) {
	return observed.FindReplica(b.reportedDirs, tp, future)
}

// destination returns the log directory that a new replica goes to, or nil if none is online. That is the planned directory
// if it is online. Otherwise Kafka chooses the directory with the fewest replicas (LogManager.nextLogDirs).
func (b *broker) destination(planned string) *dir {
	var best *dir
	for i := range b.dirs {
		d := &b.dirs[i]
		switch {
		case d.Offline:
		case planned != "" && d.Path == planned:
			return d
		case best == nil || d.Replicas < best.Replicas:
			best = d
		}
	}
	return best
}

func (f *flow) add(bytes int64) {
	f.moves++
	f.bytes += bytes
}

// addFlows adds the copies in flight, and those that have yet to start, to the flows of their brokers.
func (d *decision) addFlows() {
	for i := range d.steps {
		s := &d.steps[i]
		switch s.phase {
		case copying:
			d.addInFlight(s)
		case waiting, ready:
		default:
			continue
		}
		if s.current == nil {
			continue
		}
		leader := d.brokers[s.current.Leader]
		for _, id := range s.To {
			if slices.Contains(s.existing, id) {
				continue
			}
			if b := d.brokers[id]; b != nil {
				b.in.total += s.Bytes
			}
			if leader != nil {
				leader.out.total += s.Bytes
			}
		}
	}
}

// addInFlight counts what a reassignment in flight still has to copy. A new replica costs the leader nothing while its
// broker is down, or when it is in the ISR and only waits for other replicas.
func (d *decision) addInFlight(s *step) {
	size := d.replicaSize(s)
	if isCoordinatorTopic(s.Topic) && slices.Contains(s.current.Removing, s.current.Leader) {
		d.coordinators++
	}
	for _, id := range s.adding {
		b := d.brokers[id]
		if b == nil {
			continue
		}
		c := replicaCopy{step: s, broker: b}
		replica, at := b.findLog(s.key(), false)
		if at >= 0 {
			c.dir = &b.dirs[at]
		} else {
			c.dir = b.destination(s.LogDirs[id])
		}
		c.bytes = replica.Bytes
		c.remainingBytes = max(0, size-replica.Bytes)
		if c.dir != nil {
			c.dir.incoming += c.remainingBytes
		}
		s.copies = append(s.copies, c)
		if !b.Fenced && !slices.Contains(s.current.InSync, id) {
			b.in.add(c.remainingBytes)
			if leader := d.brokers[s.current.Leader]; leader != nil {
				leader.out.add(c.remainingBytes)
			}
		}
	}
}

// replicaCopy is a new replica that is being copied. bytes have arrived in dir, and remainingBytes are left.
type replicaCopy struct {
	step                  *step
	broker                *broker
	dir                   *dir
	bytes, remainingBytes int64
}

// replicaSize is the current size of the leader's log, or else the size in the proposal.
func (d *decision) replicaSize(s *step) int64 {
	if s.current != nil {
		if b := d.brokers[s.current.Leader]; b != nil {
			if replica, dir := b.findLog(s.key(), false); dir >= 0 {
				return replica.Bytes
			}
		}
	}
	return s.Bytes
}
