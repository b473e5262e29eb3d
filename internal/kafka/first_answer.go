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

// firstAnswer hedges a small read: it starts more attempts while earlier ones still wait, and returns the first result. This
// avoids waiting for a timeout when a frozen broker accepts the connection, or when a broker that is cut off from the
// controllers holds a forwarded request. ask receives the number of the attempt, and is called concurrently.
func firstAnswer[T any](ctx context.Context, ask func(ctx context.Context, attempt int) (T, error)) (T, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := make(chan observed.Value[T], maxWaiting)
	for attempt := 0; ; attempt++ {
		if attempt < maxWaiting {
			go func() { answers <- observed.From(ask(ctx, attempt)) }()
		}
		select {
		case answer := <-answers:
			value, _ := answer.Get()
			return value, answer.Err()
		case <-time.After(patience):
		}
	}
}

// fromAny is firstAnswer for a read that any broker can answer. The attempts alternate between the brokers that the
// cluster lists and the bootstrap servers, because either group may be out of reach.
func fromAny[T any](ctx context.Context, c *Client, ask func(context.Context, sender) (T, error)) (T, error) {
	if _, chosen := observed.Source(ctx); chosen {
		return ask(ctx, c.toAny())
	}
	first := c.turn.Add(1)
	return firstAnswer(ctx, func(ctx context.Context, attempt int) (T, error) {
		next := &anyBroker{c: c, first: first + uint64(attempt)}
		if listed := uint64(len(c.kgo.DiscoveredBrokers())); listed > 0 {
			next.first, next.step = first+uint64(attempt/2), listed*uint64(attempt%2)
		}
		to := c.through(next)
		to.quiet = attempt > 0 // most of them are canceled, which is no error of Kafka
		return ask(ctx, to)
	})
}
