package traffic

import (
	"cmp"
	"slices"
	"time"
)

// The growth of a log's size shows what producers wrote only in an append-only interval: one between two samples in which
// neither retention nor compaction removed data. For other intervals, the bytes are estimated as the new offsets times the
// record size from recent append-only intervals. Totals are kept by period, a part of the window of a measurement.

// logState is the state of a partition's log on one broker at one time. The start offset and the size both refer to the
// local log, without tiered storage.
type logState struct {
	at                            time.Time
	broker                        int32
	startOffset, endOffset, bytes int64
}

// logGrowth is how much a log grew in an interval between samples, or in several intervals together.
type logGrowth struct{ bytes, offsets, seconds float32 }

func (a logGrowth) bytesPerOffset() float32 { return a.bytes / a.offsets }

// meter estimates the bytes in of one partition from successive states of its log. It uses a fixed amount of memory.
type meter struct {
	last logState
	// appendOnly has the latest intervals in which the log only grew, newest first. They show the size of the records.
	appendOnly [7]logGrowth
	// written has the growth in each period, newest first. In each entry, offsets counts only the records whose size is
	// still unknown, and which are therefore not included in bytes yet.
	written [periods + 1]logGrowth
	// records has all new offsets in each period, newest first.
	records [periods + 1]float32
	// shrank reports that the log has become smaller since its start offset last changed, which suggests compaction.
	shrank bool
	// deletionPending reports that the start offset advanced in the last interval, but the size has not dropped yet.
	deletionPending bool
}

// add records the growth of the log since the previous sample.
func (m *meter) add(now logState, compacted bool) {
	before := m.last
	m.last = now
	// If the end offset went back, the log was truncated, and the difference does not show what was written.
	if before.at.IsZero() || now.endOffset < before.endOffset || !now.at.After(before.at) {
		return
	}
	growth := logGrowth{float32(now.bytes - before.bytes), float32(now.endOffset - before.endOffset), float32(now.at.Sub(before.at).Seconds())}
	// After a leader change, sizes come from another broker and cannot be compared. Replicas have the same offsets, but
	// each deletes and compacts by itself.
	appendOnly := now.broker == before.broker && now.startOffset == before.startOffset && m.learnRecordSize(growth)
	size, _ := m.estimateBytesPerOffset(growth.offsets, false)
	m.deletionPending = now.startOffset != before.startOffset && growth.bytes >= minGrowthRatio*size*growth.offsets
	m.shrank = m.shrank && now.startOffset == before.startOffset
	m.addGrowth(growth, appendOnly, compacted)
}

// addGrowth adds an interval to the current period, and converts offsets to bytes as soon as the record size is known.
func (m *meter) addGrowth(growth logGrowth, appendOnly, compacted bool) {
	m.written[0].seconds += growth.seconds
	m.records[0] += growth.offsets
	if appendOnly && !compacted {
		m.written[0].bytes += growth.bytes
	} else {
		m.written[0].offsets += growth.offsets
	}
	// For a compacted log, the record size is based on a median, which is unreliable for a few intervals. Offsets are
	// therefore not converted until m.appendOnly is full.
	if compacted && m.appendOnly[len(m.appendOnly)-1].offsets == 0 {
		return
	}
	for i := range m.written {
		sum := &m.written[i]
		if size, known := m.estimateBytesPerOffset(sum.offsets, compacted); known {
			sum.bytes += sum.offsets * size
			sum.offsets = 0
		}
	}
}

// minGrowthRatio is the fraction of the expected growth below which data was probably removed during an interval.
const minGrowthRatio = 0.8

// learnRecordSize takes an interval in which the log start offset did not change, and reports whether the log was only
// appended to. If so, the interval is kept as a sample of the record size.
func (m *meter) learnRecordSize(growth logGrowth) bool {
	// Kafka advances the log start offset before it deletes segments, so the size may drop one interval later.
	size, _ := m.estimateBytesPerOffset(growth.offsets, false)
	if m.deletionPending && growth.bytes < minGrowthRatio*size*growth.offsets {
		return false
	}
	if growth.bytes > 0 && growth.offsets > 0 {
		pushFront(m.appendOnly[:], growth)
	}
	m.shrank = m.shrank || growth.bytes < 0
	return growth.bytes >= 0
}

// minSampledShare decides whether a record size is trusted. The append-only intervals that it comes from must contain at
// least this fraction of the number of offsets that it is applied to. Otherwise the few records between two bursts could
// stand for the bursts, although they are batched and compressed differently.
const minSampledShare = 0.01

// estimateBytesPerOffset estimates the mean record size for a number of offsets, and reports whether the append-only
// intervals are enough for that estimate.
func (m *meter) estimateBytesPerOffset(offsets float32, compacted bool) (float32, bool) {
	if offsets == 0 || m.appendOnly[0].offsets == 0 {
		return 0, offsets == 0
	}
	if compacted {
		return m.compactedBytesPerOffset(), true
	}
	var sum logGrowth
	for i := 0; i < len(m.appendOnly) && sum.offsets < offsets/2; i++ {
		sum.bytes += m.appendOnly[i].bytes
		sum.offsets += m.appendOnly[i].offsets
	}
	return sum.bytesPerOffset(), sum.offsets >= minSampledShare*offsets
}

// compactedBytesPerOffset estimates the mean record size of a compacted log. It ignores intervals whose record size is well
// below the weighted median. Those intervals only look append-only, because compaction removed less than was written. Busy
// intervals have more weight, and long intervals less.
func (m *meter) compactedBytesPerOffset() float32 {
	all := m.appendOnly
	intervals := slices.DeleteFunc(all[:], func(growth logGrowth) bool { return growth.offsets == 0 })
	slices.SortFunc(intervals, func(a, b logGrowth) int { return cmp.Compare(b.bytesPerOffset(), a.bytesPerOffset()) })
	weight := func(growth logGrowth) float32 { return growth.offsets / growth.seconds / growth.seconds }
	var half, median, sum, weights float32
	for _, growth := range intervals {
		half += weight(growth) / 2
	}
	for _, growth := range intervals {
		if weights < half {
			median = growth.bytesPerOffset()
		}
		if growth.bytesPerOffset() >= minGrowthRatio*median {
			sum += weight(growth) * growth.bytesPerOffset()
			weights += weight(growth)
		}
	}
	return sum / weights
}

// total returns the bytes written in the given number of latest periods, and how many seconds of these periods the
// samples cover. If sizeUnknown is true, the record size could not be determined, and bytes may be too low.
func (m *meter) total(latest int, compacted bool) (bytes, seconds float64, sizeUnknown bool) {
	var offsets float32
	for _, a := range m.written[:latest] {
		bytes += float64(a.bytes)
		seconds += float64(a.seconds)
		offsets += a.offsets
	}
	size, known := m.estimateBytesPerOffset(offsets, compacted)
	retained := m.last.endOffset - m.last.startOffset
	if !known && retained > 0 {
		// Fall back to the mean record size of the whole log. For a compacted log that is too low, because the log has
		// fewer records than offsets.
		size = float32(m.last.bytes) / float32(retained)
		known = !compacted
	}
	return bytes + float64(offsets)*float64(size), seconds, !known
}
