package executor

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Kafka throttles only the replicas that are listed in a topic's leader.replication.throttled.replicas and
// follower.replication.throttled.replicas. This file adds entries to these two lists while replicas are copied, and removes
// them afterward. A step is the planned change of one partition. A decisionState holds the input and the results of one
// iteration of the executor.

const (
	// maxThrottleListBytes limits the length of each list. Kafka accepts 32,767 characters in a topic config.
	maxThrottleListBytes = 32_000
	// allReplicas is the entry that stands for all replicas of a topic. Sluice never writes it, and never removes it.
	allReplicas = "*"
)

// formatEntry returns the entry for a replica in a list, as in "3:1" for partition 3 on broker 1.
func formatEntry(partition, broker int32) string {
	return strconv.Itoa(int(partition)) + ":" + strconv.Itoa(int(broker))
}

// throttleEntries returns the entries that a step in flight needs. The new replicas go into the follower list. The existing
// replicas go into the leader list, because any of them may lead.
//
// The leader list gets no entries while an existing replica is out of sync. A throttled leader slows down every follower
// outside the ISR (ReplicaManager.shouldLeaderThrottle), so it would delay the recovery of that replica.
func (s *step) throttleEntries() (t observed.ThrottledReplicas) {
	for _, id := range s.addingReplicas {
		t.Followers = append(t.Followers, formatEntry(s.Partition, id))
	}
	if len(s.addingReplicas) > 0 && containsAll(s.current.InSync, s.existingReplicas) {
		for _, id := range s.existingReplicas {
			t.Leaders = append(t.Leaders, formatEntry(s.Partition, id))
		}
	}
	return t
}

// areThrottlesKnown reports whether the current throttles of a step's topic and running brokers could be read. A copy must not
// start otherwise, because the throttles could not be restored afterward.
func (d *decisionState) areThrottlesKnown(s *step) bool {
	for _, ids := range [][]int32{s.existingReplicas, s.addingReplicas} {
		for _, id := range ids {
			if b := d.brokers[id]; b != nil && !b.Fenced && !d.observation.throttleRates[id].Known() {
				return false
			}
		}
	}
	list, wasRead := d.observation.throttledReplicas[s.Topic]
	return !wasRead || list.Known()
}

// tryReserveThrottleEntries reports whether the lists of a topic have room for the entries of one more step. If so, it reserves
// that room in d.throttleListBytes.
func (d *decisionState) tryReserveThrottleEntries(s *step) bool {
	usedBytes, counted := d.throttleListBytes[s.Topic]
	if !counted {
		current, _ := d.observation.throttledReplicas[s.Topic].Get()
		usedBytes = max(listLength(current.Leaders), listLength(current.Followers))
	}
	e := s.throttleEntries()
	addedBytes := max(listLength(e.Leaders), listLength(e.Followers))
	if usedBytes+addedBytes <= maxThrottleListBytes {
		d.throttleListBytes[s.Topic] = usedBytes + addedBytes
		return true
	}
	if original := d.proposal.Throttles.Replicas[s.Topic]; max(listLength(original.Leaders), listLength(original.Followers))+addedBytes > maxThrottleListBytes {
		s.markWaiting(Refused, "the topic's lists of throttled replicas are full of other entries; %s", removeThrottlesHint)
	}
	return false
}

func listLength(list []string) int {
	n := 0
	for _, e := range list {
		n += len(e) + 1
	}
	return n
}

// planThrottledReplicas decides which entries to add to the lists of topics, and which to remove. Replicas that are being
// copied need an entry. The other entries that this rebalance has added are removed.
func (d *decisionState) planThrottledReplicas() {
	existing := d.observedEntries()
	wanted := map[throttleEntry]bool{}
	for i := range d.steps {
		s := &d.steps[i]
		if s.phase != copying && !s.isStartingNow || len(s.addingReplicas) == 0 {
			continue
		}
		entries := s.throttleEntries()
		for _, side := range []side{leaderSide, followerSide} {
			for _, entry := range side.entriesIn(entries) {
				key := throttleEntry{s.Topic, side, entry}
				wanted[key] = true
				if d.needsEntry(s, key, existing) {
					key.addTo(d.throttledReplicasToAdd)
				}
			}
		}
	}
	// Brokers show new entries with a delay, so the entries that this process has written are added to the observed ones.
	maps.Copy(existing, d.history.addedEntries)
	d.planThrottleRemovals(existing, wanted)
}

