package autorebalance

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// restartTimeout is how long a fenced broker counts as restarting. By default, Strimzi waits as long for a restarted pod
// (STRIMZI_OPERATION_TIMEOUT_MS).
const restartTimeout = 5 * time.Minute

// restarts tracks the brokers that restart during a scaling. A scaling starts although a broker is down, because it may not
// need that broker. But if the attempt then misses its goal, the scaling waits for the broker instead of failing.
type restarts struct {
	fencedSince map[int32]time.Time
	// seen are the brokers that were last seen restarting since the previous attempt ended.
	seen []int32
	// awaited are the restarting brokers that the next attempt waits for.
	awaited []int32
}

// update returns the state after an observation. Only the given brokers, which take part in the scaling, count.
func (r restarts) update(registration observed.Registration, brokers []int32, now time.Time) restarts {
	next := restarts{fencedSince: map[int32]time.Time{}, seen: r.seen}
	var restarting []int32
	for _, b := range registration.Brokers {
		if b.Fenced && slices.Contains(brokers, b.ID) {
			next.fencedSince[b.ID] = cmp.Or(r.fencedSince[b.ID], now)
			if now.Sub(next.fencedSince[b.ID]) < restartTimeout {
				restarting = append(restarting, b.ID)
			}
		}
	}
	if len(r.awaited) > 0 {
		next.awaited = restarting
	} else if len(restarting) > 0 {
		next.seen = restarting
	}
	return next
}

func (r restarts) waitReason() string {
	if len(r.awaited) == 0 {
		return ""
	}
	return "waiting for the restart of " + describeBrokers(r.awaited)
}

// AwaitRestarts is called when an attempt has missed its goal. If a broker has restarted during the attempt, it returns what to
// wait for, and Next waits until no broker is restarting. If it returns "", no restart explains the failure.
func (w *WaitStartTimes) AwaitRestarts() (waitReason string) {
	if len(w.restarts.seen) > 0 {
		w.restarts.awaited, w.restarts.seen = w.restarts.seen, nil
	}
	return w.restarts.waitReason()
}
