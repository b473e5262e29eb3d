package kafkarebalance

import (
	"fmt"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// ReasonClusterPaused says that an approved proposal waits until its Kafka is reconciled again.
const ReasonClusterPaused = "ClusterPaused"

func paused(r *apiv1.KafkaRebalance) bool {
	return r.Annotations[apiv1.AnnotationPauseReconciliation] == "true"
}

// pause decides for a paused KafkaRebalance that moves nothing.
func pause(r *apiv1.KafkaRebalance) Decision {
	if ended(r) {
		return Decision{Verb: Leave, Why: "it is paused, and has ended"}
	}
	return enter(apiv1.RebalancePaused, "")
}

// unlessClusterPaused replaces a decision to move replicas of a paused Kafka. The approval stays valid: a run is
// stopped and gives up its finalizer, but keeps its state, from which it goes on after the pause.
func unlessClusterPaused(in Input, d Decision) Decision {
	r := in.Rebalance
	if !in.ClusterPaused || d.Verb != Move {
		return d
	}
	why := fmt.Sprintf("Kafka %s is paused; the rebalance goes on when you remove its annotation %s", KafkaOf(r), apiv1.AnnotationPauseReconciliation)
	if r.State() != apiv1.RebalanceRebalancing {
		return Decision{Verb: Enter, Next: r.State(), Held: why}
	}
	d.Verb, d.Next, d.Reason, d.Why = Enter, apiv1.RebalanceRebalancing, ReasonClusterPaused, why
	if holds(r) {
		d.Verb = Halt
	}
	return d
}
