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
	// onlyLeaders is set for a change of leaders. It neither reads nor writes throttles, so it cannot undo those of
	// somebody else, and does not wait for a broker that is too slow to show its rates.
	onlyLeaders bool

	// The assignments, as far as the metadata of the brokers may be behind.

	// steps has an entry for each step of the proposal.
	steps     []stepHistory
	accepted  map[observed.TopicPartition]acceptedAssignment
	confirmed map[observed.TopicPartition]*confirmedAssignment
	// staleSince is since when the metadata of a partition has looked stale.
	staleSince map[observed.TopicPartition]time.Time
	// elections counts the requests to elect each preferred leader.
	elections          map[observed.TopicPartition]int
	coordinatorMovedAt time.Time

	// What Kafka has refused.

	// refusals are of reassignments, and refusedRemovals of removing the throttled replicas of a topic.
	refusals, refusedCancels map[observed.TopicPartition]refusal
	refusedRemovals          map[string]refusal
	// denial is a missing permission that concerns the whole run. Kafka last repeated it at deniedAt.
	denial   refusal
	deniedAt time.Time

	// The throttles: what the run has set, and what it has to restore.

	ownership ownership
	// throttledTopics may have throttled replicas, and are read in each turn. With readsAllTopics, as in the first and the
	// last turn, all proposalTopics are read.
	throttledTopics map[string]bool
	readsAllTopics  bool
	proposalTopics  []string
	// addedEntries and writtenRates are the last writes of the run, which the brokers show late.
	addedEntries map[throttleEntry]bool
	writtenRates map[int32]observed.Value[observed.ThrottleRates]
	// throttledBrokers may have had this run's rate, and originalRates are those from before the run.
	throttledBrokers map[int32]bool
	originalRates    map[int32]observed.Value[observed.ThrottleRates]
	// isResumed reports that an earlier process has begun the run. It is known once hasObserved is set.
	hasObserved, isResumed bool
	// failedRestores counts the attempts to restore the rates of each broker that is down.
	failedRestores map[int32]int

	// The adaptive throttle rate.

	// rate is zero before the first turn. It follows from lag, and slowedBy says what has last lowered it.
	rate     int64
	lag      *lag
	slowedBy string
	// wasCopying reports that something was in flight after the last turn.
	wasCopying bool
	meters     map[replica]meter

	// The disks: their last reading, which is reused for brokerPollAfter, and what has changed since.

	brokers         brokerObservations
	brokerPollAfter time.Duration
	arrivals        map[replica]pendingArrival
	cancelledCopies []cancelledCopy

	// The progress of the run.

	progress Progress
	gains    map[replica]Gain
	// samples have the copied bytes of the last rateWindow, the oldest first.
	samples []sample
	// stopping runs since the run was asked to stop, and restoring since only throttles are left.
	stopping, restoring stopwatch
}

// stepHistory is what the last turn has found for a step.
type stepHistory struct {
	// isUntouched reports that this process has observed the partition, and found no sign of a reassignment.
	isUntouched bool
	// isObserved is false before the first turn that has shown the partition.
	isObserved bool
	// hasForeignLeader stays set for all later reassignments of the step.
	hasForeignLeader bool
	// isFinished and copiedBytes are its reported progress.
	isFinished  bool
	copiedBytes int64
}

// acceptedAssignment is an assignment that the controller has accepted. lastSeenAt is when its reassignment was last
// observed in flight.
type acceptedAssignment struct {
	acceptedAt, lastSeenAt time.Time
	replicas               []int32
	// cancelled reports that replicas is the assignment that a cancellation restores. A broker whose metadata is behind
	// may first show that assignment, and then the cancelled reassignment.
	cancelled bool
	// isVisible reports that brokers have shown this assignment. Any other assignment that they show afterwards is a real
	// change.
	isVisible bool
}

// pendingArrival is a copy that the last reading of the disks may not include. endedAt is when it was first observed to
// have ended.
type pendingArrival struct {
	bytes   int64
	endedAt time.Time
}

// sample is how much had been copied at a time.
type sample struct {
	at     time.Time
	copied int64
}

func newHistory(p *proposal.Proposal) history {
	topics := map[string]bool{}
	brokers := map[int32]bool{}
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
		onlyLeaders: onlyLeaders, originalRates: original, steps: make([]stepHistory, len(p.Steps)),
		failedRestores: map[int32]int{}, ownership: ownership, confirmed: map[observed.TopicPartition]*confirmedAssignment{},
		addedEntries: map[throttleEntry]bool{}, writtenRates: map[int32]observed.Value[observed.ThrottleRates]{}, throttledBrokers: map[int32]bool{},
		refusedCancels: map[observed.TopicPartition]refusal{}, refusedRemovals: map[string]refusal{},
		accepted: map[observed.TopicPartition]acceptedAssignment{}, refusals: map[observed.TopicPartition]refusal{},
		staleSince: map[observed.TopicPartition]time.Time{}, elections: map[observed.TopicPartition]int{},
		arrivals: map[replica]pendingArrival{}, throttledTopics: map[string]bool{}, proposalTopics: slices.Sorted(maps.Keys(topics)), readsAllTopics: true,
		brokers: brokerObservations{brokerIDs: slices.Sorted(maps.Keys(brokers))},
	}
}

