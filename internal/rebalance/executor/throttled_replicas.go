package executor

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

const (
	// maxThrottleListBytes limits the length of a list, which in this file is the value of a topic's
	// leader.replication.throttled.replicas or follower.replication.throttled.replicas. Kafka accepts 32,767 characters in a
	// topic config.
	maxThrottleListBytes = 32_000
	// allReplicas is the entry that stands for all replicas of a topic. Sluice never writes it, and never removes it.
	allReplicas = "*"
)

// formatEntry returns the entry for a replica in a list, as in "3:1" for partition 3 on broker 1.
func formatEntry(partition, broker int32) string {
	return strconv.Itoa(int(partition)) + ":" + strconv.Itoa(int(broker))
}

// throttleEntries are the throttled replicas of a step in flight: the added replicas as followers, and the existing
// ones as leaders. A throttled leader slows down every follower outside the ISR (ReplicaManager.shouldLeaderThrottle),
// so the leaders are left out while an existing replica has to catch up.
func (s *step) throttleEntries() (t observed.ThrottledReplicas) {
	for _, id := range s.adding {
		t.Followers = append(t.Followers, formatEntry(s.Partition, id))
	}
	if len(s.adding) > 0 && containsAll(s.current.InSync, s.existing) {
		for _, id := range s.existing {
			t.Leaders = append(t.Leaders, formatEntry(s.Partition, id))
		}
	}
	return t
}

// throttleKnown reports whether the current throttles of a step's topic and running brokers could be read. A copy must not
// start otherwise, because the throttles could not be restored afterward.
func (d *decision) throttleKnown(s *step) bool {
	for _, ids := range [][]int32{s.existing, s.adding} {
		for _, id := range ids {
			if b := d.brokers[id]; b != nil && !b.Fenced && !d.now.rates[id].Known() {
				return false
			}
		}
	}
	list, asked := d.now.throttledReplicas[s.Topic]
	return !asked || list.Known()
}

// hasListRoom reports whether the lists of a topic have room for the entries of one more step. If so, it reserves that room
// in d.listBytes.
func (d *decision) hasListRoom(s *step) bool {
	used, counted := d.listBytes[s.Topic]
	if !counted {
		present, _ := d.now.throttledReplicas[s.Topic].Get()
		used = max(listLength(present.Leaders), listLength(present.Followers))
	}
	e := s.throttleEntries()
	more := max(listLength(e.Leaders), listLength(e.Followers))
	if used+more <= maxThrottleListBytes {
		d.listBytes[s.Topic] = used + more
		return true
	}
	if before := d.proposal.Throttles.Replicas[s.Topic]; max(listLength(before.Leaders), listLength(before.Followers))+more > maxThrottleListBytes {
		s.wait(Refused, "the topic's lists of throttled replicas are full of other entries; %s", removeThrottlesHint)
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
func (d *decision) planThrottledReplicas() {
	shown := d.observedEntries()
	wanted := map[throttleEntry]bool{}
	for i := range d.steps {
		s := &d.steps[i]
		if s.phase != copying && !s.started || len(s.adding) == 0 {
			continue
		}
		entries := s.throttleEntries()
		for _, side := range []side{leaders, followers} {
			for _, entry := range side.of(entries) {
				l := throttleEntry{s.Topic, side, entry}
				wanted[l] = true
				if d.needsEntry(s, l, shown) {
					l.addTo(d.throttle)
				}
			}
		}
	}
	maps.Copy(shown, d.history.addedEntries)
	d.planThrottleRemovals(shown, wanted)
}

// needsEntry reports whether an entry of a step has to be added. shown has the entries that Kafka reports. A step that starts
// adds its entries even if they are in shown, because the executor may just have removed them, and brokers report config
// changes with a delay.
func (d *decision) needsEntry(s *step, l throttleEntry, shown map[throttleEntry]bool) bool {
	switch {
	case shown[throttleEntry{l.topic, l.side, allReplicas}]:
		return false
	case shown[l]:
		return s.started && d.history.ownership.owns(l)
	}
	return s.started || !d.isBackingOff(topicKey(l.topic))
}

// observedEntries returns the entries of all topics whose configs were just read. The other topics had no entries when they
// were last read.
func (d *decision) observedEntries() map[throttleEntry]bool {
	out := map[throttleEntry]bool{}
	for _, topic := range slices.Sorted(maps.Keys(d.now.throttledReplicas)) {
		lists, known := d.now.throttledReplicas[topic].Get()
		if !known {
			d.throttleWaits = append(d.throttleWaits, Wait{Reason: ThrottleUnknown, Message: fmt.Sprintf("the throttled replicas of topic %s cannot be read: %v", topic, d.now.throttledReplicas[topic].Err())})
		}
		for _, side := range []side{leaders, followers} {
			for _, entry := range side.of(lists) {
				out[throttleEntry{topic, side, entry}] = true
			}
		}
	}
	return out
}

func (d *decision) planThrottleRemovals(present, wanted map[throttleEntry]bool) {
	for l := range present {
		// Topics whose lists were not read are skipped. That includes deleted topics, whose lists are gone.
		if d.now.throttledReplicas[l.topic].Known() && !wanted[l] && d.history.ownership.owns(l) && !d.isOfForeignReassignment(l) {
			l.addTo(d.unthrottle)
		}
	}
	for _, topic := range slices.Sorted(maps.Keys(d.unthrottle)) {
		slices.Sort(d.unthrottle[topic].Leaders)
		slices.Sort(d.unthrottle[topic].Followers)
		r, refused := d.history.refusedRemovals[topic]
		if refused {
			d.throttleWaits = append(d.throttleWaits, Wait{Reason: Refused, Message: fmt.Sprintf("the throttled replicas of topic %s cannot be removed: %v", topic, r.err)})
		}
		if d.now.at.Before(r.retryAt) {
			delete(d.unthrottle, topic)
		}
	}
}

func (l throttleEntry) addTo(topics map[string]observed.ThrottledReplicas) {
	lists := topics[l.topic]
	if l.side == leaders {
		lists.Leaders = append(lists.Leaders, l.entry)
	} else {
		lists.Followers = append(lists.Followers, l.entry)
	}
	topics[l.topic] = lists
}

// isOfForeignReassignment reports whether an entry probably belongs to a reassignment of somebody else: its partition is
// being reassigned, but not by this rebalance, and this process has not added the entry.
func (d *decision) isOfForeignReassignment(l throttleEntry) bool {
	id, _, _ := observed.ParseThrottledReplica(l.entry)
	p := observed.FindPartition(d.now.partitions, observed.TopicPartition{Topic: l.topic, Partition: id})
	s := d.step(l.topic, id)
	return p != nil && p.Reassigning() && !d.history.addedEntries[l] && (s == nil || !isOwnReassignment(s.Step, p))
}
