package placement

import (
	"math"
	"slices"
)

// evenLeaders is how far from the mean the number of a broker's leaders may be, as a
// share of it.
const evenLeaders = 0.03

// chooseLeaders spreads the leaders of each topic, and then evens out how many partitions the brokers
// lead. It reports whether it changed anything, and whether replicas had to move for that.
func (p *planner) chooseLeaders() (changed, moved bool) {
	leads := p.leaderChanges
	moves := p.moves
	p.oust()
	p.replaceLeaders()
	p.shareLeaders()
	skewed := p.topicsToSpread()
	for range maxRounds {
		skewed = slices.DeleteFunc(skewed, p.spreadLeaders)
		// That may clear the way for a topic that is still skewed.
		if p.op.Mode == Relieve || !p.balanceLeaders() || len(skewed) == 0 {
			break
		}
	}
	return p.leaderChanges > leads, p.moves > moves
}

// replaceLeaders chooses new leaders for the partitions whose leader moves: a replica that stays, if
// there is one, as that can lead at once.
func (p *planner) replaceLeaders() {
	var unled []*partition
	for i := range p.parts {
		part := &p.parts[i]
		part.unled = part.unled && !p.returned(part)
		if part.unled {
			p.countLeader(part, -1)
			part.leaderless = true
			unled = append(unled, part)
		}
	}
	for _, part := range unled {
		to := p.leastLeading(part, true)
		if to < 0 {
			to = p.leastLeading(part, false)
		}
		part.unled = false
		part.leaderless = false
		p.countLeader(part, 1)
		p.lead(part, to)
	}
}

// returned reports whether the first replica is back on a broker that had one, and may stay the first there.
func (p *planner) returned(part *partition) bool {
	b := part.now[0]
	return p.stayed(part, b) && (!p.brokers[b].barred && !p.demoted || p.mayLead(part, b))
}

// leastLeading is the replica on the broker that leads the fewest partitions of the topic, and then of
// all; -1 if none can lead.
func (p *planner) leastLeading(part *partition, stayed bool) int {
	least := -1
	fewest := int32(0)
	for i, b := range part.now {
		if !p.mayLead(part, b) || stayed && !p.stayed(part, b) {
			continue
		}
		led := p.led(part, b)
		if least < 0 || led < fewest || led == fewest && p.brokers[b].leaders < p.brokers[part.now[least]].leaders {
			least = i
			fewest = led
		}
	}
	return least
}

// balanceLeaders changes the order of replicas, which moves no bytes, until no broker
// leads far more or fewer partitions than the mean. It first hands leaders directly from
// brokers above the mean to those below, as each change interrupts clients for a moment, and of
// these first those that make their topic more even. None makes it less even.
func (p *planner) balanceLeaders() (changed bool) {
	fewest, most := p.leaderBand()
	mean := int(p.meanLeaders)
	direct := func(from, to int) bool { return from > most && to < mean || from > mean && to < fewest }
	indirect := func(from, to int) bool { return from > most || to < fewest }
	before := p.leaderChanges
	for _, pass := range []struct {
		pays   func(from, to int) bool
		ahead  int32
		sweeps int
	}{{direct, 2, 1}, {direct, 1, 1}, {indirect, 1, maxSweeps}} {
		for i := 0; i < pass.sweeps && p.anyLeadsOutside(fewest, most); i++ {
			if !p.handOver(pass.pays, pass.ahead) {
				break
			}
		}
	}
	return p.leaderChanges > before
}

// leaderBand is how many partitions a broker should lead. A promoted one gets its whole share.
func (p *planner) leaderBand() (fewest, most int) {
	off := evenLeaders
	if p.op.Mode == PromoteBrokers {
		off = 0
	}
	return int(math.Floor(p.meanLeaders * (1 - off))), int(math.Ceil(p.meanLeaders * (1 + off)))
}

func (p *planner) anyLeadsOutside(fewest, most int) bool {
	for i := range p.brokers {
		if b := &p.brokers[i]; b.stays() && !b.Demoted && (b.leaders < fewest || b.leaders > most) {
			return true
		}
	}
	return false
}

// handOver changes leaders where that pays, by how many partitions the present and the
// next one lead, and where the present one is so far ahead in the topic.
func (p *planner) handOver(pays func(from, to int) bool, ahead int32) (changed bool) {
	for i := range p.parts {
		part := &p.parts[i]
		from := p.brokers[part.now[0]].leaders
		// A difference of two or more shrinks with each change, so this settles.
		to := -1
		least := from - 1
		for j, b := range part.now[1:] {
			if next := p.brokers[b].leaders; next < least && pays(from, next) && p.brokers[b].takesLeaders() && p.mayLead(part, b) &&
				p.led(part, part.now[0])-p.led(part, b) >= ahead {
				to = j + 1
				least = next
			}
		}
		if to > 0 && !part.excluded && p.mayReorder(part) {
			p.lead(part, to)
			changed = true
		}
	}
	return changed
}

// mayReorder reports whether a partition may get another leader. One of an excluded topic may
// only if it has to change anyway.
func (p *planner) mayReorder(part *partition) bool {
	return !part.frozen && !p.orphaned(part) && (!part.excluded || part.away)
}

func (b *broker) takesLeaders() bool { return !b.passedOver }

// mayLead keeps brokers that are down, barred or demoted from becoming preferred leaders. Where the leader is
// to change at once, so it does with replicas that are behind.
func (p *planner) mayLead(part *partition, b int32) bool {
	if !part.ousted && !p.brokers[b].Demoted && p.brokers[b].ID == part.in.Replicas[0] {
		return true
	}
	return p.brokers[b].takesLeaders() && (!part.ousted && !p.op.Mode.OnlyReorders() || !p.behind(part, b))
}

// stayed reports whether a broker had the partition before.
func (p *planner) stayed(part *partition, b int32) bool {
	return slices.Contains(part.in.Replicas, p.brokers[b].ID)
}

// lead makes a replica the first.
func (p *planner) lead(part *partition, replica int) {
	if replica <= 0 {
		return
	}
	p.countLeader(part, -1)
	part.swap(0, replica)
	p.leaderChanges++
	p.countLeader(part, 1)
}

// swap has two replicas change places. So do their homes, so that it is still known which one moved.
func (part *partition) swap(i, j int) {
	for _, list := range [][]int32{part.now, part.home, part.dirs(), part.homeDirs()} {
		if len(list) > 0 {
			list[i], list[j] = list[j], list[i]
		}
	}
	part.touched = true
}

// countLeader adds a partition to those that its first replica leads, or removes it with times -1.
func (p *planner) countLeader(part *partition, times int) {
	p.brokers[part.now[0]].leaders += times
	if leads := p.topics[part.topic].leads; leads != nil {
		leads[part.now[0]] += int32(times)
	}
}
