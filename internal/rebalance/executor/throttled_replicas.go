package executor

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

const (
	// maxThrottleListBytes bounds a list of throttled replicas: Kafka accepts 32,767 characters in a topic config.
	maxThrottleListBytes = 32_000
	// allReplicas stands for all replicas in a list. Only people write it: it is left alone.
	allReplicas = "*"
)

// formatEntry is how a list names a replica.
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

// throttleKnown reports whether the throttles of a step's topic and running brokers were read. Otherwise they could
// not be restored.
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

// hasListRoom reports whether the lists of a topic can take the entries of one more step,
// and counts them.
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

// planThrottledReplicas finds what has to be added to the lists of topics, and what has to go from them: the run's
// entries of replicas that are not being copied any more.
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

// needsEntry reports whether an entry of a step has to be added. A step that starts adds its entries even if Kafka
// shows them, because the run may just have removed them.
func (d *decision) needsEntry(s *step, l throttleEntry, shown map[throttleEntry]bool) bool {
	switch {
	case shown[throttleEntry{l.topic, l.side, allReplicas}]:
		return false
	case shown[l]:
		return s.started && d.history.ownership.owns(l)
	}
	return s.started || !d.isBackingOff(topicKey(l.topic))
}

// observedEntries returns the entries of all topics that were read. The other topics had none.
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
		// The lists of a deleted topic have gone with it.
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

// isOfForeignReassignment reports whether an entry that the run has not added itself names a partition that somebody else
// reassigns.
func (d *decision) isOfForeignReassignment(l throttleEntry) bool {
	id, _, _ := observed.ParseThrottledReplica(l.entry)
	p := observed.FindPartition(d.now.partitions, observed.TopicPartition{Topic: l.topic, Partition: id})
	s := d.step(l.topic, id)
	return p != nil && p.Reassigning() && !d.history.addedEntries[l] && (s == nil || !isOwnReassignment(s.Step, p))
}
