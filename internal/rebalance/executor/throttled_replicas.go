package executor

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

const (
	// maxList bounds a list of throttled replicas: Kafka takes 32,767 characters of a
	// topic's option.
	maxList = 32_000
	// all stands for all replicas in a list. Only people write it: it is left alone.
	all = "*"
)

// entry is how a list names a replica.
func entry(partition, broker int32) string {
	return strconv.Itoa(int(partition)) + ":" + strconv.Itoa(int(broker))
}

// entries are the throttled replicas of a step in flight: those that are added, and the
// old ones as leaders of the copies. A leader holds back every follower of a listed
// partition that is out of sync (ReplicaManager.shouldLeaderThrottle), so it is not
// listed while an old replica has to catch up.
func (s *step) entries() (t observed.ThrottledReplicas) {
	for _, id := range s.adding {
		t.Followers = append(t.Followers, entry(s.Partition, id))
	}
	if len(s.adding) > 0 && containsAll(s.current.InSync, s.held) {
		for _, id := range s.held {
			t.Leaders = append(t.Leaders, entry(s.Partition, id))
		}
	}
	return t
}

// throttleKnown reports whether all brokers of a step can be throttled. What was not read
// could not be restored. One that is down copies nothing.
func (d *decision) throttleKnown(s *step) bool {
	for _, ids := range [][]int32{s.held, s.adding} {
		for _, id := range ids {
			if b := d.brokers[id]; b != nil && !b.Fenced && !d.now.rates[id].Known() {
				return false
			}
		}
	}
	list, asked := d.now.lists[s.Topic]
	return !asked || list.Known()
}

// hasListRoom reports whether the lists of a topic can take the entries of one more step,
// and counts them.
func (d *decision) hasListRoom(s *step) bool {
	used, counted := d.listBytes[s.Topic]
	if !counted {
		present, _ := d.now.lists[s.Topic].Get()
		used = max(length(present.Leaders), length(present.Followers))
	}
	e := s.entries()
	more := max(length(e.Leaders), length(e.Followers))
	if used+more <= maxList {
		d.listBytes[s.Topic] = used + more
		return true
	}
	if before := d.proposal.Throttles.Replicas[s.Topic]; max(length(before.Leaders), length(before.Followers))+more > maxList {
		s.wait(Refused, "the topic's lists of throttled replicas are full of other entries; %s", removeThrottles)
	}
	return false
}

func length(list []string) int {
	n := 0
	for _, e := range list {
		n += len(e) + 1
	}
	return n
}

// setLists finds what has to be added to the lists of topics, and what has to go from them: the run's
// entries of replicas that are not being copied any more.
func (d *decision) setLists() {
	shown, wanted := d.shownEntries(), map[listed]bool{}
	for i := range d.steps {
		s := &d.steps[i]
		if s.phase != copying && !s.started || len(s.adding) == 0 {
			continue
		}
		entries := s.entries()
		for _, side := range []side{leaders, followers} {
			for _, entry := range side.of(entries) {
				l := listed{s.Topic, side, entry}
				wanted[l] = true
				if d.lacks(s, l, shown) {
					l.addTo(d.throttle)
				}
			}
		}
	}
	maps.Copy(shown, d.history.listed)
	d.unlist(shown, wanted)
}

// lacks reports whether an entry of a step has to be added. One of the run's that is shown may just have
// been removed.
func (d *decision) lacks(s *step, l listed, shown map[listed]bool) bool {
	switch {
	case shown[listed{l.topic, l.side, all}]:
		return false
	case shown[l]:
		return s.started && d.history.ownership.owns(l)
	}
	return s.started || !d.backsOff(topicKey(l.topic))
}

// shownEntries are those of all topics that were asked. The lists of the others were empty.
func (d *decision) shownEntries() map[listed]bool {
	out := map[listed]bool{}
	for _, topic := range slices.Sorted(maps.Keys(d.now.lists)) {
		lists, known := d.now.lists[topic].Get()
		if !known {
			d.unrestored = append(d.unrestored, Wait{Reason: ThrottleUnknown, Message: fmt.Sprintf("the throttled replicas of topic %s cannot be read: %v", topic, d.now.lists[topic].Err())})
		}
		for _, side := range []side{leaders, followers} {
			for _, entry := range side.of(lists) {
				out[listed{topic, side, entry}] = true
			}
		}
	}
	return out
}

func (d *decision) unlist(present, wanted map[listed]bool) {
	for l := range present {
		// The lists of a deleted topic have gone with it.
		if d.now.lists[l.topic].Known() && !wanted[l] && d.history.ownership.owns(l) && !d.othersMove(l) {
			l.addTo(d.unthrottle)
		}
	}
	for _, topic := range slices.Sorted(maps.Keys(d.unthrottle)) {
		slices.Sort(d.unthrottle[topic].Leaders)
		slices.Sort(d.unthrottle[topic].Followers)
		r, refused := d.history.refusedRemovals[topic]
		if refused {
			d.unrestored = append(d.unrestored, Wait{Reason: Refused, Message: fmt.Sprintf("the throttled replicas of topic %s cannot be removed: %v", topic, r.err)})
		}
		if d.now.at.Before(r.until) {
			delete(d.unthrottle, topic)
		}
	}
}

func (l listed) addTo(topics map[string]observed.ThrottledReplicas) {
	lists := topics[l.topic]
	if l.side == leaders {
		lists.Leaders = append(lists.Leaders, l.entry)
	} else {
		lists.Followers = append(lists.Followers, l.entry)
	}
	topics[l.topic] = lists
}

// othersMove reports whether an entry that the run has not added itself names a partition that somebody else
// reassigns.
func (d *decision) othersMove(l listed) bool {
	id, _, _ := parseEntry(l.entry)
	p, s := observed.FindPartition(d.now.partitions, observed.TopicPartition{Topic: l.topic, Partition: id}), d.step(l.topic, id)
	return p != nil && p.Reassigning() && !d.history.listed[l] && (s == nil || !ours(s.Step, p))
}
