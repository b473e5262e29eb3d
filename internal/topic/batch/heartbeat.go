package batch

import (
	"fmt"
	"sync"
	"time"

	"k8s.io/utils/clock"
)

// Heartbeat tells a liveness check whether a worker goroutine is stuck. The worker is either working or idle. Beat marks it as
// working and records progress. Wait marks it as idle and returns at once; the worker calls Wait just before it blocks to wait
// for work. An idle worker always counts as alive.
type Heartbeat struct {
	clock clock.PassiveClock

	mu       sync.Mutex
	working  bool
	lastBeat time.Time
}

// NewHeartbeat returns a Heartbeat whose worker starts out waiting for work.
func NewHeartbeat(c clock.PassiveClock) *Heartbeat {
	return &Heartbeat{clock: c}
}

// Wait marks the worker as idle until its next Beat. It does not block.
func (h *Heartbeat) Wait() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.working = false
}

// Beat records that the worker made progress.
func (h *Heartbeat) Beat() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.working, h.lastBeat = true, h.clock.Now()
}

// Check returns an error if the worker is working and has made no progress for longer
// than limit.
func (h *Heartbeat) Check(limit time.Duration) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.working {
		return nil
	}
	if age := h.clock.Since(h.lastBeat); age > limit {
		return fmt.Errorf("no progress for %s, more than %s: restart the operator if this persists", age.Round(time.Second), limit)
	}
	return nil
}
