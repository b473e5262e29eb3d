package kafkarebalance

import (
	"fmt"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

// InputOf builds the Input for Decide from a KafkaRebalance and the policy of its cluster. policy.Kafka is nil if the Kafka
// does not exist or is being deleted.
func InputOf(r *apiv1.KafkaRebalance, policy moves.Policy, strimziIsInstalled bool) Input {
	in := Input{Rebalance: r}
	var blocker moves.Blocker
	if policy.Kafka != nil {
		blocker = policy.Blocker(moves.KafkaRebalance)
		in.CruiseControl, _ = policy.CruiseControl() // an invalid annotation is reported later, when the proposal is made
	}
	switch name := KafkaOf(r); {
	case name == "":
		in.Missing = fmt.Sprintf("metadata.labels: %s is missing; set it to the name of a Kafka", apiv1.LabelCluster)
	case policy.Kafka == nil:
		in.Missing = fmt.Sprintf("there is no Kafka %s in this namespace; create it, or correct the label %s", name, apiv1.LabelCluster)
	case blocker.Cause == moves.NotEnabled:
		in.Missing = blocker.Message
	}
	switch {
	case len(policy.PodSets) > 0:
		in.Cluster = Foreign
	case in.Missing == "":
		in.ClusterPaused = blocker.Blocks()
	case hasFinalizer(r) && policy.Kafka != nil:
		in.Cluster = TakenBack
	case !hasFinalizer(r) && strimziIsInstalled: // Strimzi reports the missing Kafka
		in.Cluster = Foreign
	default:
		in.Cluster = Missing
	}
	return in
}

// Holder identifies a KafkaRebalance in the lock of its cluster.
func Holder(r *apiv1.KafkaRebalance) moves.Holder {
	return moves.Holder{Mover: moves.KafkaRebalance, Name: "KafkaRebalance " + r.Namespace + "/" + r.Name}
}

// CheckOthers returns moves.ErrBusy if a KafkaRebalance has to wait for another one of its cluster that is in the state
// Rebalancing. The cluster's lock is not enough for that, because it is kept in memory: after a restart of the operator, the
// other KafkaRebalance may not have taken the lock again yet.
func CheckOthers(r *apiv1.KafkaRebalance, all []*apiv1.KafkaRebalance) error {
	mover := Holder(r).InMode(PlannedMode(r)).Mover
	for _, other := range all {
		if other.Name == r.Name || other.State() != apiv1.RebalanceRebalancing || Decide(Input{Rebalance: other}).Verb == Leave {
			continue
		}
		running := Holder(other)
		if !specChanged(other) { // after an edit, the spec no longer shows the mode of the running plan
			running = running.InMode(PlannedMode(other))
		}
		if mover.PriorityOver(running.Mover) != moves.RunsBeside {
			return running.Busy()
		}
	}
	return nil
}
