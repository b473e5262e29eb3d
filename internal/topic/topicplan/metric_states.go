package topicplan

import apiv1 "github.com/sluice-kafka/sluice/api/v1"

// State is the state of a KafkaTopic as the metrics report it.
type State string

// Each KafkaTopic is in exactly one of these states.
const (
	// StateDeleting is a resource that is being deleted.
	StateDeleting State = "deleting"
	// StateUnmanaged is a resource whose topic is left alone.
	StateUnmanaged State = "unmanaged"
	// StatePaused is a resource whose reconciliation is paused.
	StatePaused State = "paused"
	// StatePending is a resource whose current generation was not reconciled yet.
	StatePending State = "pending"
	// StateReady is a resource whose topic is as desired.
	StateReady State = "ready"
	// StateNotReady is a resource whose topic is not as desired.
	StateNotReady State = "not_ready"
)

// States lists all states in order of precedence: a resource is in the first state that applies.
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
	case ReadyAtCurrentGeneration(t):
		return StateReady
	default:
		return StateNotReady
	}
}
