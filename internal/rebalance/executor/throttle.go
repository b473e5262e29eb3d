package executor

import (
	"cmp"
	"fmt"
	"math"

	"github.com/sluice-kafka/sluice/internal/observed"
)

// The rate of copies if the user sets no throttle, in bytes per second for each broker: it increases by a
// quarter with each observation of the brokers, as long as nothing else slows down.
const (
	startRate = 20_000_000
	// MaxRate is also what estimates assume.
	MaxRate = 100_000_000
)

// leastRate keeps copies from standing still.
const leastRate = 1_000_000

// setRate decides how fast brokers copy.
func (d *decision) setRate() {
	if d.settings.Throttle > 0 {
		d.rate = max(d.settings.Throttle, leastRate)
		return
	}
	d.rate = min(cmp.Or(d.memory.rate, d.rateInForce(), startRate), MaxRate)
	if d.now.lag == nil || d.memory.lag == nil || d.now.lag == d.memory.lag {
		return
	}
	switch d.now.lag.judge(d.memory.lag) {
	case suffering:
		d.rate = max(d.rate/2, leastRate)
	case fine:
		if d.now.lag.controllersLag(d.brokers) {
			d.rate = max(d.rate/2, leastRate)
			return
		}
		d.rate = min(d.rate+d.rate/4, MaxRate)
	}
}

// rateInForce is the one that an Executor before this one had set; zero without one.
func (d *decision) rateInForce() int64 {
	least := int64(0)
	for _, id := range d.now.asked {
		rates, _ := d.now.rates[id].Get()
		before, _ := d.memory.before[id].Get()
		if rates.Follower != nil && !equal(rates.Follower, before.Follower) && (least == 0 || *rates.Follower < least) {
			least = *rates.Follower
		}
	}
	return least
}

// addWritten counts what producers write to partitions in flight. Their followers are never
// in sync if the throttle has no room for it: what a leader sends to followers that are in
// sync counts as well, though it is not held back (KafkaApis.sizeOfThrottledPartitions).
func (d *decision) addWritten() {
	for i := range d.steps {
		s := &d.steps[i]
		first, known := d.memory.sizes[s.key()]
		if s.phase != copying || !known || !d.now.dirsAt.After(first.at) {
			continue
		}
		rate := max(0, float64(d.size(s)-first.bytes)/d.now.dirsAt.Sub(first.at).Seconds())
		if leader := d.brokers[s.current.Leader]; leader != nil {
			leader.out.written += rate * float64(len(s.current.Replicas)-1)
		}
		for _, c := range s.copies {
			c.broker.in.written += rate
		}
	}
}

// withWritten adds what is written, in steps of a tenth so that it seldom changes.
func (f *flow) withWritten(rate int64) int64 {
	unit := max(rate/10, leastRate)
	if f.written < float64(unit)/10 {
		return rate
	}
	return rate + unit*int64(math.Ceil(f.written/float64(unit)))
}

// setRates finds the brokers whose throttle has to change: those that take part in moves
// in flight or to come have the rate of this run, all others what they had before it.
func (d *decision) setRates() {
	across, within := d.involved()
	for _, id := range d.now.asked {
		b := d.brokers[id]
		if b == nil {
			continue // what is set for a broker that is gone can only be changed once it is back
		}
		present, known := d.now.rates[id].Get()
		if !known && b.Fenced {
			// It may still have the rate of this run, from a process before this one. Without
			// the controllers' addresses that cannot be changed, and without throttled
			// replicas it does no harm: the run does not wait for a broker that was removed.
			if !across[id] && !within[id] && d.restorable(id) {
				d.rates[id] = d.before(id)
			}
			continue
		}
		if !known {
			d.unread = append(d.unread, Wait{Reason: ThrottleUnknown, Message: fmt.Sprintf("the throttle of broker %d cannot be read: %v", id, d.now.rates[id].Err())})
			continue
		}
		want := d.before(id)
		if across[id] {
			want.Leader = d.brokerRate(b, b.out.withWritten(d.rate), present.Leader)
			want.Follower = d.brokerRate(b, b.in.withWritten(d.rate), present.Follower)
		}
		if within[id] {
			want.WithinBroker = d.brokerRate(b, d.rate, present.WithinBroker)
		}
		if !sameRates(want, present) {
			d.rates[id] = want
		}
	}
}

// brokerRate is the rate of this run for one broker. It is never lowered for one that is
// down or has to catch up.
func (d *decision) brokerRate(b *broker, rate int64, present *int64) *int64 {
	if d.settings.Stop && present != nil {
		return present
	}
	if (b.Fenced || b.behind) && present != nil {
		rate = max(rate, *present)
	}
	return &rate
}

func sameRates(a, b observed.ThrottleRates) bool {
	return equal(a.Leader, b.Leader) && equal(a.Follower, b.Follower) && equal(a.WithinBroker, b.WithinBroker)
}

func equal(a, b *int64) bool {
	return a == nil && b == nil || a != nil && b != nil && *a == *b
}

// involved are the brokers that take part in moves between brokers, and within them.
func (d *decision) involved() (across, within map[int32]bool) {
	across, within = map[int32]bool{}, map[int32]bool{}
	for i := range d.steps {
		s := &d.steps[i]
		if !s.inFlight() && d.settings.Stop {
			continue
		}
		switch {
		case s.phase == placing:
			for id := range s.LogDirs {
				within[id] = true
			}
		case (s.inFlight() || s.phase == ready) && len(s.adding) > 0:
			for _, id := range s.held {
				across[id] = true
			}
			for _, id := range s.To {
				across[id] = true
			}
		}
	}
	return across, within
}
