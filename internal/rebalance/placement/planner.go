package placement

import (
	"cmp"
	"slices"
)

// planner has the planned state of the cluster. Brokers and racks are indexes here.
type planner struct {
	op      Operation
	brokers []broker
	// entries are separate from the brokers, because sweeps mostly read only them.
	entries []entry
	racks   []rack
	topics  []topic
	// parts are sorted from large to small; movable are those that may get other brokers.
	parts   []partition
	movable []*partition
	// allLists is the array behind the partitions' lists.
	allLists []int32
	// measured reports that a partition has traffic, and demoted that a broker is demoted.
	measured, demoted bool
	// replicas and bytes of all partitions.
	replicas int
	bytes    float64
	// Means over the brokers that stay.
	meanBytes, meanReplicas, meanLeaders float64
	// level is the part of meanBytes that they hold: 1, unless they are nearly empty.
	level float64
	// desired is the deviation of the disks that is even enough.
	desired float64
	// noRack stands for the brokers without a rack where others have one; else it is -1.
	// stayingRacks counts the real ones that keep a broker.
	noRack       int32
	stayingRacks int
	// moves and leaderChanges count what was done so far, also what was undone.
	moves, leaderChanges int
	// evenFill and evenReplicas are what an uneven fill and an uneven number of replicas cost.
	evenFill, evenReplicas float64
	// crowdingCost is that of one crowded replica; baseStep is by how much the base of a
	// broker's entry grows with each replica.
	crowdingCost, baseStep float64
	// steps counts the replicas and brokers that were considered, for tests of how the
	// effort grows.
	steps int
	// severalDirs reports that some broker has several log directories.
	severalDirs bool
	// blocked are partitions that cannot have the desired replication factor, and why.
	blocked map[*partition]string
	// includes reports whether a topic is in scope.
	includes func(topic string) bool
}

type broker struct {
	Broker
	rack int32
	// leaving brokers are being removed; unknown ones are not registered.
	leaving, unknown bool
	// barred brokers are out of scope: they are Excluded, and become no preferred leaders either. Those that
	// are idle hold nothing, and so have no share.
	barred, idle bool
	// target brokers can get replicas; added ones are named by the operation, and fresh ones are
	// to get their share of each topic.
	target, added, fresh bool
	// named brokers are those of the operation. Those that are passedOver get no more leaders.
	named, passedOver bool
	// bytes of its partitions; limit is how many the disks may hold beside Other.
	bytes int64
	limit int64
	// room is the limit that no mode exceeds.
	room     int64
	replicas int
	leaders  int
	// share is one over the bytes that the broker would hold at the mean fill.
	share float64
	// least and most are its share of replicas, as parts of the mean: 1, unless its disk or
	// its rack calls for fewer or more.
	least, most float64
	// dirs are its log directories if it has several.
	dirs []logDir
}

func (b *broker) stays() bool { return !b.leaving && !b.unknown && !b.idle }

// used is how full the disks are of all that is on them.
func (b *broker) used() float64 { return float64(b.bytes+b.Other) / float64(b.Capacity) }

// closed says why a broker can get no replicas; empty if it can.
func (b *broker) closed() string {
	switch {
	case b.unknown:
		return "not registered"
	case b.leaving:
		return "being removed"
	case b.Cordoned:
		return cmp.Or(b.Why, "cordoned")
	case b.Excluded:
		return cmp.Or(b.Why, "excluded")
	case b.Fenced:
		return "fenced"
	case b.Capacity <= 0:
		return cmp.Or(b.Why, "of unknown disk size")
	}
	return ""
}

// freezes reports whether Kafka refuses lists of replicas that name the broker, which
// keeps its partitions as they are.
func (b *broker) freezes() bool { return !b.leaving && (b.Cordoned || b.unknown) }

// rack has its targets in brokers[first:end].
type rack struct {
	first, end int32
	// staying counts the brokers that are not being removed, and barred those of them that are out of scope.
	staying, barred int
}

type partition struct {
	in    *Partition
	topic int32
	// excluded partitions only move replicas off leaving brokers; frozen ones none.
	excluded, frozen bool
	// touched partitions may differ from what they are in Kafka, and those that are away
	// from their home: the others need not be compared.
	touched, away bool
	// unled partitions had their first replica moved; leaderless ones wait for the choice of another.
	unled, leaderless bool
	// ousted partitions are taken from a demoted leader; lagging ones have a replica that is not in sync.
	ousted, lagging bool
	// first is the preferred leader of home.
	first int32
	bytes int64
	// now are the replicas as planned, home as they are in Kafka.
	// The same arrays go on with the log directories: see dirs.
	now, home []int32
}

// dirs are the log directories of the planned replicas, as indexes of their brokers' dirs
// or noDir. It is empty if no broker has several.
func (part *partition) dirs() []int32 { return part.now[len(part.now):cap(part.now)] }

func (part *partition) homeDirs() []int32 { return part.home[len(part.home):cap(part.home)] }

// recount finds what the brokers hold from the lists of replicas.
func (p *planner) recount() {
	for i := range p.brokers {
		b := &p.brokers[i]
		b.bytes = b.Reassigned
		b.replicas = 0
		b.leaders = 0
		for j := range b.dirs {
			b.dirs[j].bytes = b.dirs[j].Reassigned
			b.dirs[j].replicas = 0
		}
	}
	for i := range p.topics {
		clear(p.topics[i].on)
		clear(p.topics[i].leads)
	}
	for i := range p.parts {
		p.count(&p.parts[i], 1)
	}
	for i := range p.brokers {
		p.setEntry(int32(i))
	}
	p.setLowest()
}

// count adds the replicas of a partition to what their brokers hold, or removes them
// with times -1. It leaves the brokers' entries as they are.
func (p *planner) count(part *partition, times int) {
	if len(part.now) > 0 { // it has none for a moment where all are replaced
		p.countLeader(part, times)
	}
	t := &p.topics[part.topic]
	for _, b := range part.now {
		p.brokers[b].bytes += int64(times) * part.bytes
		p.brokers[b].replicas += times
		p.countOfTopic(t, b, int32(times))
	}
	for j, d := range part.dirs() {
		if d != noDir {
			p.brokers[part.now[j]].dirs[d].add(int64(times)*part.bytes, int64(times))
		}
	}
}

// move puts a replica on another broker.
func (p *planner) move(part *partition, replica int, to int32) {
	if p.severalDirs {
		p.moveDir(part, replica, to)
	}
	from := part.now[replica]
	p.countLeader(part, -1)
	part.now[replica] = to
	p.countLeader(part, 1)
	part.unled = part.unled || replica == 0
	p.moves++
	part.touched = true
	part.away = !slices.Equal(part.now, part.home)
	a := &p.brokers[from]
	b := &p.brokers[to]
	a.bytes -= part.bytes
	b.bytes += part.bytes
	a.replicas--
	b.replicas++
	p.countOfTopic(&p.topics[part.topic], from, -1)
	p.countOfTopic(&p.topics[part.topic], to, 1)
	p.setEntry(from)
	p.setEntry(to)
}

// mayMove reports whether a replica may go to another broker.
func (p *planner) mayMove(part *partition, replica int) bool {
	if p.op.Mode == MoveTopics && p.orphaned(part) {
		return false // only placeAll moves its replicas
	}
	if p.op.Mode == RemoveBrokers || part.excluded {
		return !part.frozen && p.brokers[part.home[replica]].leaving
	}
	return !part.frozen
}
