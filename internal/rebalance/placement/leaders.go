package placement

import (
	"math"
	"slices"
)

// This file chooses preferred leaders by reordering the target assignments. A broker "leads" a partition here if it is the
// first replica. A topic has leader skew if one broker leads too many of its partitions.

// leaderTolerance is the fraction by which the number of leaders on a broker may differ from the mean.
const leaderTolerance = 0.03

// chooseLeaders spreads the leaders of each topic, and then evens out how many partitions the brokers
// lead. It reports whether it changed anything, and whether replicas had to move for that.
func (p *planner) chooseLeaders() (changed, moved bool) {
	leads := p.leaderChanges
	moves := p.moves
	p.markDemotedLeaders()
	p.replaceLeaders()
	p.shareLeadersWithNewBrokers()
	skewed := p.topicsToSpread()
	for range maxRounds {
		skewed = slices.DeleteFunc(skewed, p.spreadLeaders)
		// Balancing the counts may make it possible to fix a topic that is still skewed.
		if p.op.Mode == Relieve || !p.balanceLeaders() || len(skewed) == 0 {
			break
		}
	}
	return p.leaderChanges > leads, p.moves > moves
}

// replaceLeaders chooses a new preferred leader for each partition whose preferred leader was moved or demoted. It prefers
// an existing replica, which can lead without waiting for a copy.
func (p *planner) replaceLeaders() {
	var pending []*partition
	for i := range p.partitions {
		part := &p.partitions[i]
		part.needsLeader = part.needsLeader && !p.canKeepLeader(part)
		if part.needsLeader {
			p.countLeader(part, -1)
			part.leaderUncounted = true
			pending = append(pending, part)
		}
	}
	for _, part := range pending {
		to := p.replicaWithFewestLeaders(part, true)
		if to < 0 {
			to = p.replicaWithFewestLeaders(part, false)
		}
		part.needsLeader = false
		part.leaderUncounted = false
		p.countLeader(part, 1)
		p.setPreferredLeader(part, to)
	}
}

// canKeepLeader reports whether the first replica of the target assignment can stay first: its broker already holds the
// partition in Kafka, and is allowed to be the preferred leader.
func (p *planner) canKeepLeader(part *partition) bool {
	b := part.target[0]
	return p.isCurrentReplica(part, b) && (!p.brokers[b].outOfScope && !p.hasDemoted || p.mayLead(part, b))
}

// replicaWithFewestLeaders returns the position of the replica whose broker leads the fewest partitions of the topic. On a
// tie, the broker with the fewest leaders overall wins. With existingOnly, replicas that still have to be copied are
// skipped. It returns -1 if no replica may lead.
func (p *planner) replicaWithFewestLeaders(part *partition, existingOnly bool) int {
	least := -1
	fewest := int32(0)
	for i, b := range part.target {
		if !p.mayLead(part, b) || existingOnly && !p.isCurrentReplica(part, b) {
			continue
		}
		led := p.topicLeaders(part, b)
		if least < 0 || led < fewest || led == fewest && p.brokers[b].leaders < p.brokers[part.target[least]].leaders {
			least = i
			fewest = led
		}
	}
	return least
}

// balanceLeaders reorders replicas until each broker leads about the mean number of partitions. Each change
// briefly interrupts clients, so it first moves leaders directly from brokers above the mean to brokers below it,
// starting with the changes that also reduce the leader skew of a topic. No change increases that skew.
func (p *planner) balanceLeaders() (changed bool) {
	fewest, most := p.leaderRange()
	mean := int(p.meanLeaders)
	direct := func(from, to int) bool { return from > most && to < mean || from > mean && to < fewest }
	indirect := func(from, to int) bool { return from > most || to < fewest }
	before := p.leaderChanges
	for _, pass := range []struct {
		worthwhile  func(from, to int) bool
		minTopicGap int32
		sweeps      int
	}{{direct, 2, 1}, {direct, 1, 1}, {indirect, 1, maxSweeps}} {
		for i := 0; i < pass.sweeps && p.anyLeaderCountOutside(fewest, most); i++ {
			if !p.transferLeaders(pass.worthwhile, pass.minTopicGap) {
				break
			}
		}
	}
	return p.leaderChanges > before
}

