package rebalances

import (
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/sampler"
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

// inMemoryState is what is remembered of a KafkaRebalance between reconciliations. After a restart of the operator it is
// empty: some Events are then repeated, and timeouts and retry limits count from zero again.
type inMemoryState struct {
	// runner plans the rebalance, executes the plan and verifies the result, one call at a time. A moves.Run is the state
	// machine for these phases, and counts the plans and failures of one rebalance.
	runner *moves.Run
	// lastVerb is what the previous reconciliation decided to do, such as Propose or Move.
	lastVerb        kafkarebalance.Verb
	statusWrittenAt time.Time
	// cordonWait tracks the wait for the log directories that the rebalance empties to be cordoned.
	cordonWait cordonWait
	// trafficWait holds the time since which planning has been waiting for a measurement of the brokers' traffic.
	trafficWait sampler.Wait
	// dryRunTask is the ID of the task in which Cruise Control is calculating the proposal.
	dryRunTask string
	// reportedEvents has the message of the last Event, by reason.
	reportedEvents events.Once[driver.EventReason]
}

// resetForDecision resets the state that a new decision makes obsolete.
func (a *inMemoryState) resetForDecision(d kafkarebalance.Decision) {
	if d.Verb != a.lastVerb {
		a.lastVerb = d.Verb
		a.dryRunTask = ""
	}
	if d.NextState == apiv1.RebalancePendingProposal {
		// The user has asked for a new proposal, so the retry limits start over. When Sluice plans again by itself, the state
		// also becomes PendingProposal, but without a Decision, so the limits keep counting.
		a.runner.Restart()
		a.trafficWait = sampler.Wait{}
	}
}
