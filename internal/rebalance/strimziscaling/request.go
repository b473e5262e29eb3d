package strimziscaling

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Request is a rebalance that an annotation asks for, of a cluster that Strimzi runs. The zero value is none.
type Request struct {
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

// retryHint is the last part of a remedy.
const retryHint = "; to try again, change the annotation " + apiv1.AnnotationRebalanceRequest + ", for example by another text after an @"

// String begins the Events of the request.
func (r Request) String() string { return "Request " + words.Printable(r.Text) }

// HasPlan reports whether the stored proposal is that of the request.
func (r Request) HasPlan() bool {
	return r.State == apiv1.RebalanceProposalReady || r.State == apiv1.RebalanceRebalancing
}

// Update returns the request for the present annotation and brokers. A scaling and a request share one record and one
// lock, so this is where a scaling interrupts a request, as the priorities say. A request that has ended stays so.
func (r Request) Update(text string, pools autorebalance.Scaling) Request {
	switch {
	case text == "":
		return Request{}
	case text != r.Text:
		return Request{Text: text}.Pending("a proposal is made as soon as nothing else has to be moved")
	case r.HasPlan() && (!pools.Settled() || !slices.Equal(r.Among, pools.Staying)):
		return r.Pending("the brokers change; a new proposal is made afterwards")
	}
	return r
}

// Pending returns the request without a proposal.
func (r Request) Pending(why string) Request {
	return Request{Text: r.Text, State: apiv1.RebalancePendingProposal, Message: why}
}

// Refused returns a request that cannot be planned.
func (r Request) Refused(why string) Request {
	return Request{Text: r.Text, State: apiv1.RebalanceNotReady, Message: why + retryHint}
}

// Starts reports whether the proposal at a location is due: it is approved, or was interrupted by a pause.
func (r Request) Starts(at kafkarebalance.Plan, approved string) bool {
	return r.State == apiv1.RebalanceRebalancing || r.State == apiv1.RebalanceProposalReady && approved == at.ID()
}

// Proposed returns the request with a proposal. The verdict is on the goal of one that moves nothing, and isReplanning
// reports that it is for what an approved one has left. The proposal has to be stored only in state ProposalReady.
func (r Request) Proposed(p *proposal.Proposal, throttle int64, v goal.Verdict, isReplanning bool) (Request, error) {
	report := kafkarebalance.Summary(p, throttle)
	report.State = apiv1.RebalanceProposalReady
	if len(p.Steps) == 0 {
		report = kafkarebalance.EmptyProposalReport(report, p, v, isReplanning, retryHint)
	} else if isReplanning {
		report = report.Replanned()
	}
	var table strings.Builder
	err := p.Write(&table, kafkarebalance.EffectiveRate(throttle))
	r.Table = table.String()
	return r.withReport(report), err
}

// Started returns the request after its approval.
func (r Request) Started() Request {
	r.State = apiv1.RebalanceRebalancing
	r.Message = "proposal " + r.ID + " is approved, and its replicas are being moved"
	return r
}

// Ended returns the request after a plan that has ended without being stopped.
func (r Request) Ended(result moves.Result) Request {
	report, _ := kafkarebalance.ReportOf(result, retryHint)
	if result.State == moves.Replanning {
		r = r.Pending("")
	}
	return r.withReport(report)
}

// Status returns the state and the message of a Record that has nothing to show but this request.
func (r Request) Status(approval string) (state, message string) {
	switch {
	case r.State == apiv1.RebalancePendingProposal:
		return Waiting, r.Message
	case r.State == apiv1.RebalanceProposalReady && approval != "":
		return string(r.State), fmt.Sprintf("the annotation %s does not have the ID of this proposal; %s", apiv1.AnnotationRebalanceApprove, r.Message)
	}
	return string(r.State), r.Message
}

// withReport puts the warnings of a report into the message, because there are no conditions.
func (r Request) withReport(report kafkarebalance.Report) Request {
	r.State = report.State
	r.Message = report.Message
	for _, reason := range slices.Sorted(maps.Keys(report.Warnings)) {
		if text := strings.TrimSuffix(report.Warnings[reason], "."); !strings.Contains(r.Message, text) {
			r.Message += "; " + text
		}
	}
	return r
}
