package rebalance

import (
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// attempts are the runs, waits and failures of a KafkaRebalance. If they are lost, some Events are repeated, and
// limits count from the start.
type attempts struct {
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
	// answers bounds how long a proposal waits for brokers that do not answer.
	answers goal.Watch
	traffic trafficWait
	// runs have ended for the request without meeting its goal, and unmet are the steps of the last one.
	runs  int
	unmet []proposal.Step
	// reported has the message of the last Event, by reason.
	reported events.Once[reason]
}

// decided forgets what does not apply to a decision.
func (a *attempts) decided(d kafkarebalance.Decision) {
	if d.Verb != a.verb {
		a.verb, a.watch, a.dryRun, a.failing = d.Verb, goal.Watch{}, "", time.Time{}
	}
	if d.Next == apiv1.RebalancePendingProposal { // by a new request: the end of a run needs no decision for it
		a.runs, a.unmet, a.traffic = 0, nil, trafficWait{}
	}
}
