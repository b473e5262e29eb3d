// Package autorebalance decides how replicas are moved when a cluster is scaled. Scaling.Next returns the next Step: which
// brokers to empty or fill, and what to wait for first. It works whether Sluice or Strimzi runs the cluster. If Sluice runs
// the cluster, Decide turns the Step into a KafkaRebalance to create, refresh or delete, and into the status of the Kafka.
//
// The state is derived from the existing KafkaRebalances, not from the status. A KafkaRebalance that was deleted, or
// that was created just before the operator stopped, therefore needs no special handling.
package autorebalance

import (
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/scaledown"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Decide returns the next action on the cluster's automatic KafkaRebalances. Call it once for each observation of
// Kafka.
func Decide(in Input) Decision {
	// The retry state (recent failures and the start times of waits) arrives in Input.RetryState, is updated in
	// Decision.Memory, and comes back with the next call. Its type is Attempts.
	d := &decider{
		in: in, Decision: Decision{Memory: in.RetryState},
		statusState: storedState(in.Kafka.Status.AutoRebalance), scaling: scalingOf(in),
	}
	d.nextStep, d.Memory.waitStartTimes = d.scaling.Next(in.Observed, in.RetryState.waitStartTimes)
	removeRebalance := d.rebalanceFor(apiv1.ModeRemoveBrokers)
	addRebalance := d.rebalanceFor(apiv1.ModeAddBrokers)
	imbalanceRebalance := d.rebalanceFor(apiv1.ModeImbalance)
	switch {
	case !in.ScaleDown.Observed: // do nothing while the partitions cannot be read from Kafka
	case in.NoRebalanceReconciler:
		d.handleMissingReconciler(removeRebalance, addRebalance, imbalanceRebalance)
	default:
		d.continueOrStart(removeRebalance, addRebalance, imbalanceRebalance)
		if d.Warning.Reason == "" {
			d.warnAboutFailure()
		}
	}
	d.RemovalWaits = d.whyRemovalWaits(removeRebalance, addRebalance, imbalanceRebalance)
	d.Status = d.buildStatus()
	return d.Decision
}

// decider holds the input of one call of Decide, and the Decision that its methods fill in.
type decider struct {
	in Input
	Decision
	// statusState is the new status.autoRebalance.state of the Kafka.
	statusState string
	// scaling lists the brokers to empty and to fill.
	scaling Scaling
	// nextStep says which of those brokers to empty or fill first. Its Mode is empty if there are none.
	nextStep Step
}

// continueOrStart continues an existing KafkaRebalance, or starts the next one if none exists. Only one KafkaRebalance
// moves replicas at a time.
func (d *decider) continueOrStart(removeRebalance, addRebalance, imbalanceRebalance *apiv1.KafkaRebalance) {
	for _, r := range []*apiv1.KafkaRebalance{removeRebalance, addRebalance, imbalanceRebalance} {
		if r != nil && r.DeletionTimestamp != nil {
			d.awaitDeletion(r)
			return
		}
	}
	switch {
	case imbalanceRebalance != nil:
		d.continueBalancing(imbalanceRebalance)
	case removeRebalance != nil && addRebalance != nil && !isStoppedByUser(addRebalance):
		d.deleteRebalance(addRebalance, Stopped, "brokers must be removed first")
		d.statusState = apiv1.AutoRebalanceOnScaleDown
	case removeRebalance != nil:
		d.continueScaling(removeRebalance, apiv1.ModeRemoveBrokers)
	case addRebalance != nil:
		d.continueScaling(addRebalance, apiv1.ModeAddBrokers)
	default:
		d.startNext()
	}
}

// startNext creates the next KafkaRebalance if one is needed and the cluster is ready for it.
func (d *decider) startNext() {
	d.statusState = apiv1.AutoRebalanceIdle
	switch {
	case d.nextStep.Mode == "":
		d.Memory.resetFailures()
		if d.isBalanceCheckDue() && d.isDiskUsageUneven() {
			d.balanceInMaintenanceWindow()
		}
	case d.nextStep.WaitReason != "":
		d.reportWait()
	case d.checkBackoffOver():
		d.createRebalance(d.nextStep.Operation)
	}
}

// Input is what a decision is made from.
type Input struct {
	Kafka *apiv1.Kafka
	// Rebalances are all KafkaRebalances in the namespace of the Kafka, including templates.
	Rebalances []*apiv1.KafkaRebalance
	// ScaleDown is the decision about the brokers that are being removed.
	ScaleDown scaledown.Decision
	// Staying are the brokers that are not being removed. JustAdded are the staying brokers that were just added.
	Staying, JustAdded []int32
	// UnableToStart are new brokers whose pods are not created until a user fixes a problem.
	UnableToStart []int32
	// Observed is the state of Kafka on which ScaleDown is based.
	Observed observed.Cluster
	// NoRebalanceReconciler reports that the operator runs without the Kubernetes controller that executes KafkaRebalances.
	NoRebalanceReconciler bool
	// RetryState is the Memory field of the previous Decision. It is the zero value after the operator starts.
	RetryState Attempts
}

// Decision is the result of Decide: the change to make to a KafkaRebalance, and what to report on the Kafka.
type Decision struct {
	// Status is the new status.autoRebalance of the Kafka.
	Status *apiv1.AutoRebalanceStatus
	// Action is the change to make to a KafkaRebalance. A decision makes at most one change.
	Action Action
	// Moving is the message of the Kafka's Rebalancing condition, such as "Removing broker 3: 40% moved". MovingFor is the
	// reason of that condition, such as "RemovingBrokers". Both are empty unless a rebalance is in progress or waits to
	// start.
	Moving, MovingFor string
	// Warning says why replicas that need to move are not moving. It is the zero value if nothing is wrong.
	Warning Warning
	// RemovalWaits says why brokers must not be removed yet although they are empty.
	RemovalWaits string
	// Memory is the updated retry state. It must be passed to the next call of Decide as Input.RetryState.
	Memory Attempts
	// RequeueAfter is when to decide again, or zero if this decision waits for nothing.
	RequeueAfter time.Duration
}

// Warning is the reason and the message of a Warning condition of the Kafka.
type Warning struct{ Reason, Message string }

// Reasons of warnings.
const (
	ReasonStopped                     = "RebalanceStopped"
	ReasonFailed                      = "RebalanceFailed"
	ReasonTemplateMissing             = "RebalanceTemplateMissing"
	ReasonRebalanceControllerDisabled = "NobodyMovesReplicas"
	ReasonAwaitsBrokers               = "RebalanceAwaitsBrokers"
)

// Verb says what an Action does to a KafkaRebalance.
type Verb string

// Verbs.
const (
	Create Verb = "create"
	// Refresh updates the list of brokers and requests a new proposal.
	Refresh Verb = "refresh"
	// Delete also removes the finalizer. That stops the rebalance if it is running.
	Delete Verb = "delete"
)

// Event is the reason of the Kubernetes Event that reports an action.
type Event string

// Events.
const (
	Started  Event = "Rebalancing"
	Finished Event = "Rebalanced"
	Stopped  Event = "RebalanceStopped"
	Failed   Event = "RebalanceFailed"
)

// Action is a change to a KafkaRebalance.
type Action struct {
	// Verb is empty if there is nothing to do.
	Verb Verb
	// Rebalance is the desired KafkaRebalance or, for Delete, the existing one.
	Rebalance *apiv1.KafkaRebalance
	// Event and Note are the reason and the message of the Kubernetes Event for the action. They may be empty.
	Event Event
	Note  string
}

// Attempts is the retry state that one call of Decide passes to the next: recent failures, and the start times of waits. It
// is kept only in memory, so a failed operation is retried at once after a restart.
type Attempts struct {
	// failures counts the consecutive failures of failedOperation. failureMessage explains the latest failure.
	failures        int
	failedOperation Operation
	failureMessage  string
	// backoffEndsAt is the earliest time for the next attempt.
	backoffEndsAt time.Time
	// attemptStartedAt is when a KafkaRebalance was last created or refreshed. A failure resets it to zero.
	attemptStartedAt time.Time
	// waitStartTimes is the state that Scaling.Next keeps between calls.
	waitStartTimes WaitStartTimes
	// removalDelayedSince is when the removal of brokers began to wait for a rebalance to stop.
	removalDelayedSince time.Time
}
