package traffic

import "time"

const (
	// The Sampler reads the offsets and sizes of all logs in pairs of samples: two in quick succession, and then a pause.
	// The time between the two samples of a pair is the measurement's window divided by windowToGapRatio, but at least
	// minGapWithinPair and at most maxGapWithinPair. For example, it is 5s for a window of 2m.
	windowToGapRatio = 24
	minGapWithinPair = time.Second
	maxGapWithinPair = 5 * time.Second
	// smallClusterPartitions and smallBrokerReplicas are the sizes up to which a cluster is sampled at the full rate. Above
	// them, the pauses grow in proportion, so that the load on Kafka stays the same.
	smallClusterPartitions = 10_000
	smallBrokerReplicas    = 2_000
	// maxRefreshInterval is the longest time for which a small cluster goes without a sample and a metadata refresh,
	// however long the window is.
	maxRefreshInterval = time.Minute
)

// gapWithinPair returns the time between the two samples of a pair.
func gapWithinPair(window time.Duration) time.Duration {
	return min(max(window/windowToGapRatio, minGapWithinPair), maxGapWithinPair)
}

// pauseBetweenPairs returns the time between two pairs of samples. No writes are missed during the pause, because the end
// offsets count them. The short interval within a pair serves to find the record size, from the growth of the log's size
// and offsets. In a long interval, retention or compaction is more likely to remove data and distort that growth.
func pauseBetweenPairs(window time.Duration, partitions, maxReplicasPerBroker int) time.Duration {
	scale := max(1, float64(partitions)/smallClusterPartitions, float64(maxReplicasPerBroker)/smallBrokerReplicas)
	cycle := time.Duration(scale * float64(2*gapWithinPair(window)))
	cycle = max(cycle, min(2*window/windowToGapRatio, maxRefreshInterval))
	return min(cycle, window/2) - gapWithinPair(window)
}

// periodsPerWindow is the maximum number of parts into which a window is divided. The window slides by one period at a time.
const periodsPerWindow = 8

// timeline has the start times of the latest periods, newest first. The newest period is still in progress.
type timeline [periodsPerWindow + 1]time.Time

// periodsCovering returns how many of the latest periods cover a window that ends at the time to. It returns 0 if all
// periods together are still shorter than the window.
func (t *timeline) periodsCovering(window time.Duration, to time.Time) int {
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
