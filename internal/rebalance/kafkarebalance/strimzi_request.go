package kafkarebalance

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Requested is a rebalance that an annotation asks for, of a cluster that Strimzi runs. The zero value is none.
type Requested struct {
	// Text of the annotation.
	Text string
	// State is one of requestStates, and Message says more.
	State   apiv1.RebalanceState
	Message string
	// ID and Table show the proposal, which is planned Among some brokers.
	ID, Table string
	Among     []int32
}

var requestStates = []apiv1.RebalanceState{
	apiv1.RebalancePendingProposal, apiv1.RebalanceProposalReady, apiv1.RebalanceRebalancing, apiv1.RebalanceReady, apiv1.RebalanceNotReady,
}

// askAgain is the last part of a remedy.
const askAgain = "; to try again, change the annotation " + apiv1.AnnotationRebalanceRequest + ", for example by another text after an @"

// String begins the Events of the request.
func (r Requested) String() string { return "Request " + words.Printable(r.Text) }

// ID is what users approve. It covers the stored bytes, which include when the cluster was observed, so no
// approval applies to another proposal.
func (p Plan) ID() string {
	sum := sha256.Sum256([]byte(p.String()))
	return fmt.Sprintf("p-%x", sum[:8])
}

// HasPlan reports whether the stored proposal is that of the request.
func (r Requested) HasPlan() bool {
	return r.State == apiv1.RebalanceProposalReady || r.State == apiv1.RebalanceRebalancing
}

// Update returns the request for the present annotation and brokers. A scaling goes first, because Strimzi waits
// for it, and ends the proposal, which counts on other brokers. A request that has ended stays so.
func (r Requested) Update(text string, pools autorebalance.Scaling) Requested {
	switch {
	case text == "":
		return Requested{}
	case text != r.Text:
		return Requested{Text: text}.Pending("a proposal is made as soon as nothing else has to be moved")
	case r.HasPlan() && (!pools.Settled() || !slices.Equal(r.Among, pools.Staying)):
		return r.Pending("the brokers change; a new proposal is made afterwards")
	}
	return r
}

// Pending returns the request without a proposal.
func (r Requested) Pending(why string) Requested {
	return Requested{Text: r.Text, State: apiv1.RebalancePendingProposal, Message: why}
}

// Refused returns a request that cannot be planned.
func (r Requested) Refused(why string) Requested {
	return Requested{Text: r.Text, State: apiv1.RebalanceNotReady, Message: why + askAgain}
}

// Starts reports whether the proposal at a location is due: it is approved, or was interrupted by a pause.
func (r Requested) Starts(at Plan, approved string) bool {
	return r.State == apiv1.RebalanceRebalancing || r.State == apiv1.RebalanceProposalReady && approved == at.ID()
}

// Proposed returns the request with a proposal. The verdict is on the goal of one that moves nothing, and rest
// reports that it is for what an approved one has left. Only in state ProposalReady has the proposal to be stored.
func (r Requested) Proposed(p *proposal.Proposal, throttle int64, v goal.Verdict, rest bool) (Requested, error) {
	report := summary(p, throttle)
	report.State = apiv1.RebalanceProposalReady
	if len(p.Steps) == 0 {
		report = withVerdict(report, p, v, rest, askAgain)
	} else if rest {
		report.Message = notReachedYet + report.Message
	}
	var table strings.Builder
	err := p.Write(&table, rate(throttle))
	r.Table = table.String()
	return r.after(report), err
}

// Ended returns the request after a run that was not stopped. runs is how many there were, this one included.
func (r Requested) Ended(p executor.Progress, v goal.Verdict, runs int) Requested {
	report, _ := outcome(p, v, runs, askAgain)
	if p.State == executor.Failed {
		report, _ = Ended(p, apiv1.RebalanceNotReady)
		report.Message += askAgain
	}
	if report.State == apiv1.RebalancePendingProposal {
		r = r.Pending("")
	}
	return r.after(report)
}

// after puts the warnings of a report into the message, for there are no conditions.
func (r Requested) after(report Report) Requested {
	r.State, r.Message = report.State, report.Message
	for _, reason := range slices.Sorted(maps.Keys(report.Warnings)) {
		if text := strings.TrimSuffix(report.Warnings[reason], "."); !strings.Contains(r.Message, text) {
			r.Message += "; " + text
		}
	}
	return r
}
