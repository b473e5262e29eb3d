package traffic

import "time"

const (
	// stepsInWindow gives the time between two samples, within these bounds.
	stepsInWindow          = 24
	shortestStep, longStep = time.Second, 5 * time.Second
	// Up to so many partitions, and replicas on a broker, are sampled without a pause. With more the pauses grow, so
	// that the cost stays the same.
	smallCluster, smallBroker = 10_000, 2_000
	// slowestSurvey is how often a small cluster is sampled and surveyed in a long window.
	slowestSurvey = time.Minute
)

// step is the time between the two samples of a spell.
func step(window time.Duration) time.Duration {
	return min(max(window/stepsInWindow, shortestStep), longStep)
}

// pause is the time between two spells. Nothing that is written in it is missed, because offsets count on. The short
// step of a spell is there to find the size of records where retention or compaction hide it in a long one.
func pause(window time.Duration, partitions, mostReplicas int) time.Duration {
	scale := max(1, float64(partitions)/smallCluster, float64(mostReplicas)/smallBroker)
	spell := time.Duration(scale * float64(2*step(window)))
	spell = max(spell, min(2*window/stepsInWindow, slowestSurvey))
	return min(spell, window/2) - step(window)
}

// periods is into how many parts a window is cut at most. It slides by one of them at a time.
const periods = 8

// timeline has the times at which the latest periods began, the newest first. That one is not complete.
type timeline [periods + 1]time.Time

// covering returns how many periods it takes to cover a window; 0 if there are too few.
func (t *timeline) covering(window time.Duration, to time.Time) int {
	for i, from := range t {
		if !from.IsZero() && to.Sub(from) >= window {
			return i + 1
		}
	}
	return 0
}

// push puts a value first, and drops the last.
func push[T any](list []T, value T) {
	copy(list[1:], list)
	list[0] = value
}
