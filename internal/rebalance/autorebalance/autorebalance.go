// Package autorebalance decides how replicas are moved when a cluster is scaled. Scaling.Next says
// which brokers to empty or fill, and when, whether Sluice or Strimzi runs the cluster. For a cluster
// of Sluice, Decide turns that into a KafkaRebalance that is created, refreshed or deleted, and into
// the status of the Kafka.
//
// The state follows from the existing KafkaRebalances, not from the status, so that one which
// was deleted, or created just before the operator stopped, needs no special care.
package autorebalance

import (
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/scaledown"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Decide is called once with each observation of Kafka.
func Decide(in Input) Decision {
	m := &machine{in: in, Decision: Decision{Memory: in.Memory}, state: storedState(in.Kafka.Status.AutoRebalance), scaling: scalingOf(in)}
	m.next, m.Memory.waiting = m.scaling.Next(in.Observed, in.Memory.waiting)
	removal, addition, balance := m.own(apiv1.ModeRemoveBrokers), m.own(apiv1.ModeAddBrokers), m.own(apiv1.ModeImbalance)
	switch {
	case !in.ScaleDown.Observed:
	case in.NoRebalancer:
		m.withoutMover(removal, addition, balance)
	default:
		m.step(removal, addition, balance)
		if m.Warning.Reason == "" {
			m.warnOfFailure()
		}
	}
	m.RemovalWaits = m.removalWaits(removal, addition, balance)
	m.Status = m.status()
	return m.Decision
}

// machine makes one decision.
type machine struct {
	in Input
	Decision
	// state and scaling are for the status.
	state   string
	scaling Scaling
	next    Step
}

// step continues with the existing rebalances: only one at a time moves replicas.
func (m *machine) step(removal, addition, balance *apiv1.KafkaRebalance) {
	for _, r := range []*apiv1.KafkaRebalance{removal, addition, balance} {
		if r != nil && r.DeletionTimestamp != nil {
			m.awaitDeletion(r)
			return
		}
	}
	switch {
	case balance != nil:
		m.balance(balance)
	case removal != nil && addition != nil && !stoppedByUser(addition):
		m.delete(addition, Stopped, "brokers must be removed first")
		m.state = apiv1.AutoRebalanceOnScaleDown
	case removal != nil:
		m.scale(removal, apiv1.ModeRemoveBrokers)
	case addition != nil:
		m.scale(addition, apiv1.ModeAddBrokers)
	default:
		m.begin()
	}
}

// begin creates the next rebalance if there is none.
func (m *machine) begin() {
	m.state = apiv1.AutoRebalanceIdle
	switch {
	case m.next.Mode == "":
		m.Memory.succeed()
		if m.balanceDue() && m.uneven() {
			m.balanceInWindow()
		}
	case m.next.Waits != "":
		m.reportWait()
	case m.due():
		m.create(m.next.Operation)
	}
}

// Input is what a decision is made from.
type Input struct {
	Kafka *apiv1.Kafka
	// Rebalances in the namespace of the Kafka, templates included.
	Rebalances []*apiv1.KafkaRebalance
	// ScaleDown is the decision about the brokers that are being removed.
	ScaleDown scaledown.Decision
	// Staying are all other brokers, and Gained those of them that are new.
	Staying, Gained []int32
	// Observed is the state of the cluster that the guard decided on.
	Observed observed.Cluster
	// NoRebalancer reports that no controller executes KafkaRebalances.
	NoRebalancer bool
	// Memory of the last decision; the zero value after a start.
	Memory Attempts
}

// Decision is what to do about the replicas.
type Decision struct {
	// Status of the Kafka afterwards.
	Status *apiv1.AutoRebalanceStatus
	// Action is the one thing to do.
	Action Action
	// Moving is the message of the condition about a rebalance in progress: which brokers are
	// emptied or filled, and how far that is; empty if there is none. MovingFor is the
	// condition's reason.
	Moving, MovingFor string
	// Warning is why replicas are not moved though they should be.
	Warning Warning
	// RemovalWaits says why brokers must not be removed yet although they are empty.
	RemovalWaits string
	// Memory is for the next decision.
	Memory Attempts
	// RequeueAfter is when to check again; zero where nothing is awaited here.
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

// Verb of an Action.
type Verb string

// Verbs.
const (
	Create Verb = "create"
	// Refresh writes new brokers, and has the rebalance planned again.
	Refresh Verb = "refresh"
	// Delete also removes the finalizer. That stops the rebalance if it is running.
	Delete Verb = "delete"
)

// Event that an action is reported as.
type Event string

// Events.
const (
	Started  Event = "Rebalancing"
	Finished Event = "Rebalanced"
	Stopped  Event = "RebalanceStopped"
	Failed   Event = "RebalanceFailed"
)

// Action on a KafkaRebalance.
type Action struct {
	// Verb is empty where there is nothing to do.
	Verb Verb
	// Rebalance as it should be; for Delete as it is.
	Rebalance *apiv1.KafkaRebalance
	// Event and Note report the action; they may be empty.
	Event Event
	Note  string
}

// Attempts are the failures and waits that a decision keeps for the next one. If they are lost, what has
// failed is retried at once.
type Attempts struct {
	// failures in a row at an operation, and the cause of the last one.
	failures int
	failedAt Operation
	failure  string
	// retryAt is when to try again, retriedAt when that was done.
	retryAt, retriedAt time.Time
	waiting            Waiting
	// endingSince is when waiting for the end of a rebalance began.
	endingSince time.Time
}
