package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"

	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file carries out a scale-down of Kafka nodes (brokers and KRaft controllers). A node is first taken out of
// status.nodeIds of its KafkaNodePool, normally after its replicas were moved away. Its pod is then deleted here, and
// unregister.go completes the removal.

// retainPVCs patches the PVCs that must outlive their removed nodes or volumes, for example by removing the Kafka as their
// owner. If a patch fails, the PVC is still not deleted. Until a later patch succeeds, the removal of its node counts as
// unfinished, so that no new node gets that node's ID.
func (r *reconciliation) retainPVCs(ctx context.Context) error {
	// Kept is the list of patches for the PVCs that are retained.
	pvcPatches := r.changes.Kept
	return inParallel(ctx, len(pvcPatches), func(i int) error { return r.objects.Change(ctx, pvcPatches[i]) })
}

// removeNodes deletes the pods of nodes that are no longer listed in any pool's status. Brokers are removed before
// controllers, because their shutdown needs a controller.
func (r *reconciliation) removeNodes(ctx context.Context) error {
	r.reportDrained()
	nodes := slices.Clone(r.plan.Removed) // the nodes that this reconciliation takes out of their pools' statuses
	slices.SortStableFunc(nodes, func(a, b nodepool.Node) int {
		switch {
		case a.Controller == b.Controller:
			return 0
		case b.Controller:
			return -1
		}
		return 1
	})
	var errs []error
	for _, n := range nodes {
		pod := r.state.Pods[n.Pod]
		if !plan.IsLive(pod) {
			continue
		}
		ctrl.LoggerFrom(ctx).Info("Removing a node", "pod", pod.Name, "node", n.ID)
		if err := r.objects.Delete(ctx, pod); err != nil {
			errs = append(errs, fmt.Errorf("removing node %d: deleting pod %s/%s: %w", n.ID, pod.Namespace, pod.Name, err))
			continue
		}
		r.podsDeleted = true
		if n.Broker {
			r.recordEvent(pod, reasonBrokerRemoved, "Broker %d is removed: its pod %s is deleted", n.ID, pod.Name)
		}
	}
	return errors.Join(errs...)
}

// reportDrained records an Event that the brokers that are being removed have no replicas left. It does so only if the
// scale-down had to wait for their replicas to be moved.
func (r *reconciliation) reportDrained() {
	var ids []int32
	for _, n := range r.plan.Removed {
		if n.Broker {
			ids = append(ids, n.ID)
		}
	}
	// The ScaleDownHeld Event says that a scale-down waits for brokers to become empty.
	hadToWait := r.history.reportedStates.IsOngoing(reasonScaleDownHeld)
	// ScaleDown.Cordon is empty if the user skips the check that brokers are empty. The brokers may then still have replicas.
	if len(ids) > 0 && len(r.plan.ScaleDown.Cordon) > 0 && hadToWait {
		r.recordEvent(nil, reasonDrained, "No replicas are left on %s", words.Brokers(ids, words.All))
	}
}

// reportRevertedRemovals records an Event for each broker that is put back into its pool's status. That happens if the broker got
// new replicas after its removal had begun.
func (r *reconciliation) reportRevertedRemovals() {
	// Departure is the decision about the brokers that were taken out of their pools' statuses. Departure.Restore lists those
	// that have replicas again, and so need a pool. The map Restored has the name of the pool that takes each broker back, by
	// broker ID. A broker whose pool is unknown has no entry there.
	for _, broker := range r.plan.Departure.Restore {
		if pool := r.plan.Restored[broker.ID]; pool != "" {
			r.recordEvent(r.podOrReference(nodepool.PodName(r.key.Name, pool, broker.ID)), reasonBrokerRemovalReverted,
				"Broker %d is restored: %s", broker.ID, broker.Reason)
		}
	}
}
