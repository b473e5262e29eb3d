package executor

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/words"
)

// This file finds replica copies that do not catch up, and explains the likely cause. A step is the planned change of one
// partition.

const (
	// stallThreshold is how long the lag of a copy may fail to shrink before that is reported.
	stallThreshold = 2 * time.Minute
	// recoveryReadings is the number of consecutive readings with a shrinking lag that count as progress, even if the lag is
	// still above its earlier minimum. This covers a copy that catches up again after a burst of writes.
	recoveryReadings = 6
)

// CatchUpTracker tracks whether a new replica is catching up with its leader. It is exported for rebalances that Cruise Control executes
// (package ccexecutor). Normally only a new smallest lag counts as progress, because even the lag of a copy that is too slow
// falls between bursts of writes.
type CatchUpTracker struct {
	// progressAt is when the copy last made progress, or started.
	progressAt time.Time
	// smallestLag and latestLag are valid only if hasReading is set. shrinkingReadings counts the consecutive readings in
	// which the lag shrank.
	hasReading             bool
	smallestLag, latestLag int64
	shrinkingReadings      int
	// endOffset is the end offset of the copy, and fetchedAt is when that last changed.
	endOffset int64
	fetchedAt time.Time
}

// NewCatchUpTracker returns the CatchUpTracker of a copy that is observed for the first time.
func NewCatchUpTracker(at time.Time) CatchUpTracker {
	return CatchUpTracker{progressAt: at, fetchedAt: at}
}

// Stalled reports whether the copy has made no progress for stallThreshold.
func (g CatchUpTracker) Stalled(now time.Time) bool { return now.Sub(g.progressAt) >= stallThreshold }

// WithReading returns the tracker updated with a new reading of the copy's lag and end offset.
func (g CatchUpTracker) WithReading(at time.Time, lag, end int64) CatchUpTracker {
	if !g.hasReading {
		return CatchUpTracker{progressAt: g.progressAt, hasReading: true,
			smallestLag: lag, latestLag: lag, endOffset: end, fetchedAt: g.progressAt}
	}
	g.shrinkingReadings++
	if lag >= g.latestLag {
		g.shrinkingReadings = 0
	}
	if lag < g.smallestLag || g.shrinkingReadings >= recoveryReadings {
		g.progressAt = at
		g.smallestLag = lag
	}
	if end != g.endOffset {
		g.fetchedAt = at
	}
	g.latestLag = lag
	g.endOffset = end
	return g
}

// findStalls counts the copies that make no progress. It gives their steps the reason Stalled, unless they already have
// another reason to wait.
func (d *decisionState) findStalls() {
	d.copyProgress = map[replica]CatchUpTracker{}
	for i := range d.steps {
		s := &d.steps[i]
		for _, c := range s.copies {
			if slices.Contains(s.current.InSync, c.broker.ID) {
				continue
			}
			end, copyKnown := d.observation.logs.ends[replica{s.key(), c.broker.ID}]
			leaderEnd, leaderKnown := d.observation.logs.ends[replica{s.key(), s.current.Leader}]
			if g := d.trackCopy(s, c.broker.ID, copyKnown && leaderKnown, leaderEnd-end, end); g.Stalled(d.observation.at) {
				d.markStalled(s, d.explainStall(s, c.broker.ID, g))
			}
		}
	}
	d.findStalledDirMoves()
}

// trackCopy returns the CatchUpTracker of a copy, and stores it in d.copyProgress. It updates the tracker with lag and end only if they
// are known and were just read from the brokers.
func (d *decisionState) trackCopy(s *step, broker int32, known bool, lag, end int64) CatchUpTracker {
	key := replica{s.key(), broker}
	g, isTracked := d.history.copyProgress[key]
	if !isTracked {
		g = NewCatchUpTracker(d.observation.at)
	}
	if known && d.observation.polledAt.Equal(d.observation.at) {
		g = g.WithReading(d.observation.at, lag, end)
	}
	d.copyProgress[key] = g
	return g
}

func (d *decisionState) markStalled(s *step, why string) {
	d.stalledCopies++
	if s.reason == "" {
		s.setReason(Stalled, "%s", why)
	}
}

func (d *decisionState) explainStall(s *step, broker int32, g CatchUpTracker) string {
	leader := s.current.Leader
	symptom := fmt.Sprintf("the copy to broker %d has not reduced its lag for two minutes", broker)
	for _, id := range []int32{broker, leader} {
		if _, reported := d.observation.logs.ends[replica{s.key(), id}]; !reported {
			return fmt.Sprintf("%s: broker %d does not report its replica; check its disks and its log", symptom, id)
		}
	}
	if d.observation.at.Sub(g.fetchedAt) >= stallThreshold/2 {
		return fmt.Sprintf("%s: it fetches nothing from broker %d; look for errors in the log of broker %d and restart it, or raise the throttle if other topics are throttled, too",
			symptom, leader, broker)
	}
	return fmt.Sprintf("%s: producers write about %s/s to the partition, and the new replica fetches no faster than that from broker %d; raise the throttle, move fewer partitions at a time, or check the network and the disks",
		symptom, words.Size(int64(d.produceRate(s.current, leader))), leader)
}

// findStalledDirMoves finds stalled moves between the log directories of a broker. They count as stalled only if none of the
// broker's moves makes progress, because Kafka copies one of them at a time (LocalLeaderEndPoint.selectPartitionToFetch).
func (d *decisionState) findStalledDirMoves() {
	var moving []*dirMove
	lastProgressAt := map[int32]time.Time{}
	for i := range d.steps {
		for j := range d.steps[i].dirMoves {
			move := &d.steps[i].dirMoves[j]
			if move.copiedBytes < 0 {
				continue
			}
			moving = append(moving, move)
			if g := d.trackCopy(move.step, move.broker.ID, true, move.lag, move.copiedBytes); g.progressAt.After(lastProgressAt[move.broker.ID]) {
				lastProgressAt[move.broker.ID] = g.progressAt
			}
		}
	}
	for _, move := range moving {
		if d.observation.at.Sub(lastProgressAt[move.broker.ID]) >= stallThreshold {
			d.markStalled(move.step, fmt.Sprintf("the copy to log directory %s of broker %d has not reduced its lag for two minutes, while producers write about %s/s to the partitions that move there; "+
				"Kafka deletes none of their old records meanwhile; raise the throttle, or check the disks",
				move.to.Path, move.broker.ID, words.Size(int64(move.broker.dirMoveTraffic.produceRate))))
		}
	}
}
