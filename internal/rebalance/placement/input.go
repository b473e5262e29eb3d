package placement

import (
	"cmp"
	"fmt"
	"math"
	"slices"
)

func newPlanner(brokers []Broker, partitions []Partition, op Operation) (*planner, error) {
	if err := op.check(); err != nil {
		return nil, err
	}
	p := &planner{op: op, evenFill: 1, evenReplicas: 0.1, noRack: -1}
	// Where the bytes to copy are given, or nearly so, even numbers of replicas cost none.
	switch op.Mode {
	case RemoveBrokers:
		p.evenReplicas = 1
	case AddBrokers:
		p.evenReplicas = 0.2
	default:
	}
	var err error
	if p.includes, err = op.Scope.TopicFilter(); err != nil {
		return nil, err
	}
	brokers, partitions = p.narrow(brokers, partitions)
	index, err := p.addBrokers(brokers, partitions)
	if err != nil {
		return nil, err
	}
	if err := p.addPartitions(partitions, index); err != nil {
		return nil, err
	}
	p.findIdle()
	p.setShares()
	p.recount()
	p.setLimits()
	if op.Mode == ChangeReplicas {
		return p, p.checkFactors()
	}
	return p, nil
}

// addBrokers adds those that are given, and those that only partitions name, and returns
// their indexes by ID.
func (p *planner) addBrokers(brokers []Broker, partitions []Partition) (map[int32]int32, error) {
	index := make(map[int32]int32, len(brokers))
	for _, b := range brokers {
		if _, twice := index[b.ID]; twice {
			return nil, fmt.Errorf("broker %d is given twice", b.ID)
		}
		index[b.ID] = 0
		p.addBroker(broker{Broker: b})
		if err := p.addLogDirs(&p.brokers[len(p.brokers)-1]); err != nil {
			return nil, err
		}
	}
	for i := range partitions {
		for _, id := range partitions[i].Replicas {
			if _, known := index[id]; !known {
				index[id] = 0
				p.addBroker(broker{Broker: Broker{ID: id}, unknown: true})
			}
		}
	}
	p.sortByRack()
	p.entries = make([]entry, len(p.brokers))
	for i := range p.brokers {
		p.entries[i].rack = p.brokers[i].rack
		p.entries[i].leaving = p.brokers[i].leaving
		index[p.brokers[i].ID] = int32(i)
	}
	return index, nil
}

func (p *planner) addBroker(b broker) {
	named := slices.Contains(p.op.Brokers, b.ID)
	if p.op.Scope.Bars(b.ID) {
		b.bar()
	}
	b.leaving = named && p.op.Mode == RemoveBrokers
	b.added = named && p.op.Mode == AddBrokers
	if p.op.Mode == MoveTopics {
		b.leaving = b.barred
		b.added = !b.barred
	}
	b.target = b.closed() == "" && (named || p.op.Mode != AddBrokers) && !p.op.Mode.OnlyReorders()
	b.named = named
	b.setLeadership(p.op.Mode)
	p.demoted = p.demoted || b.Demoted
	p.brokers = append(p.brokers, b)
}

func (b *broker) setLeadership(mode Mode) {
	if b.named && mode.OnlyReorders() {
		b.Demoted = mode == DemoteBrokers
	}
	b.passedOver = b.Fenced || b.barred || b.Demoted || mode == PromoteBrokers && !b.named
}

// sortByRack puts the targets of each rack first.
func (p *planner) sortByRack() {
	slices.SortFunc(p.brokers, func(a, b broker) int {
		return cmp.Or(cmp.Compare(a.Rack, b.Rack), compareBools(b.target, a.target), cmp.Compare(a.ID, b.ID))
	})
	for i := range p.brokers {
		b := &p.brokers[i]
		if i == 0 || b.Rack != p.brokers[i-1].Rack {
			p.racks = append(p.racks, rack{first: int32(i), end: int32(i)})
		}
		r := &p.racks[len(p.racks)-1]
		b.rack = int32(len(p.racks) - 1)
		if b.target {
			r.end++
		}
	}
	if len(p.racks) > 1 && p.brokers[0].Rack == "" {
		p.noRack = 0
	}
	p.countStaying()
}

func (p *planner) countStaying() {
	p.stayingRacks = 0
	for r := range p.racks {
		p.racks[r].staying = 0
		p.racks[r].barred = 0
	}
	for i := range p.brokers {
		if b := &p.brokers[i]; b.stays() {
			p.racks[b.rack].staying++
			if b.barred {
				p.racks[b.rack].barred++
			}
		}
	}
	for r := range p.racks {
		if p.racks[r].staying > 0 && int32(r) != p.noRack {
			p.stayingRacks++
		}
	}
}

func compareBools(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	default:
		return -1
	}
}

// numbered is a partition with what its topic and brokers are in the planner, beside its
// size: sorting and reading these takes much less time than the partitions themselves.
type numbered struct {
	bytes        int64
	index, topic int32
	lagging      bool
	// first and end are where its replicas are.
	first, end int32
}

