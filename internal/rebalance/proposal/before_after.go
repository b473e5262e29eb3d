package proposal

import (
	"cmp"
	"slices"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// This file computes the "before" and "after" figures that a proposal shows for each broker: its load, which is the bytes,
// replicas, leaders and traffic on the broker. A step of a proposal is the reassignment of one partition.

// brokerLoads maps each broker ID to the broker's load before and after the steps, and to the bytes that it has to copy.
type brokerLoads map[int32]*Broker

// initialLoads returns the loads before any step. It includes unregistered brokers that still appear in
// assignments.
func initialLoads(s *Snapshot, disks *diskUsage, op placement.Operation) brokerLoads {
	loads := partitionLoads(s)
	// Start by treating every broker as unregistered. The next loop corrects that for the registered brokers.
	for _, b := range loads {
		b.WhyNoNewReplicas = becauseUnregistered
	}
	for i := range s.Brokers {
		b := loads.broker(s.Brokers[i].ID)
		b.Rack = s.Brokers[i].Rack
		b.WhyNoNewReplicas = s.Brokers[i].explainNoNewReplicas()
		b.Demoted = s.Brokers[i].endsUpDemoted(op)
		// The used disk space normally replaces the sum of the replica sizes. A broker on a shared disk keeps that sum,
		// because the disk's usage says nothing about one broker, and moves between the sharing brokers do not change it.
		if total, used, known := s.Brokers[i].Capacity(); known && !disks.sharesDisk(&s.Brokers[i]) {
			b.Capacity = total
			b.Before.Bytes = used
		}
	}
	for _, b := range loads {
		b.After = b.Before
	}
	return loads
}

// partitionLoads adds up the replicas of all partitions in Broker.Before, without looking at the disks.
func partitionLoads(s *Snapshot) brokerLoads {
	loads := make(brokerLoads, len(s.Brokers))
	for i := range s.Brokers {
		loads.broker(s.Brokers[i].ID)
	}
	for i := range s.Partitions {
		p := &s.Partitions[i]
		for _, id := range p.Replicas {
			loads.broker(id).Before.add(1, p, len(p.Replicas), id == p.Leader)
		}
	}
	return loads
}

// Empty returns a proposal without steps. It only shows, in Broker.Before, what each broker holds and leads now.
func Empty(s *Snapshot) *Proposal {
	return &Proposal{MadeAt: s.At, ClusterID: s.ClusterID, Brokers: partitionLoads(s).sorted()}
}

// broker returns the entry of a broker, and creates it if it is missing.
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
	nextLeader := step.To[0]
	if slices.Contains(p.OutOfSync, nextLeader) && slices.Contains(step.To, leader) {
		nextLeader = leader // Kafka elects only a replica that is in sync
	}
	for _, id := range step.From {
		l.broker(id).After.add(-1, p, len(step.From), id == leader)
	}
	for _, id := range step.To {
		b := l.broker(id)
		b.After.add(1, p, len(step.To), id == nextLeader)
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
		// The calculation assumes that all replicas of a partition have the same size. Their actual sizes vary slightly, so
		// the result for an emptied broker can be negative.
		b.After.Bytes = max(0, b.After.Bytes)
		out = append(out, *b)
	}
	slices.SortFunc(out, func(a, b Broker) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

// add adds one replica of a partition to the load if sign is 1, and subtracts the replica if sign is -1.
func (l *Load) add(sign int64, p *PartitionSnapshot, replicaCount int, isLeader bool) {
	l.Replicas += sign
	l.Bytes += sign * max(0, p.Bytes)
	l.Traffic.Add(p.replicaTraffic(replicaCount, isLeader), float64(sign))
	if isLeader {
		l.Leaders += sign
	}
}
