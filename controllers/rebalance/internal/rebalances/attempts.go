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

// attempts are what is remembered of a KafkaRebalance between reconciliations. If they are lost, some Events are repeated,
// and limits count from the start.
type attempts struct {
	run *moves.Run
	// lastVerb is that of the previous decision.
	lastVerb        kafkarebalance.Verb
	statusWrittenAt time.Time
	cordon          cordonWait
	traffic         sampler.Wait
	// dryRunTask is the task in which Cruise Control is calculating the proposal.
	dryRunTask string
	// reported has the message of the last Event, by reason.
	reported events.Once[driver.EventReason]
}

// adjustTo forgets what does not apply to a decision.
func (a *attempts) adjustTo(d kafkarebalance.Decision) {
	if d.Verb != a.lastVerb {
		a.lastVerb = d.Verb
		a.dryRunTask = ""
	}
	if d.Next == apiv1.RebalancePendingProposal { // the user asks again: replanning enters this state without a decision
		a.run.Restart()
		a.traffic = sampler.Wait{}
	}
}
