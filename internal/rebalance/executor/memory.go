package executor

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

var errDown = errors.New("the broker is down")

// memory is what an Executor keeps from turn to turn. All of it can be lost.
type memory struct {
	// sent are the reassignments that Kafka took, until brokers show them.
	sent map[observed.TopicPartition]sent
	// refusals are the steps that Kafka refused.
	refusals map[observed.TopicPartition]refusal
	// maybeStale is since when partitions have been shown in a way that may be out of date.
	maybeStale map[observed.TopicPartition]time.Time
	// elections counts how often a preferred leader was asked for, reloadedAt is when
	// coordinators changed last.
	elections  map[observed.TopicPartition]int
	reloadedAt time.Time

	// topics may have throttled replicas; with allTopics set all that the proposal names
	// are asked.
	topics    map[string]bool
	allTopics bool
	every     []string
	brokers   brokerObservations
	// askAfter is how long it is enough to know what brokers said.
	askAfter time.Duration
	// before are the throttles that were set before this run.
	before map[int32]observed.Value[observed.ThrottleRates]
	// unrestored counts how often the throttle of a broker that is down could not be
	// restored.
	unrestored map[int32]int
	// rate that copies have at the moment; zero at first. lag is what it follows from.
	rate int64
	lag  *lag
	// copying reports that something was in flight after the last turn.
	copying bool
	// sizes are those that partitions in flight had when that was first observed.
	sizes map[observed.TopicPartition]size
	// arrivals are copies that began, until they show whole in the log directories of their
	// brokers.
	arrivals map[arrival]arriving
	// freed are copies that were cancelled.
	freed []freed
	// samples of what was copied, the oldest first.
	samples []sample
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

type arrival struct {
	of     observed.TopicPartition
	broker int32
}

// arriving is a copy of so many bytes; ended is when it was first observed to be no longer in
// flight.
type arriving struct {
	bytes int64
	ended time.Time
}

type size struct {
	at    time.Time
	bytes int64
}

// sample is how much had been copied at a time.
type sample struct {
	at     time.Time
	copied int64
}

func newMemory(p *proposal.Proposal) memory {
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
	for id := range p.Throttles.Rates {
		brokers[id] = true
	}
	before := map[int32]observed.Value[observed.ThrottleRates]{}
	for id := range brokers {
		before[id] = observed.Known(p.Throttles.Rates[id])
	}
	for _, id := range p.Unread() {
		before[id] = observed.Unknown[observed.ThrottleRates](errDown)
	}
	return memory{
		before:     before,
		unrestored: map[int32]int{},
		sent:       map[observed.TopicPartition]sent{}, refusals: map[observed.TopicPartition]refusal{},
		maybeStale: map[observed.TopicPartition]time.Time{}, elections: map[observed.TopicPartition]int{},
		arrivals: map[arrival]arriving{}, topics: map[string]bool{}, every: slices.Sorted(maps.Keys(topics)), allTopics: true,
		brokers: brokerObservations{asked: slices.Sorted(maps.Keys(brokers))},
	}
}

func (m *memory) topicsToAsk() []string {
	if m.allTopics {
		return m.every
	}
	return slices.Sorted(maps.Keys(m.topics))
}

// begunAfter reports whether the reassignment of a partition began after a time.
func (m *memory) begunAfter(of observed.TopicPartition, at time.Time) bool {
	sent, known := m.sent[of]
	return known && sent.begun.After(at)
}

// observe remembers what an observation showed.
func (m *memory) observe(v *observation) {
	m.brokers = v.brokerObservations
	if v.allTopics {
		m.topics = map[string]bool{}
	}
	for topic, list := range v.lists {
		replicas, known := list.Get()
		if !known || len(replicas.Leaders)+len(replicas.Followers) > 0 {
			m.topics[topic] = true
		} else {
			delete(m.topics, topic)
		}
	}
	m.observeRates(v)
}

// remember keeps the parts of an applied decision that the next turn needs.
func (m *memory) remember(d *decision) {
	maybeStale := make(map[observed.TopicPartition]time.Time, len(d.maybeStale))
	for _, key := range d.maybeStale {
		since, known := m.maybeStale[key]
		if !known {
			since = d.now.at
		}
		maybeStale[key] = since
	}
	m.maybeStale = maybeStale
	m.freed = slices.DeleteFunc(append(m.freed, d.freed...), func(f freed) bool { return !d.now.dirsAt.Before(f.at.Add(deletion)) })
	m.rememberSent(d)
	m.rememberArrivals(d)
	m.rememberSizes(d)
	m.allTopics, m.copying, m.askAfter = d.atRest, d.progress.InFlight > 0, d.askAfter()
	m.rate, m.lag = min(d.rate, MaxRate), d.now.lag
}

func (m *memory) rememberSent(d *decision) {
	for key, sent := range m.sent {
		s := d.step(key.Topic, key.Partition)
		switch {
		case sent.begun.Equal(d.now.at):
		case s.phase == copying && reassigning(s.current):
			sent.at = d.now.at
			m.sent[key] = sent
		case s.phase == finished || s.phase == skipped:
			delete(m.sent, key)
		case d.now.at.Sub(sent.at) >= settle || !sent.cancelled && s.current != nil && slices.Equal(s.current.Replicas, sent.replicas):
			sent.shown = true
			m.sent[key] = sent
		}
	}
}

func (m *memory) rememberArrivals(d *decision) {
	// Another process may have begun them, and partitions grow.
	for i := range d.steps {
		for _, c := range d.steps[i].copies {
			m.arrivals[arrival{c.step.key(), c.broker.ID}] = arriving{bytes: c.bytes + c.left}
		}
	}
	for key, a := range m.arrivals {
		if d.step(key.of.Topic, key.of.Partition).phase == copying {
			continue
		}
		if a.ended.IsZero() && !d.step(key.of.Topic, key.of.Partition).started {
			a.ended = d.now.at
			m.arrivals[key] = a
		}
		if !a.ended.IsZero() && !d.now.dirsAt.Before(a.ended) {
			delete(m.arrivals, key)
		}
	}
}

func (m *memory) rememberSizes(d *decision) {
	if len(m.samples) == 0 || d.now.dirsAt.After(m.samples[len(m.samples)-1].at) {
		m.samples = append(m.samples, sample{d.now.dirsAt, d.progress.Copied})
		m.samples = slices.DeleteFunc(m.samples, func(s sample) bool { return d.now.dirsAt.Sub(s.at) > measured })
	}
	sizes := map[observed.TopicPartition]size{}
	for i := range d.steps {
		s := &d.steps[i]
		if s.phase != copying {
			continue
		}
		old, known := m.sizes[s.key()]
		if !known {
			old = size{d.now.dirsAt, d.size(s)}
		}
		sizes[s.key()] = old
	}
	m.sizes = sizes
}
