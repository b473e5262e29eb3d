package executor

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// next returns the list that brings a partition on, and the replicas that it adds. Kafka
// copies them all at once, so there is one at a time: the leader's network would be
// shared by the others for nothing. The leader goes last, so that the partition changes
// its leader only once.
//
// Where a list in between would name a broker that is not registered, or may be cordoned,
// Kafka would refuse it; then all leave at once. So they do if the partition may be further on.
func (d *decision) next(s *step) (list, adding []int32) {
	missing, leaving := brokerids.Without(s.To, s.held), brokerids.Without(s.held, s.To)
	_, refused := d.history.refusals[s.key()]
	if len(missing) <= 1 || refused || d.mayBeFurther(s) {
		return s.To, missing
	}
	if len(missing) > len(leaving) {
		return d.nextIfTaken(s, append(slices.Clone(s.held), missing[0]), missing)
	}
	leaving = slices.DeleteFunc(leaving, func(id int32) bool { return id == s.current.Leader })
	goes := leaving[0]
	for _, id := range leaving {
		if !d.brokers[id].open() || d.brokers[goes].open() && !slices.Contains(s.current.InSync, id) && slices.Contains(s.current.InSync, goes) {
			goes = id
		}
	}
	sameRack := slices.IndexFunc(missing, func(id int32) bool { return d.brokers[goes] != nil && d.brokers[goes].Rack == d.brokers[id].Rack })
	comes := missing[max(0, sameRack)]
	list = slices.Clone(s.held)
	list[slices.Index(list, goes)] = comes
	return d.nextIfTaken(s, list, missing)
}

func (d *decision) nextIfTaken(s *step, list, missing []int32) (next, adding []int32) {
	for _, id := range list {
		if !d.brokers[id].open() {
			return s.To, missing
		}
	}
	return list, brokerids.Without(list, s.held)
}

// containsAll reports whether all of some are among ids.
func containsAll(ids, some []int32) bool {
	return !slices.ContainsFunc(some, func(id int32) bool { return !slices.Contains(ids, id) })
}

// containsAny reports whether one of some is among ids.
func containsAny(ids, some []int32) bool {
	return slices.ContainsFunc(some, func(id int32) bool { return slices.Contains(ids, id) })
}

// between reports whether replicas are From, To, or what next makes of one on the way to
// the other: a partition first gets its additional replicas, then each new one
// replaces an old one.
func between(s *proposal.Step, replicas []int32) bool {
	missing, leaving := len(brokerids.Without(s.To, replicas)), len(brokerids.Without(replicas, s.To))
	if !mixed(s, replicas) || missing+leaving == 0 {
		return missing+leaving == 0
	}
	added, removed := len(brokerids.Without(s.To, s.From)), len(brokerids.Without(s.From, s.To))
	return leaving == min(removed, missing+max(0, removed-added))
}

// mixed reports whether all replicas that stay are there, and none that the step does not
// know.
func mixed(s *proposal.Step, replicas []int32) bool {
	for _, id := range s.From {
		if slices.Contains(s.To, id) && !slices.Contains(replicas, id) {
			return false
		}
	}
	for _, id := range replicas {
		if !slices.Contains(s.From, id) && !slices.Contains(s.To, id) {
			return false
		}
	}
	return true
}

// ours reports whether a reassignment in flight is one that the step asks for.
func ours(s *proposal.Step, p *observed.Partition) bool {
	return containsAll(s.To, p.Adding) && !containsAny(s.To, p.Removing) && between(s, brokerids.Without(p.Replicas, p.Removing))
}

// inOrder returns replicas in the order that they have in From, where each that was
// replaced gives its place to one that was added. It is the list that was there before a
// reassignment which was cancelled: Kafka leaves the replicas that would have been removed at the end.
func inOrder(s *proposal.Step, replicas []int32) []int32 {
	added := brokerids.Without(replicas, s.From)
	out := make([]int32, 0, len(replicas))
	for _, id := range s.From {
		switch {
		case slices.Contains(replicas, id):
			out = append(out, id)
		case len(added) > 0:
			out, added = append(out, added[0]), added[1:]
		}
	}
	return append(out, added...)
}
