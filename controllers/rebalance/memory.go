package rebalance

import (
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// memory is kept for a KafkaRebalance between reconciliations. If it is lost, some Events are repeated, and
// limits count from the start.
type memory struct {
	uid types.UID
	// written is when its status was last written.
	written time.Time
	cordon  cordonWait
	// dryRun is the task in which Cruise Control is calculating the proposal.
	dryRun string
	// failing is since when every attempt to stop the run has failed.
	failing time.Time
	// verb is the last one that was decided. watch bounds how long it waits for a verdict.
	verb  kafkarebalance.Verb
	watch goal.Watch
	// runs have ended for the request without meeting its goal, and unmet are the steps of the last one.
	runs  int
	unmet []proposal.Step
	// lastReported is the message of the last Event, by reason.
	lastReported map[reason]string
}

// decided forgets what does not apply to a decision.
func (m *memory) decided(d kafkarebalance.Decision) {
	if d.Verb != m.verb {
		m.verb, m.watch, m.dryRun, m.failing = d.Verb, goal.Watch{}, "", time.Time{}
	}
	if d.Next == apiv1.RebalancePendingProposal { // by a new request: the end of a run needs no decision for it
		m.runs, m.unmet = 0, nil
	}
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
