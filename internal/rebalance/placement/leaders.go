package placement

import (
	"math"
	"slices"
)

// This file chooses preferred leaders by reordering the target assignments. A broker "leads" a partition here if it is the
// first replica. A topic has leader skew if one broker leads too many of its partitions.

// leaderTolerance is the fraction by which the number of leaders on a broker may differ from the mean.
const leaderTolerance = 0.03

// chooseLeaders replaces the preferred leaders that were moved or demoted, removes the leader skew of each topic, and then
// evens out how many partitions the brokers lead. It reports whether a leader changed, and whether a replica had to move.
func (p *planner) chooseLeaders() (changed, moved bool) {
	leaderChangesBefore := p.leaderChanges
	movesBefore := p.moves
	p.markDemotedLeaders()
	p.replaceLeaders()
	p.shareLeadersWithNewBrokers()
	skewedTopics := p.topicsToSpread()
	for range maxRounds {
		// Try to fix each topic, and keep only the topics that are still skewed.
		skewedTopics = slices.DeleteFunc(skewedTopics, p.tryRemoveLeaderSkew)
		// Balancing the counts may make it possible to fix a topic that is still skewed. The mode RelieveDisks only frees space
		// on full disks, so it does not balance the counts.
		if p.op.Mode == RelieveDisks || !p.balanceLeaders() || len(skewedTopics) == 0 {
			break
		}
	}
	return p.leaderChanges > leaderChangesBefore, p.moves > movesBefore
}

// replaceLeaders chooses a new preferred leader for each partition whose preferred leader was moved or demoted. It prefers
// an existing replica, which can lead without waiting for a copy.
func (p *planner) replaceLeaders() {
	var pending []*partition
	for i := range p.partitions {
		part := &p.partitions[i]
		part.needsNewLeader = part.needsNewLeader && !p.canKeepLeader(part)
		if part.needsNewLeader {
			p.countLeader(part, -1)
			part.leaderUncounted = true
			pending = append(pending, part)
		}
	}
	for _, part := range pending {
		to := p.leastLoadedLeaderCandidate(part, true)
		if to < 0 {
			to = p.leastLoadedLeaderCandidate(part, false)
		}
		part.needsNewLeader = false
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

// leastLoadedLeaderCandidate returns the position of the replica whose broker leads the fewest partitions of the topic. On a
// tie, the broker with the fewest leaders overall wins. With existingOnly, replicas that still have to be copied are
// skipped. It returns -1 if no replica may lead.
func (p *planner) leastLoadedLeaderCandidate(part *partition, existingOnly bool) int {
	best := -1
	fewestLeaders := int32(0)
	for i, b := range part.target {
		if !p.mayLead(part, b) || existingOnly && !p.isCurrentReplica(part, b) {
			continue
		}
		leaders := p.topicLeaders(part, b)
		if best < 0 || leaders < fewestLeaders || leaders == fewestLeaders && p.brokers[b].leaders < p.brokers[part.target[best]].leaders {
			best = i
			fewestLeaders = leaders
		}
	}
	return best
}

// balanceLeaders reorders replicas until each broker leads about the mean number of partitions. It never increases the leader
// skew of a topic. Each leader change briefly interrupts clients, so the most useful changes come first:
//
//   - direct changes, from a broker above the mean to a broker below it, that also spread a topic more evenly;
//   - the other direct changes;
//   - indirect changes, for which it is enough that one of the two brokers is outside leaderRange. For example, broker A
//     leads too many partitions and gives one to B, which is at the mean. B can then give another partition to C.
func (p *planner) balanceLeaders() (changed bool) {
	minLeaders, maxLeaders := p.leaderRange()
	mean := int(p.meanLeaders)
	isDirect := func(from, to int) bool { return from > maxLeaders && to < mean || from > mean && to < minLeaders }
	isIndirect := func(from, to int) bool { return from > maxLeaders || to < minLeaders }
	before := p.leaderChanges
	for _, pass := range []struct {
		worthwhile  func(from, to int) bool
		minTopicGap int32
		sweeps      int
	}{{isDirect, 2, 1}, {isDirect, 1, 1}, {isIndirect, 1, maxSweeps}} {
		for i := 0; i < pass.sweeps && p.anyLeaderCountOutside(minLeaders, maxLeaders); i++ {
			if !p.transferLeaders(pass.worthwhile, pass.minTopicGap) {
				break
			}
		}
	}
	return p.leaderChanges > before
}

// leaderRange returns how many partitions a broker should lead at least and at most. The mode PromoteBrokers does not apply
// leaderTolerance, so that the promoted brokers get their full share.
func (p *planner) leaderRange() (minLeaders, maxLeaders int) {
	tolerance := leaderTolerance
	if p.op.Mode == PromoteBrokers {
		tolerance = 0
	}
	return int(math.Floor(p.meanLeaders * (1 - tolerance))), int(math.Ceil(p.meanLeaders * (1 + tolerance)))
}

func (p *planner) anyLeaderCountOutside(minLeaders, maxLeaders int) bool {
	for i := range p.brokers {
		if b := &p.brokers[i]; b.staysInCluster() && !b.Demoted && (b.leaders < minLeaders || b.leaders > maxLeaders) {
			return true
		}
	}
	return false
}

// transferLeaders passes over all partitions once, and hands leadership to a follower whose broker leads fewer partitions. A
// change has to meet two conditions:
//
//   - isWorthwhile accepts the total leader counts of the old and the new broker.
//   - Within the partition's topic, the old broker leads at least minTopicGap more partitions than the new broker.
func (p *planner) transferLeaders(isWorthwhile func(from, to int) bool, minTopicGap int32) (changed bool) {
	for i := range p.partitions {
		part := &p.partitions[i]
		from := p.brokers[part.target[0]].leaders
		// The new broker has to lead at least two partitions fewer than the old one. Each change therefore evens out the
		// counts, and repeated passes terminate.
		to := -1
		leadersToBeat := from - 1
		for j, b := range part.target[1:] {
			if toLeaders := p.brokers[b].leaders; toLeaders < leadersToBeat && isWorthwhile(from, toLeaders) &&
				p.brokers[b].acceptsLeaders() && p.mayLead(part, b) &&
				p.topicLeaders(part, part.target[0])-p.topicLeaders(part, b) >= minTopicGap {
				to = j + 1
				leadersToBeat = toLeaders
			}
		}
		if to > 0 && !part.excludedFromBalancing && p.mayReorder(part) {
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
	return !part.pinned && !p.hasLeavingReplica(part) && (!part.excludedFromBalancing || part.movedInRound)
}

func (b *broker) acceptsLeaders() bool { return !b.noNewLeaders }

// mayLead reports whether a broker may be the preferred leader of a partition:
//
//   - The current preferred leader may normally stay, unless it is demoted.
//   - Any other broker must not be fenced, out of scope or demoted.
//   - A new leader that has to take over at once must also be in the ISR. That applies when leadership is taken from a
//     demoted broker, and in the modes that only reorder replicas.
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
	part.everModifiedByPlanner = true
}

// countLeader adds a partition to the counts of its preferred leader, or subtracts it if sign is -1.
func (p *planner) countLeader(part *partition, sign int) {
	p.brokers[part.target[0]].leaders += sign
	if counts := p.topics[part.topic].leadersByBroker; counts != nil {
		counts[part.target[0]] += int32(sign)
	}
}
