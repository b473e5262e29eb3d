package traffic

import (
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// halfHistory is how often a History drops its older half.
const halfHistory = 3 * time.Hour

// History has the mean of the measurements of the last three to six hours, in memory that does not grow with them.
// The zero value is empty.
type History struct {
	latest *Measurement
	// from is when the newer and the older half began, and sums are what each has counted.
	from [2]time.Time
	sums map[observed.TopicPartition][2]bytesInTime
}

type bytesInTime struct{ in, out, seconds float32 }

// Add counts a measurement for the time since the last one: their windows may overlap.
func (h *History) Add(m *Measurement) {
	length := m.Window.Length()
	if h.latest == nil {
		h.from, h.sums = [2]time.Time{m.Window.From, m.Window.From}, make(map[observed.TopicPartition][2]bytesInTime, len(m.Rates))
	} else {
		length = min(length, m.Window.To.Sub(h.latest.Window.To))
		h.drop(m)
	}
	h.latest = m
	if seconds := length.Seconds(); seconds > 0 {
		for p, rate := range m.Rates {
			s := h.sums[p]
			s[0] = bytesInTime{s[0].in + float32(rate.In*seconds), s[0].out + float32(rate.Out*seconds), s[0].seconds + float32(seconds)}
			h.sums[p] = s
		}
	}
}

// drop removes the older half when it is time, and the partitions that a complete measurement lacks: they were deleted.
func (h *History) drop(next *Measurement) {
	due, complete := h.latest.Window.To.Sub(h.from[0]) >= halfHistory, next.Incomplete() == nil
	if due {
		h.from = [2]time.Time{h.latest.Window.To, h.from[0]}
	}
	for p, s := range h.sums {
		if _, there := next.Rates[p]; complete && !there || due && s[0].seconds == 0 {
			delete(h.sums, p)
		} else if due {
			h.sums[p] = [2]bytesInTime{1: s[0]}
		}
	}
}

// Latest returns the measurement that was added last.
func (h *History) Latest() *Measurement { return h.latest }

// Mean needs a measurement. Each partition counts for the time in which it was measured. The blind spots are the latest.
func (h *History) Mean() *Measurement {
	m := &Measurement{Window: Window{From: h.from[1], To: h.latest.Window.To}, Rates: make(map[observed.TopicPartition]Rate, len(h.sums)), BlindSpots: h.latest.BlindSpots}
	for p, s := range h.sums {
		seconds := float64(s[0].seconds + s[1].seconds)
		m.Rates[p] = Rate{In: float64(s[0].in+s[1].in) / seconds, Out: float64(s[0].out+s[1].out) / seconds}
	}
	return m
}
