package traffic

import (
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// halfHistory is the time that each half of a History covers. A History sums up traffic in an older and a newer half. When
// the newer half is this long, the older half is dropped and a new half begins.
const halfHistory = 3 * time.Hour

// History keeps the mean traffic of the last three to six hours. Its size does not depend on the number of
// measurements. The zero value is an empty History.
type History struct {
	latest *Measurement
	// from has the start times of the two halves, and sums has their totals. Index 0 is the newer half.
	from [2]time.Time
	sums map[observed.TopicPartition][2]trafficSum
}

type trafficSum struct{ in, out, seconds float32 }

// Add adds a measurement. Windows may overlap, so the measurement counts only for the time since the previous one.
func (h *History) Add(m *Measurement) {
	length := m.Window.Length()
	if h.latest == nil {
		h.from = [2]time.Time{m.Window.From, m.Window.From}
		h.sums = make(map[observed.TopicPartition][2]trafficSum, len(m.Rates))
	} else {
		length = min(length, m.Window.To.Sub(h.latest.Window.To))
		h.expire(m)
	}
	h.latest = m
	if seconds := length.Seconds(); seconds > 0 {
		for p, rate := range m.Rates {
			s := h.sums[p]
			s[0] = trafficSum{s[0].in + float32(rate.In*seconds), s[0].out + float32(rate.Out*seconds), s[0].seconds + float32(seconds)}
			h.sums[p] = s
		}
	}
}

// expire drops the older half once the newer half is full. It also drops partitions that are missing from a complete
// measurement, because they were deleted.
func (h *History) expire(next *Measurement) {
	due := h.latest.Window.To.Sub(h.from[0]) >= halfHistory
	complete := next.Incomplete() == nil
	if due {
		h.from = [2]time.Time{h.latest.Window.To, h.from[0]}
	}
	for p, s := range h.sums {
		_, found := next.Rates[p]
		if complete && !found || due && s[0].seconds == 0 {
			delete(h.sums, p)
		} else if due {
			h.sums[p] = [2]trafficSum{1: s[0]}
		}
	}
}

// Latest returns the measurement that was added last.
func (h *History) Latest() *Measurement { return h.latest }

// Mean returns the mean rate of each partition over the time in which it was measured, with the blind spots of the
// latest measurement. The History must not be empty.
func (h *History) Mean() *Measurement {
	m := &Measurement{Window: Window{From: h.from[1], To: h.latest.Window.To}, Rates: make(map[observed.TopicPartition]Rate, len(h.sums)), BlindSpots: h.latest.BlindSpots}
	for p, s := range h.sums {
		seconds := float64(s[0].seconds + s[1].seconds)
		m.Rates[p] = Rate{In: float64(s[0].in+s[1].in) / seconds, Out: float64(s[0].out+s[1].out) / seconds}
	}
	return m
}
