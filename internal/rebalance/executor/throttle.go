package executor

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// The bounds of the adaptive throttle, which applies if the user sets none, in bytes per second for each broker. A run (the
// execution of one proposal) begins at startRate. The rate rises by a quarter with each poll of the brokers, as long as
// normal replication and the controllers keep up, and is halved when they fall behind.
const (
	startRate = 20_000_000
	// MaxRate is the highest adaptive rate. Estimates of how long a rebalance takes assume this rate.
	MaxRate = 100_000_000
)

const (
	// minRate keeps copies from standing still.
	minRate = 1_000_000
	// pausedRate is for copies that would fill a disk and cannot be cancelled. Kafka refuses zero.
	pausedRate = 1
)

// LeastCopyTime returns the shortest time in which a number of brokers can fetch a number of bytes together, and the rate of
// each broker that it assumes. A throttle of zero stands for the adaptive throttle.
func LeastCopyTime(bytes int64, brokers int, throttle int64) (least time.Duration, rate int64) {
	rate = max(cmp.Or(max(0, throttle), MaxRate), minRate)
	return max(0, time.Duration(bytes/int64(brokers)/rate)*time.Second-quotaWindow), rate
}

// chooseRate decides how fast brokers copy.
func (d *decision) chooseRate() {
	if d.settings.Throttle > 0 {
		d.rate = max(d.settings.Throttle, minRate)
		return
	}
	d.rate = max(min(cmp.Or(d.history.rate, d.rateInForce(), startRate), MaxRate), minRate)
	d.slowedBy = d.history.slowedBy
	if d.now.lag == nil || d.history.lag == nil || d.now.lag == d.history.lag {
		return
	}
	switch pressure, p := d.now.lag.pressureSince(d.history.lag, d.now); {
	case pressure == fallingBehind:
		d.rate = max(d.rate/2, minRate)
		d.slowedBy = fmt.Sprintf("the replica of %s-%d on broker %d falls behind broker %d", p.partition.Topic, p.partition.Partition, p.follower, p.leader)
	case pressure == recovering:
	case d.now.lag.controllersLag(d.brokers):
		d.rate = max(d.rate/2, minRate)
		d.slowedBy = "a controller that shares its node with a broker falls behind"
	default:
		d.rate = min(d.rate+d.rate/4, MaxRate)
	}
}

// slowdownWaits returns a Wait that names the cause if the adaptive rate has dropped to a quarter of startRate or less.
func (d *decision) slowdownWaits() []Wait {
	if d.slowedBy == "" || d.rate > startRate/4 || d.progress.InFlight == 0 {
		return nil
	}
	return []Wait{{
		Reason: Slowed, Partitions: d.progress.InFlight,
		Message: fmt.Sprintf("brokers copy at only %s/s, because %s; check that broker, or set a throttle", words.Size(d.rate), d.slowedBy),
	}}
}

// rateInForce returns the rate that an earlier process has set for this run; zero if there is none.
func (d *decision) rateInForce() int64 {
	least := int64(0)
	for _, id := range d.now.brokerIDs {
		rates, _ := d.now.rates[id].Get()
		original, _ := d.history.originalRates[id].Get()
		if rates.Follower != nil && !sameRate(rates.Follower, original.Follower) && (least == 0 || *rates.Follower < least) {
			least = *rates.Follower
		}
	}
	return least
}

// planThrottleRates adds to d.rates the brokers whose throttle rates have to change. Brokers that take part in current or
// upcoming moves get the rate of this run. All other brokers get back the rates that they had before the run.
func (d *decision) planThrottleRates() {
	across, within := d.involvedBrokers()
	for _, id := range d.now.brokerIDs {
		b := d.brokers[id]
		if b == nil {
			continue // the rates of an unregistered broker cannot be changed
		}
		present, known := d.now.rates[id].Get()
		switch {
		case known:
			if want := d.ratesOf(b, present, across[id], within[id]); !sameRates(want, present) || d.mustRewriteRates(id, want, across[id] && !b.Fenced) {
				d.rates[id] = want
			}
		case !b.Fenced:
			d.throttleWaits = append(d.throttleWaits, Wait{Reason: ThrottleUnknown, Message: fmt.Sprintf("the throttle of broker %d cannot be read or set: %v", id, d.now.rates[id].Err())})
		// The broker is down, and an earlier process may have set this run's rate on it. Restoring its rates works only if
		// the addresses of the controllers are known. So the run tries a few times, but does not wait for it: the broker may
		// have been removed, and a rate does no harm without throttled replicas.
		case !across[id] && !within[id] && d.restorable(id):
			d.rates[id] = d.originalRates(id)
		}
	}
}

// mustRewriteRates reports whether to write the rates of a broker although it already shows the wanted ones. Brokers show a
// change with a delay, so a different write may still be on its way. There are two cases:
//
//   - The last write of this process had other rates, or its result is not known.
//   - This process has not written the rates yet, and is about to start copies that involve the broker. An earlier process
//     may just have removed the rates.
func (d *decision) mustRewriteRates(id int32, want observed.ThrottleRates, copies bool) bool {
	written, tried := d.history.writtenRates[id]
	if !tried {
		return copies && len(d.reassign) > 0
	}
	rates, known := written.Get()
	return !known || !sameRates(rates, want)
}

