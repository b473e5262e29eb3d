package traffic

import (
	"context"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Consumers normally fetch from the leader, but Kafka can direct them to a follower in their own rack. This file works out
// which broker serves a consumer, so that its traffic is counted for the right broker.

// selectorConfig is the broker config that decides which replica a consumer fetches from. If it is set to
// rackAwareSelector, a consumer fetches from an in-sync replica in its own rack (KIP-392).
const (
	selectorConfig    = "replica.selector.class"
	rackAwareSelector = "org.apache.kafka.common.replica.RackAwareReplicaSelector"
)

func (s *Sampler) refreshRacksAndReplicaSelector(ctx context.Context) {
	s.racks = map[int32]string{}
	for _, b := range s.registration.Brokers {
		if b.Rack != "" {
			s.racks[b.ID] = b.Rack
		}
	}
	if now := s.clock.Now(); len(s.racks) > 0 && now.Sub(s.selectorReadAt) >= configRefreshInterval {
		configs, err := s.kafka.BrokerOptions(ctx, []string{selectorConfig})
		s.selector, s.selectorReadAt = observed.From(configs[selectorConfig], err), now
	}
}

// fetchSource returns the broker from which a consumer fetches a partition, and whether that is certain. member is nil for a
// consumer that commits offsets without joining its group. If the brokers' configs cannot be read and the member has a rack
// (client.rack), the brokers are assumed to use the rack-aware selector.
func (s *Sampler) fetchSource(p *partition, member *observed.Member) (broker int32, certain bool) {
	selector, known := s.selector.Get()
	switch {
	case len(s.racks) == 0, len(p.inSync) < 2, known && selector == "":
		return p.leader, true
	case member == nil, member.RackUnknown, known && selector != rackAwareSelector:
		return p.leader, !known
	case member.Rack == "", member.Rack == s.racks[p.leader]:
		return p.leader, true
	}
	sameRackReplicas := slices.DeleteFunc(slices.Clone(p.inSync), func(id int32) bool { return s.racks[id] != member.Rack })
	if len(sameRackReplicas) == 0 {
		return p.leader, true
	}
	// If the rack has several in-sync replicas, Kafka takes the one that is most up to date at that moment. That cannot be
	// observed, so pick one by the partition number, and report it as uncertain.
	return sameRackReplicas[int(p.name.Partition)%len(sameRackReplicas)], known && len(sameRackReplicas) == 1
}
