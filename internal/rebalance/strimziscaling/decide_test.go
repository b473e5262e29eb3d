package strimziscaling

import (
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

func TestSluiceStartsContinuesOrStopsReassignmentsAsStrimziPoolsAndRequestsChange(t *testing.T) {
	plan := kafkarebalance.PlanLocation{ConfigMapCount: 1}
	removal := autorebalance.Operation{Mode: apiv1.ModeRemoveBrokers, Brokers: []int32{2}, EligibleBrokers: []int32{0, 1}}
	next := autorebalance.Step{Operation: removal}
	shrinking := autorebalance.Scaling{Staying: []int32{0, 1}, Leaving: []int32{2}}
	emptying := Record{State: Emptying, Operation: removal, PlanLocation: plan}
	proposed := Request{Text: "full", State: apiv1.RebalanceProposalReady}
	rebalancing := Record{State: string(apiv1.RebalanceRebalancing), PlanLocation: plan, Request: proposed.AsStarted()}
	paused := moves.Blocker{Cause: moves.MovesPaused}
	for name, c := range map[string]struct {
		in     Input
		action Action
		state  string
		stops  bool
	}{
		"nothing to do":                                        {state: Idle},
		"a broker has to be emptied":                           {in: Input{Next: next}, action: PlanScaling},
		"a scaling goes before a request":                      {in: Input{Next: next, Request: proposed.AsPending("")}, action: PlanScaling},
		"a failure is not repeated at once":                    {in: Input{Next: next, RecentFailure: "full disks"}, state: Waiting},
		"nothing is planned without access":                    {in: Input{Next: next, CannotConnect: "denied"}, state: CannotConnect},
		"a scaling continues":                                  {in: Input{Stored: emptying, BrokerChanges: shrinking, Next: next}, action: ExecuteScaling},
		"a reverted scaling stops":                             {in: Input{Stored: emptying, BrokerChanges: autorebalance.Scaling{Staying: []int32{0, 1, 2}}}, action: ExecuteScaling, stops: true},
		"a pause first stops the copies":                       {in: Input{Stored: emptying, Blocker: paused}, action: ExecuteScaling, stops: true},
		"and then shows":                                       {in: Input{Blocker: paused}, action: StayBlocked, state: Paused},
		"finished moves are verified":                          {in: Input{Stored: Record{State: Emptying, Operation: removal}}, action: VerifyScaling},
		"a deleted record stops its plan, also during a pause": {in: Input{IsExecuting: true, Blocker: paused}, action: StopUnrecorded},
		"an approval starts its proposal":                      {in: Input{Stored: Record{PlanLocation: plan, Request: proposed}, Request: proposed, Approval: plan.ID()}, action: StartRequest},
		"but no other":                                         {in: Input{Stored: Record{PlanLocation: plan, Request: proposed}, Request: proposed, Approval: "p-old"}, state: "ProposalReady"},
		"a withdrawn request stops":                            {in: Input{Stored: rebalancing}, action: ExecuteRequest, stops: true},
	} {
		if d := Decide(c.in); d.Action != c.action || d.State != c.state || (d.Stop != "") != c.stops {
			t.Errorf("%s: got %+v", name, d)
		}
	}
}

func TestScaleDownMessageSaysWhetherStrimziHasStoppedOrRemovedTheEmptyBroker(t *testing.T) {
	op := autorebalance.Operation{Mode: apiv1.ModeRemoveBrokers, Brokers: []int32{3}}
	for want, c := range map[string]struct {
		leaving []int32
		fenced  bool
	}{
		"": {leaving: op.Brokers},
		"Emptying broker 3: it is empty and has stopped, and Strimzi completes its removal": {leaving: op.Brokers, fenced: true},
		"Emptying broker 3: it is empty, and Strimzi has removed it":                        {fenced: true},
	} {
		seen := observed.Cluster{Registration: observed.From(observed.Registration{Brokers: []observed.Broker{{ID: 3, Fenced: c.fenced}}}, nil)}
		if got := RemovedMessage(op, autorebalance.Scaling{Leaving: c.leaving}, seen); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
