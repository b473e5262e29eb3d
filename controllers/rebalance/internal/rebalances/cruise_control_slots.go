package rebalances

import (
	"sync"

	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
)

// Slots limits how many workers call a Cruise Control at the same time: at most one for each namespace, and at most half of
// all workers. Whoever runs a Cruise Control can make it arbitrarily slow, which must not hold up the rebalances of other
// namespaces.
type Slots struct {
	mu         sync.Mutex
	namespaces map[string]bool
}

// TryAcquire takes the slot of a namespace, and reports whether it got it. It does not wait.
func (r *Slots) TryAcquire(namespace string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.namespaces[namespace] || len(r.namespaces) >= driver.Workers/2 {
		return false
	}
	if r.namespaces == nil {
		r.namespaces = map[string]bool{}
	}
	r.namespaces[namespace] = true
	return true
}

// Release frees the slot of a namespace.
func (r *Slots) Release(namespace string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.namespaces, namespace)
}

// callsCruiseControl reports whether this reconciliation will call a Cruise Control. A new proposal uses the Cruise Control
// that the Kafka's annotation names. An existing proposal stays with the Cruise Control that made it, whose URL is stored in
// status.sessionId.
func (r *reconciliation) callsCruiseControl() bool {
	switch r.decision.Verb {
	case kafkarebalance.Propose:
		return r.CruiseControl.URL != ""
	case kafkarebalance.Move, kafkarebalance.StopMoves:
		return r.parseSessionID().CruiseControl.URL != ""
	}
	return false
}
