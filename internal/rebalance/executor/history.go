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

// history is what an Executor has observed and written in earlier turns (calls of Turn). It is kept only in memory. If it is
// lost, a new Executor can still continue the run, which is the execution of the proposal.
type history struct {
	// onlyLeaders is set if the proposal only changes leaders. Such a run neither reads nor writes throttles, so it cannot
	// undo the throttles of somebody else, and does not wait for a broker that is too slow to report its rates.
	onlyLeaders bool

	// The assignments. They are remembered because the metadata of the brokers may be behind.

	// steps has an entry for each step of the proposal.
	steps []stepHistory
	// accepted has the last assignment of each partition that the controller has accepted from this Executor.
	accepted map[observed.TopicPartition]acceptedAssignment
	// confirmed has the assignment closest to its target that Kafka has shown for each partition.
	confirmed map[observed.TopicPartition]*confirmedAssignment
	// staleSince is since when the metadata of a partition has looked stale.
	staleSince map[observed.TopicPartition]time.Time
	// elections counts the requests to elect each preferred leader.
	elections map[observed.TopicPartition]int
	// coordinatorMovedAt is when the leader of a partition of __consumer_offsets or a similar topic was last changed.
	coordinatorMovedAt time.Time

	// What Kafka has refused.

	// refusals has the refused changes of partitions and topic configs, refusedCancels the refused cancellations, and
	// refusedRemovals the refused removals of throttled replicas, by topic.
	refusals, refusedCancels map[observed.TopicPartition]refusal
	refusedRemovals          map[string]refusal
	// denial is a missing permission that concerns the whole run. Kafka last repeated it at deniedAt.
	denial   refusal
	deniedAt time.Time

	// The throttles: what the run has set, and what it has to restore.

	// ownership tells the throttled replicas that this run has added from those of others.
	ownership ownership
	// throttledTopics are the topics that may have throttled replicas. Each turn reads their configs. If readsAllTopics is
	// set, as in the first and the last turn, it reads the configs of all proposalTopics instead.
	throttledTopics map[string]bool
	readsAllTopics  bool
	proposalTopics  []string
	// addedEntries and writtenRates are the throttled replicas and rates that the run has written. Brokers show them with a
	// delay.
	addedEntries map[throttleEntry]bool
	writtenRates map[int32]observed.Value[observed.ThrottleRates]
	// throttledBrokers are the brokers on which this process may have set a rate. originalRates are the rates from before the
	// run.
	throttledBrokers map[int32]bool
	originalRates    map[int32]observed.Value[observed.ThrottleRates]
	// isResumed reports that an earlier process has begun the run. It is known once hasObserved is set.
	hasObserved, isResumed bool
	// failedRestores counts the attempts to restore the rates of each broker that is down.
	failedRestores map[int32]int

	// The adaptive throttle rate.

	// rate is the throttle rate of the last turn, or zero before the first turn. It is adjusted by comparing lag, the last
	// reading of follower lag, with the next reading. slowedBy says what has last lowered the rate.
	rate     int64
	lag      *lag
	slowedBy string
	// wasCopying reports that something was in flight after the last turn.
	wasCopying bool
	// meters measure how fast producers write to each watched replica.
	meters map[replica]meter

	// The disks: the last answers of the brokers, which are reused for brokerPollAfter, and the copies that have completed or
	// were canceled since.

	brokers         brokerObservations
	brokerPollAfter time.Duration
	arrivals        map[replica]pendingArrival
	cancelledCopies []cancelledCopy

	// The progress of the run.

	progress Progress
	gains    map[replica]Gain
	// samples have the copied bytes of the last rateWindow, the oldest first.
	samples []sample
	// stopping measures the time since the run was asked to stop, and restoring the time since only throttles are left to
	// restore.
	stopping, restoring stopwatch
}

// stepHistory is what the last turn has found for a step.
type stepHistory struct {
	// isUntouched reports that this process has observed the partition, and found no sign of a reassignment.
	isUntouched bool
	// isObserved is false before the first turn that has shown the partition.
	isObserved bool
	// hasForeignLeader reports that somebody else has chosen another preferred leader. It stays set for the rest of the step.
	hasForeignLeader bool
	// isFinished and copiedBytes are what the step contributed to the last reported Progress.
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
	if onlyLeaders { // mayHaveJustMoved needs the log directories of all brokers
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

// observeDenials records the reads that Kafka has denied for lack of a permission, in the same way as denied writes.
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

// recordThrottleEntries notes that entries were added to the throttled replicas configs of a topic, or removed from them.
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

// rememberAccepted updates h.accepted. It notes which assignments are still in flight and which the brokers have shown, and
// forgets those of finished and skipped steps.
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

// rememberArrivals updates h.arrivals. It keeps each copy until the disks have been read after the end of that copy.
func (h *history) rememberArrivals(d *decision) {
	// All copies in flight are recorded anew, because an earlier process may have started them, and because partitions grow.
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
