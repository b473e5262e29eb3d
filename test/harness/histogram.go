package harness

import (
	"maps"
	"math"
	"slices"
)

// Histogram is a snapshot of a Prometheus histogram of durations in seconds.
type Histogram struct {
	// Count is the number of samples, and Sum is their total in seconds.
	Count, Sum float64
	// atMost counts the samples up to each bound.
	atMost map[float64]float64
}

// Histogram adds up the series of a family that carry all the given labels
// ("name=value").
func (m Metrics) Histogram(family string, labels ...string) Histogram {
	h := Histogram{atMost: map[float64]float64{}}
	for _, s := range m[family].GetMetric() {
		if !hasLabels(s, labels) {
			continue
		}
		h.Count += float64(s.GetHistogram().GetSampleCount())
		h.Sum += s.GetHistogram().GetSampleSum()
		for _, b := range s.GetHistogram().GetBucket() {
			h.atMost[b.GetUpperBound()] += float64(b.GetCumulativeCount())
		}
	}
	return h
}

// Since returns the samples that were added after an earlier reading.
func (h Histogram) Since(earlier Histogram) Histogram {
	out := Histogram{Count: h.Count - earlier.Count, Sum: h.Sum - earlier.Sum, atMost: map[float64]float64{}}
	for bound, n := range h.atMost {
		out.atMost[bound] = n - earlier.atMost[bound]
	}
	return out
}

// Mean returns the mean in seconds, or NaN if there are no samples.
func (h Histogram) Mean() float64 { return h.Sum / h.Count }

// Within returns the share of samples, from 0 to 1, that are at most bound. It returns NaN if there are no samples, or if no
// bucket has that bound.
func (h Histogram) Within(bound float64) float64 {
	n, ok := h.atMost[bound]
	if !ok {
		return math.NaN()
	}
	return n / h.Count
}

// Quantile returns a quantile in seconds. It interpolates linearly within a bucket, so the result is only as exact as the bucket
// is narrow. It returns infinity above the highest finite bound, and NaN if there are no samples.
func (h Histogram) Quantile(q float64) float64 {
	if h.Count == 0 {
		return math.NaN()
	}
	rank, lower, below := q*h.Count, 0.0, 0.0
	for _, bound := range slices.Sorted(maps.Keys(h.atMost)) {
		n := h.atMost[bound]
		if n >= rank && n > below {
			if math.IsInf(bound, 1) {
				return bound
			}
			return lower + (bound-lower)*(rank-below)/(n-below)
		}
		lower, below = bound, n
	}
	return math.Inf(1)
}

// Highest returns the upper bound of the bucket with the slowest sample. It returns infinity above the highest finite bound, and
// NaN if there are no samples.
func (h Histogram) Highest() float64 {
	if h.Count == 0 {
		return math.NaN()
	}
	for _, bound := range slices.Sorted(maps.Keys(h.atMost)) {
		if h.atMost[bound] >= h.Count {
			return bound
		}
	}
	return math.Inf(1)
}
