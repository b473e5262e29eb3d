package placement

import (
	"math"
	"slices"
)

// The planner chooses the placement with the lowest cost. Crowding is the part of that cost that penalizes spreading a
// topic's replicas unevenly. A broker's share of a topic is the number of its replicas that the broker would hold if they
// were spread evenly. That is normally the topic's mean per broker. A broker's disk size or rack can call for fewer or more
// replicas, so the share is a range: from minShareToMeanRatio to maxShareToMeanRatio times the mean.
//
// Crowding is zero while a broker's replica count is close to its share, so disk usage alone then decides where a replica
// goes. Outside that tolerated range, each replica costs more than the previous one.
//
// For a replica that has to be copied, crowding also grows with the size of the topic's partitions. Otherwise the gain in
// disk balance would outweigh crowding, and an empty broker would be filled with one large topic. For a replica that is
// already on its broker, size does not count, or the planner would copy large replicas only to lower their crowding.
//
// A broker is "being filled" if the operation adds it, or if it is nearly empty. Such a broker gets a reward, a negative
// cost, for each replica up to its share of the topic.
const (
	// baseCrowdingCost is charged for each replica of a topic that a broker holds beyond the mean per broker plus
	// topicReplicaSlack. For example, with a mean of 10, the 13th replica is the first that costs something.
	baseCrowdingCost  = 0.02
	topicReplicaSlack = 2
	// maxTopicRatio sets where the cost per replica starts to rise: at maxTopicRatio times the broker's share, plus
	// topicReplicaSlack.
	maxTopicRatio = 1.1
	// sizeRewardRatio applies to a broker that is being filled. Until the broker has this fraction of its share of a topic,
	// the reward for another replica grows with the size of the topic's partitions. Beyond that fraction, disk usage decides
	// which replicas are copied, so the last copies come from the fullest brokers.
	sizeRewardRatio = 0.85
	// crowdingPerReplica and crowdingPerSize set how steeply crowding rises outside the range. The first is the factor for
	// the part that every replica pays, and the second for the part that depends on the size of a copied replica.
	crowdingPerReplica, crowdingPerSize = 3, 4
	// nearlyEmptyRatio is the fraction of its share of replicas below which a broker is filled even if the operation
	// does not name it.
	nearlyEmptyRatio = 0.1
)

// topic is the planner's state of one topic.
type topic struct {
	// replicasByBroker counts the replicas on each broker. It is nil if the topic cannot move, or is too small to crowd a
	// broker.
	replicasByBroker []int32
	// A broker with minPerBroker to maxPerBroker replicas of the topic has no crowding cost.
	minPerBroker, maxPerBroker int32
	// minCrowding is a lower bound for the crowding cost of the topic's next replica on any broker. It is never positive.
	minCrowding float64
	// meanReplicas is the topic's mean number of replicas per broker. Each further replica outside the range raises the cost
	// by slope, or by copySlope if the replica has to be copied.
	meanReplicas, slope, copySlope float64
	// maxLeaders is how many partitions of the topic one broker should lead at most.
	maxLeaders int32
	// leadersByBroker counts the partitions that each broker leads. It is nil for small topics.
	leadersByBroker []int32
	// partitions are sorted by ID.
	partitions []*partition
	replicas   int
	bytes      float64
	// excludedFromBalancing reports that the topic's replicas move only off brokers that are being emptied, and never for
	// balance. movable reports that at least one replica may move.
	excludedFromBalancing, movable bool
	// outOfScope is stricter than excludedFromBalancing: Operation.Scope forbids any change of the topic, so its replicas
	// stay even on brokers and disks that are being emptied.
	outOfScope bool
}

// setTopicLimits computes how many replicas and leaders of each topic a broker should have. brokers is the number of brokers,
// and leaderBrokers is how many of them may lead partitions.
func (p *planner) setTopicLimits(brokers, leaderBrokers float64) {
	for i := range p.topics {
		t := &p.topics[i]
		t.meanReplicas = float64(t.replicas) / brokers
		if factor, requested := p.op.Factors[t.partitions[0].current.Topic]; requested && factor > 0 {
			t.meanReplicas = float64(len(t.partitions)) * float64(factor) / brokers
		}
		t.maxPerBroker = int32(math.Ceil(t.meanReplicas)) + topicReplicaSlack
		relativeSize := t.bytes / float64(len(t.partitions)) / p.meanBytes
		t.slope = crowdingPerReplica * p.replicaWeight / p.meanReplicas / (t.meanReplicas + topicReplicaSlack)
		t.copySlope = t.slope + crowdingPerSize*relativeSize/(t.meanReplicas+topicReplicaSlack)
		if (t.movable || p.op.Mode == ChangeReplicationFactor) && (t.meanReplicas >= 1 || len(t.partitions) > int(t.maxPerBroker)) {
			t.replicasByBroker = make([]int32, len(p.brokers))
		}
		t.maxLeaders = int32(math.Ceil(float64(len(t.partitions))/leaderBrokers)) + topicLeaderSlack
		if len(t.partitions) > smallTopicPartitions {
			t.leadersByBroker = make([]int32, len(p.brokers))
		}
	}
}

