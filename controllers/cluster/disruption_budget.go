package cluster

import (
	"context"
	"errors"

	policyv1 "k8s.io/api/policy/v1"

	"github.com/sluice-kafka/sluice/controllers/cluster/connection"
	"github.com/sluice-kafka/sluice/controllers/cluster/objects"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/rolling"
	"github.com/sluice-kafka/sluice/internal/kafka/metadata"
)

// Each cluster has a PodDisruptionBudget (PDB) that follows the state of Kafka. The PDB is "open" while Kafka can do without
// any one pod, and then allows one eviction at a time. Otherwise it is "closed", and refuses evictions.

// blockEvictions closes the PDB before a missing pod is recreated, because the new pod becomes ready before its replicas are
// in sync.
func (r *reconciliation) blockEvictions(ctx context.Context) error {
	// BudgetBeforePods returns the change to the PDB, if any, that must be made before pods are created.
	for _, c := range r.plan.BudgetBeforePods(r.state) {
		if err := r.objects.Change(ctx, c); err != nil {
			return err
		}
		if closedPDB, ok := c.Object.(*policyv1.PodDisruptionBudget); ok {
			r.state.Budgets[closedPDB.Name] = closedPDB
		}
	}
	return nil
}

// applyDisruptionBudget updates the PDB so that it allows only evictions that pass the same safety check as a restart.
//
// Before it writes a PDB that allows any eviction, it reads Kubernetes and Kafka again, because a broker may have failed since
// the reconciliation began. pdbGuard, which checks open PDBs in the background, may already have closed the PDB for that
// failure.
func (r *reconciliation) applyDisruptionBudget(ctx context.Context) error {
	s, in := r.state, r.observedRollingInput()
	var podCount int
	planPDBChanges := func() ([]plan.Change, error) {
		// NodesToEvict returns the Kafka nodes that the PDB counts, and the number of pods that the PDB covers. The PDB counts
		// all nodes except new nodes that cannot get a pod.
		in.Nodes, podCount = r.planAsCarriedOut().NodesToEvict(s, in.Nodes)
		r.evictions = decideEvictions(ctx, r.admin, in)
		return r.planAsCarriedOut().BudgetFor(s, r.evictions)
	}
	changes, err := planPDBChanges()
	if len(changes) > 0 && r.evictions.AllowsAny() {
		if s, err = r.refreshRollingInput(ctx, &in); err == nil {
			changes, err = planPDBChanges()
		}
	}
	if err != nil {
		return err
	}
	// Poll while the PDB is closed, because nothing triggers a reconciliation when a broker is back in sync. If Kafka did not
	// even return its list of brokers (in.Registration), requeueAfter polls at a slower rate instead.
	r.requeueSoon = r.requeueSoon || !r.evictions.Open && in.Registration.Known()
	if err := r.objects.ChangeAll(ctx, changes); err != nil {
		return objects.IgnoreNameTaken(err)
	}
	r.pdbBlocksEvictions = !r.evictions.Open && s.Budget() != nil
	// The guard watches a PDB that lets a healthy pod be evicted. That is an open PDB, or a closed PDB that exempts one healthy
	// pod so that the drain of the pod's Kubernetes node can finish.
	if (r.evictions.Open || r.evictions.ExemptIsHealthy) && s.Budget() != nil {
		r.pdbGuard.watch(r.key, &openPDB{
			exemptPod: r.evictions.Exempt, pdb: s.Budget(), podCount: podCount, nodes: in.Nodes,
			clusterID: s.Kafka.Status.ClusterID, admin: r.admin, writers: r.objects.Writers,
		})
	} else {
		r.pdbGuard.forget(r.key)
	}
	return nil
}

// decideEvictions decides which pods may be evicted.
func decideEvictions(ctx context.Context, admin connection.Admin, in rolling.Input) rolling.Evictions {
	in.MinInSync = readMinISR(ctx, admin, rolling.EvictionTopics(in))
	return rolling.Evictable(in)
}

// applyPDBWhilePaused keeps the PDB of a paused cluster up to date. Evicted pods are recreated during a pause too, so
// Kubernetes nodes can still be drained.
func (r *reconciler) applyPDBWhilePaused(ctx context.Context, rec *reconciliation) (err error) {
	rec.admin, err = r.admins.ForCluster(rec.key, rec.state.Pods)
	rec.observed = connection.Metadata(ctx, rec.admin, rec.state.Kafka.Status.ClusterID, metadata.Read)
	return errors.Join(err, rec.applyDisruptionBudget(ctx))
}
