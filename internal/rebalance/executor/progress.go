package executor

import (
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

const (
	// minTurnInterval and maxTurnInterval bound the pause between two turns, which are the calls of Executor.Turn.
	minTurnInterval = time.Second
	maxTurnInterval = 10 * time.Second
	// partitionsReadPerSecond slows the turns down in a large cluster. Each turn reads all partitions, so the pause between
	// turns is at least one second for this many partitions.
	partitionsReadPerSecond = 10_000
	// maxNamed bounds how many waits and skipped steps are reported.
	maxNamed = 10
	// outOfDatePercent is the share of skipped steps at which a proposal is out of date.
	outOfDatePercent = 10
)

// report fills in d.progress. Reassignments that this turn is about to start already count as in flight. report also decides
// when the next turn is due, and whether the execution has ended.
func (d *decision) report() {
	d.progress = Progress{State: Running, Partitions: len(d.steps), Throttle: d.rate, Stalled: d.stalls, OthersMoving: d.countForeignReassignments()}
	p := &d.progress
	d.stepsEnded = true
	for i := range d.steps {
		s := &d.steps[i]
		d.addBytes(s)
		if d.countStep(s) {
			d.stepsEnded = false
		}
	}
	// A change of leaders copies nothing, so its other steps are worth doing however many are skipped.
	p.OutOfDate = !d.history.onlyLeaders && isOutOfDate(p.Skipped, p.Partitions)
	p.Waits = d.waits()
	p.TopicWaits = d.topicWaits()
	p.Rate = d.history.copyRate(d.now.dirsAt, p.Copied)
	p.Left = d.timeLeft()
	d.isIdle = d.stepsEnded && len(d.throttleWaits) == 0 && d.isEmpty()
	p.Again = d.nextTurn()
	d.end()
}

// countStep adds a step to the count of finished, skipped, failed or in-flight steps. It reports whether the execution still
// has to wait for the step.
func (d *decision) countStep(s *step) bool {
	p := &d.progress
	if s.countsAsFinished() {
		p.Finished++
	}
	switch {
	case s.phase == finished:
		return false
	case s.phase == skipped:
		p.skip(s)
		return false
	case s.phase == failed:
		d.failures++
		return false
	case s.phase == abandoned:
		return false
	case s.inFlight():
		p.InFlight++
		return true
	default:
		// The step is not known to be in flight. A normal execution waits for it. A stop waits only if something may be in
		// flight after all, as for a partition that is missing from the metadata at the moment.
		return !d.settings.Stop || s.mayBeInFlight || s.current != nil && s.current.Reassigning() && isOwnReassignment(s.Step, s.current)
	}
}

// keepsProgress reports whether the progress that was reported for a step earlier still holds, even if Kafka shows less now.
// This keeps the progress from going backward when a broker restarts: the broker reports no logs for a while, and has to be
// elected again, but its data is still there. A canceled copy, in contrast, really starts from zero.
func (s *step) keepsProgress() bool {
	onlyReorders := s.phase == ready && len(s.adding) == 0
	return s.phase == copying || s.phase == electing || onlyReorders || s.reason == NotShown || s.reason == DiskUnknown
}

// countsAsFinished reports whether a step is finished, or was finished before and only looks unfinished for the moment.
func (s *step) countsAsFinished() bool {
	return s.phase == finished || s.previous.isFinished && s.keepsProgress()
}

// skip counts a step that no longer applies, and reports the first ones with their reasons.
func (p *Progress) skip(s *step) {
	p.Skipped++
	if len(p.SkippedSteps) < maxNamed {
		p.SkippedSteps = append(p.SkippedSteps, placement.LeftOut{Topic: s.Topic, Partition: s.Partition, Why: s.message})
	}
}

// inFlight reports whether a replica of the step is being copied, or starts to be copied in this turn.
func (s *step) inFlight() bool {
	return s.phase == copying || s.started || s.phase == movingDirs && s.mayBeInFlight
}

// addBytes adds to d.progress the bytes that a step has to copy in total, and the bytes that it has copied so far.
func (d *decision) addBytes(s *step) {
	if s.phase == skipped {
		return
	}
	n := int64(0)
	for _, id := range s.To {
		if !slices.Contains(s.From, id) {
			n++
			if s.phase == finished || s.phase == electing || s.phase == movingDirs || slices.Contains(s.existing, id) {
				s.copiedBytes += s.Bytes
			}
		}
	}
	if len(s.LogDirs) > 0 {
		n += d.addDirMoveBytes(s)
	}
	d.progress.Bytes += n * s.Bytes
	for _, c := range s.copies {
		s.copiedBytes += min(c.bytes, s.Bytes)
	}
	if s.keepsProgress() {
		s.copiedBytes = max(s.copiedBytes, s.previous.copiedBytes)
	}
	d.progress.Copied += s.copiedBytes
}

// addDirMoveBytes adds to s.copiedBytes what has been copied between the log directories of brokers. It returns the number of
// replicas that the step moves in this way.
func (d *decision) addDirMoveBytes(s *step) (n int64) {
	for id := range s.LogDirs {
		if slices.Contains(s.From, id) && slices.Contains(s.To, id) {
			n++
		}
	}
	if s.phase == finished || s.phase == movingDirs {
		s.copiedBytes += (n - int64(len(s.dirMoves))) * s.Bytes
	}
	for _, p := range s.dirMoves {
		s.copiedBytes += min(max(0, p.copiedBytes), s.Bytes)
	}
	return n
}

// timeLeft estimates how long the remaining copies take. It returns the longer of two estimates: the time that the busiest
// broker needs at the throttle rate, and the time that all remaining bytes need at the measured rate.
func (d *decision) timeLeft() time.Duration {
	var most int64
	for _, b := range d.brokers {
		most = max(most, b.in.total, b.out.total, b.within.total)
	}
	seconds := float64(most) / float64(d.rate)
	if p := &d.progress; p.Rate > 0 {
		seconds = max(seconds, float64(p.Bytes-p.Copied)/float64(p.Rate))
	}
	return time.Duration(seconds) * time.Second
}

// nextTurn returns the pause before the next turn. The pause is as short as allowed if this turn writes something or has
// nothing left to do. Otherwise it lasts until a copy may have ended, a step may be able to start, or the brokers have to be
// polled again.
func (d *decision) nextTurn() time.Duration {
	if d.isIdle {
		return minTurnInterval
	}
	pace := d.turnInterval()
	if !d.isEmpty() {
		return pace
	}
	next := min(maxTurnInterval, d.nextBrokerPoll()-d.now.at.Sub(d.now.dirsAt))
	for i := range d.steps {
		s := &d.steps[i]
		if s.phase == ready || s.phase == electing {
			next = min(next, coordinatorReloadInterval)
		}
		if s.phase != copying {
			continue
		}
		var left int64
		for _, c := range s.copies {
			left = max(left, c.remainingBytes)
		}
		next = min(next, d.copyTime(left))
	}
	return max(next, pace)
}

// copyTime is how long it takes at best to copy so many bytes.
func (d *decision) copyTime(bytes int64) time.Duration {
	return time.Duration(float64(bytes) / float64(d.rate) * float64(time.Second))
}

// turnInterval is the least time between two turns, each of which reads all partitions.
func (d *decision) turnInterval() time.Duration {
	return min(max(minTurnInterval, time.Duration(len(d.now.partitions)/partitionsReadPerSecond)*time.Second), maxTurnInterval)
}

// rateWindow is the time over which Progress.Rate is averaged.
const rateWindow = time.Minute

// copyRate returns the bytes per second that were copied since the oldest sample in rateWindow.
func (h *history) copyRate(at time.Time, copied int64) int64 {
	if len(h.samples) == 0 || !at.After(h.samples[0].at) {
		return 0
	}
	return max(0, int64(float64(copied-h.samples[0].copied)/at.Sub(h.samples[0].at).Seconds()))
}

// isOutOfDate reports whether a proposal must be made again, because too many of its steps no longer
// apply.
func isOutOfDate(skipped, partitions int) bool {
	return skipped > 0 && 100*skipped >= outOfDatePercent*partitions
}