// markBrokersToFill marks the added and the nearly empty brokers, which should get their share of each topic.
func (p *planner) markBrokersToFill() {
	anyNeedsFilling := false
	for i := range p.brokers {
		b := &p.brokers[i]
		b.needsFilling = b.mayReceiveReplicas && (b.added || float64(b.replicas) < nearlyEmptyRatio*b.minShareToMeanRatio*p.meanReplicas)
		anyNeedsFilling = anyNeedsFilling || b.needsFilling
	}
	for i := range p.topics {
		t := &p.topics[i]
		t.minPerBroker = 0
		t.minCrowding = 0
		if anyNeedsFilling && t.replicasByBroker != nil {
			t.minPerBroker = int32(t.meanReplicas)
		}
	}
	p.updateMinCrowdingCosts()
}

// topicCrowding returns the cost of one more replica of topic t on a broker that has replicasHeld of them so far. The cost is
// negative, a reward, while a broker that is being filled is below its share.
func (p *planner) topicCrowding(t *topic, brokerIndex, replicasHeld int32, slope float64) float64 {
	b := &p.brokers[brokerIndex]
	newCount := float64(replicasHeld + 1)
	switch {
	case replicasHeld >= t.maxPerBroker:
		return p.crowdingCost + slope*max(0, newCount-(t.meanReplicas*b.maxShareToMeanRatio*maxTopicRatio+topicReplicaSlack))
	case b.needsFilling && newCount <= t.meanReplicas*b.minShareToMeanRatio:
		share := t.meanReplicas * b.minShareToMeanRatio
		return -t.slope*(share-newCount+1) - (t.copySlope-t.slope)*max(0, sizeRewardRatio*share-newCount)
	}
	return 0
}

// replicaCrowding returns topicCrowding for a replica of a partition. The slope depends on whether the replica has to be
// copied. No copy is needed if the broker is in part.baseline, the assignment before the planner's current round of moves.
func (p *planner) replicaCrowding(part *partition, brokerIndex, replicasHeld int32) float64 {
	t := &p.topics[part.topic]
	if slices.Contains(part.baseline, brokerIndex) {
		return p.topicCrowding(t, brokerIndex, replicasHeld, t.slope)
	}
	return p.topicCrowding(t, brokerIndex, replicasHeld, t.copySlope)
}

// savedCrowdingCost returns how much crowding cost is saved if a replica leaves a broker.
func (p *planner) savedCrowdingCost(part *partition, from int32) float64 {
	if t := &p.topics[part.topic]; t.replicasByBroker != nil &&
		(t.replicasByBroker[from] <= t.minPerBroker || t.replicasByBroker[from] > t.maxPerBroker) {
		return p.replicaCrowding(part, from, t.replicasByBroker[from]-1)
	}
	return 0
}

// addedCrowdingCost returns the crowding cost of adding a replica to a broker.
func (p *planner) addedCrowdingCost(part *partition, to int32) float64 {
	if t := &p.topics[part.topic]; t.replicasByBroker != nil &&
		(t.replicasByBroker[to] < t.minPerBroker || t.replicasByBroker[to] >= t.maxPerBroker) {
		return p.replicaCrowding(part, to, t.replicasByBroker[to])
	}
	return 0
}

// countTopicReplicas adds delta to the number of a topic's replicas on broker b.
func (p *planner) countTopicReplicas(t *topic, b, delta int32) {
	if t.replicasByBroker == nil {
		return
	}
	t.replicasByBroker[b] += delta
	if delta < 0 && p.brokers[b].needsFilling {
		t.minCrowding = min(t.minCrowding, p.topicCrowding(t, b, t.replicasByBroker[b], 0))
	}
}

// updateMinCrowdingCosts recomputes minCrowding for each topic. Between two calls, moves only ever lower minCrowding, so it
// remains a valid lower bound but drifts away from the real minimum.
func (p *planner) updateMinCrowdingCosts() {
	for i := range p.topics {
		t := &p.topics[i]
		if t.minPerBroker == 0 {
			continue
		}
		t.minCrowding = 0
		for _, r := range p.racks {
			for b := r.first; b < r.end; b++ {
				t.minCrowding = min(t.minCrowding, p.topicCrowding(t, b, t.replicasByBroker[b], 0))
			}
		}
	}
}
