package placement

import (
	"cmp"
	"fmt"
	"slices"
)

// oust has the partitions that demoted brokers lead wait for another leader, if there is one. Balances do so, too:
// Kafka does not know of a demotion, and gives such a broker its share of each new topic.
func (p *planner) oust() {
	if !p.demoted || p.op.Mode != DemoteBrokers && p.op.Mode != Leaders && p.op.Mode != Full {
		return
	}
	for i := range p.parts {
		part := &p.parts[i]
		if p.demotedLeader(part) != nil && p.mayReorder(part) &&
			slices.ContainsFunc(part.now, func(b int32) bool { return p.brokers[b].takesLeaders() && !p.behind(part, b) }) {
			part.ousted = true
			part.unled = true
		}
	}
}

// demotedLeader is the demoted broker that would lead a partition; nil if none would. One that is not the preferred
// leader goes on leading while that one is behind. A demotion only looks after its own brokers.
func (p *planner) demotedLeader(part *partition) *broker {
	for i, id := range part.now {
		b := &p.brokers[id]
		if b.Demoted && (p.op.Mode != DemoteBrokers || b.named) && (i == 0 || b.ID == part.in.Leader && p.behind(part, part.now[0])) {
			return b
		}
	}
	return nil
}

// promotedLeadsNothing is a reason to plan, although among many brokers the others are hardly busier for it.
func (p *planner) promotedLeadsNothing() bool {
	return p.op.Mode == PromoteBrokers && slices.ContainsFunc(p.brokers, func(b broker) bool { return b.named && b.leaders == 0 })
}

// behind reports whether a broker has a replica that Kafka would not elect.
func (p *planner) behind(part *partition, b int32) bool {
	return part.lagging && slices.Contains(part.home, b) && p.stayed(part, b) && !p.inSync(part, b)
}

// ledByOthers reports whether a partition can do without a demoted broker as its leader, whichever replica moves there.
func (p *planner) ledByOthers(part *partition) bool {
	able := 0
	for _, b := range part.now {
		if p.mayLead(part, b) && !p.brokers[b].leaving && !p.behind(part, b) {
			able++
		}
	}
	return able > 1 || able == 1 && p.orphaned(part) || p.op.Mode == ChangeReplicas
}

// orderFollowers puts demoted brokers last, as Kafka elects the first replica in sync when a leader fails
// (PartitionChangeBuilder.electAnyLeader). The others get the order that they had, so that a partition whose leader
// was changed and changed back is no step.
func (p *planner) orderFollowers() {
	for i := range p.parts {
		part := &p.parts[i]
		demoting := p.op.Mode == DemoteBrokers && p.mayReorder(part) && slices.ContainsFunc(part.now, func(b int32) bool { return p.brokers[b].named })
		if !part.touched && !demoting {
			continue
		}
		was := func(b int32) uint { return uint(slices.Index(part.in.Replicas, p.brokers[b].ID)) } // new ones last
		part.sortFollowers(func(a, b int32) int { return cmp.Compare(was(a), was(b)) })
		if p.demoted && (demoting || p.changed(part)) {
			part.sortFollowers(func(a, b int32) int { return compareBools(p.brokers[a].Demoted, p.brokers[b].Demoted) })
		}
	}
}

// sortFollowers keeps the order of equals.
func (part *partition) sortFollowers(compare func(a, b int32) int) {
	for i := 2; i < len(part.now); i++ {
		for j := i; j > 1 && compare(part.now[j], part.now[j-1]) < 0; j-- {
			part.swap(j, j-1)
		}
	}
}

// demotionBlocker is why a demoted broker goes on leading a partition; empty if none does.
func (p *planner) demotionBlocker(part *partition) string {
	b := p.demotedLeader(part)
	if b == nil {
		return ""
	}
	why := "no other replica is in sync on a broker that may lead; wait until one is, or demote fewer brokers"
	switch at := slices.IndexFunc(part.now, func(b int32) bool { return p.brokers[b].freezes() }); {
	case part.excluded:
		why = outOfScope
	case len(part.now) == 1:
		why = "it has no other replica; raise its replication factor, or move it to another broker"
	case at >= 0:
		by := &p.brokers[part.now[at]]
		why = fmt.Sprintf("Kafka refuses any change while it has a replica on broker %d, which is %s; %s", by.ID, by.closed(), by.thaw())
	}
	return fmt.Sprintf("broker %d cannot hand it over: %s", b.ID, why)
}
