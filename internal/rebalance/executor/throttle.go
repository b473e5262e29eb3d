package executor

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file chooses the replication throttle rates of the brokers during a run, which is the execution of one proposal, and
// restores their original rates afterward. A run can outlive a restart of Sluice, so an earlier process may have set rates
// for the same run.

// If the user sets no throttle, the rate adapts to the cluster. It begins at startRate, and rises by a quarter with each poll
// of the brokers as long as normal replication and the controllers keep up. It is halved when they fall behind. All rates are
// in bytes per second for each broker.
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

// LeastCopyTime returns the shortest time in which the given number of brokers can fetch the given bytes together. It also
// returns the rate per broker on which that time is based. A throttle of zero stands for the adaptive throttle.
func LeastCopyTime(bytes int64, brokers int, throttle int64) (least time.Duration, rate int64) {
	rate = max(cmp.Or(max(0, throttle), MaxRate), minRate)
	return max(0, time.Duration(bytes/int64(brokers)/rate)*time.Second-quotaWindow), rate
}

// chooseRate sets d.throttleRate to the user's throttle, or else to the adaptive rate. The adaptive rate continues from
// d.history.rate, which is the rate of the previous iteration.
func (d *decisionState) chooseRate() {
	if d.settings.Throttle > 0 {
		d.throttleRate = max(d.settings.Throttle, minRate)
		return
	}
	d.throttleRate = max(min(cmp.Or(d.history.rate, d.rateOfEarlierProcess(), startRate), MaxRate), minRate)
	d.slowdownCause = d.history.slowdownCause
	if d.observation.lag == nil || d.history.lag == nil || d.observation.lag == d.history.lag {
		return
	}
	switch trend, laggingReplica := d.observation.lag.trendSince(d.history.lag, d.observation); {
	case trend == fallingBehind:
		d.throttleRate = max(d.throttleRate/2, minRate)
		d.slowdownCause = fmt.Sprintf("the replica of %s-%d on broker %d falls behind broker %d", laggingReplica.partition.Topic, laggingReplica.partition.Partition, laggingReplica.follower, laggingReplica.leader)
	case trend == recovering:
	case d.observation.lag.isControllerBehind(d.brokers):
		d.throttleRate = max(d.throttleRate/2, minRate)
		d.slowdownCause = "a KRaft controller that is also a broker falls behind"
	default:
		d.throttleRate = min(d.throttleRate+d.throttleRate/4, MaxRate)
	}
}

// slowdownWaits returns a Wait that names the cause if the adaptive rate has dropped to a quarter of startRate or less.
func (d *decisionState) slowdownWaits() []Wait {
	if d.slowdownCause == "" || d.throttleRate > startRate/4 || d.progress.InFlight == 0 {
		return nil
	}
	return []Wait{{
		Reason: Slowed, Partitions: d.progress.InFlight,
		Message: fmt.Sprintf("brokers copy at only %s/s, because %s; check that broker, or set a throttle", words.Size(d.throttleRate), d.slowdownCause),
	}}
}

// rateOfEarlierProcess returns the rate that an earlier process has set for this run; zero if there is none.
func (d *decisionState) rateOfEarlierProcess() int64 {
	lowest := int64(0)
	for _, id := range d.observation.brokerIDs {
		rates, _ := d.observation.throttleRates[id].Get()
		original, _ := d.history.originalRates[id].Get()
		if rates.Follower != nil && !sameRate(rates.Follower, original.Follower) && (lowest == 0 || *rates.Follower < lowest) {
			lowest = *rates.Follower
		}
	}
	return lowest
}