// leaderRange returns how many partitions a broker should lead at least and at most. The mode PromoteBrokers does not apply
// leaderTolerance, so that the promoted brokers get their full share.
func (p *planner) leaderRange() (fewest, most int) {
	off := leaderTolerance
	if p.op.Mode == PromoteBrokers {
		off = 0
	}
	return int(math.Floor(p.meanLeaders * (1 - off))), int(math.Ceil(p.meanLeaders * (1 + off)))
}

func (p *planner) anyLeaderCountOutside(fewest, most int) bool {
	for i := range p.brokers {
		if b := &p.brokers[i]; b.remains() && !b.Demoted && (b.leaders < fewest || b.leaders > most) {
			return true
		}
	}
	return false
}

// transferLeaders passes over all partitions once, and hands leadership to a follower whose broker leads fewer partitions.
// It does so only if worthwhile accepts the leader counts of the old and the new broker, and the old broker leads at least
// minTopicGap more partitions of the topic than the new broker.
func (p *planner) transferLeaders(worthwhile func(from, to int) bool, minTopicGap int32) (changed bool) {
	for i := range p.partitions {
		part := &p.partitions[i]
		from := p.brokers[part.target[0]].leaders
		// The new broker has to lead at least two partitions fewer than the old one. Each change therefore evens out the
		// counts, and repeated passes terminate.
		to := -1
		least := from - 1
		for j, b := range part.target[1:] {
			if next := p.brokers[b].leaders; next < least && worthwhile(from, next) && p.brokers[b].acceptsLeaders() && p.mayLead(part, b) &&
				p.topicLeaders(part, part.target[0])-p.topicLeaders(part, b) >= minTopicGap {
				to = j + 1
				least = next
			}
		}
		if to > 0 && !part.excluded && p.mayReorder(part) {
			p.setPreferredLeader(part, to)
			changed = true
		}
	}
	return changed
}

// mayReorder reports whether a partition may get another preferred leader. It may not if its assignment cannot change, or
// if it still has a replica on a broker that is being emptied. A partition of an excluded topic may be reordered only if
// one of its replicas moves anyway.
func (p *planner) mayReorder(part *partition) bool {
	return !part.pinned && !p.hasLeavingReplica(part) && (!part.excluded || part.moved)
}

func (b *broker) acceptsLeaders() bool { return !b.noNewLeaders }

// mayLead reports whether a broker may be the preferred leader of a partition. The current preferred leader may stay unless
// it is demoted. Other brokers must not be fenced, out of scope or demoted. When leadership is taken from a demoted broker,
// or the mode only reorders replicas, the new leader has to take over at once, so it also has to be in the ISR.
func (p *planner) mayLead(part *partition, b int32) bool {
	if !part.leaderDemoted && !p.brokers[b].Demoted && p.brokers[b].ID == part.current.Replicas[0] {
		return true
	}
	return p.brokers[b].acceptsLeaders() && (!part.leaderDemoted && !p.op.Mode.OnlyReorders() || !p.isOutOfSync(part, b))
}

// isCurrentReplica reports whether a broker is in the partition's current assignment in Kafka.
func (p *planner) isCurrentReplica(part *partition, b int32) bool {
	return slices.Contains(part.current.Replicas, p.brokers[b].ID)
}

// setPreferredLeader moves a replica to the front of the target assignment.
func (p *planner) setPreferredLeader(part *partition, replica int) {
	if replica <= 0 {
		return
	}
	p.countLeader(part, -1)
	part.swap(0, replica)
	p.leaderChanges++
	p.countLeader(part, 1)
}

// swap exchanges two positions in the target assignment. It does the same in the baseline, the assignment from before the
// latest moves, so that comparing the two position by position still shows which replica has moved.
func (part *partition) swap(i, j int) {
	for _, list := range [][]int32{part.target, part.baseline, part.targetDirs(), part.baselineDirs()} {
		if len(list) > 0 {
			list[i], list[j] = list[j], list[i]
		}
	}
	part.modified = true
}

// countLeader adds a partition to the counts of its preferred leader, or subtracts it if sign is -1.
func (p *planner) countLeader(part *partition, sign int) {
	p.brokers[part.target[0]].leaders += sign
	if leads := p.topics[part.topic].leadersOn; leads != nil {
		leads[part.target[0]] += int32(sign)
	}
}
