// Package strimziscaling decides how Sluice moves replicas in a cluster that Strimzi runs: it empties the brokers that
// Strimzi will remove, fills new ones, and in between executes the rebalances that users request. The status of such a
// Kafka belongs to Strimzi, so the state is a Record in a ConfigMap.
package strimziscaling

import (
	"cmp"
	"fmt"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Input is what is known of a cluster.
type Input struct {
	// Stored is the record in the ConfigMap.
	Stored Record
	// Blocker keeps replicas from being moved.
	Blocker moves.Blocker
	// Pools has the brokers that are being removed, and the new ones.
	Pools autorebalance.Scaling
	// Request is the stored one, updated for the current annotations and pools.
	Request Request
	// Approval is the value of the annotation that approves a proposal.
	Approval string
	// IsExecuting reports that this process has begun to execute a plan.
	IsExecuting bool

	// Next is the step that the brokers need. It is required if IsScaling or IsFree.
	Next autorebalance.Step
	// CannotConnect says why Sluice has no access to Kafka; empty if it has.
	CannotConnect string
	// RecentFailure says why Next has failed, while the pause before the next attempt lasts.
	RecentFailure string
}

// IsScaling reports whether brokers are being emptied or filled, and the policy lets that continue.
func (in Input) IsScaling() bool {
	return in.Stored.Running() && !in.Stored.Request.HasPlan() && !in.Blocker.Blocks()
}

// IsFree reports whether something new may start.
func (in Input) IsFree() bool {
	return !in.Stored.Running() && !in.IsExecuting && !in.Blocker.Blocks() && in.Stored.Operation.Mode == ""
}

// Action is what to do next.
type Action int

// Values of Action.
const (
	// Wait writes State and Message, and moves nothing.
	Wait Action = iota
	// StayBlocked is Wait while the policy forbids moves.
	StayBlocked
	// PlanScaling plans Input.Next, and starts it.
	PlanScaling
	// MoveScaling continues the stored plan of a scaling, or stops it.
	MoveScaling
	// VerifyScaling checks the goal of the stored operation, whose moves are over.
	VerifyScaling
	// ProposeRequest makes the proposal of the request.
	ProposeRequest
	// StartRequest records that the approved proposal is being executed.
	StartRequest
	// MoveRequest continues the approved proposal, or stops it.
	MoveRequest
	// StopUnrecorded stops a plan whose record was deleted, while this process still knows its throttles.
	StopUnrecorded
)

// Decision is an Action with its reason.
type Decision struct {
	Action         Action
	State, Message string
	// Reason is ReasonHeld or empty.
	Reason string
	// Stop says why the stored plan has to end; empty if it continues.
	Stop string
	// NeedsUser reports that waiting is unlikely to help.
	NeedsUser bool
}

// PoolsChanged is why a scaling that was planned for other brokers is stopped.
const PoolsChanged = "the brokers of the pools have changed"

// WhyOutdated says why an operation that the pools outdate or cancel is stopped.
func WhyOutdated(op autorebalance.Operation, pools autorebalance.Scaling) string {
	if pools.IsOff(op.Mode) {
		return lacksMode(op.Mode)
	}
	return PoolsChanged
}

// lacksMode names only the annotation, because Sluice moves nothing beside Strimzi if there is a spec.cruiseControl.
func lacksMode(mode string) string {
	return "the annotation " + apiv1.AnnotationAutoRebalance + " lacks " + mode
}

func heldMessage(leaving []int32) string {
	return fmt.Sprintf("the scale-down waits for you to empty %s, because %s: add that mode, or run: %s",
		words.Brokers(leaving, words.Few), lacksMode(apiv1.ModeRemoveBrokers),
		words.Command("sluice", "rebalance", "--bootstrap-server", "HOST:PORT", "--remove-brokers", autorebalance.JoinIDs(leaving)))
}

// Decide ends what is in flight before it starts anything, and serves a request only when no broker has to be emptied or filled.
func Decide(in Input) Decision {
	blocked := in.Blocker.Explain("no replica is moved")
	switch {
	case in.Stored.Running() && in.Stored.Request.HasPlan():
		return Decision{Action: MoveRequest, Stop: cmp.Or(blocked, whyRequestStops(in))}
	case in.IsScaling() && in.Pools.Outdates(in.Stored.Operation, in.Next):
		return Decision{Action: MoveScaling, Stop: WhyOutdated(in.Stored.Operation, in.Pools)}
	case in.Stored.Running():
		return Decision{Action: MoveScaling, Stop: blocked}
	case in.IsExecuting:
		return Decision{Action: StopUnrecorded}
	case in.Blocker.Blocks():
		return Decision{Action: StayBlocked, State: blockedState(in.Blocker), Message: blocked}
	case in.Stored.Operation.Mode != "":
		return Decision{Action: VerifyScaling}
	case in.CannotConnect != "":
		return Decision{State: CannotConnect, Message: in.CannotConnect}
	case in.Next.Mode == "":
		return decideWithoutScaling(in)
	case in.Next.Waits != "":
		return Decision{State: Waiting, Message: in.Next.String() + ": " + in.Next.Waits, NeedsUser: in.Next.Overdue}
	case in.RecentFailure != "":
		return Decision{State: Waiting, Message: in.RecentFailure, NeedsUser: true}
	}
	return Decision{Action: PlanScaling}
}

func decideWithoutScaling(in Input) Decision {
	switch {
	case in.Pools.Unnamed:
		return Decision{State: Waiting, Message: "waiting for Strimzi to add the brokers that the pools ask for"}
	case in.Pools.AwaitsUser():
		return Decision{State: Waiting, Reason: ReasonHeld, Message: heldMessage(in.Pools.Leaving)}
	case in.Pools.Drained:
		return Decision{State: Idle, Message: SuccessMessage(autorebalance.Operation{Mode: apiv1.ModeRemoveBrokers, Brokers: in.Pools.Leaving})}
	case in.Request.Text == "":
		return Decision{State: Idle, Message: "no broker needs to be emptied or filled"}
	case in.Request.State == apiv1.RebalancePendingProposal:
		return Decision{Action: ProposeRequest}
	case in.Request.Starts(in.Stored.Plan, in.Approval):
		return Decision{Action: StartRequest}
	}
	state, message := in.Request.Status(in.Approval)
	return Decision{State: state, Message: message}
}

func whyRequestStops(in Input) string {
	switch {
	case in.Request.HasPlan():
		return ""
	case in.Request.Text != in.Stored.Request.Text:
		return "the annotation " + apiv1.AnnotationRebalanceRequest + " was removed or changed"
	}
	return in.Request.Message
}

func blockedState(b moves.Blocker) string {
	switch b.Cause {
	case moves.NotEnabled:
		return Idle
	case moves.NotStarted:
		return Waiting
	}
	return Paused
}

// SuccessMessage is for an operation whose goal is met.
func SuccessMessage(op autorebalance.Operation) string {
	if op.Mode == apiv1.ModeRemoveBrokers {
		return describe(op, "it is empty, and Strimzi removes it with its next reconciliation", "they are empty, and Strimzi removes them with its next reconciliation")
	}
	return describe(op, "it has its share", "they have their share")
}

// RemovedMessage replaces SuccessMessage if Strimzi has been quicker than the check of the goal; otherwise it is empty.
// Strimzi first stops an empty broker, and then takes it out of the status of its pool.
func RemovedMessage(op autorebalance.Operation, pools autorebalance.Scaling, seen observed.Cluster) string {
	registration, isKnown := seen.Registration.Get()
	isRunning := func(id int32) bool {
		b, isRegistered := registration.Broker(id)
		return isRegistered && !b.Fenced
	}
	switch {
	case pools.HasRemoved(op):
		return describe(op, "it is empty, and Strimzi has removed it", "they are empty, and Strimzi has removed them")
	case isKnown && !slices.ContainsFunc(op.Brokers, isRunning):
		return describe(op, "it is empty and has stopped, and Strimzi completes its removal", "they are empty and have stopped, and Strimzi completes their removal")
	}
	return ""
}

func describe(op autorebalance.Operation, oneBroker, severalBrokers string) string {
	if len(op.Brokers) == 1 {
		return op.String() + ": " + oneBroker
	}
	return op.String() + ": " + severalBrokers
}

// FillsClosedBroker reports whether a broker that a plan is to fill took no replicas when the plan was made. It may be open
// again by now, with enough replicas for the goal but less than its share.
func FillsClosedBroker(p *proposal.Proposal) bool {
	return p.Operation.Mode == placement.AddBrokers &&
		slices.ContainsFunc(p.Brokers, func(b proposal.Broker) bool { return b.Closed != "" && slices.Contains(p.Operation.Brokers, b.ID) })
}
