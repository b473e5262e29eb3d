package observed

import (
	"sync"

	"golang.org/x/sync/errgroup"
)

// askedAtOnce limits how many brokers are asked concurrently.
const askedAtOnce = 16

// AskEach calls ask concurrently for each broker, and waits for all calls. ask must put any error into its result, so that one
// failing broker does not keep the remaining brokers from being asked.
func AskEach[B comparable, A any](brokers []B, ask func(B) A) map[B]A {
	answers := make(map[B]A, len(brokers))
	var mu sync.Mutex
	var group errgroup.Group
	group.SetLimit(askedAtOnce)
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
