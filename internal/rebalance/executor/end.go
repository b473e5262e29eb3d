package executor

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/words"
)

const (
	// stopBound is how long a stop waits for what it cannot cancel. Then that is left to Kafka.
	stopBound = 2 * time.Minute
	// restoreBound is how long a run tries to restore throttles when nothing else is left.
	restoreBound = 3 * time.Minute
)

// stopwatch measures for how long something has been so. Time in which Kafka could not be observed does not
// count: nothing was tried in it.
type stopwatch struct {
	last time.Time
	ran  time.Duration
}

func (w *stopwatch) tick(now time.Time, running bool) {
	if !running {
		*w = stopwatch{}
		return
	}
	if !w.last.IsZero() {
		w.ran += min(now.Sub(w.last), settle)
	}
	w.last = now
}

// end gives the run its final state, if nothing is left to do or the rest cannot be done.
func (d *decision) end() {
	p := &d.progress
	bound := restoreBound
	if d.history.denial.final {
		bound = insists
	}
	switch {
	case d.atRest && d.now.allTopics:
	case d.stepsEnded && d.history.restoring.ran >= bound:
		d.leaveThrottles()
	default:
		return
	}
	d.warnOfBrokersDown()
	p.State, p.Again, p.Throttle, p.Rate, p.Warnings = Done, 0, 0, 0, d.warnings
	refused := slices.IndexFunc(p.Waits, func(w Wait) bool { return w.Reason == Refused })
	switch {
	case d.history.denial.final:
		p.State, p.Note = Failed, d.history.denial.err.Error()
	case d.settings.Stop && p.Finished+p.Skipped < p.Partitions:
		p.State = Stopped
	case d.failures > 0 && refused >= 0:
		p.State, p.Note = Failed, p.Waits[refused].Message
	}
}

const removeThrottles = "remove them with `sluice rebalance --stop` or kafka-configs.sh"

// leaveThrottles gives up on what could not be restored.
func (d *decision) leaveThrottles() {
	if brokers := slices.Sorted(maps.Keys(d.rates)); len(brokers) > 0 {
		d.warn("the throttle rates of %s could not be restored; %s", words.Brokers(brokers, maxNamed), removeThrottles)
	}
	if topics := slices.Sorted(maps.Keys(d.unthrottle)); len(topics) > 0 {
		d.warn("the throttled replicas of %s may still be listed; %s", words.Named("topic", topics, maxNamed), removeThrottles)
	}
	for _, w := range d.unrestored[:min(len(d.unrestored), maxNamed)] {
		d.warn("throttles may be left, because %s; %s", w.Message, removeThrottles)
	}
	d.actions = actions{}
}

// warnOfBrokersDown names those that went down with the rate of this run. One that is being removed is
// expected to.
func (d *decision) warnOfBrokersDown() {
	var brokers []int32
	for _, id := range slices.Sorted(maps.Keys(d.history.written)) {
		rates, known := d.history.written[id].Get()
		removed := d.proposal.Operation.Mode == placement.RemoveBrokers && slices.Contains(d.proposal.Operation.Brokers, id)
		if !d.up(id) && !removed && d.history.throttled[id] && (!known || !sameRates(rates, d.original(id))) {
			brokers = append(brokers, id)
		}
	}
	if len(brokers) > 0 {
		d.warn("the throttle rates of %s cannot be restored while it is down; they slow nothing down until replicas are throttled again; remove them with kafka-configs.sh", words.Brokers(brokers, maxNamed))
	}
}

func (d *decision) warn(format string, args ...any) {
	d.warnings = append(d.warnings, fmt.Sprintf(format, args...))
}

// unobservable is the end of a run whose user may no longer read the cluster.
func (h *history) unobservable() Progress {
	p := h.progress
	p.State, p.Again, p.Note, p.Waits, p.TopicWaits = Failed, 0, h.denial.err.Error(), nil, nil
	p.Warnings = []string{"reassignments may still be in flight, and throttles may be left; when they have ended, " + removeThrottles}
	return p
}
