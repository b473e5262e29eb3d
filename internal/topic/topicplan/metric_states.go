package topicplan

import apiv1 "github.com/sluice-kafka/sluice/api/v1"

// State of a resource, for metrics.
type State string

// States; each resource is in one of them.
const (
	// StateDeleting is a resource that is being deleted.
	StateDeleting State = "deleting"
	// StateUnmanaged is one whose topic is left alone.
	StateUnmanaged State = "unmanaged"
	// StatePaused is one whose reconciliation is paused.
	StatePaused State = "paused"
	// StatePending is one whose present generation was not reconciled yet.
	StatePending State = "pending"
	// StateReady is one whose topic is as desired.
	StateReady State = "ready"
	// StateNotReady is one whose topic is not as desired.
	StateNotReady State = "not_ready"
)

// States are all of them, in the order in which the first that fits counts.
var States = []State{StateDeleting, StateUnmanaged, StatePaused, StatePending, StateReady, StateNotReady}

// StateOf reads the state of a resource from its metadata and status.
func StateOf(t *apiv1.KafkaTopic) State {
	switch {
	case t.DeletionTimestamp != nil:
		return StateDeleting
	case !t.Managed():
		return StateUnmanaged
	case apiv1.Paused(t):
		return StatePaused
	case t.Status.ObservedGeneration != t.Generation:
		return StatePending
	case ReadyNow(t):
		return StateReady
	default:
		return StateNotReady
	}
}
