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

// attempts is the in-memory state of a KafkaRebalance between reconciliations. After a restart of the operator it is empty:
// some Events are then repeated, and timeouts and retry limits count from zero again.
type attempts struct {
	run *moves.Run
	// lastVerb is what the previous reconciliation decided to do, such as Propose or Move.
	lastVerb        kafkarebalance.Verb
	statusWrittenAt time.Time
	cordon          cordonWait
	traffic         sampler.Wait
	// dryRunTask is the ID of the task in which Cruise Control is calculating the proposal.
	dryRunTask string
	// reported has the message of the last Event, by reason.
	reported events.Once[driver.EventReason]
}

// adjustTo resets the state that a new decision makes obsolete.
func (a *attempts) adjustTo(d kafkarebalance.Decision) {
	if d.Verb != a.lastVerb {
		a.lastVerb = d.Verb
		a.dryRunTask = ""
	}
	if d.Next == apiv1.RebalancePendingProposal {
		// The user has asked for a new proposal, so the retry limits start over. Automatic replanning also enters
		// PendingProposal, but not through a Decision, so it does not get here.
		a.run.Restart()
		a.traffic = sampler.Wait{}
	}
}
