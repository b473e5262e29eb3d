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

// This file carries out rolling restarts of Kafka nodes (brokers and KRaft controllers), one node per reconciliation. Package
// rolling decides which node can safely be stopped. A node's "next" pod and ConfigMap are those that it gets with its restart.

// restartNextNode evicts or deletes at most one pod that differs from its node's desired pod. The next reconciliation recreates
// the pod.
func (r *reconciliation) restartNextNode(ctx context.Context) error {
	// Unannotated lists the pods that lack the revision annotation, which identifies a pod's configuration.
	if len(r.state.Unannotated) > 0 {
		r.warn(plan.ReasonRevisionRemoved, "pods %s: the annotation %s was removed, which identifies their configuration. "+
			"Exempt them from the policy or webhook that removes it, or a change may cause an unnecessary extra restart",
			strings.Join(r.state.Unannotated, ", "), apiv1.AnnotationRevision)
	}
	if !r.planAsCarriedOut().NeedsRestart(r.state) {
		return nil
	}
	r.requeueSoon = true
	if r.podsDeleted {
		return nil // an earlier step deleted pods, which r.state still shows as running
	}
	// Wait while dynamic configs are being changed. They are written to the nodes' configuration files only after the brokers
	// have accepted them. A KRaft controller that restarted before then would need a second restart for its new file.
	if since := r.history.configsChangingSince; !since.IsZero() && r.opts.Clock.Since(since) < connection.PropagationTime {
		return nil
	}
	in := r.observedRollingInput()
	in.MinInSync = readMinISR(ctx, r.admin, rolling.Topics(in))
	node := r.nodeToRestart(rolling.Next(in))
	for node != nil && r.isNextPodRefused(ctx, node) {
		in.Nodes = r.rollingNodes(r.state)
		node = r.nodeToRestart(rolling.Next(in))
	}
	if node == nil {
		return nil
	}
	// Confirm the choice with fresh state just before the pod is stopped.
	s, err := r.refreshRollingInput(ctx, &in)
	if err != nil || s.Differs(r.state) {
		return err
	}
	decision := rolling.Next(in)
	if next := r.nodeToRestart(decision); next != node {
		return nil
	}
	return r.restartNode(ctx, node, s.Pods[node.Pod], *decision.Restart)
}

// observedRollingInput returns the state of the pods and of Kafka, from which package rolling decides on restarts and
// evictions.
func (r *reconciliation) observedRollingInput() rolling.Input {
	return rollingInput(r.rollingNodes(r.state), r.observed)
}

func rollingInput(nodes []rolling.Node, o observed.Cluster) rolling.Input {
	return rolling.Input{Nodes: nodes, Registration: o.Registration, Partitions: o.Partitions, Quorum: o.Quorum}
}

// readMinISR reads min.insync.replicas of topics.
func readMinISR(ctx context.Context, admin connection.Admin, topics []string) observed.Value[map[string]int] {
	if len(topics) == 0 {
		return observed.Known(map[string]int{})
	}
	return observed.From(admin.MinInSyncReplicas(ctx, topics))
}

// rollingNodes combines the plan's nodes with the pods in s, in the form that package rolling needs.
func (r *reconciliation) rollingNodes(s *plan.State) []rolling.Node {
	now := r.opts.Clock.Now()
	// WithSettling marks the nodes whose pods got their IP address less than SettleTime ago. Clients may still have the old
	// address in their DNS caches, so the next restart waits.
	return s.WithSettling(r.planAsCarriedOut().NodesToRoll(s, now), now, r.opts.SettleTime)
}

// nodeToRestart returns the node that a decision restarts, or nil. If restarts have to wait, it adds a warning that says
// why.
func (r *reconciliation) nodeToRestart(d rolling.Decision) *plan.Node {
	if text := d.Message(); text != "" {
		r.warn(plan.ReasonRestartWaits, "%s", text)
	}
	for i := range r.plan.Nodes {
		if node := &r.plan.Nodes[i]; d.Restart != nil && node.ID == d.Restart.Node {
			return node
		}
	}
	return nil
}

// isNextPodRefused reports whether the API server would refuse the pod that is to replace a node's current pod, and adds a
// warning if so. The other nodes of the pool have the same pod template, so they are not restarted in this reconciliation
// either.
func (r *reconciliation) isNextPodRefused(ctx context.Context, node *plan.Node) bool {
	err := r.dryRunNextPod(ctx, node.Next)
	if err == nil {
		return false
	}
	r.warn(plan.ReasonPodInvalid, "node %d keeps running as it is: %v", node.ID, err)
	for _, other := range r.plan.Nodes {
		if other.Pool == node.Pool {
			// Incomplete lists the nodes whose next pod cannot be created. These nodes are not restarted.
			r.outcome.Incomplete = append(r.outcome.Incomplete, other.ID)
		}
	}
	return true
}

