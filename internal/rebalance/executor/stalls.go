package executor

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/words"
)

const (
	// stallThreshold is how long the lag of a copy may fail to shrink before that is reported.
	stallThreshold = 2 * time.Minute
	// recoveryReadings is how many readings in a row have to show a shrinking lag to count as progress without a new smallest
	// lag. It is for a copy that catches up again after a burst of writes.
	recoveryReadings = 6
)

// Gain tracks whether a copy catches up with its leader, for this executor and for Cruise Control. Only a new smallest lag
// counts as progress, because even the lag of a copy that is too slow falls between bursts of writes.
type Gain struct {
	// at is when the copy last made progress, or started.
	at time.Time
	// least is the smallest lag so far, and last is the latest lag. Both are valid only if known is set. falling counts the
	// readings in a row in which the lag shrank.
	known       bool
	least, last int64
	falling     int
	// end is the end offset of the copy, and fetched is when that last changed.
	end     int64
	fetched time.Time
}

// NewGain returns the Gain of a copy that is observed for the first time.
func NewGain(at time.Time) Gain { return Gain{at: at, fetched: at} }

// Stalled reports whether the copy has made no progress for stallThreshold.
func (g Gain) Stalled(now time.Time) bool { return now.Sub(g.at) >= stallThreshold }

// After returns the Gain updated with a new reading of the copy's lag and end offset.
func (g Gain) After(at time.Time, lag, end int64) Gain {
	if !g.known {
		return Gain{at: g.at, known: true, least: lag, last: lag, end: end, fetched: g.at}
	}
	g.falling++
	if lag >= g.last {
		g.falling = 0
	}
	if lag < g.least || g.falling >= recoveryReadings {
		g.at = at
		g.least = lag
	}
	if end != g.end {
		g.fetched = at
	}
	g.last = lag
	g.end = end
	return g
}

// findStalls counts the copies that make no progress. It gives their steps the reason Stalled, unless they already have
// another reason to wait.
func (d *decision) findStalls() {
	d.gains = map[replica]Gain{}
	for i := range d.steps {
		s := &d.steps[i]
		for _, c := range s.copies {
			if slices.Contains(s.current.InSync, c.broker.ID) {
				continue
			}
			end, shown := d.now.logs.ends[replica{s.key(), c.broker.ID}]
			source, led := d.now.logs.ends[replica{s.key(), s.current.Leader}]
			if g := d.trackCopy(s, c.broker.ID, shown && led, source-end, end); g.Stalled(d.now.at) {
				d.markStalled(s, d.whyStalled(s, c.broker.ID, g))
			}
		}
	}
	d.findStallsWithin()
}

// trackCopy returns the Gain of a copy, and stores it in d.gains. It updates the Gain with lag and end only if they are known
// and were just read from the brokers.
func (d *decision) trackCopy(s *step, broker int32, known bool, lag, end int64) Gain {
	key := replica{s.key(), broker}
	g, followed := d.history.gains[key]
	if !followed {
		g = NewGain(d.now.at)
	}
	if known && d.now.dirsAt.Equal(d.now.at) {
		g = g.After(d.now.at, lag, end)
	}
	d.gains[key] = g
	return g
}

func (d *decision) markStalled(s *step, why string) {
	d.stalls++
	if s.reason == "" {
		s.setReason(Stalled, "%s", why)
	}
}

func (d *decision) whyStalled(s *step, broker int32, g Gain) string {
	leader := s.current.Leader
	copies := fmt.Sprintf("the copy to broker %d has gained nothing for two minutes", broker)
	for _, id := range []int32{broker, leader} {
		if _, shown := d.now.logs.ends[replica{s.key(), id}]; !shown {
			return fmt.Sprintf("%s: broker %d does not report its replica; check its disks and its log", copies, id)
		}
	}
	if d.now.at.Sub(g.fetched) >= stallThreshold/2 {
		return fmt.Sprintf("%s: it fetches nothing from broker %d; look for errors in the log of broker %d and restart it, or raise the throttle if other topics are throttled, too",
			copies, leader, broker)
	}
	return fmt.Sprintf("%s: producers write about %s/s to the partition, and it gets no more than that from broker %d; raise the throttle, move fewer partitions at a time, or check the network and the disks",
		copies, words.Size(int64(d.produceRate(s.current, leader))), leader)
}

// findStallsWithin finds stalled moves between the log directories of a broker. They count as stalled only if none of the
// broker's moves makes progress, because Kafka copies one of them at a time (LocalLeaderEndPoint.selectPartitionToFetch).
func (d *decision) findStallsWithin() {
	var moving []*dirMove
	last := map[int32]time.Time{}
	for i := range d.steps {
		for j := range d.steps[i].dirMoves {
			p := &d.steps[i].dirMoves[j]
			if p.copiedBytes < 0 {
				continue
			}
			moving = append(moving, p)
			if g := d.trackCopy(p.step, p.broker.ID, true, p.lag, p.copiedBytes); g.at.After(last[p.broker.ID]) {
				last[p.broker.ID] = g.at
			}
		}
	}
	for _, p := range moving {
		if d.now.at.Sub(last[p.broker.ID]) >= stallThreshold {
			d.markStalled(p.step, fmt.Sprintf("the copy to log directory %s of broker %d has gained nothing for two minutes, while producers write about %s/s to the partitions that move there; "+
				"Kafka deletes none of their old records meanwhile; raise the throttle, or check the disks", p.to.Path, p.broker.ID, words.Size(int64(p.broker.within.produceRate))))
		}
	}
}
