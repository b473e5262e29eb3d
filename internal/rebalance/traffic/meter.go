package traffic

import (
	"cmp"
	"slices"
	"time"
)

// This file estimates how many bytes producers write to a partition, from samples of the log's size and offsets.
//
// An interval between two samples is append-only if neither retention nor compaction removed data in it. The growth of the
// log's size is then what producers wrote. For any other interval, the bytes are estimated as the number of new offsets
// times the record size in recent append-only intervals. Traffic is averaged over a sliding window of time. The window is
// divided into periods, normally eight, and totals are kept for each period.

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

// meter estimates how many bytes producers write to one partition, from successive states of its log. It uses a fixed amount
// of memory.
type meter struct {
	lastLogState logState
	// appendOnlyIntervals has the latest intervals in which the log only grew, newest first. They show the size of the records.
	appendOnlyIntervals [7]logGrowth
	// written has the growth in each period, newest first. Records whose size is known are counted in bytes. The other
	// records are counted in offsets, until their size can be estimated.
	written [periodsPerWindow + 1]logGrowth
	// recordCounts has the number of new offsets in each period, newest first.
	recordCounts [periodsPerWindow + 1]float32
	// hasShrunk reports that the log has become smaller since its start offset last changed, which suggests compaction.
	hasShrunk bool
	// deletionPending reports that the start offset advanced in the last interval, but the size has not dropped yet.
	deletionPending bool
}

// add records the growth of the log since the previous sample.
func (m *meter) add(current logState, compacted bool) {
	previous := m.lastLogState
	m.lastLogState = current
	// If the end offset went back, the log was truncated, and the difference does not show what was written.
	if previous.at.IsZero() || current.endOffset < previous.endOffset || !current.at.After(previous.at) {
		return
	}
	growth := logGrowth{float32(current.bytes - previous.bytes), float32(current.endOffset - previous.endOffset),
		float32(current.at.Sub(previous.at).Seconds())}
	// After a leader change, sizes come from another broker and cannot be compared. Replicas have the same offsets, but
	// each deletes and compacts by itself.
	appendOnly := current.broker == previous.broker && current.startOffset == previous.startOffset && m.learnRecordSize(growth)
	size, _ := m.estimateBytesPerOffset(growth.offsets, false)
	m.deletionPending = current.startOffset != previous.startOffset && growth.bytes >= minGrowthRatio*size*growth.offsets
	m.hasShrunk = m.hasShrunk && current.startOffset == previous.startOffset
	m.addGrowth(growth, appendOnly, compacted)
}

// addGrowth adds an interval to the current period, and converts offsets to bytes as soon as the record size is known.
func (m *meter) addGrowth(growth logGrowth, appendOnly, compacted bool) {
	m.written[0].seconds += growth.seconds
	m.recordCounts[0] += growth.offsets
	if appendOnly && !compacted {
		m.written[0].bytes += growth.bytes
	} else {
		m.written[0].offsets += growth.offsets
	}
	// For a compacted log, the record size is based on a median, which is unreliable with only a few intervals. Offsets are
	// therefore not converted until m.appendOnlyIntervals is full.
	if compacted && m.appendOnlyIntervals[len(m.appendOnlyIntervals)-1].offsets == 0 {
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
		pushFront(m.appendOnlyIntervals[:], growth)
	}
	m.hasShrunk = m.hasShrunk || growth.bytes < 0
	return growth.bytes >= 0
}

// minSampledShare decides whether an estimated record size is trusted. For example, to convert 10,000 new records to bytes,
// the mean record size must have been measured over at least 100 records in append-only intervals. Otherwise a few records
// between two bursts could determine the record size for the bursts, whose records are batched and compressed differently.
const minSampledShare = 0.01

// estimateBytesPerOffset estimates the mean record size, with which the caller converts the given number of offsets to
// bytes. It also reports whether the append-only intervals have enough records for that estimate.
func (m *meter) estimateBytesPerOffset(offsets float32, compacted bool) (float32, bool) {
	if offsets == 0 || m.appendOnlyIntervals[0].offsets == 0 {
		return 0, offsets == 0
	}
	if compacted {
		return m.compactedBytesPerOffset(), true
	}
	var sum logGrowth
	for i := 0; i < len(m.appendOnlyIntervals) && sum.offsets < offsets/2; i++ {
		sum.bytes += m.appendOnlyIntervals[i].bytes
		sum.offsets += m.appendOnlyIntervals[i].offsets
	}
	return sum.bytesPerOffset(), sum.offsets >= minSampledShare*offsets
}

// compactedBytesPerOffset estimates the mean record size of a compacted log.
//
// If compaction removes less than producers write, the log still grows, and the interval looks append-only with records
// that are too small. Intervals whose record size is well below the weighted median are therefore ignored. Busy intervals
// have more weight, and long intervals less.
func (m *meter) compactedBytesPerOffset() float32 {
	all := m.appendOnlyIntervals
	intervals := slices.DeleteFunc(all[:], func(growth logGrowth) bool { return growth.offsets == 0 })
	slices.SortFunc(intervals, func(a, b logGrowth) int { return cmp.Compare(b.bytesPerOffset(), a.bytesPerOffset()) })
	weight := func(growth logGrowth) float32 { return growth.offsets / growth.seconds / growth.seconds }
	var halfWeight, median, sum, includedWeight float32
	for _, growth := range intervals {
		halfWeight += weight(growth) / 2
	}
	for _, growth := range intervals {
		if includedWeight < halfWeight {
			median = growth.bytesPerOffset()
		}
		if growth.bytesPerOffset() >= minGrowthRatio*median {
			sum += weight(growth) * growth.bytesPerOffset()
			includedWeight += weight(growth)
		}
	}
	return sum / includedWeight
}

// totalWritten returns the bytes written in the given number of latest periods, and how many seconds of these periods the
// samples cover. If sizeUnknown is true, the record size could not be determined, and bytes may be too low.
func (m *meter) totalWritten(periodCount int, compacted bool) (bytes, seconds float64, sizeUnknown bool) {
	var offsets float32
	for _, a := range m.written[:periodCount] {
		bytes += float64(a.bytes)
		seconds += float64(a.seconds)
		offsets += a.offsets
	}
	size, known := m.estimateBytesPerOffset(offsets, compacted)
	retained := m.lastLogState.endOffset - m.lastLogState.startOffset
	if !known && retained > 0 {
		// Fall back to the mean record size of the whole log. For a compacted log that is too low, because the log has
		// fewer records than offsets.
		size = float32(m.lastLogState.bytes) / float32(retained)
		known = !compacted
	}
	return bytes + float64(offsets)*float64(size), seconds, !known
}