// refreshRollingInput updates *in with the current state of Kubernetes and Kafka, and returns the state of Kubernetes. Minutes
// may have passed since the first observation, if brokers or webhooks were slow to answer.
//
// The topics' min.insync.replicas is not read again. It is therefore unknown for a topic that was created in the meantime,
// which can delay the restart until the next reconciliation.
func (r *reconciliation) refreshRollingInput(ctx context.Context, in *rolling.Input) (*plan.State, error) {
	s, err := r.readLiveState(ctx)
	if err != nil {
		return nil, err
	}
	minISR := in.MinInSync
	*in = rollingInput(r.rollingNodes(s), connection.Metadata(ctx, r.admin, r.state.Kafka.Status.ClusterID, metadata.ReadConfirmed))
	in.MinInSync = minISR
	return s, nil
}

// restartNode stores a node's new configuration in a ControllerRevision, and then evicts or deletes its pod. The pod is
// recreated from the stored configuration, so only this node gets the change: a pod of another node that goes missing comes
// back unchanged.
func (r *reconciliation) restartNode(ctx context.Context, node *plan.Node, pod *corev1.Pod, decision rolling.Restart) error {
	// Normally the pod is evicted, so that PodDisruptionBudgets (PDBs) apply. It is deleted instead in these cases:
	//   - The node is already down. A PDB could forbid the restart that repairs the node.
	//   - A dry run shows that Strimzi's Drain Cleaner denies the eviction.
	//   - A dry run shows that Sluice's own PDB refuses the eviction. That PDB blocks all pods as soon as any one node must
	//     keep running, but this node has passed its own safety check.
	useEviction := decision.NodeIsServing
	if useEviction {
		err := r.objects.Evict(ctx, pod, client.DryRunAll)
		if useEviction = !isDeniedByDrainCleaner(err) && !r.isRefusedByOwnPDB(node, err); useEviction && err != nil {
			return r.handleEvictionError(node, err)
		}
	}
	// Store builds the change that creates the ControllerRevision, and r.objects.Change writes it. The ControllerRevision gets
	// the node's next revision number plus an offset. The offset is for callers that create several ControllerRevisions for a
	// node at once.
	const revisionNumberOffset = 0
	storeRevision, err := r.state.Store(node.Next, revisionNumberOffset, "the node is restarted with this configuration")
	if err == nil {
		err = r.objects.Change(ctx, storeRevision)
	}
	if client.IgnoreAlreadyExists(err) != nil {
		return fmt.Errorf("restarting node %d: %w", node.ID, err)
	}
	ctrl.LoggerFrom(ctx).Info("Restarting a node", "pod", node.Pod, "reason", decision.Reason)
	if useEviction {
		err = r.objects.Evict(ctx, pod)
	} else {
		err = r.objects.Delete(ctx, pod)
	}
	if err != nil {
		return r.handleEvictionError(node, err)
	}
	r.podsDeleted = true
	r.opts.Metrics.Restarted(r.key.Namespace, r.key.Name)
	r.recordEvent(pod, reasonRestarting, "Restarting node %d: %s", node.ID, decision.Reason)
	return nil
}

// dryRunNextPod asks the API server whether it would accept a node's next ConfigMap and pod. If they were refused after the old
// pod was deleted, the node would be down. Two errors are expected while the old pod exists:
//
//   - AlreadyExists means that the new pod passed admission, and only its name is still in use.
//   - A ResourceQuota may have no room for a second pod, but will have room once the old pod is gone. An exceeded quota
//     therefore counts as a refusal only if an earlier attempt to really create the same pod was refused.
func (r *reconciliation) dryRunNextPod(ctx context.Context, next brokerpod.Parts) error {
	if err := r.objects.Apply(ctx, next.ConfigMap, client.DryRunAll); err != nil {
		return fmt.Errorf("its next ConfigMap is refused: %w", err)
	}
	err := r.objects.Create(ctx, next.Pod.DeepCopy(), client.DryRunAll)
	switch {
	case err == nil, apierrors.IsAlreadyExists(err), exceedsQuota(err) && !r.history.refusedPods.has(next.Pod):
		return nil
	case objects.IsRefused(err):
		return fmt.Errorf("its next pod is refused. Correct the pod template: %w", err)
	}
	return fmt.Errorf("checking whether its next pod is accepted: %w", err)
}

// exceedsQuota reports whether a ResourceQuota refused an object. An admission policy answers Forbidden too, so only the
// message tells them apart (CheckRequest in pkg/admission/plugin/resourcequota/controller.go of k8s.io/apiserver).
func exceedsQuota(err error) bool {
	return apierrors.IsForbidden(err) && strings.Contains(err.Error(), "exceeded quota")
}
