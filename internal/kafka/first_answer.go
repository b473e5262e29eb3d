package kafka

import (
	"context"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

const (
	// patience is how long a small request waits for one broker before another is asked as well.
	patience = time.Second
	// maxWaiting limits the attempts that wait at the same time.
	maxWaiting = 8
)

// fromAny makes a small read that any broker can answer, and returns the first result. While no result has arrived, it starts
// another attempt at a different broker after each interval of patience. The attempts alternate between the brokers that the
// cluster advertises and the bootstrap servers, because either group may be unreachable. If the context pins the read to one
// broker (observed.WithSource), only that broker is asked.
func fromAny[T any](ctx context.Context, c *Client, ask func(context.Context, sender) (T, error)) (T, error) {
	if _, chosen := observed.Source(ctx); chosen {
		return ask(ctx, c.toAny())
	}
	first := c.turn.Add(1)
	return observed.FirstAnswer(ctx, patience, maxWaiting, func(ctx context.Context, attempt int) (T, error) {
		next := &anyBroker{c: c, first: first + uint64(attempt)}
		if listed := uint64(len(c.kgo.DiscoveredBrokers())); listed > 0 {
			next.first, next.step = first+uint64(attempt/2), listed*uint64(attempt%2)
		}
		to := c.through(next)
		to.quiet = attempt > 0 // keep extra attempts out of the metrics: most are canceled, through no fault of Kafka
		return ask(ctx, to)
	})
}
