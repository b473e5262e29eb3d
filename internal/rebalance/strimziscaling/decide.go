// Package strimziscaling decides how Sluice moves replicas in a cluster that Strimzi runs: it empties the brokers that
// Strimzi will remove, and fills new brokers with replicas. When neither is needed, it executes the rebalances that users
// request. The status of such a Kafka belongs to Strimzi, so Sluice keeps its state, a Record, in a ConfigMap.
package strimziscaling

import (
	"cmp"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// A scaling is the emptying or filling of brokers after the node pools have changed. A request is a rebalance that a user
// asks for with the annotation sluice.dev/rebalance-request on the Kafka. The policy is the set of settings that allow,
// pause or forbid moving replicas in the cluster.

// Input is what is known of a cluster.
type Input struct {
	KafkaName types.NamespacedName
	// Stored is the state that the previous reconciliation wrote to the ConfigMap. Stored.Running() means that, according to
	// this record, a plan is being executed. Stored.Operation is the current scaling, and its Mode is empty if there is none.
	// The scaling stays in the record after its plan has ended, until its result has been verified.
	Stored Record
	// Blocker is the reason why the policy forbids moving replicas now. The zero value means that moves are allowed.
	Blocker moves.Blocker
	// BrokerChanges has the brokers that are being removed, and the new brokers. It also knows which auto-rebalance modes
	// (add-brokers and remove-brokers) are turned on.
	BrokerChanges autorebalance.Scaling
	// Request is the request from Stored, updated for the current annotations and node pools.
	Request Request
	// Approval is the value of the annotation sluice.dev/rebalance-approve, with which a user approves a proposal by its
	// ID.
	Approval string
	// IsExecuting reports that this process has a plan in memory that it has begun to execute. Unlike Stored.Running(), it
	// stays true if the ConfigMap is deleted, and is false after a restart.
	IsExecuting bool

	// Next is the emptying or filling that the brokers need next. The caller has to set it only if IsScaling or CanStartOperation is
	// true.
	Next autorebalance.Step
	// CannotConnect says why Sluice has no access to Kafka; empty if it has.
	CannotConnect string
	// RecentFailure says why the last attempt at Next failed. It is set only during the pause before the next attempt.
	RecentFailure string
}

// IsScaling reports whether brokers are being emptied or filled, and the policy lets that continue.
func (in Input) IsScaling() bool {
	return in.Stored.Running() && !in.Stored.Request.HasPlan() && !in.Blocker.Blocks()
}

// CanStartOperation reports whether a new scaling or request may start: nothing is being executed or verified, and moves are allowed.
func (in Input) CanStartOperation() bool {
	return !in.Stored.Running() && !in.IsExecuting && !in.Blocker.Blocks() && in.Stored.Operation.Mode == ""
}

// Action is what to do next.
type Action int

// Values of Action.
const (
	// Wait moves nothing, and only writes Decision.State and Decision.Message to the record.
	Wait Action = iota
	// StayBlocked is like Wait, for the case that the policy forbids moves.
	StayBlocked
	// PlanScaling plans Input.Next, and starts it.
	PlanScaling
	// ExecuteScaling continues the stored plan of a scaling, or stops it.
	ExecuteScaling
	// VerifyScaling checks that the brokers of the stored operation are really empty or filled, after its moves have ended.
	VerifyScaling
	// PlanRequest makes the proposal of the request.
	PlanRequest
	// StartRequest records that the approved proposal is being executed.
	StartRequest
	// ExecuteRequest continues the approved proposal, or stops it.
	ExecuteRequest
	// StopUnrecorded stops a plan whose record was deleted during its execution. Only this process still knows the plan's
	// replication throttles, so it has to remove them now.
	StopUnrecorded
)

// Decision is an Action with its reason.
type Decision struct {
	Action         Action
	State, Message string
	// Reason is ReasonHeld if a scale-down waits for the user to empty the brokers, and empty otherwise.
	Reason string
	// Stop says why the stored plan has to end; empty if it continues.
	Stop string
	// NeedsUser reports that waiting is unlikely to help.
	NeedsUser bool
}

// PoolsChanged is why a scaling that was planned for other brokers is stopped.
const PoolsChanged = "the brokers of the pools have changed"

// WhyOutdated returns the message for stopping an operation that is no longer wanted: either the user has turned off its
// auto-rebalance mode (add-brokers or remove-brokers), or the brokers of the node pools have changed.
func WhyOutdated(op autorebalance.Operation, brokerChanges autorebalance.Scaling) string {
	if brokerChanges.IsModeOff(op.Mode) {
		return describeMissingMode(op.Mode)
	}
	return PoolsChanged
}

// describeMissingMode says that the annotation sluice.dev/auto-rebalance does not enable a mode. A mode can also be enabled in
// spec.cruiseControl of a Kafka, but the message does not suggest that: if a Kafka that Strimzi runs has that section,
// Sluice moves no replicas at all.
func describeMissingMode(mode string) string {
	return "the annotation " + apiv1.AnnotationAutoRebalance + " lacks " + mode
}

// describeHeldScaleDown returns the message for a scale-down that waits for the user to empty the leaving brokers.
func describeHeldScaleDown(kafka types.NamespacedName, leaving []int32) string {
	return fmt.Sprintf("the scale-down waits for you to empty %s, because %s: add that mode, or run: %s",
		words.Brokers(leaving, words.DefaultListLimit), describeMissingMode(apiv1.ModeRemoveBrokers),
		words.Command("sluice", "rebalance", kafka.Name, "-n", kafka.Namespace, "--remove-brokers", autorebalance.JoinIDs(leaving)))
}

// Decide returns the next action for a cluster. A plan that is being executed is finished or stopped before anything new
// starts. A request is served only when no broker has to be emptied or filled.
func Decide(in Input) Decision {
	blockedMessage := in.Blocker.MessageWithEffect("no replica is moved")
	switch {
	case in.Stored.Running() && in.Stored.Request.HasPlan():
		return Decision{Action: ExecuteRequest, Stop: cmp.Or(blockedMessage, whyRequestStops(in))}
	// The running operation was planned for a set of brokers that has changed since.
	case in.IsScaling() && in.BrokerChanges.Invalidates(in.Stored.Operation, in.Next):
		return Decision{Action: ExecuteScaling, Stop: WhyOutdated(in.Stored.Operation, in.BrokerChanges)}
	case in.Stored.Running():
		return Decision{Action: ExecuteScaling, Stop: blockedMessage}
	case in.IsExecuting: // This process executes a plan that the record does not have.
		return Decision{Action: StopUnrecorded}
	case in.Blocker.Blocks():
		return Decision{Action: StayBlocked, State: blockedState(in.Blocker), Message: blockedMessage}
	case in.Stored.Operation.Mode != "": // The plan of a scaling has ended, but its result is not verified yet.
		return Decision{Action: VerifyScaling}
	case in.CannotConnect != "":
		return Decision{State: CannotConnect, Message: in.CannotConnect}
	case in.Next.Mode == "":
		return decideWithoutScaling(in)
	case in.Next.WaitReason != "":
		return Decision{State: Waiting, Message: in.Next.String() + ": " + in.Next.WaitReason, NeedsUser: in.Next.WaitIsOverdue}
	case in.RecentFailure != "":
		return Decision{State: Waiting, Message: in.RecentFailure, NeedsUser: true}
	}
	return Decision{Action: PlanScaling}
}

func decideWithoutScaling(in Input) Decision {
	switch {
	case in.BrokerChanges.AwaitsNodeIDs:
		return Decision{State: Waiting, Message: "waiting for Strimzi to add the brokers that the pools ask for"}
	case in.BrokerChanges.AwaitsManualDrain():
		return Decision{State: Waiting, Reason: ReasonHeld, Message: describeHeldScaleDown(in.KafkaName, in.BrokerChanges.Leaving)}
	case in.BrokerChanges.Drained:
		return Decision{State: Idle, Message: SuccessMessage(autorebalance.Operation{Mode: apiv1.ModeRemoveBrokers, Brokers: in.BrokerChanges.Leaving})}
	case in.Request.Text == "":
		return Decision{State: Idle, Message: "no broker needs to be emptied or filled"}
	case in.Request.State == apiv1.RebalancePendingProposal:
		return Decision{Action: PlanRequest}
	case in.Request.ShouldStart(in.Stored.PlanLocation, in.Approval):
		return Decision{Action: StartRequest}
	}
	state, message := in.Request.Status(in.Approval)
	return Decision{State: state, Message: message}
}

// whyRequestStops returns why the running plan of a request has to stop, or "" if it continues.
func whyRequestStops(in Input) string {
	switch {
	// in.Stored.Request has a plan here. in.Request is that request after Request.Update, which drops the plan if the
	// annotation or the brokers have changed. So a plan that is still there is still valid.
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
	case moves.ClusterNotStarted:
		return Waiting
	}
	return Paused
}

// SuccessMessage returns the message for an operation that has emptied or filled its brokers.
func SuccessMessage(op autorebalance.Operation) string {
	if op.Mode == apiv1.ModeRemoveBrokers {
		return describeOutcome(op, "it is empty, and Strimzi removes it with its next reconciliation",
			"they are empty, and Strimzi removes them with its next reconciliation")
	}
	return describeOutcome(op, "it has its share of the replicas", "they have their share of the replicas")
}

// RemovedMessage returns the message to use instead of SuccessMessage if Strimzi has already stopped or removed the emptied
// brokers before Sluice verified that they are empty. Otherwise it returns "". Strimzi first stops an empty broker, and
// then takes it out of the status of its pool.
func RemovedMessage(op autorebalance.Operation, brokerChanges autorebalance.Scaling, cluster observed.Cluster) string {
	registration, isKnown := cluster.Registration.Get()
	isRunning := func(id int32) bool {
		b, isRegistered := registration.Broker(id)
		return isRegistered && !b.Fenced
	}
	switch {
	case brokerChanges.HasRemoved(op):
		return describeOutcome(op, "it is empty, and Strimzi has removed it", "they are empty, and Strimzi has removed them")
	case isKnown && !slices.ContainsFunc(op.Brokers, isRunning):
		return describeOutcome(op, "it is empty and has stopped, and Strimzi completes its removal",
			"they are empty and have stopped, and Strimzi completes their removal")
	}
	return ""
}

func describeOutcome(op autorebalance.Operation, oneBroker, severalBrokers string) string {
	if len(op.Brokers) == 1 {
		return op.String() + ": " + oneBroker
	}
	return op.String() + ": " + severalBrokers
}

// TargetsUnavailableBroker reports whether a plan should add replicas to a broker that could not take any when the plan was made, for
// example because it was down. Broker.WhyNoNewReplicas then has the reason, and the plan gives that broker nothing. Checking the cluster
// afterward may not reveal that: the broker may be back, with enough replicas to pass the check but fewer than its share.
func TargetsUnavailableBroker(p *proposal.Proposal) bool {
	return p.Operation.Mode == placement.AddBrokers &&
		slices.ContainsFunc(p.Brokers, func(b proposal.Broker) bool {
			return b.WhyNoNewReplicas != "" && slices.Contains(p.Operation.Brokers, b.ID)
		})
}