func (h *history) topicsToRead() []string {
	if h.readsAllTopics {
		return h.proposalTopics
	}
	return slices.Sorted(maps.Keys(h.throttledTopics))
}

// begunAfter reports whether the reassignment of a partition began after a time.
func (h *history) begunAfter(tp observed.TopicPartition, at time.Time) bool {
	sent, known := h.accepted[tp]
	return known && sent.acceptedAt.After(at)
}

// observe remembers what an observation showed.
func (h *history) observe(v *observation, s Settings) {
	h.stopping.tick(v.at, s.Stop)
	if v.dirsAt.Equal(v.at) {
		h.observeWrites(v)
		h.observeDenials(v)
	}
	h.brokers = v.brokerObservations
	if v.hasAllTopics {
		h.throttledTopics = map[string]bool{}
	}
	for topic, list := range v.throttledReplicas {
		replicas, known := list.Get()
		if !known || len(replicas.Leaders)+len(replicas.Followers) > 0 {
			h.throttledTopics[topic] = true
		} else {
			delete(h.throttledTopics, topic)
		}
	}
	for l := range h.addedEntries {
		h.throttledTopics[l.topic] = true
	}
	h.observeRates(v, s)
}

// observeDenials treats a denied read like a denied write.
func (h *history) observeDenials(v *observation) {
	for _, id := range v.brokerIDs {
		h.recordDenial(v.at, v.rates[id].Err())
		h.recordDenial(v.at, v.dirs[id].Err())
	}
	for topic, list := range v.throttledReplicas {
		if isPermanent(list.Err()) {
			h.recordRefusal(topicKey(topic), v.at, list.Err())
		}
	}
}

// recordThrottleEntries notes that entries were added to the lists of a topic, or removed.
func (h *history) recordThrottleEntries(topic string, lists observed.ThrottledReplicas, added bool) {
	h.throttledTopics[topic] = true
	for _, side := range []side{leaders, followers} {
		for _, entry := range side.of(lists) {
			if l := (throttleEntry{topic, side, entry}); added && h.ownership.owns(l) {
				h.addedEntries[l] = true
			} else {
				delete(h.addedEntries, l)
			}
		}
	}
}

// remember keeps the parts of an applied decision that the next turn needs.
func (h *history) remember(d *decision) {
	maybeStale := make(map[observed.TopicPartition]time.Time, len(d.maybeStale))
	for _, key := range d.maybeStale {
		since, known := h.staleSince[key]
		if !known {
			since = d.now.at
		}
		maybeStale[key] = since
	}
	h.staleSince = maybeStale
	h.cancelledCopies = slices.DeleteFunc(append(h.cancelledCopies, d.cancelledCopies...), func(f cancelledCopy) bool { return !d.now.dirsAt.Before(f.at.Add(logDeletionDelay)) })
	h.rememberSteps(d)
	h.rememberAccepted(d)
	h.rememberArrivals(d)
	h.rememberConfirmed(d)
	h.rememberCopied(d)
	h.restoring.tick(d.now.at, d.stepsEnded && d.progress.State == Running)
	h.progress = d.progress
	h.gains = d.gains
	h.slowedBy = d.slowedBy
	h.readsAllTopics = d.isIdle
	h.wasCopying = d.progress.InFlight > 0
	h.brokerPollAfter = d.nextBrokerPoll()
	h.rate = min(d.rate, MaxRate)
	h.lag = d.now.lag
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

func (h *history) rememberAccepted(d *decision) {
	for key, sent := range h.accepted {
		s := d.step(key.Topic, key.Partition)
		switch {
		case sent.acceptedAt.Equal(d.now.at):
		case s.phase == copying && s.current.Reassigning():
			sent.lastSeenAt = d.now.at
			h.accepted[key] = sent
		case s.phase == finished || s.phase == skipped:
			delete(h.accepted, key)
		case d.now.at.Sub(sent.lastSeenAt) >= maxMetadataLag || !sent.cancelled && s.current != nil && slices.Equal(s.current.Replicas, sent.replicas):
			sent.isVisible = true
			h.accepted[key] = sent
		}
	}
}

func (h *history) rememberArrivals(d *decision) {
	// Another process may have begun them, and partitions grow.
	for i := range d.steps {
		for _, c := range d.steps[i].copies {
			h.arrivals[replica{c.step.key(), c.broker.ID}] = pendingArrival{bytes: c.bytes + c.remainingBytes}
		}
	}
	for key, a := range h.arrivals {
		if d.step(key.partition.Topic, key.partition.Partition).phase == copying {
			continue
		}
		if a.endedAt.IsZero() && !d.step(key.partition.Topic, key.partition.Partition).started {
			a.endedAt = d.now.at
			h.arrivals[key] = a
		}
		if !a.endedAt.IsZero() && !d.now.dirsAt.Before(a.endedAt) {
			delete(h.arrivals, key)
		}
	}
}

func (h *history) rememberCopied(d *decision) {
	if len(h.samples) == 0 || d.now.dirsAt.After(h.samples[len(h.samples)-1].at) {
		h.samples = append(h.samples, sample{d.now.dirsAt, d.progress.Copied})
		h.samples = slices.DeleteFunc(h.samples, func(s sample) bool { return d.now.dirsAt.Sub(s.at) > rateWindow })
	}
}
