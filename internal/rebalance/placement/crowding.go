package placement

import (
	"math"
	"slices"
)

// The planner chooses the placement with the lowest cost. Crowding is the part of that cost that penalizes spreading a
// topic's replicas unevenly. A broker's share of a topic is the number of its replicas that the broker would hold if they
// were spread evenly.
//
// Crowding is zero within a range around that share, so there disk usage alone decides where a replica goes. Outside the
// range, each replica costs more than the previous one.
//
// For a replica that has to be copied, crowding also grows with the size of the topic's partitions. Otherwise the gain in
// disk balance would outweigh crowding, and an empty broker would be filled with one large topic. Existing replicas do not
// pay this surcharge, because it would make the planner copy large replicas only to avoid it.
const (
	// baseCrowdingCost is charged for each replica of a topic above the mean per broker plus topicReplicaSlack.
	baseCrowdingCost  = 0.02
	topicReplicaSlack = 2
	// maxTopicRatio is the upper end of the range, as a multiple of a broker's share. The range has a lower end only for
	// added or nearly empty brokers, which are being filled. That lower end is their share.
	maxTopicRatio = 1.1
	// sizedTopicRatio applies to a broker that is being filled. Until the broker has this fraction of its share of a topic,
	// the reward for another replica grows with the size of the topic's partitions. Beyond that, disk usage decides on the
	// remaining copies, which therefore come from the fullest brokers.
	sizedTopicRatio = 0.85
	// crowdingPerReplica and crowdingPerSize set how steeply crowding rises. On a broker that is a whole share outside the
	// range, a replica costs crowdingPerReplica times the weight of uneven replica counts, plus crowdingPerSize times the
	// replica's size. Both terms are relative to what the mean broker holds.
	crowdingPerReplica, crowdingPerSize = 3, 4
	// nearlyEmptyRatio is the fraction of its share of replicas below which a broker is filled even if the operation
	// does not name it.
	nearlyEmptyRatio = 0.1
)

// topic is the planner's state of one topic.
type topic struct {
	// replicasOn counts the replicas on each broker. It is nil if the topic cannot move, or is too small to crowd a
	// broker.
	replicasOn []int32
	// A broker with minPerBroker to maxPerBroker replicas of the topic has no crowding cost.
	minPerBroker, maxPerBroker int32
	// minCrowding is a lower bound for the crowding cost of the next replica on any destination. It is never positive.
	minCrowding float64
	// mean is the number of replicas per broker. Each further replica outside the range raises the cost by slope, or
	// by copySlope if it has to be copied.
	mean, slope, copySlope float64
	// maxLeaders is how many partitions of the topic one broker should lead at most.
	maxLeaders int32
	// leadersOn counts the partitions that each broker leads. It is nil for small topics.
	leadersOn []int32
	// partitions are sorted by ID.
	partitions []*partition
	replicas   int
	bytes      float64
	// excluded reports that only replicas on brokers that are being emptied may move, and movable that some replica may
	// move.
	excluded, movable bool
	// outOfScope reports that Operation.Scope excludes the topic. Its replicas stay even on brokers and disks that are
	// being emptied.
	outOfScope bool
}

// setTopicLimits computes how many replicas and leaders of each topic a broker should have, from the number of
// brokers and the number of those that may lead.
func (p *planner) setTopicLimits(brokers, leading float64) {
	for i := range p.topics {
		t := &p.topics[i]
		t.mean = float64(t.replicas) / brokers
		if factor, requested := p.op.Factors[t.partitions[0].current.Topic]; requested && factor > 0 {
			t.mean = float64(len(t.partitions)) * float64(factor) / brokers
		}
		t.maxPerBroker = int32(math.Ceil(t.mean)) + topicReplicaSlack
		size := t.bytes / float64(len(t.partitions)) / p.meanBytes
		t.slope = crowdingPerReplica * p.replicaWeight / p.meanReplicas / (t.mean + topicReplicaSlack)
		t.copySlope = t.slope + crowdingPerSize*size/(t.mean+topicReplicaSlack)
		if (t.movable || p.op.Mode == ChangeReplicas) && (t.mean >= 1 || len(t.partitions) > int(t.maxPerBroker)) {
			t.replicasOn = make([]int32, len(p.brokers))
		}
		t.maxLeaders = int32(math.Ceil(float64(len(t.partitions))/leading)) + topicLeaderSlack
		if len(t.partitions) > smallTopicPartitions {
			t.leadersOn = make([]int32, len(p.brokers))
		}
	}
}

