package executor

import (
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

const (
	minTurnInterval = time.Second
	maxTurnInterval = 10 * time.Second
	// partitionsReadPerSecond is how many partitions may be read for each second between turns.
	partitionsReadPerSecond = 10_000
	// maxNamed bounds how many waits and skipped steps are reported.
	maxNamed = 10
	// outOfDatePercent is the share of skipped steps at which a proposal is out of date.
	outOfDatePercent = 10
)

// report sums up how far the run is, with what this turn does.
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

// countStep adds a step to its kind, and reports whether the run has to wait for it.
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
		// A partition that is missing from the metadata may still be in flight.
		return !d.settings.Stop || s.mayBeInFlight || s.current != nil && s.current.Reassigning() && isOwnReassignment(s.Step, s.current)
	}
}

// keepsProgress reports whether a step has lost nothing, whatever Kafka shows of it. A broker that restarts shows no logs
// for a while, and has to be elected again. A copy that is cancelled, in contrast, begins again.
func (s *step) keepsProgress() bool {
	onlyReorders := s.phase == ready && len(s.adding) == 0
	return s.phase == copying || s.phase == electing || onlyReorders || s.reason == NotShown || s.reason == DiskUnknown
}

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

// inFlight reports whether something of the step is being copied after this turn.
func (s *step) inFlight() bool {
	return s.phase == copying || s.started || s.phase == movingDirs && s.mayBeInFlight
}

// addBytes counts how much of a step has to be copied, and how much is.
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

// addDirMoveBytes counts what is copied of replicas that move within their brokers, and returns
// how many there are.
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

// timeLeft estimates the rest of the run by the busiest broker, or by the measured rate of all copies if that gives
// more.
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

// nextTurn is when the next turn has something to do: when the first copy may have ended.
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

// rateWindow is the time over which the rate is reported.
const rateWindow = time.Minute

// copyRate is the rate at which bytes have been copied.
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
