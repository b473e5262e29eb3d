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

// interval returns the time that must pass between the two observations that prove a broker empty. It depends on the broker's
// mode, that is, on whether the broker is cordoned, cannot be cordoned, or is fenced.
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
	at      time.Time // when the broker was last observed
	mode    mode      // the broker's mode at that time
	since   time.Time // when the broker was first observed in its current mode
	empty   time.Time // when the broker was first found empty with countsAsEvidence true, or zero
	holding bool      // the broker had replicas when the partitions were last observed
}

// next returns the record after a new observation, with the field empty left for the caller to set. unbroken reports whether
// the earlier observations still count toward proving the broker empty. They do not if the mode has changed or is
// inconclusive. Nor do they if the observation is older than the previous one, because the clock has then jumped and no
// interval can be trusted.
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
