package kafkarebalance

import (
	"fmt"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

// InputOf builds the Input for Decide, the state machine of a KafkaRebalance. It works out which operator runs the Kafka, and
// whether the Kafka is paused. policy holds the Kafka and its related resources. policy.Kafka is nil if the Kafka does not
// exist or is being deleted.
func InputOf(r *apiv1.KafkaRebalance, policy moves.Policy, strimziIsInstalled bool) Input {
	in := Input{Rebalance: r}
	var blocker moves.Blocker
	if policy.Kafka != nil {
		blocker = policy.Blocker(moves.KafkaRebalance)
		in.CruiseControl, _ = policy.CruiseControl() // an invalid annotation is reported later, when the proposal is made
	}
	switch name := KafkaOf(r); {
	case name == "":
		in.KafkaProblem = fmt.Sprintf("metadata.labels: %s is missing; set it to the name of a Kafka", apiv1.LabelCluster)
	case policy.Kafka == nil:
		in.KafkaProblem = fmt.Sprintf("there is no Kafka %s in this namespace; create it, or correct the label %s", name, apiv1.LabelCluster)
	case blocker.Cause == moves.NotEnabled:
		in.KafkaProblem = blocker.Message
	}
	switch {
	case len(policy.PodSets) > 0: // StrimziPodSets show that Strimzi runs the cluster
		in.Ownership = RunByOtherOperator
	case in.KafkaProblem == "":
		in.ClusterPaused = blocker.Blocks()
	case hasFinalizer(r) && policy.Kafka != nil: // Sluice began this rebalance, but is not enabled for the Kafka any more
		in.Ownership = SluiceDisabledAfterStart
	case !hasFinalizer(r) && strimziIsInstalled: // Strimzi reports the missing Kafka
		in.Ownership = RunByOtherOperator
	default:
		in.Ownership = KafkaMissingOrNotEnabled
	}
	return in
}

// LockHolder returns the identity under which a KafkaRebalance takes its cluster's lock for moving replicas.
func LockHolder(r *apiv1.KafkaRebalance) moves.Holder {
	return moves.Holder{Mover: moves.KafkaRebalance, Name: "KafkaRebalance " + r.Namespace + "/" + r.Name}
}

// CheckOthers returns moves.ErrBusy if r has to wait because another KafkaRebalance of its cluster is in the state
// Rebalancing. The cluster's lock alone does not keep the two apart, because the lock is kept in memory. After a restart of
// the operator, the other KafkaRebalance may not have taken the lock again yet.
func CheckOthers(r *apiv1.KafkaRebalance, all []*apiv1.KafkaRebalance) error {
	// Whether two rebalances may run at the same time depends on their kinds of operation, which the field Mover of a holder
	// names. InMode returns a copy of the holder whose Mover fits the mode of the plan: a mode that only changes leaders is a
	// separate kind. PriorityOver returns what a starting operation does about a running one: wait, interrupt it, or run
	// beside it.
	ownHolder := LockHolder(r).InMode(PlannedMode(r))
	for _, other := range all {
		if other.Name == r.Name || other.State() != apiv1.RebalanceRebalancing || Decide(Input{Rebalance: other}).Verb == LeaveAlone {
			continue
		}
		otherHolder := LockHolder(other)
		if !hasSpecChanged(other) { // after an edit, the spec no longer shows the mode of the running plan
			otherHolder = otherHolder.InMode(PlannedMode(other))
		}
		if mayRunTogether := ownHolder.Mover.PriorityOver(otherHolder.Mover) == moves.RunsBeside; !mayRunTogether {
			return otherHolder.Busy() // an error that wraps moves.ErrBusy and names the other KafkaRebalance
		}
	}
	return nil
}
