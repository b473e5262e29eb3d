package cluster

import (
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/connection"
	"github.com/sluice-kafka/sluice/controllers/cluster/objects"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/rolling"
	"github.com/sluice-kafka/sluice/internal/kafka/metadata"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// restart deletes at most one pod that differs from its node's desired pod. The next reconciliation recreates the pod.
func (r *reconciliation) restart(ctx context.Context) error {
	if len(r.state.Unannotated) > 0 {
		r.warn(plan.ReasonRevisionRemoved, "pods %s: the annotation %s was removed, which identifies their configuration. "+
			"Exempt them from the policy or webhook that removes it, or changes may restart them once more than needed",
			strings.Join(r.state.Unannotated, ", "), apiv1.AnnotationRevision)
	}
	if !r.achieved().NeedsRestart(r.state) {
		return nil
	}
	r.requeueSoon = true
	if r.podsDeleted {
		return nil // an earlier step deleted pods, which r.state still shows as running
	}
	// Dynamic configs are being changed. They are written to the nodes' configuration files only after the brokers have
	// accepted them, so wait for that.
	if since := r.history.optionsChangingSince; !since.IsZero() && r.opts.Clock.Since(since) < connection.PropagationTime {
		return nil // a KRaft controller that restarted now would need a second restart for its new file
	}
	in := r.observedInput()
	in.MinInSync = minInSync(ctx, r.admin, rolling.Topics(in))
	m := r.nodeToRestart(rolling.Next(in))
	for m != nil && r.isNextPodRefused(ctx, m) {
		in.Nodes = r.nodesToRoll(r.state)
		m = r.nodeToRestart(rolling.Next(in))
	}
	if m == nil {
		return nil
	}
	// Confirm the choice with fresh state just before the pod is stopped.
	s, err := r.refresh(ctx, &in)
	if err != nil || s.Differs(r.state) {
		return err
	}
	decision := rolling.Next(in)
	if next := r.nodeToRestart(decision); next != m {
		return nil
	}
	return r.restartNode(ctx, m, s.Pods[m.Pod], *decision.Restart)
}

// observedInput returns the observed state on which restarts and evictions depend.
func (r *reconciliation) observedInput() rolling.Input {
	return rollingInput(r.nodesToRoll(r.state), r.observed)
}

func rollingInput(nodes []rolling.Node, o observed.Cluster) rolling.Input {
	return rolling.Input{Nodes: nodes, Registration: o.Registration, Partitions: o.Partitions, Quorum: o.Quorum}
}

// minInSync reads min.insync.replicas of topics.
func minInSync(ctx context.Context, admin connection.Admin, topics []string) observed.Value[map[string]int] {
	if len(topics) == 0 {
		return observed.Known(map[string]int{})
	}
	return observed.From(admin.MinInSyncReplicas(ctx, topics))
}

// nodesToRoll combines the plan's nodes with the pods in s, in the form that package rolling needs.
func (r *reconciliation) nodesToRoll(s *plan.State) []rolling.Node {
	now := r.opts.Clock.Now()
	return s.WithSettling(r.achieved().NodesToRoll(s, now), now, r.opts.SettleTime)
}

// nodeToRestart returns the node that a decision restarts, or nil. If restarts have to wait, it adds a warning that says
// why.
func (r *reconciliation) nodeToRestart(d rolling.Decision) *plan.Node {
	if text := d.Message(); text != "" {
		r.warn(plan.ReasonRestartWaits, "%s", text)
	}
	for i := range r.plan.Nodes {
		if m := &r.plan.Nodes[i]; d.Restart != nil && m.ID == d.Restart.Node {
			return m
		}
	}
	return nil
}

// isNextPodRefused reports whether the API server would refuse the pod that is to replace a node's current pod, and adds a
// warning if so. The other nodes of the pool have the same pod template, so they are not restarted in this reconciliation
// either.
func (r *reconciliation) isNextPodRefused(ctx context.Context, m *plan.Node) bool {
	err := r.dryRun(ctx, m.Next)
	if err == nil {
		return false
	}
	r.warn(plan.ReasonPodInvalid, "node %d keeps running as it is: %v", m.ID, err)
	for _, other := range r.plan.Nodes {
		if other.Pool == m.Pool {
			r.outcome.Incomplete = append(r.outcome.Incomplete, other.ID)
		}
	}
	return true
}

// refresh reads the state that a restart depends on again: minutes may have passed since it was observed, if brokers or
// webhooks were slow to answer. The topics' min.insync.replicas is not read again, so it is unknown for a topic that was
// created in the meantime, which can delay the restart until the next reconciliation.
func (r *reconciliation) refresh(ctx context.Context, in *rolling.Input) (*plan.State, error) {
	s, err := r.readLive(ctx)
	if err != nil {
		return nil, err
	}
	minimums := in.MinInSync
	*in = rollingInput(r.nodesToRoll(s), connection.Metadata(ctx, r.admin, r.state.Kafka.Status.ClusterID, metadata.ReadConfirmed))
	in.MinInSync = minimums
	return s, nil
}

// restartNode stores a node's new configuration in a ControllerRevision, and then evicts or deletes its pod. The pod is
// recreated from the stored configuration, so only this node gets the change: a pod of another node that goes missing comes
// back unchanged.
func (r *reconciliation) restartNode(ctx context.Context, m *plan.Node, pod *corev1.Pod, decision rolling.Restart) error {
	// A working node is evicted, so that PodDisruptionBudgets (PDBs) apply. A node that is already down is deleted instead,
	// because a PDB could forbid the restart that repairs it. The pod is also deleted if a dry run shows that the eviction is
	// refused by Strimzi's Drain Cleaner, or by Sluice's own PDB on behalf of another node.
	evict := decision.Disrupts
	if evict {
		err := r.objects.Evict(ctx, pod, client.DryRunAll)
		if evict = !isDeniedByDrainCleaner(err) && !r.isRefusedByOwnPDB(m, err); evict && err != nil {
			return r.reportEviction(m, err)
		}
	}
	store, err := r.state.Store(m.Next, 0, "the node is restarted with this configuration")
	if err == nil {
		err = r.objects.Change(ctx, store)
	}
	if client.IgnoreAlreadyExists(err) != nil {
		return fmt.Errorf("restarting node %d: %w", m.ID, err)
	}
	ctrl.LoggerFrom(ctx).Info("Restarting a node", "pod", m.Pod, "reason", decision.Reason)
	if evict {
		err = r.objects.Evict(ctx, pod)
	} else {
		err = r.objects.Delete(ctx, pod)
	}
	if err != nil {
		return r.reportEviction(m, err)
	}
	r.podsDeleted = true
	r.opts.Metrics.Restarted(r.key.Namespace, r.key.Name)
	r.event(pod, reasonRestarting, "Restarting node %d: %s", m.ID, decision.Reason)
	return nil
}

// dryRun asks the API server whether it would accept a node's next ConfigMap and pod: if they were refused after the old pod
// was deleted, the node would be down. The old pod still has the name, so AlreadyExists means that the new pod passed
// admission. A quota may have no room for a second pod, but will have room once the old pod is gone. An exceeded quota
// therefore counts as a refusal only if the same pod was refused before.
func (r *reconciliation) dryRun(ctx context.Context, next brokerpod.Parts) error {
	if err := r.objects.Apply(ctx, next.ConfigMap, client.DryRunAll); err != nil {
		return fmt.Errorf("its next ConfigMap is refused: %w", err)
	}
	err := r.objects.Create(ctx, next.Pod.DeepCopy(), client.DryRunAll)
	switch {
	case err == nil, apierrors.IsAlreadyExists(err), exceedsQuota(err) && !r.history.refused.has(next.Pod):
		return nil
	case objects.IsRefused(err):
		return fmt.Errorf("its next pod is refused. Correct the pod template: %w", err)
	}
	return fmt.Errorf("checking whether its next pod is accepted: %w", err)
}

// exceedsQuota reports whether a quota refused an object. Only the message distinguishes that from a
// policy (CheckRequest in pkg/admission/plugin/resourcequota/controller.go of k8s.io/apiserver).
func exceedsQuota(err error) bool {
	return apierrors.IsForbidden(err) && strings.Contains(err.Error(), "exceeded quota")
}
