package observed

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
)

// maxConcurrentBrokers limits how many brokers are asked concurrently.
const maxConcurrentBrokers = 16

// MapConcurrently calls ask concurrently for each broker, and waits for all calls. ask must put any error into its result, so that one
// failing broker does not keep the remaining brokers from being asked.
func MapConcurrently[B comparable, A any](brokers []B, ask func(B) A) map[B]A {
	answers := make(map[B]A, len(brokers))
	var mu sync.Mutex
	var group errgroup.Group
	group.SetLimit(maxConcurrentBrokers)
	for _, b := range brokers {
		group.Go(func() error {
			answer := ask(b)
			mu.Lock()
			defer mu.Unlock()
			answers[b] = answer
			return nil
		})
	}
	_ = group.Wait() // none of them fails
	return answers
}

// FirstAnswer makes a small read that any broker can answer, and returns the first result, whether a value or an error. Each
// time hedgeDelay passes without a result, it starts another attempt alongside the earlier ones, up to maxAttempts. ask
// receives the number of the attempt, and is called concurrently.
//
// This avoids waiting for a timeout when a frozen broker accepts the connection, or when a broker that is cut off from the
// controllers holds a forwarded request.
func FirstAnswer[T any](
	ctx context.Context, hedgeDelay time.Duration, maxAttempts int, ask func(ctx context.Context, attempt int) (T, error),
) (T, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := make(chan Value[T], maxAttempts)
	for attempt := 0; ; attempt++ {
		if attempt < maxAttempts {
			go func() { answers <- From(ask(ctx, attempt)) }()
		}
		select {
		case answer := <-answers:
			value, _ := answer.Get()
			return value, answer.Err()
		case <-time.After(hedgeDelay):
		}
	}
}
