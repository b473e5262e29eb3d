package executor

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// classify finds the phase of each step. Steps and partitions are sorted alike.
func (d *decision) classify() {
	d.steps = make([]step, len(d.proposal.Steps))
	next := 0
	for i := range d.steps {
		s := &d.steps[i]
		s.Step = &d.proposal.Steps[i]
		s.previous = d.history.steps[i]
		for next < len(d.now.partitions) && observed.Compare(d.now.partitions[next].Key(), s.key()) < 0 {
			next++
		}
		if next < len(d.now.partitions) && d.now.partitions[next].Key() == s.key() {
			s.current = &d.now.partitions[next]
		}
		d.classifyStep(s)
	}
}

func (d *decision) classifyStep(s *step) {
	switch {
	// One without an ID is known from its reassignment alone.
	case s.current == nil || s.current.TopicID == "":
		if d.unsure(s) || s.current != nil {
			s.wait(NotShown, "Kafka does not show the partition at the moment")
		} else {
			s.skip("Kafka no longer shows the partition: it was deleted, or the user may no longer describe the topic")
		}
	case s.current.TopicID != s.TopicID:
		s.skip("the topic was deleted and created again after the proposal was made")
	case d.history.onlyLeaders && skipIfMoved(s):
	case s.current.Reassigning():
		d.classifyInFlight(s)
	default:
		planned := s.Step
		d.adaptOrder(s, planned)
		if newest := d.newest(s); newest != s.current {
			s.current = newest
			d.adaptOrder(s, planned)
		}
		d.classifyAtRest(s)
	}
}

// phase is the progress of a step, as observed in Kafka.
type phase int8

const (
	// finished steps have their replicas where they belong.
	finished phase = iota
	// skipped steps no longer apply.
	skipped
	// waiting steps can go on once something else has happened.
	waiting
	// ready steps can begin, as far as limits allow.
	ready
	// copying steps have a reassignment in flight, or had one just now.
	copying
	// electing steps have their replicas, and lack the preferred leader.
	electing
	// placing steps have their replicas, some in the wrong log directory.
	placing
	// failed steps were refused in a way that retrying cannot change.
	failed
	// abandoned steps are those that a stop no longer waits for.
	abandoned
)

// step of the proposal with what is known of its partition.
type step struct {
	*proposal.Step
	current  *observed.Partition
	phase    phase
	previous stepHistory
	// hasForeignLeader reports that To was adapted to a preferred leader that somebody else has chosen.
	hasForeignLeader bool
	// copiedBytes is its share of Progress.Copied.
	copiedBytes int64
	// held are the replicas without those that are being added.
	held []int32
	// adding are the replicas that are being copied, or that next would add.
	adding []int32
	// next is the list that brings a ready step on.
	next []int32
	// reason and why say what a step waits for, or why it is skipped.
	reason, why string
	// copies are the replicas in flight.
	copies []copied
	// places are those that belong into another log directory.
	places []place
	// started and cancelled steps change with this turn.
	started, cancelled bool
	// unsettled steps may have something in flight that is not observed.
	unsettled bool
}

// settle is how long a broker's metadata may be behind the controller's. With 5,000 new topics it was more
// than half a second.
const settle = 30 * time.Second

func (s *step) key() observed.TopicPartition {
	return observed.TopicPartition{Topic: s.Topic, Partition: s.Partition}
}

func (s *step) skip(format string, args ...any) {
	s.phase, s.reason, s.why = skipped, "", fmt.Sprintf(format, args...)
}

func (s *step) wait(reason Reason, format string, args ...any) {
	s.phase = waiting
	s.say(reason, format, args...)
}

// say gives a step a reason, whatever its phase.
func (s *step) say(reason Reason, format string, args ...any) {
	s.reason, s.why = reason, fmt.Sprintf(format, args...)
}

// unsure reports whether what is shown of a partition may still be out of date.
func (d *decision) unsure(s *step) bool {
	d.maybeStale = append(d.maybeStale, s.key())
	since, known := d.history.maybeStale[s.key()]
	return !known || d.now.at.Sub(since) < settle
}

func (d *decision) classifyInFlight(s *step) {
	if !ours(s.Step, s.current) {
		s.wait(OtherReassignment, "another reassignment is in flight; it continues when that has ended or is cancelled")
		return
	}
	s.phase, s.held, s.adding = copying, brokerids.Without(s.current.Replicas, s.current.Adding), s.current.Adding
	for _, id := range s.adding {
		if !d.up(id) {
			s.reason, s.why = BrokerDown, fmt.Sprintf("broker %d is down, and a replica is being copied to it; the copy continues when it runs again", id)
		}
	}
	switch {
	case s.current.Leader < 0:
		s.reason, s.why = NoLeader, noLeader
	case s.reason == "" && containsAll(s.current.InSync, s.adding):
		// Before Kafka 4.3 it ends only when all replicas are in sync, and later so if their
		// number shrinks.
		for _, id := range s.To {
			if !slices.Contains(s.current.InSync, id) && slices.Contains(s.held, id) {
				s.reason, s.why = OutOfSync, fmt.Sprintf("the reassignment ends when the replica on broker %d is in sync, for which that broker has to run", id)
			}
		}
	}
}

