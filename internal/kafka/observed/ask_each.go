package observed

import (
	"sync"

	"golang.org/x/sync/errgroup"
)

// askedAtOnce limits how many brokers are asked side by side.
const askedAtOnce = 16

// AskEach asks brokers side by side, and returns when all calls have. An error belongs into the answer: one
// broker that fails must not keep the others from being asked.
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
