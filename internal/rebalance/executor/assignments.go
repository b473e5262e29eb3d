package executor

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// nextAssignment returns the assignment to send next, and the replicas that it adds. A step goes from its From to its To
// through intermediate assignments that add one replica each: Kafka copies all added replicas at once, and they would only
// compete for the leader's network. The leader is replaced last, so that the partition changes its leader only once.
//
// The target assignment is sent directly in these cases:
//
//   - At most one replica is missing.
//   - Kafka has refused the last attempt, or would refuse the intermediate assignment because it names a broker that is
//     unregistered or may be cordoned.
//   - The metadata may be stale, so that an intermediate assignment could delete a replica that was already copied.
func (d *decision) nextAssignment(s *step) (list, adding []int32) {
	missing := brokerids.Without(s.To, s.existing)
	leaving := brokerids.Without(s.existing, s.To)
	_, refused := d.history.refusals[s.key()]
	if len(missing) <= 1 || refused || d.mayBeFurther(s) {
		return s.To, missing
	}
	if len(missing) > len(leaving) {
		return d.intermediateOrTarget(s, append(slices.Clone(s.existing), missing[0]), missing)
	}
	leaving = slices.DeleteFunc(leaving, func(id int32) bool { return id == s.current.Leader })
	outgoing := leaving[0]
	for _, id := range leaving {
		if !d.brokers[id].isAssignable() || d.brokers[outgoing].isAssignable() && !slices.Contains(s.current.InSync, id) && slices.Contains(s.current.InSync, outgoing) {
			outgoing = id
		}
	}
	sameRack := slices.IndexFunc(missing, func(id int32) bool {
		return d.brokers[outgoing] != nil && d.brokers[outgoing].Rack == d.brokers[id].Rack
	})
	incoming := missing[max(0, sameRack)]
	list = slices.Clone(s.existing)
	list[slices.Index(list, outgoing)] = incoming
	return d.intermediateOrTarget(s, list, missing)
}

// intermediateOrTarget returns the intermediate assignment list if Kafka accepts all its brokers, and otherwise the target
// assignment. adding are the replicas that the returned assignment adds.
func (d *decision) intermediateOrTarget(s *step, list, missing []int32) (next, adding []int32) {
	for _, id := range list {
		if !d.brokers[id].isAssignable() {
			return s.To, missing
		}
	}
	return list, brokerids.Without(list, s.existing)
}

// containsAll reports whether ids contains every element of some.
func containsAll(ids, some []int32) bool {
	return !slices.ContainsFunc(some, func(id int32) bool { return !slices.Contains(ids, id) })
}

// containsAny reports whether ids contains at least one element of some.
func containsAny(ids, some []int32) bool {
	return slices.ContainsFunc(some, func(id int32) bool { return slices.Contains(ids, id) })
}

// isOnPath reports whether an assignment is From, To, or one of the intermediate assignments of nextAssignment: a
// partition first gets its additional replicas, and then each new replica replaces an old one.
func isOnPath(s *proposal.Step, replicas []int32) bool {
	missing := len(brokerids.Without(s.To, replicas))
	leaving := len(brokerids.Without(replicas, s.To))
	if !isWithinStep(s, replicas) || missing+leaving == 0 {
		return missing+leaving == 0
	}
	added := len(brokerids.Without(s.To, s.From))
	removed := len(brokerids.Without(s.From, s.To))
	return leaving == min(removed, missing+max(0, removed-added))
}

// isWithinStep reports whether an assignment has every broker that is in both From and To, and no broker that is in neither.
func isWithinStep(s *proposal.Step, replicas []int32) bool {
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

// isOwnReassignment reports whether a reassignment in flight is one that the step asks for. Kafka may list a replica
// that the step removes as being added, too, if an earlier reassignment to its broker was overwritten.
func isOwnReassignment(s *proposal.Step, p *observed.Partition) bool {
	adding := brokerids.Without(p.Adding, brokerids.Both(p.Removing, s.From))
	return containsAll(s.To, adding) && !containsAny(s.To, p.Removing) && isOnPath(s, brokerids.Without(p.Replicas, p.Removing))
}

// originalOrder returns the replicas in the order that they had before a reassignment was canceled. When Kafka cancels a
// reassignment, it leaves the replicas that would have been removed at the end of the assignment. originalOrder puts the
// replicas back into the order of From, and gives each replica that was added since the position of the one that it replaced.
func originalOrder(s *proposal.Step, replicas []int32) []int32 {
	added := brokerids.Without(replicas, s.From)
	out := make([]int32, 0, len(replicas))
	for _, id := range s.From {
		switch {
		case slices.Contains(replicas, id):
			out = append(out, id)
		case len(added) > 0:
			out = append(out, added[0])
			added = added[1:]
		}
	}
	return append(out, added...)
}
