package placement

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/words"
)

// brokerForNewReplica chooses the broker for an additional replica of a partition. Among the brokers that can take the
// replica, it prefers the racks with the fewest replicas of the partition, and then the broker on which the replica adds
// the least imbalance. It returns the broker's index, or -1 if no broker can take the replica.
func (p *planner) brokerForNewReplica(part *partition) int32 {
	to := int32(-1)
	fewest := len(part.target) + 1
	least := infinite
	for r := range p.racks {
		n := p.rackPeers(part, -1, int32(r))
		if n > fewest {
			continue
		}
		if b, cost := p.cheapestInRack(part, r, infinite); b >= 0 && (n < fewest || cost < least) {
			to = b
			fewest = n
			least = cost
		}
	}
	return to
}

// maxNamed is how many brokers the message of describeBrokerShortage lists at most.
const maxNamed = 8

// describeBrokerShortage explains that too few brokers are available for the replication factor. It lists the brokers that
// cannot take a replica of the partition, each with its reason.
func (p *planner) describeBrokerShortage(part *partition, factor int) string {
	var held []int32
	for _, b := range part.target {
		held = append(held, p.brokers[b].ID)
	}
	slices.Sort(held)
	why := fmt.Sprintf("a replication factor of %d needs as many brokers, and only %d hold a replica or can take one %v", factor, len(held), held)
	closed, reasons := map[int32]string{}, map[string]int{}
	var ids []int32
	for i := range p.brokers {
		if b := &p.brokers[i]; !b.unregistered && !slices.Contains(held, b.ID) {
			reason := cmp.Or(b.closedReason(), tooFull)
			reasons[reason]++
			closed[b.ID] = fmt.Sprintf("broker %d (%s)", b.ID, reason)
			ids = append(ids, b.ID)
		}
	}
	if len(ids) == 0 {
		return why + "; add brokers"
	}
	slices.Sort(ids)
	named := make([]string, len(ids))
	for i, id := range ids {
		named[i] = closed[id]
	}
	return why + "; left out: " + words.List(named, maxNamed) + p.describeDiskLimit(reasons)
}