// planThrottleRates adds to d.rates the brokers whose throttle rates have to change. Brokers that take part in current or
// upcoming moves get the rate of this run. All other brokers get back the rates that they had before the run.
func (d *decisionState) planThrottleRates() {
	betweenBrokers, betweenDirs := d.involvedBrokers()
	for _, id := range d.observation.brokerIDs {
		b := d.brokers[id]
		if b == nil {
			continue // the rates of an unregistered broker cannot be changed
		}
		current, known := d.observation.throttleRates[id].Get()
		switch {
		case known:
			if want := d.desiredRates(b, current, betweenBrokers[id], betweenDirs[id]); !sameRates(want, current) ||
				d.mustRewriteRates(id, want, betweenBrokers[id] && !b.Fenced) {
				d.rates[id] = want
			}
		case !b.Fenced:
			d.throttleWaits = append(d.throttleWaits, Wait{Reason: ThrottleUnknown, Message: fmt.Sprintf("the throttle of broker %d cannot be read or set: %v", id, d.observation.throttleRates[id].Err())})
		// The broker is down, and an earlier process may have set this run's rate on it. Only a KRaft controller accepts a
		// config change for such a broker, and Sluice may not know the controllers' addresses. So the run tries a few times to
		// restore the rates, but does not wait for the broker to return: the broker may have been removed, and a rate does no
		// harm without throttled replicas.
		case !betweenBrokers[id] && !betweenDirs[id] && d.canTryToRestoreRates(id):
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
func (d *decisionState) mustRewriteRates(id int32, want observed.ThrottleRates, takesPartInCopies bool) bool {
	written, tried := d.history.writtenRates[id]
	if !tried {
		return takesPartInCopies && len(d.reassignments) > 0
	}
	rates, known := written.Get()
	return !known || !sameRates(rates, want)
}

// desiredRates returns the rates that a broker should have now. betweenBrokers and betweenDirs say whether it takes part in
// moves between brokers, and between its own log directories.
func (d *decisionState) desiredRates(b *broker, current observed.ThrottleRates, betweenBrokers, betweenDirs bool) observed.ThrottleRates {
	want := d.originalRates(b.ID)
	if betweenBrokers {
		want.Leader = d.desiredRate(b, &b.outbound, current.Leader, want.Leader)
		want.Follower = d.desiredRate(b, &b.inbound, current.Follower, want.Follower)
	}
	if betweenDirs || b.dirMoveTraffic.paused {
		want.WithinBroker = d.desiredRate(b, &b.dirMoveTraffic, current.WithinBroker, want.WithinBroker)
	}
	return want
}

// desiredRate returns the rate that one direction of a broker should have, or nil for no limit. current is the rate that the
// broker has now, and original is the rate from before the run.
func (d *decisionState) desiredRate(b *broker, traffic *copyTraffic, current, original *int64) *int64 {
	rate := traffic.plusProduceRate(d.throttleRate)
	switch {
	case traffic.paused: // this comes first, because a full disk would take all its replicas out of sync
		rate = pausedRate
	case traffic.hasExternallyThrottledLaggingFollower && original == nil:
		return nil
	case traffic.hasExternallyThrottledLaggingFollower:
		rate = max(rate, *original)
	case current == nil:
	case d.settings.Stop:
		return current
	// The rate is never lowered for a broker that is down or has to catch up.
	case b.Fenced || b.hasReplicaOutOfISR:
		rate = max(rate, *current)
	}
	return &rate
}

func sameRates(a, b observed.ThrottleRates) bool {
	return sameRate(a.Leader, b.Leader) && sameRate(a.Follower, b.Follower) && sameRate(a.WithinBroker, b.WithinBroker)
}

func sameRate(a, b *int64) bool {
	return a == nil && b == nil || a != nil && b != nil && *a == *b
}

// involvedBrokers returns the brokers that take part in moves between brokers, and the brokers that move replicas between
// their own log directories.
func (d *decisionState) involvedBrokers() (betweenBrokers, betweenDirs map[int32]bool) {
	betweenBrokers = map[int32]bool{}
	betweenDirs = map[int32]bool{}
	for i := range d.steps {
		s := &d.steps[i]
		switch {
		case d.settings.Stop && !s.isInFlight() && !s.mayBeMovingDirs:
		case s.phase == movingDirs || s.mayBeMovingDirs:
			for id := range s.LogDirs {
				betweenDirs[id] = true
			}
		case (s.isInFlight() || s.phase == ready) && len(s.addingReplicas) > 0:
			for _, id := range slices.Concat(s.existingReplicas, s.To) {
				betweenBrokers[id] = true
			}
		}
	}
	return betweenBrokers, betweenDirs
}

// maxRestoreAttempts limits the attempts to restore the rates of a broker that is down.
const maxRestoreAttempts = 3

// canTryToRestoreRates reports whether the original rates of a broker that is down are known, and attempts to restore them
// are left.
func (d *decisionState) canTryToRestoreRates(id int32) bool {
	return d.history.originalRates[id].Known() && d.history.failedRateRestores[id] < maxRestoreAttempts
}

// originalRates returns the rates that a broker had before this run, and goes back to.
func (d *decisionState) originalRates(id int32) observed.ThrottleRates {
	rates, _ := d.history.originalRates[id].Get()
	return rates
}

// learnOriginalRates fills in the original rates of the brokers that did not answer when the proposal was made, as soon as
// they answer. Normally the first rates that such a broker shows are its original ones. But they are kept only in memory, so
// after a restart of Sluice the broker may show rates that this very run has set.
//
// A wrong guess does harm either way: the run's rate would stay forever, or the user's rate would be removed. The leader and
// follower rates count as set by the run in these cases:
//
//   - The run has throttled replicas on the broker. Then it has certainly set the rates, too.
//   - Both rates are set (a run always sets both), and an earlier process has begun the run.
//   - Both rates are set, and one of them is the rate that this run begins with.
//
// The last two cases are only likely, not certain.
func (h *history) learnOriginalRates(v *observation, s Settings) {
	if !h.hasObserved {
		h.hasObserved = true
		h.isResumed = h.hasAnyAssignmentChanged(v)
	}
	rate := cmp.Or(s.Throttle, startRate)
	for id, rates := range v.throttleRates {
		current, known := rates.Get()
		if !known || h.originalRates[id].Known() {
			continue
		}
		bothSet := current.Leader != nil && current.Follower != nil
		hasOwnThrottledReplicas := h.hasThrottledReplicaOn(v, id)
		mayBeFromEarlierProcess := bothSet && h.isResumed
		hasInitialRate := bothSet && (*current.Leader == rate || *current.Follower == rate)
		if hasOwnThrottledReplicas || mayBeFromEarlierProcess || hasInitialRate {
			current.Leader = nil
			current.Follower = nil
		}
		h.originalRates[id] = observed.Known(current)
	}
}

// hasAnyAssignmentChanged reports whether some partition of the proposal has other replicas than when the proposal was made.
func (h *history) hasAnyAssignmentChanged(v *observation) bool {
	return slices.ContainsFunc(v.partitions, func(p observed.Partition) bool {
		s := h.throttleOwnership.steps[p.Key()] // the steps of the proposal, by partition
		return s != nil && !slices.Equal(p.Replicas, s.From)
	})
}

// hasThrottledReplicaOn reports whether the run has added a replica of a broker to the throttled replicas config of some topic.
func (h *history) hasThrottledReplicaOn(v *observation, broker int32) bool {
	for topic, list := range v.throttledReplicas {
		lists, _ := list.Get()
		for _, side := range []side{leaderSide, followerSide} {
			for _, entry := range side.entriesIn(lists) {
				if _, id, _ := observed.ParseThrottledReplica(entry); id == broker &&
					h.throttleOwnership.belongsToRebalance(throttleEntry{topic, side, entry}) {
					return true
				}
			}
		}
	}
	return false
}
