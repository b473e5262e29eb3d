// Package autorebalance decides how replicas are moved when a cluster is scaled. Scaling.Next says which brokers to
// empty or fill, and when, regardless of whether Sluice or Strimzi runs the cluster. For a cluster that Sluice runs,
// Decide turns that step into a KafkaRebalance to create, refresh or delete, and into the status of the Kafka.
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
	m := &machine{in: in, Decision: Decision{Memory: in.Memory}, state: storedState(in.Kafka.Status.AutoRebalance), scaling: scalingOf(in)}
	m.next, m.Memory.waiting = m.scaling.Next(in.Observed, in.Memory.waiting)
	removal := m.rebalanceFor(apiv1.ModeRemoveBrokers)
	addition := m.rebalanceFor(apiv1.ModeAddBrokers)
	balance := m.rebalanceFor(apiv1.ModeImbalance)
	switch {
	case !in.ScaleDown.Observed:
	case in.NoRebalancer:
		m.handleMissingController(removal, addition, balance)
	default:
		m.continueOrStart(removal, addition, balance)
		if m.Warning.Reason == "" {
			m.warnOfFailure()
		}
	}
	m.RemovalWaits = m.whyRemovalWaits(removal, addition, balance)
	m.Status = m.status()
	return m.Decision
}

// machine has the input and the intermediate results of one call of Decide.
type machine struct {
	in Input
	Decision
	// state and scaling are written to status.autoRebalance. next is the operation that the scaling needs next.
	state   string
	scaling Scaling
	next    Step
}

// continueOrStart continues an existing KafkaRebalance, or starts the next one if none exists. Only one KafkaRebalance
// moves replicas at a time.
func (m *machine) continueOrStart(removal, addition, balance *apiv1.KafkaRebalance) {
	for _, r := range []*apiv1.KafkaRebalance{removal, addition, balance} {
		if r != nil && r.DeletionTimestamp != nil {
			m.awaitDeletion(r)
			return
		}
	}
	switch {
	case balance != nil:
		m.continueBalancing(balance)
	case removal != nil && addition != nil && !stoppedByUser(addition):
		m.delete(addition, Stopped, "brokers must be removed first")
		m.state = apiv1.AutoRebalanceOnScaleDown
	case removal != nil:
		m.continueScaling(removal, apiv1.ModeRemoveBrokers)
	case addition != nil:
		m.continueScaling(addition, apiv1.ModeAddBrokers)
	default:
		m.startNext()
	}
}

// startNext creates the next KafkaRebalance if one is needed and the cluster is ready for it.
func (m *machine) startNext() {
	m.state = apiv1.AutoRebalanceIdle
	switch {
	case m.next.Mode == "":
		m.Memory.resetFailures()
		if m.balanceDue() && m.isDiskUsageUneven() {
			m.balanceInWindow()
		}
	case m.next.Waits != "":
		m.reportWait()
	case m.checkBackoff():
		m.create(m.next.Operation)
	}
}

// Input is what a decision is made from.
type Input struct {
	Kafka *apiv1.Kafka
	// Rebalances are all KafkaRebalances in the namespace of the Kafka, including templates.
	Rebalances []*apiv1.KafkaRebalance
	// ScaleDown is the decision about the brokers that are being removed.
	ScaleDown scaledown.Decision
	// Staying are the brokers that are not being removed. Gained are the new brokers among them.
	Staying, Gained []int32
	// Blocked are new brokers that do not start until a user acts.
	Blocked []int32
	// Observed is the state of Kafka on which ScaleDown is based.
	Observed observed.Cluster
	// NoRebalancer reports that no controller executes KafkaRebalances.
	NoRebalancer bool
	// Memory comes from the previous decision. It is the zero value after the operator starts.
	Memory Attempts
}

// Decision is what to do about the replicas.
type Decision struct {
	// Status is the new status.autoRebalance of the Kafka.
	Status *apiv1.AutoRebalanceStatus
	// Action is the one thing to do.
	Action Action
	// Moving is the message of the Kafka's Rebalancing condition, and MovingFor is its reason. The message names the brokers
	// that are being emptied or filled, and the progress. Both are empty if no rebalance is in progress.
	Moving, MovingFor string
	// Warning is why replicas are not moved though they should be.
	Warning Warning
	// RemovalWaits says why brokers must not be removed yet although they are empty.
	RemovalWaits string
	// Memory is for the next decision.
	Memory Attempts
	// RequeueAfter is when to decide again, or zero if this decision waits for nothing.
	RequeueAfter time.Duration
}

// Warning has the reason of a condition and its message.
type Warning struct{ Reason, Message string }

// Reasons of warnings.
const (
	ReasonStopped         = "RebalanceStopped"
	ReasonFailed          = "RebalanceFailed"
	ReasonTemplateMissing = "RebalanceTemplateMissing"
	ReasonNobodyMoves     = "NobodyMovesReplicas"
	ReasonAwaitsBrokers   = "RebalanceAwaitsBrokers"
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
	// Verb is empty where there is nothing to do.
	Verb Verb
	// Rebalance is the desired KafkaRebalance or, for Delete, the existing one.
	Rebalance *apiv1.KafkaRebalance
	// Event and Note report the action; they may be empty.
	Event Event
	Note  string
}

// Attempts are the failures and waits that one decision passes to the next. They are kept only in memory, so a failed
// operation is retried at once after a restart.
type Attempts struct {
	// failures counts the consecutive failures of failedOperation. failureMessage explains the latest failure.
	failures        int
	failedOperation Operation
	failureMessage  string
	// retryAt is when the next attempt is due. retriedAt is when that attempt started, or zero if it has not.
	retryAt, retriedAt time.Time
	waiting            Waiting
	// removalDelayedSince is when the removal of brokers began to wait for a rebalance to stop.
	removalDelayedSince time.Time
}
