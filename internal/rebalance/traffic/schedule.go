package traffic

import "time"

const (
	// The Sampler takes samples in pairs: two in quick succession, and then a pause. The time between the two samples of a
	// pair is the window of the measurement divided by samplesPerWindow, but at least minPairInterval and at most
	// maxPairInterval.
	samplesPerWindow = 24
	minPairInterval  = time.Second
	maxPairInterval  = 5 * time.Second
	// smallClusterPartitions and smallBrokerReplicas are the sizes up to which a cluster is sampled at the full rate. Above
	// them, the pauses grow in proportion, so that the load on Kafka stays the same.
	smallClusterPartitions = 10_000
	smallBrokerReplicas    = 2_000
	// maxRefreshInterval is how often a small cluster is sampled, and its metadata refreshed, if the window is long.
	maxRefreshInterval = time.Minute
)

// pairInterval returns the time between the two samples of a pair.
func pairInterval(window time.Duration) time.Duration {
	return min(max(window/samplesPerWindow, minPairInterval), maxPairInterval)
}

// pauseBetweenPairs returns the time between two pairs of samples. No writes are missed during the pause, because the end
// offsets count them. The short interval within a pair serves to find the record size, from the growth of the log's size
// and offsets. In a long interval, retention or compaction is more likely to remove data and distort that growth.
func pauseBetweenPairs(window time.Duration, partitions, mostReplicas int) time.Duration {
	scale := max(1, float64(partitions)/smallClusterPartitions, float64(mostReplicas)/smallBrokerReplicas)
	cycle := time.Duration(scale * float64(2*pairInterval(window)))
	cycle = max(cycle, min(2*window/samplesPerWindow, maxRefreshInterval))
	return min(cycle, window/2) - pairInterval(window)
}

// periods is the maximum number of parts into which a window is divided. The window slides by one period at a time.
const periods = 8

// timeline has the start times of the latest periods, newest first. The newest period is still in progress.
type timeline [periods + 1]time.Time

// covering returns how many of the latest periods are needed to cover a window, or 0 if there are too few.
func (t *timeline) covering(window time.Duration, to time.Time) int {
	for i, from := range t {
		if !from.IsZero() && to.Sub(from) >= window {
			return i + 1
		}
	}
	return 0
}

// pushFront inserts a value at the front of a list, and drops the last value.
func pushFront[T any](list []T, value T) {
	copy(list[1:], list)
	list[0] = value
}
