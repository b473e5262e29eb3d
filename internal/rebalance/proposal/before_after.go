package proposal

import (
	"cmp"
	"slices"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// loads are what the brokers hold before and after, and what they have to copy, by ID.
type loads map[int32]*Broker

// notRegistered is why a broker that only partitions name gets no replicas.
const notRegistered = "it is not registered"

// loadsOf a cluster before any step. Brokers that are not registered any more, but are
// named by partitions, are among them.
func loadsOf(s *Snapshot, disks *disks, op placement.Operation) loads {
	all := partitionLoads(s)
	for _, b := range all {
		b.Closed = notRegistered
	}
	for i := range s.Brokers {
		b := all.of(s.Brokers[i].ID)
		b.Rack = s.Brokers[i].Rack
		b.Closed = s.Brokers[i].closed()
		b.Demoted = s.Brokers[i].demotedAfter(op)
		// How full a shared disk is says nothing of a broker, and hardly changes.
		if total, used, known := s.Brokers[i].Capacity(); known && !disks.shared(&s.Brokers[i]) {
			b.Capacity = total
			b.Before.Bytes = used
		}
	}
	for _, b := range all {
		b.After = b.Before
	}
	return all
}

func partitionLoads(s *Snapshot) loads {
	all := make(loads, len(s.Brokers))
	for i := range s.Brokers {
		all.of(s.Brokers[i].ID)
	}
	for i := range s.Partitions {
		p := &s.Partitions[i]
		for _, id := range p.Replicas {
			all.of(id).Before.add(1, p, len(p.Replicas), id == p.Leader)
		}
	}
	return all
}

// Empty returns a proposal without steps, which has only the partitions that brokers hold now.
func Empty(s *Snapshot) *Proposal {
	return &Proposal{MadeAt: s.At, ClusterID: s.ClusterID, Brokers: partitionLoads(s).sorted()}
}

func (l loads) of(id int32) *Broker {
	b := l[id]
	if b == nil {
		b = &Broker{ID: id}
		l[id] = b
	}
	return b
}

// apply moves the replicas of a partition, which are copied from its leader.
func (l loads) apply(step *Step, p *PartitionSnapshot) {
	leader := p.Leader
	next := step.To[0]
	if slices.Contains(p.OutOfSync, next) && slices.Contains(step.To, leader) {
		next = leader // Kafka elects only a replica that is in sync
	}
	for _, id := range step.From {
		l.of(id).After.add(-1, p, len(step.From), id == leader)
	}
	for _, id := range step.To {
		b := l.of(id)
		b.After.add(1, p, len(step.To), id == next)
		if slices.Contains(step.From, id) {
			continue
		}
		b.Incoming += step.Bytes
		if leader >= 0 {
			l.of(leader).Outgoing += step.Bytes
		}
	}
}

func (l loads) sorted() []Broker {
	out := make([]Broker, 0, len(l))
	for _, b := range l {
		// Replicas differ a little in size.
		b.After.Bytes = max(0, b.After.Bytes)
		out = append(out, *b)
	}
	slices.SortFunc(out, func(a, b Broker) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

// add counts one of the replicas of a partition, or subtracts it with times -1.
func (l *Load) add(times int64, p *PartitionSnapshot, replicas int, leads bool) {
	l.Replicas += times
	l.Bytes += times * max(0, p.Bytes)
	l.Traffic.Add(p.traffic(replicas, leads), float64(times))
	if leads {
		l.Leaders += times
	}
}
