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

// keepClaims patches the PVCs that must outlive their removed nodes or volumes, for example by removing the Kafka as their
// owner. If a patch fails, the PVC is still not deleted, but its node ID cannot be reused until a later patch succeeds.
func (r *reconciliation) keepClaims(ctx context.Context) error {
	return inParallel(ctx, len(r.changes.Kept), func(i int) error { return r.objects.Change(ctx, r.changes.Kept[i]) })
}

// removeNodes deletes the pods of nodes that are no longer listed in any pool's status. Brokers are removed before
// controllers, because their shutdown needs a controller.
func (r *reconciliation) removeNodes(ctx context.Context) error {
	r.reportDrained()
	nodes := slices.Clone(r.plan.Removed)
	slices.SortStableFunc(nodes, func(a, b nodepool.Node) int {
		switch {
		case a.Controller == b.Controller:
			return 0
		case b.Controller:
			return -1
		}
		return 1
	})
	var failed []error
	for _, n := range nodes {
		pod := r.state.Pods[n.Pod]
		if !plan.IsLive(pod) {
			continue
		}
		ctrl.LoggerFrom(ctx).Info("Removing a node", "pod", pod.Name, "node", n.ID)
		if err := r.objects.Delete(ctx, pod); err != nil {
			failed = append(failed, fmt.Errorf("removing node %d: deleting pod %s/%s: %w", n.ID, pod.Namespace, pod.Name, err))
			continue
		}
		r.podsDeleted = true
		if n.Broker {
			r.event(pod, reasonBrokerRemoved, "Broker %d is removed: its pod %s is deleted", n.ID, pod.Name)
		}
	}
	return errors.Join(failed...)
}

// reportDrained records an Event when brokers are removed whose removal had to wait until their replicas were moved away.
func (r *reconciliation) reportDrained() {
	var ids []int32
	for _, n := range r.plan.Removed {
		if n.Broker {
			ids = append(ids, n.ID)
		}
	}
	// If the scale-down check is skipped, nothing is cordoned, and the brokers are not known to be empty.
	if len(ids) > 0 && len(r.plan.ScaleDown.Cordon) > 0 && r.history.reported.Lasts(reasonScaleDownHeld) {
		r.event(nil, reasonDrained, "No replicas are left on %s", words.Brokers(ids, words.All))
	}
}

// reportRestored records an Event for each broker whose removal is undone, because it got replicas after it had been taken out
// of its pool's status.
func (r *reconciliation) reportRestored() {
	for _, v := range r.plan.Departure.Restore {
		if pool := r.plan.Restored[v.ID]; pool != "" {
			r.event(r.podOrReference(nodepool.PodName(r.key.Name, pool, v.ID)), reasonBrokerRestored, "Broker %d is restored: %s", v.ID, v.Reason)
		}
	}
}
