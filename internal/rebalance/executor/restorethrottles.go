package executor

import (
	"github.com/sluice-kafka/sluice/internal/observed"
)

// maxRestores is how often it is tried to restore the throttle of a broker that is down.
const maxRestores = 3

// restorable reports whether the throttle of a broker that is down can be restored, as far as
// is known.
func (d *decision) restorable(id int32) bool {
	return d.memory.before[id].Known() && d.memory.unrestored[id] < maxRestores
}

// before are the rates that a broker goes back to.
func (d *decision) before(id int32) observed.ThrottleRates {
	rates, _ := d.memory.before[id].Get()
	return rates
}

// observeRates completes what was set before this run: a broker that was down when the
// proposal was made tells it once it is up. Where replicas on it are throttled one by one,
// or it has the rate of others that were changed, an Executor before this one has changed it.
//
// One broker that was changed tells of others, so these come first, in whatever order.
func (m *memory) observeRates(v *observation) {
	for again := true; again; {
		again = false
		for id, rates := range v.rates {
			if present, known := rates.Get(); known && !m.before[id].Known() && (m.throttles(v, id) || m.changedAlike(v, present)) {
				m.before[id], again = observed.Known(observed.ThrottleRates{}), true
			}
		}
	}
	for id, rates := range v.rates {
		if present, known := rates.Get(); known && !m.before[id].Known() {
			m.before[id] = observed.Known(present)
		}
	}
}

// changedAlike reports whether a broker has such a rate now that had another before this run.
// What is written to partitions in flight is added to one direction or the other.
func (m *memory) changedAlike(v *observation, rates observed.ThrottleRates) bool {
	for id, other := range v.rates {
		before, known := m.before[id].Get()
		present, ok := other.Get()
		if known && ok && (changedTo(rates.Leader, present.Leader, before.Leader) || changedTo(rates.Follower, present.Follower, before.Follower)) {
			return true
		}
	}
	return false
}

func changedTo(rate, present, before *int64) bool {
	return rate != nil && equal(rate, present) && !equal(present, before)
}

// throttles reports whether the run has listed a replica on a broker.
func (m *memory) throttles(v *observation, broker int32) bool {
	for topic, list := range v.lists {
		lists, _ := list.Get()
		for _, side := range []side{leaders, followers} {
			for _, entry := range side.of(lists) {
				if _, id, _ := parseEntry(entry); id == broker && m.ownership.owns(listed{topic, side, entry}) {
					return true
				}
			}
		}
	}
	return false
}
