package proposal

import (
	"cmp"
	"slices"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// brokerLoads holds, by broker ID, what each broker holds before and after the steps of a proposal, and how much it has to
// copy.
type brokerLoads map[int32]*Broker

// initialLoads returns the loads before any step. It includes unregistered brokers that still appear in
// assignments.
func initialLoads(s *Snapshot, disks *diskUsage, op placement.Operation) brokerLoads {
	all := partitionLoads(s)
	for _, b := range all {
		b.Closed = closedUnregistered
	}
	for i := range s.Brokers {
		b := all.broker(s.Brokers[i].ID)
		b.Rack = s.Brokers[i].Rack
		b.Closed = s.Brokers[i].closedReason()
		b.Demoted = s.Brokers[i].demotedAfter(op)
		// If brokers share a disk, its usage says nothing about one broker, and moves between these brokers do not change
		// it. Such a broker keeps the size of its replicas as its bytes.
		if total, used, known := s.Brokers[i].Capacity(); known && !disks.isShared(&s.Brokers[i]) {
			b.Capacity = total
			b.Before.Bytes = used
		}
	}
	for _, b := range all {
		b.After = b.Before
	}
	return all
}

func partitionLoads(s *Snapshot) brokerLoads {
	all := make(brokerLoads, len(s.Brokers))
	for i := range s.Brokers {
		all.broker(s.Brokers[i].ID)
	}
	for i := range s.Partitions {
		p := &s.Partitions[i]
		for _, id := range p.Replicas {
			all.broker(id).Before.add(1, p, len(p.Replicas), id == p.Leader)
		}
	}
	return all
}

// Empty returns a proposal without steps. It only shows, in Broker.Before, what each broker holds and leads now.
func Empty(s *Snapshot) *Proposal {
	return &Proposal{MadeAt: s.At, ClusterID: s.ClusterID, Brokers: partitionLoads(s).sorted()}
}

func (l brokerLoads) broker(id int32) *Broker {
	b := l[id]
	if b == nil {
		b = &Broker{ID: id}
		l[id] = b
	}
	return b
}

// apply updates the loads for a step. New replicas are copied from the partition's current leader.
func (l brokerLoads) apply(step *Step, p *PartitionSnapshot) {
	leader := p.Leader
	next := step.To[0]
	if slices.Contains(p.OutOfSync, next) && slices.Contains(step.To, leader) {
		next = leader // Kafka elects only a replica that is in sync
	}
	for _, id := range step.From {
		l.broker(id).After.add(-1, p, len(step.From), id == leader)
	}
	for _, id := range step.To {
		b := l.broker(id)
		b.After.add(1, p, len(step.To), id == next)
		if slices.Contains(step.From, id) {
			continue
		}
		b.Incoming += step.Bytes
		if leader >= 0 {
			l.broker(leader).Outgoing += step.Bytes
		}
	}
}

func (l brokerLoads) sorted() []Broker {
	out := make([]Broker, 0, len(l))
	for _, b := range l {
		// All replicas of a partition are counted with one size, but really differ a little. An emptied broker can
		// therefore end up below zero.
		b.After.Bytes = max(0, b.After.Bytes)
		out = append(out, *b)
	}
	slices.SortFunc(out, func(a, b Broker) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

// add counts one replica of a partition, or subtracts it if sign is -1.
func (l *Load) add(sign int64, p *PartitionSnapshot, replicas int, leads bool) {
	l.Replicas += sign
	l.Bytes += sign * max(0, p.Bytes)
	l.Traffic.Add(p.replicaTraffic(replicas, leads), float64(sign))
	if leads {
		l.Leaders += sign
	}
}
