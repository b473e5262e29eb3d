package placement

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// next is the target for one more replica: the cheapest in the racks that hold the fewest
// of the partition; -1 if there is none.
func (p *planner) next(part *partition) int32 {
	to := int32(-1)
	fewest := len(part.now) + 1
	least := infinite
	for r := range p.racks {
		n := p.others(part, -1, int32(r))
		if n > fewest {
			continue
		}
		if b, cost := p.cheapest(part, r, infinite); b >= 0 && (n < fewest || cost < least) {
			to = b
			fewest = n
			least = cost
		}
	}
	return to
}

// maxNamed bounds how many brokers a reason names.
const maxNamed = 8

// shortage says which brokers could not take one more replica.
func (p *planner) shortage(part *partition, factor int) string {
	var held []int32
	for _, b := range part.now {
		held = append(held, p.brokers[b].ID)
	}
	slices.Sort(held)
	why := fmt.Sprintf("a replication factor of %d needs as many brokers, and only %d hold a replica or can take one %v", factor, len(held), held)
	closed := map[int32]string{}
	var ids []int32
	for i := range p.brokers {
		if b := &p.brokers[i]; !b.unknown && !slices.Contains(held, b.ID) {
			closed[b.ID] = fmt.Sprintf("broker %d (%s)", b.ID, cmp.Or(b.closed(), "too full"))
			ids = append(ids, b.ID)
		}
	}
	if len(ids) == 0 {
		return why + "; add brokers"
	}
	slices.Sort(ids)
	var named []string
	for _, id := range ids[:min(len(ids), maxNamed)] {
		named = append(named, closed[id])
	}
	if more := len(ids) - len(named); more > 0 {
		named = append(named, fmt.Sprintf("%d more", more))
	}
	return why + "; left out: " + strings.Join(named, ", ")
}
