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

// Request is a rebalance that a user asks for with the annotation sluice.dev/rebalance-request, on a Kafka that Strimzi
// runs. The zero value means that there is no request.
type Request struct {
	// Text is the value of that annotation.
	Text string
	// State is one of requestStates, and Message explains the state to users.
	State   apiv1.RebalanceState
	Message string
	// ID is the ID with which a user approves the proposal, and Table is the proposal as text for the user to review. PlannedForBrokers
	// has the IDs of the brokers that the proposal was planned for: all brokers of the node pools at that time, except those
	// that were being removed.
	ID, Table         string
	PlannedForBrokers []int32
}

var requestStates = []apiv1.RebalanceState{
	apiv1.RebalancePendingProposal, apiv1.RebalanceProposalReady, apiv1.RebalanceRebalancing, apiv1.RebalanceReady, apiv1.RebalanceNotReady,
}

// retryHint is appended to the message of a failed request, and tells the user how to try again.
const retryHint = "; to try again, change the annotation " + apiv1.AnnotationRebalanceRequest + ", for example from full to full@2"

// String names the request at the start of the messages of Kubernetes Events.
func (r Request) String() string { return "Request " + words.Printable(r.Text) }

// HasPlan reports whether the request has a proposal (a plan of reassignments). Only one proposal is stored for a cluster, so
// if HasPlan is true, the stored proposal belongs to this request.
func (r Request) HasPlan() bool {
	return r.State == apiv1.RebalanceProposalReady || r.State == apiv1.RebalanceRebalancing
}

// Update returns the request, adjusted to the current node pools and to text, the current value of the annotation.
//
// If brokers are added or removed, the request loses its proposal and waits for a new one. Emptying or filling those brokers
// has priority, and needs the same state ConfigMap and cluster lock. A request that has ended stays ended until the text
// changes.
func (r Request) Update(text string, pools autorebalance.Scaling) Request {
	switch {
	case text == "":
		return Request{}
	case text != r.Text:
		return Request{Text: text}.AsPending("a proposal is made as soon as nothing else has to be moved")
	case r.HasPlan() && (!pools.Settled() || !slices.Equal(r.PlannedForBrokers, pools.Staying)):
		return r.AsPending("brokers are being added or removed; a new proposal is made when that is done")
	}
	return r
}

// AsPending returns the request in the state PendingProposal, without its proposal.
func (r Request) AsPending(why string) Request {
	return Request{Text: r.Text, State: apiv1.RebalancePendingProposal, Message: why}
}

// Refused returns the request in the state NotReady, because it cannot be planned.
func (r Request) Refused(why string) Request {
	return Request{Text: r.Text, State: apiv1.RebalanceNotReady, Message: why + retryHint}
}

// ShouldStart reports whether the request's stored proposal should be executed now. That is the case if the user has approved its
// ID, or if it was already being executed when a pause interrupted it.
func (r Request) ShouldStart(storedPlan kafkarebalance.PlanLocation, approvedID string) bool {
	return r.State == apiv1.RebalanceRebalancing || r.State == apiv1.RebalanceProposalReady && approvedID == storedPlan.ID()
}

// WithProposal returns the request with the proposal p. The caller has to store p only if the returned state is ProposalReady.
//
// verdict says whether the cluster already is as requested, and matters only if p has no reassignments. isReplanning means
// that an earlier, approved proposal has left work undone, and that p covers the rest.
func (r Request) WithProposal(p *proposal.Proposal, throttle int64, verdict goal.Verdict, isReplanning bool) (Request, error) {
	report := kafkarebalance.Summary(p, throttle)
	report.State = apiv1.RebalanceProposalReady
	if len(p.Steps) == 0 {
		report = kafkarebalance.EmptyProposalReport(report, p, verdict, isReplanning, retryHint)
	} else if isReplanning {
		report = report.Replanned()
	}
	var table strings.Builder
	err := p.Write(&table, kafkarebalance.EffectiveRate(throttle))
	r.Table = table.String()
	return r.withReport(report), err
}

// AsStarted returns the request after its approval.
func (r Request) AsStarted() Request {
	r.State = apiv1.RebalanceRebalancing
	r.Message = "proposal " + r.ID + " is approved, and its replicas are being moved"
	return r
}

// AsEnded returns the request after a plan that has ended without being stopped.
func (r Request) AsEnded(result moves.Result) Request {
	report, _ := kafkarebalance.ReportForResult(result, retryHint)
	if result.State == moves.Replanning {
		r = r.AsPending("")
	}
	return r.withReport(report)
}

// Status returns the state and the message for the state ConfigMap while no brokers are being emptied or filled. approval is
// the value of the annotation sluice.dev/rebalance-approve.
func (r Request) Status(approval string) (state, message string) {
	switch {
	case r.State == apiv1.RebalancePendingProposal:
		return Waiting, r.Message
	case r.State == apiv1.RebalanceProposalReady && approval != "":
		return string(r.State), fmt.Sprintf("the annotation %s does not have the ID of this proposal; %s", apiv1.AnnotationRebalanceApprove, r.Message)
	}
	return string(r.State), r.Message
}

// withReport takes the state and the message from a report. It appends the report's warnings to the message, because a
// request, unlike a KafkaRebalance, has no status conditions for them.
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
