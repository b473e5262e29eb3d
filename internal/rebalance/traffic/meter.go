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
	// shrank reports that the log has lost bytes since its start last moved, as by compaction.
	shrank bool
	// cut reports that its start moved in the last step, but no bytes are gone yet.
	cut bool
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
	size, _ := m.perOffset(s.offsets, false)
	m.cut = now.start != before.start && s.bytes >= tooSmall*size*s.offsets
	m.shrank = m.shrank && now.start == before.start
	m.count(s, clean, compacted)
}

// count adds a step, and turns offsets into bytes as soon as their size is known.
func (m *meter) count(s amount, clean, compacted bool) {
	m.written[0].seconds += s.seconds
	if clean && !compacted {
		m.written[0].bytes += s.bytes
	} else {
		m.written[0].offsets += s.offsets
	}
	// A median of few steps is unsure, so the first offsets wait for a later one.
	if compacted && m.clean[len(m.clean)-1].offsets == 0 {
		return
	}
	for i := range m.written {
		sum := &m.written[i]
		if size, known := m.perOffset(sum.offsets, compacted); known {
			sum.bytes, sum.offsets = sum.bytes+sum.offsets*size, 0
		}
	}
}

// tooSmall is the share of the expected growth below which a step is suspected of having lost bytes.
const tooSmall = 0.8

// learn takes a step in which the log kept its start, and reports whether it is clean.
func (m *meter) learn(s amount) bool {
	// Kafka moves the start first, so the size may drop a step later.
	if size, _ := m.perOffset(s.offsets, false); m.cut && s.bytes < tooSmall*size*s.offsets {
		return false
	}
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
		return m.typical(), true
	}
	var sum amount
	for i := 0; i < len(m.clean) && sum.offsets < offsets/2; i++ {
		sum.bytes += m.clean[i].bytes
		sum.offsets += m.clean[i].offsets
	}
	return sum.perOffset(), sum.offsets >= leastEvidence*offsets
}

// typical leaves out the steps that are well below the median: they look clean because compaction removed less than was
// written. Busy steps count more for the median, and long ones less.
func (m *meter) typical() float32 {
	all := m.clean
	steps := slices.DeleteFunc(all[:], func(s amount) bool { return s.offsets == 0 })
	slices.SortFunc(steps, func(a, b amount) int { return cmp.Compare(b.perOffset(), a.perOffset()) })
	weight := func(s amount) float32 { return s.offsets / s.seconds / s.seconds }
	var half, median, sum, weights float32
	for _, s := range steps {
		half += weight(s) / 2
	}
	for _, s := range steps {
		if weights < half {
			median = s.perOffset()
		}
		if s.perOffset() >= tooSmall*median {
			sum, weights = sum+weight(s)*s.perOffset(), weights+weight(s)
		}
	}
	return sum / weights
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
