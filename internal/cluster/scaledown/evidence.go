package scaledown

import "time"

// A broker is removed only after two observations of Kafka, some time apart, have both found it empty. This file keeps the
// history of these observations, and defines the time between them.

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

// confirmationInterval returns the time that must pass between the two observations that prove a broker empty. By default,
// it is shorter for a cordoned broker, which cannot get new replicas.
func (in Input) confirmationInterval(state cordonState) time.Duration {
	switch {
	case state == stateCordoned && in.Interval > 0:
		return in.Interval
	case state == stateCordoned:
		return DefaultInterval
	case in.UncordonedInterval > 0:
		return in.UncordonedInterval
	}
	return DefaultUncordonedInterval
}

// brokerHistory summarizes the earlier observations of one broker.
type brokerHistory struct {
	observedAt  time.Time   // when the broker was last observed
	state       cordonState // whether the broker was then cordoned, unable to be cordoned, fenced, or undetermined
	stateSince  time.Time   // when the broker was first observed in its current state
	emptySince  time.Time   // the first observation that found the broker empty and counts as evidence, or zero
	hasReplicas bool        // the broker had replicas when the partitions were last observed
}

// afterObservation returns the history after a new observation. The caller sets emptySince and updates hasReplicas.
//
// isContinuous reports whether the earlier observations still count toward proving the broker empty. It is false in two
// cases:
//
//   - The cordon state has changed, or is undetermined because data is missing or the cordon has not taken effect yet.
//   - The new observation is older than the previous observation. The clock has then jumped, and no interval can be trusted.
func (h brokerHistory) afterObservation(at time.Time, state cordonState) (updated brokerHistory, isContinuous bool) {
	isContinuous = h.state == state && state != stateUndetermined && !at.Before(h.observedAt)
	updated = brokerHistory{observedAt: at, state: state, stateSince: at, hasReplicas: h.hasReplicas}
	if isContinuous {
		updated.stateSince = h.stateSince
	}
	return updated, isContinuous
}

// countsAsEvidence reports whether finding the broker empty in the latest observation counts as evidence. The first
// observation that shows the cordon does not count, because its partitions may have been read before the cordon took effect.
func (h brokerHistory) countsAsEvidence() bool {
	return h.state != stateUndetermined && (h.state != stateCordoned || h.observedAt.After(h.stateSince))
}
