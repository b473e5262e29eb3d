package executor

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

var errDown = errors.New("the broker is down")

// history is what an Executor has observed and written in earlier turns. All of it can be lost.
type history struct {
	// steps has an entry for each step of the proposal.
	steps []stepHistory
	// sent are the reassignments that Kafka took, until brokers show them.
	sent map[observed.TopicPartition]sent
	// reached is how far partitions have come.
	reached map[observed.TopicPartition]*reached
	// refusals are the steps that Kafka refused; the others are refusals to cancel one, and to remove
	// the throttled replicas of a topic.
	refusals, refusedCancels map[observed.TopicPartition]refusal
	refusedRemovals          map[string]refusal
	// denial concerns the whole run, and was last repeated at deniedAt.
	denial   refusal
	deniedAt time.Time
	// stopping is for how long the run has been asked to stop, restoring for how long only throttles
	// have been left.
	stopping, restoring stopwatch
	// progress is that of the last turn.
	progress Progress
	// maybeStale is since when partitions have been shown in a way that may be out of date.
	maybeStale map[observed.TopicPartition]time.Time
	// elections counts how often a preferred leader was asked for, reloadedAt is when
	// coordinators changed last.
	elections  map[observed.TopicPartition]int
	reloadedAt time.Time

	// onlyLeaders is set for a change of leaders. It neither reads nor writes throttles, so it cannot undo those
	// of somebody else, and does not wait for a broker that is too slow to show its rates.
	onlyLeaders bool
	// topics may have throttled replicas; with allTopics set all that the proposal names
	// are asked.
	topics    map[string]bool
	allTopics bool
	every     []string
	brokers   brokerObservations
	ownership ownership
	// listed are the entries that the run may have added and has not removed, and written the rates
	// that it last set: brokers show a change late. throttled are those that it may have given its rate.
	listed    map[listed]bool
	written   map[int32]observed.Value[observed.ThrottleRates]
	throttled map[int32]bool
	// askAfter is how long it is enough to know what brokers said.
	askAfter time.Duration
	// original are the throttles that were set before this run.
	original map[int32]observed.Value[observed.ThrottleRates]
	// continues reports that the run was under way when it was first observed.
	observed, continues bool
	// unrestored counts how often the throttle of a broker that is down could not be
	// restored.
	unrestored map[int32]int
	// rate that copies have at the moment; zero at first. lag is what it follows from.
	rate int64
	lag  *lag
	// slowedBy is what has last lowered it.
	slowedBy string
	// copying reports that something was in flight after the last turn.
	copying bool
	meters  map[replica]meter
	gains   map[replica]Gain
	// arrivals are copies that began, until they show whole in the log directories of their
	// brokers.
	arrivals map[replica]arriving
	// freed are copies that were cancelled.
	freed []freed
	// samples of what was copied, the oldest first.
	samples []sample
}

// stepHistory is what the last turn has found for a step.
type stepHistory struct {
	// isUntouched reports that this process has observed the partition, and has seen no sign of a reassignment.
	isUntouched bool
	// isObserved is false before the first turn that has shown the partition.
	isObserved bool
	// hasForeignLeader stays set for all later reassignments of the step.
	hasForeignLeader bool
	// isFinished and copiedBytes are its reported progress.
	isFinished  bool
	copiedBytes int64
}

// sent is a list of replicas that Kafka took: when that was, and when it was last observed in
// flight.
type sent struct {
	begun, at time.Time
	replicas  []int32
	// cancelled ones are what the partition had before. It may seem to have them already,
	// and then show the reassignment that was cancelled.
	cancelled bool
	// shown lists are what brokers show: from then on another one is news.
	shown bool
}

// arriving is a copy of so many bytes; ended is when it was first observed to be no longer in
// flight.
type arriving struct {
	bytes int64
	ended time.Time
}

// sample is how much had been copied at a time.
type sample struct {
	at     time.Time
	copied int64
}

func newHistory(p *proposal.Proposal) history {
	topics, brokers := map[string]bool{}, map[int32]bool{}
	for i := range p.Steps {
		s := &p.Steps[i]
		topics[s.Topic] = true
		for _, id := range s.From {
			brokers[id] = true
		}
		for _, id := range s.To {
			brokers[id] = true
		}
	}
	for topic := range p.Throttles.Replicas {
		topics[topic] = true
	}
	onlyLeaders := p.OnlyChangesLeaders()
	if onlyLeaders { // any broker may have just got a replica: see mayHaveJustMoved
		for i := range p.Brokers {
			brokers[p.Brokers[i].ID] = true
		}
	}
	ownership := newOwnership(p)
	if ownership.inherits {
		for id := range p.Throttles.Rates {
			brokers[id] = true
		}
	}
	original := map[int32]observed.Value[observed.ThrottleRates]{}
	for id := range brokers {
		original[id] = observed.Known(p.Throttles.Rates[id])
	}
	for _, id := range p.Unread() {
		original[id] = observed.Unknown[observed.ThrottleRates](errDown)
	}
	return history{
		onlyLeaders: onlyLeaders, original: original, steps: make([]stepHistory, len(p.Steps)),
		unrestored: map[int32]int{}, ownership: ownership, reached: map[observed.TopicPartition]*reached{},
		listed: map[listed]bool{}, written: map[int32]observed.Value[observed.ThrottleRates]{}, throttled: map[int32]bool{},
		refusedCancels: map[observed.TopicPartition]refusal{}, refusedRemovals: map[string]refusal{},
		sent: map[observed.TopicPartition]sent{}, refusals: map[observed.TopicPartition]refusal{},
		maybeStale: map[observed.TopicPartition]time.Time{}, elections: map[observed.TopicPartition]int{},
		arrivals: map[replica]arriving{}, topics: map[string]bool{}, every: slices.Sorted(maps.Keys(topics)), allTopics: true,
		brokers: brokerObservations{asked: slices.Sorted(maps.Keys(brokers))},
	}
}

