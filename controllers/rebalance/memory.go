package rebalance

import (
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
)

// memory is kept for a KafkaRebalance between reconciliations. If it is lost, some Events are repeated.
type memory struct {
	uid types.UID
	// written is when its status was last written.
	written time.Time
	cordon  cordonWait
	// dryRun is the task in which Cruise Control is calculating the proposal.
	dryRun string
	// failing is since when Kafka has not answered while the resource is being deleted.
	failing time.Time
	// lastReported is the message of the last Event, by reason.
	lastReported map[reason]string
}

// memories of all KafkaRebalances. Each is used by one worker at a time.
type memories struct {
	mu  sync.Mutex
	all map[key]*memory
}

func (m *memories) of(k key, uid types.UID) *memory {
	m.mu.Lock()
	defer m.mu.Unlock()
	if kept := m.all[k]; kept != nil && kept.uid == uid {
		return kept
	}
	if m.all == nil {
		m.all = map[key]*memory{}
	}
	kept := &memory{uid: uid, lastReported: map[reason]string{}}
	m.all[k] = kept
	return kept
}

func (m *memories) forget(k key) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.all, k)
}
