package executor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-kafka/sluice/internal/observed"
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
	used += max(length(e.Leaders), length(e.Followers))
	if used > maxList {
		return false
	}
	d.listBytes[s.Topic] = used
	return true
}

func length(list []string) int {
	n := 0
	for _, e := range list {
		n += len(e) + 1
	}
	return n
}

// setLists finds what has to be added to the lists of topics, and what has to go from
// them: entries of replicas that are not being copied any more, whoever added them. Those
// of reassignments of somebody else stay.
func (d *decision) setLists() {
	desired := map[string]*observed.ThrottledReplicas{}
	for i := range d.steps {
		s := &d.steps[i]
		if s.phase != copying && !s.started || len(s.adding) == 0 {
			continue
		}
		if desired[s.Topic] == nil {
			desired[s.Topic] = &observed.ThrottledReplicas{}
		}
		e := s.entries()
		desired[s.Topic].Leaders = append(desired[s.Topic].Leaders, e.Leaders...)
		desired[s.Topic].Followers = append(desired[s.Topic].Followers, e.Followers...)
	}
	for topic, want := range desired {
		d.setList(topic, want)
	}
	for _, topic := range slices.Sorted(maps.Keys(d.now.lists)) {
		if desired[topic] == nil {
			d.setList(topic, &observed.ThrottledReplicas{})
		}
	}
}

// setList compares the lists of one topic. One that nobody asked for was empty.
func (d *decision) setList(topic string, want *observed.ThrottledReplicas) {
	list, asked := d.now.lists[topic]
	present, known := list.Get()
	if asked && !known {
		d.unread = append(d.unread, Wait{Reason: ThrottleUnknown, Message: fmt.Sprintf("the throttled replicas of topic %s cannot be read: %v", topic, list.Err())})
		return
	}
	var add, remove observed.ThrottledReplicas
	add.Leaders, remove.Leaders = d.changes(topic, present.Leaders, want.Leaders)
	add.Followers, remove.Followers = d.changes(topic, present.Followers, want.Followers)
	if len(add.Leaders)+len(add.Followers) > 0 {
		d.throttle[topic] = add
	}
	if len(remove.Leaders)+len(remove.Followers) > 0 {
		d.unthrottle[topic] = remove
	}
}

// changes are the entries that a list lacks, and those that do not belong there.
func (d *decision) changes(topic string, present, want []string) (add, remove []string) {
	if slices.Contains(present, all) {
		return nil, nil
	}
	has := make(map[string]bool, len(present))
	for _, e := range present {
		has[e] = true
	}
	for _, e := range want {
		if !has[e] {
			add = append(add, e)
		}
		delete(has, e)
	}
	for _, e := range present {
		if has[e] && !d.othersMove(topic, e) {
			remove = append(remove, e)
		}
	}
	return add, remove
}

// othersMove reports whether an entry names a partition that somebody else reassigns.
func (d *decision) othersMove(topic, entry string) bool {
	partition, _, _ := strings.Cut(entry, ":")
	id, err := strconv.ParseInt(partition, 10, 32)
	if err != nil {
		return false
	}
	i, found := slices.BinarySearchFunc(d.now.partitions, int32(id), func(p observed.Partition, id int32) int { return compare(&p, topic, id) })
	if !found || !reassigning(&d.now.partitions[i]) {
		return false
	}
	at, planned := slices.BinarySearchFunc(d.steps, int32(id), func(s step, id int32) int {
		return cmp.Or(strings.Compare(s.Topic, topic), cmp.Compare(s.Partition, id))
	})
	return !planned || d.steps[at].phase != copying
}
