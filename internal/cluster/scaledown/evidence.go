package scaledown

import "time"

// Default intervals between observations of Kafka.
const (
	// DefaultInterval is the minimum time between the two observations that show a cordoned
	// broker empty. A broker tells the controller of its cordon in a heartbeat
	// (broker.heartbeat.interval.ms, 2 s by default), so what was placed before that
	// shows in the second observation.
	DefaultInterval = 5 * time.Second
	// DefaultUncordonedInterval is the same for a broker that is not known to be
	// cordoned.
	DefaultUncordonedInterval = 30 * time.Second
)

// interval is the time that must pass between two observations of a mode.
func (in Input) interval(m mode) time.Duration {
	switch {
	case m == cordoned && in.Interval > 0:
		return in.Interval
	case m == cordoned:
		return DefaultInterval
	case in.UncordonedInterval > 0:
		return in.UncordonedInterval
	}
	return DefaultUncordonedInterval
}

// record is what is remembered of a broker.
type record struct {
	at      time.Time // of the last observation
	mode    mode      // of the last observation
	since   time.Time // of the first observation from which on the mode was the same
	empty   time.Time // of the first observation of the evidence that counts; zero without
	holding bool      // it held something in the last observation that includes partitions
}

// next is the record after an observation, before it counts as evidence. An observation that
// is not newer than the last one, or of another mode, starts everything over: the clock may
// have jumped, and then no interval is known.
func (r record) next(at time.Time, m mode) (n record, unbroken bool) {
	unbroken = r.mode == m && m != inconclusive && !at.Before(r.at)
	n = record{at: at, mode: m, since: at, holding: r.holding}
	if unbroken {
		n.since = r.since
	}
	return n, unbroken
}

// proves reports whether an observation in which the broker is empty counts as evidence. The
// first one that shows the cordon does not: its partitions may have been read before.
func (r record) proves() bool {
	return r.mode != inconclusive && (r.mode != cordoned || r.at.After(r.since))
}
