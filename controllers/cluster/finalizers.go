package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/objects"
)

// addFinalizers adds the finalizer that keeps a deleted node pool until its brokers are empty.
func (r *reconciliation) addFinalizers(ctx context.Context) error {
	// PoolsToKeep returns the pools that lack the finalizer and must get it.
	poolsWithoutFinalizer := r.plan.PoolsToKeep(r.state)
	for _, p := range poolsWithoutFinalizer {
		changed := p.DeepCopy()
		controllerutil.AddFinalizer(changed, apiv1.FinalizerNodePool)
		if err := patchFinalizers(ctx, r.objects, changed, p); err != nil {
			// Leave this pool out of the rest of the reconciliation, or fail if the other pools depend on it.
			if err := r.skipPoolOrFail(p, err); err != nil {
				return err
			}
			continue
		}
		r.replacePoolInState(changed)
	}
	return nil
}

// removeFinalizers removes the finalizer from deleted node pools whose nodes are gone.
func (r *reconciliation) removeFinalizers(ctx context.Context) error {
	return releasePools(ctx, r.objects, r.plan.PoolsToRelease(r.state), "Removing the finalizer from a pool whose nodes are gone")
}

// releaseLeftoverPools removes the finalizer from the pools that were deleted together with an earlier Kafka of this name.
// Normally releaseCluster does that, but not if the new Kafka is created before the operator sees that the old one is gone.
func (r *reconciliation) releaseLeftoverPools(ctx context.Context) error {
	state, err := r.readLiveState(ctx)
	if err != nil {
		return err
	}
	return releasePools(ctx, r.objects, state.LeftoverPools(), "Removing the finalizer from a deleted pool of an earlier Kafka")
}

// releasePools removes the finalizer from those of the pools that have it.
func releasePools(ctx context.Context, w *objects.Writer, pools []*apiv1.KafkaNodePool, logMessage string) error {
	var errs []error
	for _, p := range pools {
		if changed := p.DeepCopy(); controllerutil.RemoveFinalizer(changed, apiv1.FinalizerNodePool) {
			ctrl.LoggerFrom(ctx).Info(logMessage, "pool", p.Name)
			errs = append(errs, client.IgnoreNotFound(patchFinalizers(ctx, w, changed, p)))
		}
	}
	return errors.Join(errs...)
}

func hasPoolFinalizer(p *apiv1.KafkaNodePool) bool {
	return controllerutil.ContainsFinalizer(p, apiv1.FinalizerNodePool)
}

func patchFinalizers(ctx context.Context, w *objects.Writer, changed, base *apiv1.KafkaNodePool) error {
	err := w.Patch(ctx, changed, base)
	if err != nil {
		return fmt.Errorf("changing the finalizers of KafkaNodePool %s/%s: %w", base.Namespace, base.Name, err)
	}
	return nil
}

// releaseCluster cleans up after a cluster that this operator does not run, because the Kafka is gone, is being deleted or is
// not managed. It forgets what it holds in memory about the cluster, and removes the finalizers from the pools. It also deletes
// the KafkaRebalances that Sluice created when the cluster was scaled.
func (r *reconciler) releaseCluster(ctx context.Context, k clusterKey) error {
	r.pdbGuard.forget(k)
	r.admins.Close(k)
	r.histories.Forget(k)
	r.opts.Metrics.Forget(k.Namespace, k.Name)
	pools, err := r.cached.Pools(ctx, k)
	if err != nil {
		return err
	}
	pools = slices.DeleteFunc(pools, func(p *apiv1.KafkaNodePool) bool { return !hasPoolFinalizer(p) })
	rebalances, err := r.cached.AutoRebalances(ctx, k)
	if err != nil || len(pools)+len(rebalances) == 0 {
		return err
	}
	// Read the Kafka from the API server. If it is new and only missing from the cache, removing the finalizers would let a
	// pool be deleted without the check that its brokers are empty.
	kafka, err := r.live.Kafka(ctx, k)
	if err != nil {
		return err
	}
	if isManagedBySluice(kafka) {
		return nil // another reconciliation follows when the cache has the Kafka
	}
	writer := r.writers.For(nil) // a writer needs the Kafka resource only to create objects
	errs := []error{releasePools(ctx, writer, pools, "Removing the finalizer from a pool whose Kafka is gone or not managed")}
	for _, rebalance := range rebalances {
		errs = append(errs, deleteRebalance(ctx, writer, rebalance))
	}
	return errors.Join(errs...)
}

// isManagedBySluice reports whether a Kafka exists, is not being deleted, and has the annotation that lets Sluice run its
// cluster.
func isManagedBySluice(kafka *apiv1.Kafka) bool {
	return kafka != nil && kafka.DeletionTimestamp == nil && kafka.HandedOver()
}
