package traffic

import (
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// halfHistory is the time that each half of a History covers. A History sums up traffic in an older and a newer half. When
// the newer half is full, the older half is dropped, the newer half takes its place, and an empty half begins.
const halfHistory = 3 * time.Hour

// History keeps the mean traffic of the last three to six hours. Its size does not depend on the number of
// measurements. The zero value is an empty History.
type History struct {
	lastMeasurement *Measurement
	// startTimes has the start of each half, and sums has each partition's totals in each half. Index 0 is the newer half.
	startTimes [2]time.Time
	sums       map[observed.TopicPartition][2]trafficSum
}

// trafficSum is the total bytes in and out of a partition, and the number of seconds in which they were measured.
type trafficSum struct{ in, out, seconds float32 }

// Add adds a measurement. The windows of successive measurements may overlap, so the new measurement counts only for the
// time since the previous window ended.
func (h *History) Add(m *Measurement) {
	length := m.Window.Length()
	if h.lastMeasurement == nil {
		h.startTimes = [2]time.Time{m.Window.From, m.Window.From}
		h.sums = make(map[observed.TopicPartition][2]trafficSum, len(m.Rates))
	} else {
		length = min(length, m.Window.To.Sub(h.lastMeasurement.Window.To))
		h.expire(m)
	}
	h.lastMeasurement = m
	if seconds := length.Seconds(); seconds > 0 {
		for p, rate := range m.Rates {
			s := h.sums[p]
			s[0] = trafficSum{s[0].in + float32(rate.In*seconds), s[0].out + float32(rate.Out*seconds), s[0].seconds + float32(seconds)}
			h.sums[p] = s
		}
	}
}

// expire drops the older half once the newer half is full. It also drops deleted partitions. A partition counts as deleted
// if the next measurement lacks it, although none of that measurement's requests failed.
func (h *History) expire(next *Measurement) {
	newerHalfFull := h.lastMeasurement.Window.To.Sub(h.startTimes[0]) >= halfHistory
	nextIsComplete := next.Incomplete() == nil
	if newerHalfFull {
		h.startTimes = [2]time.Time{h.lastMeasurement.Window.To, h.startTimes[0]}
	}
	for p, s := range h.sums {
		_, found := next.Rates[p]
		if nextIsComplete && !found || newerHalfFull && s[0].seconds == 0 {
			delete(h.sums, p)
		} else if newerHalfFull {
			h.sums[p] = [2]trafficSum{1: s[0]}
		}
	}
}

// Latest returns the measurement that was added last.
func (h *History) Latest() *Measurement { return h.lastMeasurement }

// Mean returns the mean rate of each partition over the time in which it was measured. The result's BlindSpots, the notes on
// traffic that is missing or uncertain, are those of the latest measurement. The History must not be empty.
func (h *History) Mean() *Measurement {
	m := &Measurement{Window: Window{From: h.startTimes[1], To: h.lastMeasurement.Window.To},
		Rates: make(map[observed.TopicPartition]Rate, len(h.sums)), BlindSpots: h.lastMeasurement.BlindSpots}
	for p, s := range h.sums {
		seconds := float64(s[0].seconds + s[1].seconds)
		m.Rates[p] = Rate{In: float64(s[0].in+s[1].in) / seconds, Out: float64(s[0].out+s[1].out) / seconds}
	}
	return m
}
