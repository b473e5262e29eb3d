package kafka

import (
	"context"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

const (
	// hedgeDelay is how long a small read waits for one broker before the same request is also sent to another broker.
	hedgeDelay = time.Second
	// maxHedgedAttempts limits how many such attempts are in flight for one read.
	maxHedgedAttempts = 8
)

// readFromAnyBroker makes a small read that any broker can answer, and returns the first result. Usually the first broker
// answers. Otherwise, another attempt starts at a different broker after each hedgeDelay, while the earlier attempts keep
// waiting. If the context pins the read to one broker (observed.WithPinnedBroker), only that broker is asked.
func readFromAnyBroker[T any](ctx context.Context, c *Client, ask func(context.Context, sender) (T, error)) (T, error) {
	if _, pinned := observed.PinnedBroker(ctx); pinned {
		return ask(ctx, c.anyBrokerSender())
	}
	firstOffset := c.brokerRotation.Add(1)
	return observed.FirstAnswer(ctx, hedgeDelay, maxHedgedAttempts, func(ctx context.Context, attempt int) (T, error) {
		iterator := &brokerIterator{c: c, offsetInGroup: firstOffset + uint64(attempt)}
		// Attempts 0, 2, 4... start at a broker that the cluster advertises, and attempts 1, 3, 5... at a bootstrap server,
		// because either group may be unreachable.
		//
		// A brokerIterator visits the advertised brokers first, and then the bootstrap servers. So setting visitedCount to
		// the number of advertised brokers skips to the bootstrap servers. offsetInGroup selects a server within either
		// group.
		if advertisedBrokers := uint64(len(c.kgo.DiscoveredBrokers())); advertisedBrokers > 0 {
			iterator.offsetInGroup, iterator.visitedCount = firstOffset+uint64(attempt/2), advertisedBrokers*uint64(attempt%2)
		}
		requestor := c.newRotatingSender(iterator)
		requestor.skipMetrics = attempt > 0 // keep extra attempts out of the metrics: most are canceled, through no fault of Kafka
		return ask(ctx, requestor)
	})
}
