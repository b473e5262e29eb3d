package paired

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/test/sequences"
)

// recordAges are the ages of a topic's records at the start, in days. There is a record between any two retentions.
var recordAges = []float64{0.5, 20.5, 28.5, 29.5, 30.5, 200.5, 1000.5}

// record is one of the records that existed at the start.
type record struct {
	topic string
	age   float64
}

// loss says how a record was lost. The excuse is empty if there is none.
type loss struct {
	how    string
	excuse Excuse
	// newDefault is the default, in minutes, whose arrival deleted the record, if any.
	newDefault string
}

// cause is what has changed Kafka.
type cause string

const (
	bySluice    cause = "a write by Sluice"
	byStrimzi   cause = "a write by Strimzi"
	byDefault   cause = "a new default"
	byNewKafka  cause = "the defaults of a recreated Kafka"
	byLostDisks cause = "the deletion of the disks"
	byTime      cause = "time"
)

// topicRecords is a topic that existed at the start. The brokers enforce every retention at once.
type topicRecords struct {
	first, beforeCommand, last sequences.TopicState
	// ages are those of the records that remain.
	ages []float64
	// refusedDuplicates are the retentions of the second resources for this topic whose creation was refused.
	refusedDuplicates []Retention
}

// excuseForExpiry takes the age that a record has as the retention deletes it.
func (t *topicRecords) excuseForExpiry(age float64, by cause) Excuse {
	wouldKeep := func(r Retention) bool { return r != Inherited && r != Typo && age <= daysIn(r.milliseconds()) }
	switch {
	case age > daysKept(t.beforeCommand):
		return RetentionContinued
	case by == byDefault && slices.ContainsFunc(t.refusedDuplicates, wouldKeep):
		return RefusedDuplicate
	}
	return ""
}

// writeRecords fills every topic with the records that its retention keeps.
func (w *world) writeRecords() {
	for _, name := range slices.Sorted(maps.Keys(w.story.Unclaimed)) {
		t := fake.Topic{Partitions: 1, Replicas: 1}
		if retention := w.story.Unclaimed[name]; retention != Inherited {
			t.Config = map[string]string{topicRetention: retention.milliseconds()}
		}
		w.brokers.SetTopic(name, t)
	}
	for _, m := range w.story.Manifests {
		if _, exists := w.brokers.Topics()[m.Topic]; m.Topic != "" && !exists {
			w.must(fmt.Errorf("no operator has created the topic of %v: %+v", m, w.resourcesOf(m.Topic)))
		}
	}
	w.topics, w.lost = map[string]*topicRecords{}, map[record]loss{}
	for name, t := range w.brokers.Topics() {
		t.Unwritten = false
		w.brokers.SetTopic(name, t)
		state := w.stateOf(t)
		ages := slices.DeleteFunc(slices.Clone(recordAges), func(age float64) bool { return age > daysKept(state) })
		w.topics[name] = &topicRecords{first: state, last: state, ages: ages}
	}
}

func (w *world) stateOf(t fake.Topic) sequences.TopicState {
	inherited := Retention(w.brokers.defaultMinutes).in(time.Minute.Milliseconds())
	return sequences.TopicState{
		ID: t.ID, Own: t.Config,
		Effective: sequences.Fields{"cleanup.policy": "delete", topicRetention: cmp.Or(t.Config[topicRetention], inherited)},
	}
}

func daysKept(state sequences.TopicState) float64 { return daysIn(state.Effective[topicRetention]) }

func daysIn(milliseconds string) float64 {
	ms, err := strconv.ParseFloat(milliseconds, 64)
	if err != nil || ms < 0 {
		return math.Inf(1)
	}
	return ms / float64(day.Milliseconds())
}

// observe notes what a change in Kafka has cost.
func (w *world) observe(by cause) {
	w.mu.Lock()
	defer w.mu.Unlock()
	inKafka := w.brokers.Topics()
	for _, name := range slices.Sorted(maps.Keys(w.topics)) {
		t := w.topics[name]
		before := t.last
		t.last = w.stateOf(inKafka[name])
		if what := sequences.LossBetween(before, t.last); what != "" {
			w.trace("%s: %s, by %s", name, what, by)
			w.judgeProtection(name, by, before, t.last, what)
		}
		if (by == byDefault || by == byNewKafka) && daysKept(t.last) > daysKept(before) {
			w.protections.noteRaisedDefault(name)
		}
		w.removeLostRecords(name, by)
	}
}

func (w *world) removeLostRecords(name string, by cause) {
	t, elapsed := w.topics[name], time.Since(w.began).Hours()/day.Hours()
	t.ages = slices.DeleteFunc(t.ages, func(age float64) bool {
		var l loss
		switch {
		case t.last.ID != t.first.ID && by == byLostDisks:
			l.how = "the disks were deleted"
		case t.last.ID != t.first.ID:
			l.how, l.excuse = "the topic was deleted by "+string(by), w.deletions.excuseFor(name)
			if by == bySluice && w.deletions.byTopic[name].afterKafka {
				w.violate(LostWithKafka, name+" was deleted when the brokers were back")
			}
		case w.brokers.areUp && age+elapsed > daysKept(t.last):
			l.how, l.excuse = fmt.Sprintf("the retention was %v days after %s", daysKept(t.last), by), t.excuseForExpiry(age+elapsed, by)
			if slices.ContainsFunc(w.resourcesOf(name), func(t *apiv1.KafkaTopic) bool { return t.DeletionTimestamp != nil }) {
				l.excuse = cmp.Or(l.excuse, w.deletions.excuseFor(name)) // the whole topic is waiting to be deleted
			}
			if by == byDefault {
				l.newDefault = w.brokers.defaultMinutes
			}
		default:
			return false
		}
		if age+elapsed > daysKept(t.first) {
			l.excuse = Expired
		}
		w.lost[record{name, age}] = l
		return true
	})
}