// markBrokersToFill marks the added and the nearly empty brokers, which should get their share of each topic.
func (p *planner) markBrokersToFill() {
	found := false
	for i := range p.brokers {
		b := &p.brokers[i]
		b.needsFilling = b.isDestination && (b.added || float64(b.replicas) < nearlyEmptyRatio*b.minShare*p.meanReplicas)
		found = found || b.needsFilling
	}
	for i := range p.topics {
		t := &p.topics[i]
		t.minPerBroker = 0
		t.minCrowding = 0
		if found && t.replicasOn != nil {
			t.minPerBroker = int32(t.mean)
		}
	}
	p.updateMinCrowding()
}

// topicCrowding returns the cost of one more replica of topic t on the broker with index on. The argument held is how many
// replicas of the topic the broker has so far. The cost is negative, a reward, while a broker that is being filled is below
// its share.
func (p *planner) topicCrowding(t *topic, on, held int32, slope float64) float64 {
	b := &p.brokers[on]
	next := float64(held + 1)
	switch {
	case held >= t.maxPerBroker:
		return p.crowdingCost + slope*max(0, next-(t.mean*b.maxShare*maxTopicRatio+topicReplicaSlack))
	case b.needsFilling && next <= t.mean*b.minShare:
		share := t.mean * b.minShare
		return -t.slope*(share-next+1) - (t.copySlope-t.slope)*max(0, sizedTopicRatio*share-next)
	}
	return 0
}

// replicaCrowding returns topicCrowding for a replica of a partition. The slope depends on whether the replica has
// to be copied.
func (p *planner) replicaCrowding(part *partition, on, held int32) float64 {
	t := &p.topics[part.topic]
	if slices.Contains(part.baseline, on) {
		return p.topicCrowding(t, on, held, t.slope)
	}
	return p.topicCrowding(t, on, held, t.copySlope)
}

// crowdingGain returns how much crowding cost is saved if a replica leaves a broker.
func (p *planner) crowdingGain(part *partition, from int32) float64 {
	if t := &p.topics[part.topic]; t.replicasOn != nil && (t.replicasOn[from] <= t.minPerBroker || t.replicasOn[from] > t.maxPerBroker) {
		return p.replicaCrowding(part, from, t.replicasOn[from]-1)
	}
	return 0
}

// addedCrowding returns the crowding cost of adding a replica to a broker.
func (p *planner) addedCrowding(part *partition, to int32) float64 {
	if t := &p.topics[part.topic]; t.replicasOn != nil && (t.replicasOn[to] < t.minPerBroker || t.replicasOn[to] >= t.maxPerBroker) {
		return p.replicaCrowding(part, to, t.replicasOn[to])
	}
	return 0
}

// countTopicReplicas changes the number of a topic's replicas on a broker by the given amount.
func (p *planner) countTopicReplicas(t *topic, b, replicas int32) {
	if t.replicasOn == nil {
		return
	}
	t.replicasOn[b] += replicas
	if replicas < 0 && p.brokers[b].needsFilling {
		t.minCrowding = min(t.minCrowding, p.topicCrowding(t, b, t.replicasOn[b], 0))
	}
}

// updateMinCrowding recomputes minCrowding for each topic. Between two calls, moves only ever lower minCrowding, so it
// remains a valid lower bound but drifts away from the real minimum.
func (p *planner) updateMinCrowding() {
	for i := range p.topics {
		t := &p.topics[i]
		if t.minPerBroker == 0 {
			continue
		}
		t.minCrowding = 0
		for _, r := range p.racks {
			for b := r.first; b < r.end; b++ {
				t.minCrowding = min(t.minCrowding, p.topicCrowding(t, b, t.replicasOn[b], 0))
			}
		}
	}
}
