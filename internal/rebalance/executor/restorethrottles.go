package executor

import (
	"cmp"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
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

// observeRates completes what was set before this run: a broker that did not answer when the proposal was
// made tells it once it does. That is not stored, so a process that continues the run has to find out whether one
// before it has changed the rates. It has if it has listed replicas on the broker. It probably has if both
// directions are set, as a run does it, and the run is under way or has this very rate.
func (m *memory) observeRates(v *observation, s Settings) {
	if !m.observed {
		m.observed, m.continues = true, m.underWay(v)
	}
	rate := cmp.Or(s.Throttle, startRate)
	for id, rates := range v.rates {
		present, known := rates.Get()
		if !known || m.before[id].Known() {
			continue
		}
		both := present.Leader != nil && present.Follower != nil
		if m.throttles(v, id) || both && (m.continues || *present.Leader == rate || *present.Follower == rate) {
			present.Leader, present.Follower = nil, nil
		}
		m.before[id] = observed.Known(present)
	}
}

// underWay reports whether a partition is no longer as it was in the proposal.
func (m *memory) underWay(v *observation) bool {
	return slices.ContainsFunc(v.partitions, func(p observed.Partition) bool {
		s := m.ownership.steps[keyOf(&p)]
		return s != nil && !slices.Equal(p.Replicas, s.From)
	})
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