// ratesOf returns the rates that a broker should have now. across and within say whether it takes part in moves between
// brokers, and between its own log directories.
func (d *decision) ratesOf(b *broker, present observed.ThrottleRates, across, within bool) observed.ThrottleRates {
	want := d.originalRates(b.ID)
	if across {
		want.Leader = d.rateOf(b, &b.out, present.Leader, want.Leader)
		want.Follower = d.rateOf(b, &b.in, present.Follower, want.Follower)
	}
	if within || b.within.paused {
		want.WithinBroker = d.rateOf(b, &b.within, present.WithinBroker, want.WithinBroker)
	}
	return want
}

// rateOf returns the rate that one direction of a broker should have, or nil for no limit. present is the rate that the
// broker has now, and original is the rate from before the run.
func (d *decision) rateOf(b *broker, f *flow, present, original *int64) *int64 {
	rate := f.withProduceRate(d.rate)
	switch {
	case f.paused: // this comes first, because a full disk would take all its replicas out of sync
		rate = pausedRate
	case f.hasForeignCatchUp && original == nil:
		return nil
	case f.hasForeignCatchUp:
		rate = max(rate, *original)
	case present == nil:
	case d.settings.Stop:
		return present
	// The rate is never lowered for a broker that is down or has to catch up.
	case b.Fenced || b.hasReplicaOutOfISR:
		rate = max(rate, *present)
	}
	return &rate
}

func sameRates(a, b observed.ThrottleRates) bool {
	return sameRate(a.Leader, b.Leader) && sameRate(a.Follower, b.Follower) && sameRate(a.WithinBroker, b.WithinBroker)
}

func sameRate(a, b *int64) bool {
	return a == nil && b == nil || a != nil && b != nil && *a == *b
}

// involvedBrokers are the brokers that take part in moves between brokers, and within them.
func (d *decision) involvedBrokers() (across, within map[int32]bool) {
	across = map[int32]bool{}
	within = map[int32]bool{}
	for i := range d.steps {
		s := &d.steps[i]
		switch {
		case d.settings.Stop && !s.inFlight() && !s.mayBeInFlight:
		case s.phase == movingDirs || s.mayBeInFlight:
			for id := range s.LogDirs {
				within[id] = true
			}
		case (s.inFlight() || s.phase == ready) && len(s.adding) > 0:
			for _, id := range slices.Concat(s.existing, s.To) {
				across[id] = true
			}
		}
	}
	return across, within
}

// maxRestores limits the attempts to restore the rates of a broker that is down.
const maxRestores = 3

// restorable reports whether the throttle of a broker that is down can be restored, as far as
// is known.
func (d *decision) restorable(id int32) bool {
	return d.history.originalRates[id].Known() && d.history.failedRestores[id] < maxRestores
}

// originalRates returns the rates that a broker had before this run, and goes back to.
func (d *decision) originalRates(id int32) observed.ThrottleRates {
	rates, _ := d.history.originalRates[id].Get()
	return rates
}

// observeRates fills in the original rates of brokers that did not answer when the proposal was made, as soon as they answer.
// These rates are not stored, so after a restart of Sluice a broker may show a rate that this very run has set.
//
// Both mistakes do harm: a rate of the run that is taken for an original one stays forever, and a user's rate that is taken
// for the run's is removed. The leader and follower rates count as set by the run in these cases:
//
//   - The run has throttled replicas on the broker. Then it has certainly set the rates, too.
//   - Both rates are set, as a run does it, and an earlier process has begun the run.
//   - Both rates are set, and one of them is the rate that this run begins with.
//
// The last two cases are only likely, not certain.
func (h *history) observeRates(v *observation, s Settings) {
	if !h.hasObserved {
		h.hasObserved = true
		h.isResumed = h.hasBegun(v)
	}
	rate := cmp.Or(s.Throttle, startRate)
	for id, rates := range v.rates {
		present, known := rates.Get()
		if !known || h.originalRates[id].Known() {
			continue
		}
		bothSet := present.Leader != nil && present.Follower != nil
		listsReplicas := h.hasEntryOn(v, id)
		setWhileUnderWay := bothSet && h.isResumed
		hasRateOfRun := bothSet && (*present.Leader == rate || *present.Follower == rate)
		if listsReplicas || setWhileUnderWay || hasRateOfRun {
			present.Leader = nil
			present.Follower = nil
		}
		h.originalRates[id] = observed.Known(present)
	}
}

// hasBegun reports whether a partition is no longer as it was in the proposal.
func (h *history) hasBegun(v *observation) bool {
	return slices.ContainsFunc(v.partitions, func(p observed.Partition) bool {
		s := h.ownership.steps[p.Key()]
		return s != nil && !slices.Equal(p.Replicas, s.From)
	})
}

// hasEntryOn reports whether the run has added a replica of a broker to the throttled replicas config of some topic.
func (h *history) hasEntryOn(v *observation, broker int32) bool {
	for topic, list := range v.throttledReplicas {
		lists, _ := list.Get()
		for _, side := range []side{leaders, followers} {
			for _, entry := range side.of(lists) {
				if _, id, _ := observed.ParseThrottledReplica(entry); id == broker && h.ownership.owns(throttleEntry{topic, side, entry}) {
					return true
				}
			}
		}
	}
	return false
}