// addPartitions numbers the topics, and puts the partitions in the order in which they
// are planned.
func (p *planner) addPartitions(partitions []Partition, index map[int32]int32) error {
	byName := make([]*Partition, len(partitions))
	for i := range partitions {
		byName[i] = &partitions[i]
		p.replicas += len(partitions[i].Replicas)
		p.measured = p.measured || partitions[i].BytesIn+partitions[i].BytesOut > 0
	}
	slices.SortFunc(byName, func(a, b *Partition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.ID, b.ID))
	})
	order := make([]numbered, len(byName))
	replicas := make([]int32, 0, p.replicas)
	ofTopics := make([]*partition, len(byName))
	for i, in := range byName {
		if i == 0 || in.Topic != byName[i-1].Topic {
			pinned := !p.includes(in.Topic)
			p.topics = append(p.topics, topic{excluded: pinned || slices.Contains(p.op.ExcludedTopics, in.Topic), pinned: pinned})
		} else if in.ID == byName[i-1].ID {
			return fmt.Errorf("partition %s-%d is given twice", in.Topic, in.ID)
		}
		t := &p.topics[len(p.topics)-1]
		t.parts = ofTopics[i-len(t.parts) : i+1]
		t.bytes += float64(in.Bytes)
		t.replicas += len(in.Replicas)
		first := len(replicas)
		var err error
		if replicas, err = appendBrokers(replicas, in, index); err != nil {
			return err
		}
		order[i] = numbered{in.Bytes, int32(i), int32(len(p.topics) - 1), in.lags(), int32(first), int32(len(replicas))}
	}
	order = fromLargeToSmall(order)
	// One list for all: the sweeps read it from end to end.
	size := 2 * p.replicas
	if p.severalDirs {
		size *= 2
	}
	lists := make([]int32, 0, size)
	p.parts = make([]partition, len(order))
	for i, n := range order {
		part := &p.parts[i]
		t := &p.topics[n.topic]
		*part = partition{in: byName[n.index], topic: n.topic, excluded: t.excluded, frozen: t.pinned, lagging: n.lagging, bytes: n.bytes}
		ofTopics[n.index] = part
		lists = p.addReplicas(part, lists, replicas[n.first:n.end])
	}
	p.allLists = lists
	return nil
}

// lags reports whether a replica is known not to be in sync.
func (in *Partition) lags() bool {
	return in.Leader < 0 || len(in.InSync) > 0 && len(in.InSync) < len(in.Replicas)
}

// fromLargeToSmall sorts by size, and keeps the order of equals. It counts digits from the
// lowest to the highest, which takes a tenth of the time of comparing.
func fromLargeToSmall(list []numbered) []numbered {
	largest := int64(0)
	for i := range list {
		largest = max(largest, list[i].bytes)
	}
	const digit = 11
	sorted := make([]numbered, len(list))
	for shift := 0; largest>>shift > 0; shift += digit {
		var starts [1 << digit]int
		place := func(n *numbered) *int { return &starts[(largest-n.bytes)>>shift&(1<<digit-1)] }
		for i := range list {
			*place(&list[i])++
		}
		next := 0
		for i, n := range starts {
			starts[i] = next
			next += n
		}
		for i := range list {
			at := place(&list[i])
			sorted[*at] = list[i]
			*at++
		}
		list, sorted = sorted, list
	}
	return list
}

// appendBrokers adds the brokers of a partition as indexes, and checks the partition.
func appendBrokers(replicas []int32, in *Partition, index map[int32]int32) ([]int32, error) {
	start := len(replicas)
	n := len(in.Replicas)
	switch {
	case n == 0:
		return nil, fmt.Errorf("partition %s-%d has no replicas", in.Topic, in.ID)
	case in.Bytes < 0:
		return nil, fmt.Errorf("partition %s-%d has a negative size", in.Topic, in.ID)
	case !isRate(in.BytesIn) || !isRate(in.BytesOut):
		return nil, fmt.Errorf("partition %s-%d has traffic that is negative or no number of bytes", in.Topic, in.ID)
	case len(in.LogDirs) != 0 && len(in.LogDirs) != n:
		return nil, fmt.Errorf("partition %s-%d has %d replicas in %d log directories", in.Topic, in.ID, n, len(in.LogDirs))
	}
	for _, id := range in.Replicas {
		b := index[id]
		if slices.Contains(replicas[start:], b) {
			return nil, fmt.Errorf("partition %s-%d has two replicas on broker %d", in.Topic, in.ID, id)
		}
		replicas = append(replicas, b)
	}
	return replicas, nil
}

func isRate(bytes float64) bool { return bytes >= 0 && bytes <= math.MaxInt64 }

func (p *planner) addReplicas(part *partition, lists, replicas []int32) []int32 {
	start := len(lists)
	n := len(replicas)
	lists = append(lists, replicas...)
	for _, b := range replicas {
		part.frozen = part.frozen || p.brokers[b].freezes()
	}
	if p.severalDirs {
		for i, b := range replicas {
			lists = append(lists, p.dirOf(part.in, i, b))
		}
	}
	end := len(lists)
	lists = append(lists, lists[start:]...)
	part.now = lists[start : start+n : end]
	part.home = lists[end : end+n : len(lists)]
	part.first = replicas[0]
	for i := range part.now {
		if p.mayMove(part, i) || p.op.Mode == MoveTopics && !part.frozen {
			p.movable = append(p.movable, part)
			p.topics[part.topic].movable = true
			break
		}
	}
	return lists
}
