package traffic

import (
	"cmp"
	"slices"
	"time"
)

// reading is what a broker showed of a log. The start is that on its disk, as the size is.
type reading struct {
	at                time.Time
	broker            int32
	start, end, bytes int64
}

// amount is what was written in a time.
type amount struct{ bytes, offsets, seconds float32 }

func (a amount) perOffset() float32 { return a.bytes / a.offsets }

// meter estimates the bytes into one partition from readings of its log. Its size is fixed.
type meter struct {
	last reading
	// clean are the latest steps in which the log only grew, the newest first.
	clean [7]amount
	// written is by period, the newest first. Its offsets are those that its bytes lack: no step had shown their size.
	written [periods + 1]amount
	// shrank reports that the log has lost bytes but kept its start, as by compaction.
	shrank bool
}

// add takes the step to the next reading.
func (m *meter) add(now reading, compacted bool) {
	before := m.last
	m.last = now
	// A log that ends earlier was truncated, and does not show what was written.
	if before.at.IsZero() || now.end < before.end || !now.at.After(before.at) {
		return
	}
	s := amount{float32(now.bytes - before.bytes), float32(now.end - before.end), float32(now.at.Sub(before.at).Seconds())}
	// Replicas have the same offsets, but each deletes and compacts by itself.
	clean := now.broker == before.broker && now.start == before.start && m.learn(s)
	sum := &m.written[0]
	sum.seconds += s.seconds
	if clean && !compacted {
		sum.bytes += s.bytes
	} else if size, known := m.perOffset(s.offsets, compacted); known {
		sum.bytes += s.offsets * size
	} else {
		sum.offsets += s.offsets
	}
}

// learn looks at a step in which the log kept its start, and reports whether it is clean.
func (m *meter) learn(s amount) bool {
	if s.bytes > 0 && s.offsets > 0 {
		push(m.clean[:], s)
	}
	m.shrank = m.shrank || s.bytes < 0
	return s.bytes >= 0
}

// leastEvidence is the share of some offsets that clean steps must have to tell their size. The few records
// between two bursts are batched and compressed in another way.
const leastEvidence = 0.01

// perOffset returns the bytes for each of so many offsets, if clean steps have shown that.
func (m *meter) perOffset(offsets float32, compacted bool) (float32, bool) {
	if offsets == 0 || m.clean[0].offsets == 0 {
		return 0, offsets == 0
	}
	if compacted {
		return m.median(), true
	}
	var sum amount
	for i := 0; i < len(m.clean) && sum.offsets < offsets/2; i++ {
		sum.bytes += m.clean[i].bytes
		sum.offsets += m.clean[i].offsets
	}
	return sum.perOffset(), sum.offsets >= leastEvidence*offsets
}

// median leaves out the steps that look clean because compaction removed less than was written. Busy steps count more.
func (m *meter) median() float32 {
	all := m.clean
	steps := slices.DeleteFunc(all[:], func(s amount) bool { return s.offsets == 0 })
	slices.SortFunc(steps, func(a, b amount) int { return cmp.Compare(b.perOffset(), a.perOffset()) })
	var half float32
	for _, s := range steps {
		half += s.offsets / s.seconds / 2
	}
	for len(steps) > 1 && half > steps[0].offsets/steps[0].seconds {
		half -= steps[0].offsets / steps[0].seconds
		steps = steps[1:]
	}
	return steps[0].perOffset()
}

// total returns what was written in the latest periods, and the time that readings cover of them. It is rough if
// nothing shows the size of the records.
func (m *meter) total(latest int, compacted bool) (bytes, seconds float64, rough bool) {
	var offsets float32
	for _, a := range m.written[:latest] {
		bytes, seconds, offsets = bytes+float64(a.bytes), seconds+float64(a.seconds), offsets+a.offsets
	}
	size, known := m.perOffset(offsets, compacted)
	if held := m.last.end - m.last.start; !known && held > 0 {
		// A compacted log has fewer records than offsets.
		size, known = float32(m.last.bytes)/float32(held), !compacted
	}
	return bytes + float64(offsets)*float64(size), seconds, !known
}
