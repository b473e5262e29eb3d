package scaledown

import "time"

// Default intervals between observations of Kafka.
const (
	// DefaultInterval is the minimum time between the two observations that prove a cordoned broker empty. A broker reports
	// its cordon to the controller in a heartbeat (broker.heartbeat.interval.ms, 2 s by default), so a replica that was
	// placed before that heartbeat shows up in the second observation.
	DefaultInterval = 5 * time.Second
	// DefaultUncordonedInterval is the minimum time between the two observations for a broker that is not known to be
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

// record summarizes the earlier observations of one broker.
type record struct {
	at      time.Time // of the last observation
	mode    mode      // of the last observation
	since   time.Time // when the broker was first observed in its current mode
	empty   time.Time // when the broker was first found empty in a way that counts, or zero
	holding bool      // the broker had replicas when the partitions were last observed
}

// next returns the record after a new observation, before that observation is counted as evidence. unbroken is false, and
// the evidence starts over, if the mode has changed or is inconclusive. It also starts over if the observation is older than
// the previous one, because the clock has then jumped and no interval can be trusted.
func (r record) next(at time.Time, m mode) (n record, unbroken bool) {
	unbroken = r.mode == m && m != inconclusive && !at.Before(r.at)
	n = record{at: at, mode: m, since: at, holding: r.holding}
	if unbroken {
		n.since = r.since
	}
	return n, unbroken
}

// countsAsEvidence reports whether finding the broker empty in the latest observation counts as evidence. The first
// observation that shows the cordon does not count, because its partitions may have been read before the cordon took effect.
func (r record) countsAsEvidence() bool {
	return r.mode != inconclusive && (r.mode != cordoned || r.at.After(r.since))
}
