package metadata

import (
	"context"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// A Kafka node that has just died still looks caught up in DescribeQuorum for a few seconds. This file tells such a node from
// a running node by waiting for a sign of life: a new fetch of the metadata log.

const (
	// maxFetchWait is how long the active controller may delay its response to a node's fetch of the metadata log
	// (KafkaRaftClient.MAX_FETCH_WAIT_MS). The controller updates the node's timestamp again when it responds, so a node can
	// seem alive for this long after it has died.
	maxFetchWait = 500 * time.Millisecond
	pollInterval = 250 * time.Millisecond
	// maxPolls limits how often the quorum is read again: 12 polls, or 3 s. That is long enough for a node that died just
	// before the first reading to count as behind, which takes up to maxFetchWait plus observed.FetchTimeout.
	maxPolls = int((observed.FetchTimeout+maxFetchWait)/pollInterval) + 2
)

// awaitNewMetadataFetches reads the quorum again until each node has either fetched the metadata log since the first reading, or
// counts as behind. Without this wait, a script that stops one controller and immediately asks whether it may stop the next
// would be told that both are alive.
//
// After an election, or a pause for garbage collection, nodes are behind for a moment. Such nodes get secondReadingDelay (one
// second) to catch up.
func (v *View) awaitNewMetadataFetches(ctx context.Context, kafka Kafka) {
	firstReading, _ := v.Quorum.Get()
	cutoff := firstReading.Now().Add(maxFetchWait)
	for poll := 0; poll < maxPolls && v.Quorum.Known(); poll++ {
		if !v.isAnyNodeUnconfirmed(cutoff) && (v.isEveryNodeCaughtUp() || time.Duration(poll)*pollInterval >= secondReadingDelay) {
			return
		}
		pause(ctx, pollInterval)
		v.Quorum = readQuorum(ctx, kafka)
	}
}

// isAnyNodeUnconfirmed reports whether some node counts as caught up only because of a fetch at or before cutoff. Such a node
// may have died since. The leader, whose age is zero, is alive because it has answered.
func (v *View) isAnyNodeUnconfirmed(cutoff time.Time) bool {
	quorum, _ := v.Quorum.Get()
	return slices.ContainsFunc(slices.Concat(quorum.Voters, quorum.Observers), func(node observed.Voter) bool {
		age := quorum.Now().Sub(node.LastCaughtUp)
		return age > 0 && age < observed.FetchTimeout && !node.LastCaughtUp.After(cutoff)
	})
}

// isEveryNodeCaughtUp reports whether all voters and all unfenced brokers are caught up.
func (v *View) isEveryNodeCaughtUp() bool {
	quorum, _ := v.Quorum.Get()
	return quorum.CountCaughtUpVoters() == len(quorum.Voters) &&
		!slices.ContainsFunc(v.Registration.Brokers, func(b observed.Broker) bool { return !b.Fenced && quorum.IsBehind(b.ID) })
}