func (h *history) topicsToAsk() []string {
	if h.allTopics {
		return h.every
	}
	return slices.Sorted(maps.Keys(h.topics))
}

// begunAfter reports whether the reassignment of a partition began after a time.
func (h *history) begunAfter(of observed.TopicPartition, at time.Time) bool {
	sent, known := h.sent[of]
	return known && sent.begun.After(at)
}

// observe remembers what an observation showed.
func (h *history) observe(v *observation, s Settings) {
	h.stopping.tick(v.at, s.Stop)
	if v.dirsAt.Equal(v.at) {
		h.observeWrites(v)
		h.observeDenials(v)
	}
	h.brokers = v.brokerObservations
	if v.allTopics {
		h.topics = map[string]bool{}
	}
	for topic, list := range v.lists {
		replicas, known := list.Get()
		if !known || len(replicas.Leaders)+len(replicas.Followers) > 0 {
			h.topics[topic] = true
		} else {
			delete(h.topics, topic)
		}
	}
	for l := range h.listed {
		h.topics[l.topic] = true
	}
	h.observeRates(v, s)
}

// observeDenials counts what the user may not read like what the user may not change.
func (h *history) observeDenials(v *observation) {
	for _, id := range v.asked {
		h.deny(v.at, v.rates[id].Err())
		h.deny(v.at, v.dirs[id].Err())
	}
	for topic, list := range v.lists {
		if hopeless(list.Err()) {
			h.refuse(topicKey(topic), v.at, list.Err())
		}
	}
}

// list notes that entries were added to the lists of a topic, or removed.
func (h *history) list(topic string, lists observed.ThrottledReplicas, added bool) {
	h.topics[topic] = true
	for _, side := range []side{leaders, followers} {
		for _, entry := range side.of(lists) {
			if l := (listed{topic, side, entry}); added && h.ownership.owns(l) {
				h.listed[l] = true
			} else {
				delete(h.listed, l)
			}
		}
	}
}

// remember keeps the parts of an applied decision that the next turn needs.
func (h *history) remember(d *decision) {
	maybeStale := make(map[observed.TopicPartition]time.Time, len(d.maybeStale))
	for _, key := range d.maybeStale {
		since, known := h.maybeStale[key]
		if !known {
			since = d.now.at
		}
		maybeStale[key] = since
	}
	h.maybeStale = maybeStale
	h.freed = slices.DeleteFunc(append(h.freed, d.freed...), func(f freed) bool { return !d.now.dirsAt.Before(f.at.Add(deletion)) })
	h.rememberSteps(d)
	h.rememberSent(d)
	h.rememberArrivals(d)
	h.rememberReached(d)
	h.rememberCopied(d)
	h.restoring.tick(d.now.at, d.stepsEnded && d.progress.State == Running)
	h.progress, h.gains, h.slowedBy = d.progress, d.gains, d.slowedBy
	h.allTopics, h.copying, h.askAfter = d.atRest, d.progress.InFlight > 0, d.askAfter()
	h.rate, h.lag = min(d.rate, MaxRate), d.now.lag
}

func (h *history) rememberSteps(d *decision) {
	for i := range d.steps {
		s := &d.steps[i]
		if s.current == nil {
			continue
		}
		isAtRest := !s.inFlight() && !s.current.Reassigning() && len(s.current.Replicas) == len(s.From) && (s.hasForeignLeader || !s.mayBeCancelled())
		h.steps[i] = stepHistory{
			isObserved: true, isUntouched: isAtRest && (s.previous.isUntouched || !s.previous.isObserved),
			hasForeignLeader: s.hasForeignLeader || s.previous.hasForeignLeader,
			isFinished:       s.countsAsFinished(), copiedBytes: s.copiedBytes,
		}
	}
}

func (h *history) rememberSent(d *decision) {
	for key, sent := range h.sent {
		s := d.step(key.Topic, key.Partition)
		switch {
		case sent.begun.Equal(d.now.at):
		case s.phase == copying && s.current.Reassigning():
			sent.at = d.now.at
			h.sent[key] = sent
		case s.phase == finished || s.phase == skipped:
			delete(h.sent, key)
		case d.now.at.Sub(sent.at) >= settle || !sent.cancelled && s.current != nil && slices.Equal(s.current.Replicas, sent.replicas):
			sent.shown = true
			h.sent[key] = sent
		}
	}
}

func (h *history) rememberArrivals(d *decision) {
	// Another process may have begun them, and partitions grow.
	for i := range d.steps {
		for _, c := range d.steps[i].copies {
			h.arrivals[replica{c.step.key(), c.broker.ID}] = arriving{bytes: c.bytes + c.left}
		}
	}
	for key, a := range h.arrivals {
		if d.step(key.of.Topic, key.of.Partition).phase == copying {
			continue
		}
		if a.ended.IsZero() && !d.step(key.of.Topic, key.of.Partition).started {
			a.ended = d.now.at
			h.arrivals[key] = a
		}
		if !a.ended.IsZero() && !d.now.dirsAt.Before(a.ended) {
			delete(h.arrivals, key)
		}
	}
}

func (h *history) rememberCopied(d *decision) {
	if len(h.samples) == 0 || d.now.dirsAt.After(h.samples[len(h.samples)-1].at) {
		h.samples = append(h.samples, sample{d.now.dirsAt, d.progress.Copied})
		h.samples = slices.DeleteFunc(h.samples, func(s sample) bool { return d.now.dirsAt.Sub(s.at) > measured })
	}
}
