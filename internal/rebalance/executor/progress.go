package executor

import (
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// This file builds the Progress that Executor.Turn returns, and chooses the pause before the next iteration, which is the next
// call of Turn. A step is the planned change of one partition.

const (
	// minIterationInterval and maxIterationInterval bound the pause between two iterations.
	minIterationInterval = time.Second
	maxIterationInterval = 10 * time.Second
	// partitionsReadPerSecond slows the iterations down in a large cluster, because each iteration reads all partitions. With
	// 50,000 partitions, for example, the pause between iterations is at least five seconds.
	partitionsReadPerSecond = 10_000
	// maxListedItems limits the length of lists in reports and messages, such as waits, skipped steps, topics and brokers.
	maxListedItems = 10
	// outOfDatePercent is the share of skipped steps at which a proposal is out of date.
	outOfDatePercent = 10
)

// reportProgress fills in d.progress, and decides when the next iteration is due and whether the execution has ended.
// Reassignments that this iteration is about to start already count as in flight.
func (d *decisionState) reportProgress() {
	d.progress = Progress{State: Running, Partitions: len(d.steps), Throttle: d.throttleRate,
		Stalled: d.stalledCopies, OthersMoving: d.countForeignReassignments()}
	p := &d.progress
	d.stepsEnded = true
	for i := range d.steps {
		s := &d.steps[i]
		d.addBytes(s)
		if d.countStep(s) {
			d.stepsEnded = false
		}
	}
	// A proposal that only changes leaders is never out of date. It copies nothing, so its remaining steps are worth
	// executing even if many were skipped.
	p.OutOfDate = !d.history.onlyChangesLeaders && isOutOfDate(p.Skipped, p.Partitions)
	p.Waits = d.waits()
	p.TopicWaits = d.topicWaits()
	p.Rate = d.history.copyRate(d.observation.polledAt, p.Copied)
	p.Left = d.timeLeft() // the estimated remaining time
	d.isIdle = d.stepsEnded && len(d.throttleWaits) == 0 && d.hasNoWrites()
	p.Again = d.pauseBeforeNextIteration() // how long the caller waits before it calls Turn again
	d.setFinalStateIfOver()
}

// countStep adds a step to the count of finished, skipped, failed or in-flight steps. It reports whether the execution still
// has to wait for the step.
func (d *decisionState) countStep(s *step) bool {
	p := &d.progress
	if s.countsAsFinished() {
		p.Finished++
	}
	switch {
	case s.phase == finished:
		return false
	case s.phase == skipped:
		p.countSkipped(s)
		return false
	case s.phase == failed:
		d.failedSteps++
		return false
	case s.phase == abandoned:
		return false
	case s.isInFlight():
		p.InFlight++
		return true
	default:
		// The step is not known to be in flight. Normally the execution waits for it. During a stop it waits only if a move
		// between log directories or the step's own reassignment may still be running.
		return !d.settings.Stop || s.mayBeMovingDirs ||
			s.current != nil && s.current.Reassigning() && isOwnReassignment(s.Step, s.current)
	}
}

// isEarlierProgressValid reports whether the progress that was reported for a step earlier still holds, even if Kafka shows
// less now. This keeps the progress from going backward when a broker restarts: for a while the broker reports no logs and
// leads no partitions, but its data is still there. A canceled copy, in contrast, really starts from zero.
func (s *step) isEarlierProgressValid() bool {
	onlyReorders := s.phase == ready && len(s.addingReplicas) == 0
	// The reason NotShown means that the metadata lacks the partition or may be stale. DiskUnknown means that a broker does
	// not report its log directories, their free space, or the replica in them.
	return s.phase == copying || s.phase == electing || onlyReorders || s.reason == NotShown || s.reason == DiskUnknown
}

// countsAsFinished reports whether a step is finished, or was finished before and only looks unfinished for the moment.
func (s *step) countsAsFinished() bool {
	return s.phase == finished || s.previousIteration.isFinished && s.isEarlierProgressValid()
}

// countSkipped counts a step that no longer applies, and reports the first ones with their reasons.
func (p *Progress) countSkipped(s *step) {
	p.Skipped++
	if len(p.SkippedSteps) < maxListedItems {
		p.SkippedSteps = append(p.SkippedSteps, placement.LeftOut{Topic: s.Topic, Partition: s.Partition, Why: s.message})
	}
}

// isInFlight reports whether a replica of the step is being copied, or starts to be copied in this iteration.
func (s *step) isInFlight() bool {
	return s.phase == copying || s.isStartingNow || s.phase == movingDirs && s.mayBeMovingDirs
}

// addBytes adds to d.progress the bytes that a step has to copy in total, and the bytes that it has copied so far.
func (d *decisionState) addBytes(s *step) {
	if s.phase == skipped {
		return
	}
	copyCount := int64(0)
	for _, id := range s.To {
		if !slices.Contains(s.From, id) {
			copyCount++
			if s.phase == finished || s.phase == electing || s.phase == movingDirs || slices.Contains(s.existingReplicas, id) {
				s.copiedBytes += s.Bytes
			}
		}
	}
	if len(s.LogDirs) > 0 {
		copyCount += d.addDirMoveBytes(s)
	}
	d.progress.Bytes += copyCount * s.Bytes
	for _, c := range s.copies {
		s.copiedBytes += min(c.copiedBytes, s.Bytes)
	}
	if s.isEarlierProgressValid() {
		s.copiedBytes = max(s.copiedBytes, s.previousIteration.copiedBytes)
	}
	d.progress.Copied += s.copiedBytes
}

// addDirMoveBytes adds to s.copiedBytes what has been copied between the log directories of brokers. It returns the number of
// replicas that the step moves in this way.
func (d *decisionState) addDirMoveBytes(s *step) (moveCount int64) {
	for id := range s.LogDirs {
		if slices.Contains(s.From, id) && slices.Contains(s.To, id) {
			moveCount++
		}
	}
	if s.phase == finished || s.phase == movingDirs {
		s.copiedBytes += (moveCount - int64(len(s.dirMoves))) * s.Bytes
	}
	for _, p := range s.dirMoves {
		s.copiedBytes += min(max(0, p.copiedBytes), s.Bytes)
	}
	return moveCount
}

// timeLeft estimates how long the remaining copies take. It returns the longer of two estimates: the time that the busiest
// broker needs at the throttle rate, and the time that all remaining bytes need at the measured rate.
func (d *decisionState) timeLeft() time.Duration {
	var busiestBrokerBytes int64
	for _, b := range d.brokers {
		busiestBrokerBytes = max(busiestBrokerBytes, b.inbound.unfinishedBytes,
			b.outbound.unfinishedBytes, b.dirMoveTraffic.unfinishedBytes)
	}
	seconds := float64(busiestBrokerBytes) / float64(d.throttleRate)
	if p := &d.progress; p.Rate > 0 {
		seconds = max(seconds, float64(p.Bytes-p.Copied)/float64(p.Rate))
	}
	return time.Duration(seconds) * time.Second
}

// pauseBeforeNextIteration returns the pause before the next iteration. The pause is as short as allowed if this iteration
// writes something or has nothing left to do. Otherwise it lasts until a copy may have ended, a step may be able to start, or
// the brokers have to be polled again.
func (d *decisionState) pauseBeforeNextIteration() time.Duration {
	if d.isIdle {
		return minIterationInterval
	}
	shortestPause := d.iterationInterval()
	if !d.hasNoWrites() {
		return shortestPause
	}
	pause := min(maxIterationInterval, d.brokerPollDelay()-d.observation.at.Sub(d.observation.polledAt))
	for i := range d.steps {
		s := &d.steps[i]
		// Such a step may only be waiting for the pause between two leader changes of __consumer_offsets or a similar topic, in
		// which the group or transaction coordinators reload their state.
		if s.phase == ready || s.phase == electing {
			pause = min(pause, coordinatorReloadInterval)
		}
		if s.phase != copying {
			continue
		}
		var remainingBytes int64
		for _, c := range s.copies {
			remainingBytes = max(remainingBytes, c.remainingBytes)
		}
		pause = min(pause, d.copyTime(remainingBytes))
	}
	return max(pause, shortestPause)
}

// copyTime is how long it takes at best to copy so many bytes.
func (d *decisionState) copyTime(bytes int64) time.Duration {
	return time.Duration(float64(bytes) / float64(d.throttleRate) * float64(time.Second))
}

// iterationInterval is the least time between two iterations, each of which reads all partitions.
func (d *decisionState) iterationInterval() time.Duration {
	return min(max(minIterationInterval, time.Duration(len(d.observation.partitions)/partitionsReadPerSecond)*time.Second),
		maxIterationInterval)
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
