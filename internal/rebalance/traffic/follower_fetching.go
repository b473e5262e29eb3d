package traffic

import (
	"context"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// With the selector rackAware, a consumer fetches from an in-sync replica in its own rack (KIP-392).
const (
	selectorConfig = "replica.selector.class"
	rackAware      = "org.apache.kafka.common.replica.RackAwareReplicaSelector"
)

func (s *Sampler) refreshSelector(ctx context.Context) {
	s.racks = map[int32]string{}
	for _, b := range s.registration.Brokers {
		if b.Rack != "" {
			s.racks[b.ID] = b.Rack
		}
	}
	if now := s.clock.Now(); len(s.racks) > 0 && now.Sub(s.selectorReadAt) >= topicConfigInterval {
		configs, err := s.kafka.BrokerOptions(ctx, []string{selectorConfig})
		s.selector, s.selectorReadAt = observed.From(configs[selectorConfig], err), now
	}
}

// sourceOf returns the broker from which a consumer fetches a partition, and whether that is certain. member is nil for
// a consumer that only commits. If the brokers' configs cannot be read, a member's rack is taken as a sign of the selector.
func (s *Sampler) sourceOf(p *partition, member *observed.Member) (broker int32, certain bool) {
	selector, known := s.selector.Get()
	switch {
	case len(s.racks) == 0, len(p.inSync) < 2, known && selector == "":
		return p.leader, true
	case member == nil, member.RackUnknown, known && selector != rackAware:
		return p.leader, !known
	case member.Rack == "", member.Rack == s.racks[p.leader]:
		return p.leader, true
	}
	near := slices.DeleteFunc(slices.Clone(p.inSync), func(id int32) bool { return s.racks[id] != member.Rack })
	if len(near) == 0 {
		return p.leader, true
	}
	// Of several, Kafka takes the one that is most up to date at that moment.
	return near[int(p.name.Partition)%len(near)], known && len(near) == 1
}
