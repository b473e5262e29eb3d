package metadata

import (
	"context"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

const (
	// maxFetchWait is how long the active controller holds a fetch (KafkaRaftClient.MAX_FETCH_WAIT_MS). It notes the
	// time again when it answers, so a node can seem alive for that long after its death.
	maxFetchWait = 500 * time.Millisecond
	pollInterval = 250 * time.Millisecond
	// maxPolls is enough for a node that has just died to count as behind.
	maxPolls = int((observed.FetchTimeout+maxFetchWait)/pollInterval) + 2
)

// awaitSignsOfLife reads the quorum again until each node has either fetched since the first reading, or is behind. Otherwise,
// a script that stops one controller and at once asks about the next would find both alive.
//
// After an election, or a pause for garbage collection, nodes are behind for a moment. Such nodes get a little more time to
// catch up.
func (v *View) awaitSignsOfLife(ctx context.Context, kafka Kafka) {
	first, _ := v.Quorum.Get()
	since := first.Now().Add(maxFetchWait)
	for poll := 0; poll < maxPolls && v.Quorum.Known(); poll++ {
		if !v.lacksSignOfLife(since) && (v.isEveryNodeCaughtUp() || time.Duration(poll)*pollInterval >= secondReadingDelay) {
			return
		}
		pause(ctx, pollInterval)
		v.Quorum = readQuorum(ctx, kafka)
	}
}

// lacksSignOfLife reports whether a node counts as caught up only because of a fetch that happened no later than since.
func (v *View) lacksSignOfLife(since time.Time) bool {
	quorum, _ := v.Quorum.Get()
	return slices.ContainsFunc(slices.Concat(quorum.Voters, quorum.Observers), func(node observed.Voter) bool {
		age := quorum.Now().Sub(node.LastCaughtUp)
		return age > 0 && age < observed.FetchTimeout && !node.LastCaughtUp.After(since)
	})
}

// isEveryNodeCaughtUp reports whether all voters and all unfenced brokers are caught up.
func (v *View) isEveryNodeCaughtUp() bool {
	quorum, _ := v.Quorum.Get()
	return quorum.CaughtUpWithout() == len(quorum.Voters) &&
		!slices.ContainsFunc(v.Registration.Brokers, func(b observed.Broker) bool { return !b.Fenced && quorum.IsBehind(b.ID) })
}
