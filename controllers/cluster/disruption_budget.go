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

// closeDisruptionBudget makes the PodDisruptionBudget (PDB) refuse all evictions before a missing pod is recreated, because the
// new pod becomes ready before its replicas are in sync. Such a PDB is called closed.
func (r *reconciliation) closeDisruptionBudget(ctx context.Context) error {
	for _, c := range r.plan.BudgetBeforePods(r.state) {
		if err := r.objects.Change(ctx, c); err != nil {
			return err
		}
		if closed, ok := c.Object.(*policyv1.PodDisruptionBudget); ok {
			r.state.Budgets[closed.Name] = closed
		}
	}
	return nil
}

// applyDisruptionBudget updates the PDB so that it allows only evictions that pass the same safety check as a restart. Before
// it writes a PDB that allows any eviction, it reads Kubernetes and Kafka again, because the state from the start of the
// reconciliation may be outdated. For example, budgetGuard, which checks open PDBs in the background, may have closed the PDB
// since then for a failed broker.
func (r *reconciliation) applyDisruptionBudget(ctx context.Context) error {
	s, in := r.state, r.observedInput()
	var pods int
	decide := func() ([]plan.Change, error) {
		in.Nodes, pods = r.achieved().NodesToEvict(s, in.Nodes)
		r.evictions = evictable(ctx, r.admin, in)
		return r.achieved().BudgetFor(s, r.evictions)
	}
	changes, err := decide()
	if len(changes) > 0 && r.evictions.AllowsAny() {
		if s, err = r.refresh(ctx, &in); err == nil {
			changes, err = decide()
		}
	}
	if err != nil {
		return err
	}
	// Poll while the PDB is closed, because nothing triggers a reconciliation when a broker is back in sync.
	r.requeueSoon = r.requeueSoon || !r.evictions.Open && in.Registration.Known()
	if err := r.objects.ChangeAll(ctx, changes); err != nil {
		return objects.IgnoreNameTaken(err)
	}
	r.budgetClosed = !r.evictions.Open && s.Budget() != nil
	if (r.evictions.Open || r.evictions.ExemptIsHealthy) && s.Budget() != nil {
		r.guard.watch(r.key, &openBudget{
			exempt: r.evictions.Exempt, budget: s.Budget(), pods: pods, nodes: in.Nodes,
			clusterID: s.Kafka.Status.ClusterID, admin: r.admin, writer: r.objects.Writers,
		})
	} else {
		r.guard.forget(r.key)
	}
	return nil
}

// evictable decides which pods may be evicted.
func evictable(ctx context.Context, admin connection.Admin, in rolling.Input) rolling.Evictions {
	in.MinInSync = minInSync(ctx, admin, rolling.EvictionTopics(in))
	return rolling.Evictable(in)
}

// applyPausedBudget keeps the PDB of a paused cluster up to date. Evicted pods are recreated during a pause too, so
// Kubernetes nodes can still be drained.
func (r *reconciler) applyPausedBudget(ctx context.Context, c *reconciliation) (err error) {
	c.admin, err = r.admins.ForCluster(c.key, c.state.Pods)
	c.observed = connection.Metadata(ctx, c.admin, c.state.Kafka.Status.ClusterID, metadata.Read)
	return errors.Join(err, c.applyDisruptionBudget(ctx))
}
