package executor

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// broker is a registered broker with what is copied to and from it.
type broker struct {
	observed.Broker
	// cordoned is false where that is not known.
	cordoned, cordonKnown bool
	// behind brokers have a replica out of sync that is not being moved.
	behind bool
	// dirs are its log directories; unread is why they are not known.
	dirs   []dir
	shown  []observed.LogDir
	unread error
	// in are the copies to it, out those from partitions that it leads, within those between its log
	// directories.
	in, out, within flow
}

// dir is a log directory with the bytes that are yet to come into it, and those of
// cancelled copies, which Kafka deletes after a minute (file.delete.delay.ms).
type dir struct {
	observed.LogDir
	coming, freeing int64
	// late is the part of coming that belongs to cancelled copies.
	late int64
}

// flow is what is copied in one direction.
type flow struct {
	// moves in flight and the bytes that they lack.
	moves int
	bytes int64
	// total bytes that will be copied until the end of the run.
	total int64
	// written is what producers add a second to the partitions that are throttled.
	written float64
	// yields reports that a follower has to catch up which somebody else has throttled: the rate is
	// no lower than before the run. paused reports that a disk would become too full.
	yields, paused bool
}

func (d *decision) setBrokers() {
	d.brokers = make(map[int32]*broker, len(d.now.registration.Brokers))
	cluster := observed.Cluster{LogDirs: d.now.dirs}
	for _, r := range d.now.registration.Brokers {
		b := &broker{Broker: r, unread: d.now.dirs[r.ID].Err()}
		b.cordoned, b.cordonKnown = cluster.Cordoned(r.ID)
		b.shown, _ = d.now.dirs[r.ID].Get()
		for _, in := range b.shown {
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
				b.behind = true
			}
		}
	}
}

// up reports whether a broker is registered and not fenced.
func (d *decision) up(id int32) bool { return d.brokers[id] != nil && !d.brokers[id].Fenced }

// open reports whether Kafka surely takes lists that name the broker.
func (b *broker) open() bool { return b != nil && b.cordonKnown && !b.cordoned }

// held returns the replica of a partition on a broker, and the index of its log directory;
// -1 without one. With future set it is the one that is to replace the present one.
func (b *broker) held(of observed.TopicPartition, future bool) (observed.Replica, int) {
	return observed.FindReplica(b.shown, of, future)
}

// destination is the log directory that a new replica goes to: the planned one, else
// where Kafka puts it, which is where the fewest replicas are (LogManager.nextLogDirs).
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

// addFlows counts what is in flight and what is left to do.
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
			if slices.Contains(s.held, id) {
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

// addInFlight counts what a reassignment in flight still copies. One to a broker that is
// down takes nothing from the leader, nor does one that is in sync and waits for other replicas.
func (d *decision) addInFlight(s *step) {
	size := d.size(s)
	if coordinates(s.Topic) && slices.Contains(s.current.Removing, s.current.Leader) {
		d.coordinators++
	}
	for _, id := range s.adding {
		b := d.brokers[id]
		if b == nil {
			continue
		}
		c := copied{step: s, broker: b}
		replica, at := b.held(s.key(), false)
		if at >= 0 {
			c.dir = &b.dirs[at]
		} else {
			c.dir = b.destination(s.LogDirs[id])
		}
		c.bytes, c.left = replica.Bytes, max(0, size-replica.Bytes)
		if c.dir != nil {
			c.dir.coming += c.left
		}
		s.copies = append(s.copies, c)
		if !b.Fenced && !slices.Contains(s.current.InSync, id) {
			b.in.add(c.left)
			if leader := d.brokers[s.current.Leader]; leader != nil {
				leader.out.add(c.left)
			}
		}
	}
}

// copied is a replica that is in flight: how much has arrived, and what is left.
type copied struct {
	step        *step
	broker      *broker
	dir         *dir
	bytes, left int64
}

// size of a replica of the step's partition.
func (d *decision) size(s *step) int64 {
	if s.current != nil {
		if b := d.brokers[s.current.Leader]; b != nil {
			if replica, dir := b.held(s.key(), false); dir >= 0 {
				return replica.Bytes
			}
		}
	}
	return s.Bytes
}
