package machine

import (
	"context"
	"net/http"
	"time"
)

// Process is a Go program that serves the pprof endpoints.
type Process interface {
	PID() int
	Ask(ctx context.Context, method, path string) ([]byte, error)
}

// RestingRSS forces three garbage collections, and returns the lowest resident memory in bytes during the period that follows.
//
// One collection is not enough: Go keeps as much memory as the heap occupied during the last collection, including the garbage. The
// result would depend on how much garbage the last piece of work had left. An idle process collects garbage every two minutes.
func RestingRSS(ctx context.Context, p Process, period time.Duration) (lowest int64, err error) {
	for range 3 {
		if _, err := p.Ask(ctx, http.MethodGet, "/debug/pprof/heap?gc=1"); err != nil {
			return 0, err
		}
	}
	end := time.After(period)
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	for {
		rss, err := RSS(p.PID())
		if err != nil {
			return 0, err
		}
		if lowest == 0 || rss < lowest {
			lowest = rss
		}
		select {
		case <-tick.C:
		case <-end:
			return lowest, nil
		case <-ctx.Done():
			return 0, ctx.Err()
		}
	}
}