// needsEntry reports whether an entry of a step has to be added. existing has the entries that Kafka reports. A step that is
// just starting adds its entries even if Kafka reports them, because the executor may just have removed them, and brokers
// report config changes with a delay.
func (d *decisionState) needsEntry(s *step, key throttleEntry, existing map[throttleEntry]bool) bool {
	switch {
	case existing[throttleEntry{key.topic, key.side, allReplicas}]:
		return false
	case existing[key]:
		return s.isStartingNow && d.history.throttleOwnership.belongsToRebalance(key)
	}
	return s.isStartingNow || !d.isBackingOff(wholeTopicKey(key.topic))
}

// observedEntries returns the entries of all topics whose configs were just read. The other topics had no entries when they
// were last read.
func (d *decisionState) observedEntries() map[throttleEntry]bool {
	out := map[throttleEntry]bool{}
	for _, topic := range slices.Sorted(maps.Keys(d.observation.throttledReplicas)) {
		lists, known := d.observation.throttledReplicas[topic].Get()
		if !known {
			d.throttleWaits = append(d.throttleWaits, Wait{Reason: ThrottleUnknown, Message: fmt.Sprintf("the throttled replicas of topic %s cannot be read: %v", topic, d.observation.throttledReplicas[topic].Err())})
		}
		for _, side := range []side{leaderSide, followerSide} {
			for _, entry := range side.entriesIn(lists) {
				out[throttleEntry{topic, side, entry}] = true
			}
		}
	}
	return out
}

func (d *decisionState) planThrottleRemovals(existing, wanted map[throttleEntry]bool) {
	// Only entries that belong to the rebalance are removed. The proposal records which entries existed when the rebalance
	// was planned, so the entries that the rebalance has added since are recognized even after a restart of Sluice.
	for key := range existing {
		// Topics whose lists were not read are skipped. That includes deleted topics, whose lists are gone.
		if d.observation.throttledReplicas[key.topic].Known() && !wanted[key] &&
			d.history.throttleOwnership.belongsToRebalance(key) && !d.belongsToForeignReassignment(key) {
			key.addTo(d.throttledReplicasToRemove)
		}
	}
	for _, topic := range slices.Sorted(maps.Keys(d.throttledReplicasToRemove)) {
		slices.Sort(d.throttledReplicasToRemove[topic].Leaders)
		slices.Sort(d.throttledReplicasToRemove[topic].Followers)
		r, refused := d.history.refusedRemovals[topic]
		if refused {
			d.throttleWaits = append(d.throttleWaits, Wait{Reason: Refused, Message: fmt.Sprintf("the throttled replicas of topic %s cannot be removed: %v", topic, r.err)})
		}
		if d.observation.at.Before(r.retryAt) {
			delete(d.throttledReplicasToRemove, topic)
		}
	}
}

func (key throttleEntry) addTo(topics map[string]observed.ThrottledReplicas) {
	lists := topics[key.topic]
	if key.side == leaderSide {
		lists.Leaders = append(lists.Leaders, key.entry)
	} else {
		lists.Followers = append(lists.Followers, key.entry)
	}
	topics[key.topic] = lists
}

// belongsToForeignReassignment reports whether an entry probably belongs to a reassignment of somebody else: its partition is
// being reassigned, but not by this rebalance, and this process has not added the entry.
func (d *decisionState) belongsToForeignReassignment(key throttleEntry) bool {
	id, _, _ := observed.ParseThrottledReplica(key.entry)
	p := observed.FindPartition(d.observation.partitions, observed.TopicPartition{Topic: key.topic, Partition: id})
	s := d.findStep(key.topic, id)
	return p != nil && p.Reassigning() && !d.history.addedEntries[key] && (s == nil || !isOwnReassignment(s.Step, p))
}
