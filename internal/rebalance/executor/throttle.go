package executor

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// The rate of copies if the user sets no throttle, in bytes per second for each broker: it increases by a
// quarter with each observation of the brokers, as long as nothing else slows down.
const (
	startRate = 20_000_000
	// MaxRate is also what estimates assume.
	MaxRate = 100_000_000
)

const (
	// minRate keeps copies from standing still.
	minRate = 1_000_000
	// pausedRate is for copies that would fill a disk and cannot be cancelled. Kafka refuses zero.
	pausedRate = 1
)

// LeastCopyTime returns how long some brokers need at least to fetch a number of bytes, and the rate of each broker. A throttle
// of zero is the adaptive one.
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

// slowdownWaits says why the rate is far below the one that a run begins with.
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

// planThrottleRates finds the brokers whose throttle has to change: those that take part in moves
// in flight or to come have the rate of this run, all others what they had before it.
func (d *decision) planThrottleRates() {
	across, within := d.involvedBrokers()
	for _, id := range d.now.brokerIDs {
		b := d.brokers[id]
		if b == nil {
			continue // what is set for a broker that is gone can only be changed once it is back
		}
		present, known := d.now.rates[id].Get()
		switch {
		case known:
			if want := d.ratesOf(b, present, across[id], within[id]); !sameRates(want, present) || d.mustRewriteRates(id, want, across[id] && !b.Fenced) {
				d.rates[id] = want
			}
		case !b.Fenced:
			d.throttleWaits = append(d.throttleWaits, Wait{Reason: ThrottleUnknown, Message: fmt.Sprintf("the throttle of broker %d cannot be read or set: %v", id, d.now.rates[id].Err())})
		// It may still have the rate of this run, from a process before this one. Without
		// the controllers' addresses that cannot be changed, and without throttled
		// replicas it does no harm: the run does not wait for a broker that was removed.
		case !across[id] && !within[id] && d.restorable(id):
			d.rates[id] = d.originalRates(id)
		}
	}
}

// mustRewriteRates reports whether the run may have set other rates last, whatever the broker shows so far. A process before
// this one may just have removed them, so each process sets them itself before it begins a copy.
func (d *decision) mustRewriteRates(id int32, want observed.ThrottleRates, copies bool) bool {
	written, tried := d.history.writtenRates[id]
	if !tried {
		return copies && len(d.reassign) > 0
	}
	rates, known := written.Get()
	return !known || !sameRates(rates, want)
}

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

// rateOf is the rate of this run for one direction of a broker; nil for none.
func (d *decision) rateOf(b *broker, f *flow, present, original *int64) *int64 {
	rate := f.withProduceRate(d.rate)
	switch {
	case f.paused: // a full disk would take all its replicas out of sync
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

// observeRates completes the original rates: a broker that did not answer when the proposal was made tells them
// once it does. That is not stored, so what the broker shows may be the throttle of this very run, set by a
// process before this one. Taken for the original, it would stay after the run; a user's rates that are taken
// for the run's would be removed. The rates between brokers count as the run's in these cases:
//
//   - The run has listed replicas on the broker. Then it has set the rates, too.
//   - Both directions are set, as a run does it, and the run was under way before this process.
//   - Both directions are set, and one has the rate that this run begins with.
//
// The last two are only likely.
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

// hasEntryOn reports whether the run has listed a replica on a broker.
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