const replicasChanged = "its replicas are %v now: they were changed after the proposal was made"

const noLeader = "the partition has no leader to copy from; start a broker that has a replica in sync"

func (d *decision) classifyAtRest(s *step) {
	replicas := s.current.Replicas
	s.held = replicas
	sent, known := d.history.sent[s.key()]
	if known && d.awaited(s, sent) {
		s.phase, s.adding = copying, brokerids.Without(sent.replicas, replicas)
		if d.now.at.Sub(sent.at) > 2*latest {
			s.say(NotShown, "Kafka has taken its new replicas, but the broker that answers does not show them; look for a broker whose metadata is behind")
		}
		return
	}
	switch {
	case slices.Equal(replicas, s.To):
		d.classifyMoved(s)
	case (mayBeOld(s.Step, replicas, known) || !between(s.Step, replicas)) && d.unsure(s):
		s.wait(NotShown, "Kafka does not show yet how a reassignment ended")
	case between(s.Step, replicas):
		d.classifyUnmoved(s)
	default:
		s.skip(replicasChanged, replicas)
	}
}

// awaited reports whether brokers may not show yet what came of a list that Kafka took.
func (d *decision) awaited(s *step, sent sent) bool {
	return !sent.shown && !slices.Equal(sent.replicas, s.current.Replicas) && mixed(s.Step, s.current.Replicas) && d.now.at.Sub(sent.at) < settle
}

// mayBeOld reports whether a broker may have shown replicas that does not know yet how a
// reassignment ended: old and new ones are together then. These are too many for any list
// on the way, except where the partition gets more replicas, and this process has
// not observed how it came to them.
func mayBeOld(s *proposal.Step, replicas []int32, known bool) bool {
	return len(replicas) > min(len(s.From), len(s.To)) && mixed(s, replicas) && (!between(s, replicas) || !known && len(replicas) > len(s.From))
}

// classifyMoved judges a partition that has all its new replicas.
func (d *decision) classifyMoved(s *step) {
	preferred := s.To[0]
	switch {
	case len(s.LogDirs) > 0 && d.misplaced(s):
	case s.current.Leader != preferred && s.Elects() && d.isNewlyDemoted(preferred):
		s.skip(wasDemoted, preferred)
	case s.current.Leader >= 0 && s.current.Leader != preferred && d.mayElect(s):
		s.phase = electing
	default:
		s.phase = finished
	}
}

// classifyUnmoved judges a partition that lacks a replica, or whose replicas are in another
// order.
func (d *decision) classifyUnmoved(s *step) {
	if why := d.outdated(s); why != "" {
		s.skip("%s", why)
		return
	}
	s.phase = ready
	if d.heldBack(s, s.key()) {
		return
	}
	s.next, s.adding = d.next(s)
	switch leaving := brokerids.Without(s.held, s.next); {
	case d.history.onlyLeaders && d.mayHaveJustMoved(s) && d.unsure(s):
		s.wait(NotShown, "it may just have been reassigned; its leader changes when Kafka has shown the same replicas for %s", settle)
	case len(s.adding) > 0:
		d.classifyCopy(s)
	case len(leaving) > 0 && !d.settings.Stop && !d.mayDelete(s, s.next, leaving):
		s.phase = waiting
	}
}

// outdated is why the brokers of a step no longer allow it; empty if they do.
func (d *decision) outdated(s *step) string {
	if slices.Index(s.held, s.To[0]) != 0 && d.isNewlyDemoted(s.To[0]) {
		return fmt.Sprintf(wasDemoted, s.To[0])
	}
	for _, id := range s.To {
		switch b := d.brokers[id]; {
		case b == nil:
			return fmt.Sprintf("broker %d, which would have a replica, is no longer registered", id)
		case d.settings.Cordons[id] && !slices.Contains(s.held, id):
			return fmt.Sprintf("broker %d, which would get a replica, is being removed or cordoned", id)
		case b.cordoned:
			// From Kafka 4.3.2 on a list that names one is refused.
			return fmt.Sprintf("broker %d, which would have a replica, is cordoned", id)
		}
	}
	return ""
}

// classifyCopy judges a step whose next list adds replicas.
func (d *decision) classifyCopy(s *step) {
	if d.heldBack(s, topicKey(s.Topic)) {
		return
	}
	if s.current.Leader < 0 {
		s.wait(NoLeader, noLeader)
		return
	}
	for _, id := range s.adding {
		if !d.up(id) {
			s.wait(BrokerDown, "broker %d, which gets a replica, is down; the copy begins when it runs again", id)
			return
		}
	}
}
