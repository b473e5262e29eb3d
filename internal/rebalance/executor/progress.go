package executor

import (
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

const (
	soonest = time.Second
	latest  = 10 * time.Second
	// readEachSecond is how many partitions may be read for each second between turns.
	readEachSecond = 10_000
	// maxNamed bounds how many waits and skipped steps are reported.
	maxNamed = 10
	// outOfDatePercent of the partitions have changed since the proposal when it is made again.
	outOfDatePercent = 10
)

// report sums up how far the run is, with what this turn does.
func (d *decision) report() {
	d.progress = Progress{State: Running, Partitions: len(d.steps), Throttle: d.rate, Stalled: d.stalls, OthersMoving: d.othersMoving()}
	p := &d.progress
	d.stepsEnded = true
	for i := range d.steps {
		s := &d.steps[i]
		d.addBytes(s)
		if d.count(s) {
			d.stepsEnded = false
		}
	}
	// A change of leaders copies nothing, so its other steps are worth doing however many are skipped.
	p.OutOfDate = !d.history.onlyLeaders && isOutOfDate(p.Skipped, p.Partitions)
	p.Waits, p.TopicWaits = d.waits(), d.topicWaits()
	p.Rate = d.history.measure(d.now.dirsAt, p.Copied)
	p.Left = d.left()
	d.atRest = d.stepsEnded && len(d.unrestored) == 0 && d.none()
	p.Again = d.again()
	d.end()
}

// count adds a step to its kind, and reports whether the run has to wait for it.
func (d *decision) count(s *step) bool {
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
		// One whose topic is not shown may still be in flight.
		return !d.settings.Stop || s.unsettled || s.current != nil && s.current.Reassigning() && ours(s.Step, s.current)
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
		p.SkippedSteps = append(p.SkippedSteps, placement.LeftOut{Topic: s.Topic, Partition: s.Partition, Why: s.why})
	}
}

// inFlight reports whether something of the step is being copied after this turn.
func (s *step) inFlight() bool {
	return s.phase == copying || s.started || s.phase == placing && s.unsettled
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
			if s.phase == finished || s.phase == electing || s.phase == placing || slices.Contains(s.held, id) {
				s.copiedBytes += s.Bytes
			}
		}
	}
	if len(s.LogDirs) > 0 {
		n += d.addPlaces(s)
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

// addPlaces counts what is copied of replicas that move within their brokers, and returns
// how many there are.
func (d *decision) addPlaces(s *step) (n int64) {
	for id := range s.LogDirs {
		if slices.Contains(s.From, id) && slices.Contains(s.To, id) {
			n++
		}
	}
	if s.phase == finished || s.phase == placing {
		s.copiedBytes += (n - int64(len(s.places))) * s.Bytes
	}
	for _, p := range s.places {
		s.copiedBytes += min(max(0, p.arrived), s.Bytes)
	}
	return n
}

// left is the time that the busiest broker needs for the rest, and no less than all takes
// at the rate that was measured.
func (d *decision) left() time.Duration {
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

// again is when the next turn has something to do: when the first copy may have ended.
func (d *decision) again() time.Duration {
	if d.atRest {
		return soonest
	}
	pace := d.pace()
	if !d.none() {
		return pace
	}
	next := min(latest, d.askAfter()-d.now.at.Sub(d.now.dirsAt))
	for i := range d.steps {
		s := &d.steps[i]
		if s.phase == ready || s.phase == electing {
			next = min(next, reload)
		}
		if s.phase != copying {
			continue
		}
		var left int64
		for _, c := range s.copies {
			left = max(left, c.left)
		}
		next = min(next, d.copyTime(left))
	}
	return max(next, pace)
}

// copyTime is how long it takes at best to copy so many bytes.
func (d *decision) copyTime(bytes int64) time.Duration {
	return time.Duration(float64(bytes) / float64(d.rate) * float64(time.Second))
}

// pace is the least time between two turns, each of which reads all partitions.
func (d *decision) pace() time.Duration {
	return min(max(soonest, time.Duration(len(d.now.partitions)/readEachSecond)*time.Second), latest)
}

// measured is the time over which the rate is reported.
const measured = time.Minute

// measure is the rate at which bytes have been copied.
func (h *history) measure(at time.Time, copied int64) int64 {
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
