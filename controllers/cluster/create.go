package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/sluice-kafka/sluice/controllers/cluster/objects"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/conditions"
)

// This file creates a new cluster's ID, and the missing Services, PVCs, ConfigMaps and pods of any cluster. A "node" is a Kafka
// broker or KRaft controller.

// controllerPoolWait is how long the creation of a cluster is delayed after its newest pool of KRaft controllers was created,
// because users may apply several pools one after another.
const controllerPoolWait = 5 * time.Second

// remainingPoolWait returns how much longer a new cluster waits for more node pools; the wait is over if the result is not
// positive. The cluster waits because KRaft controllers that are added after its creation cannot join the quorum.
func remainingPoolWait(p *plan.Plan, s *plan.State, now time.Time) time.Duration {
	if s.Kafka.Status.ClusterID != "" || len(s.Pods) > 0 || len(p.Problems) > 0 {
		return 0
	}
	var newestPoolCreated time.Time
	for _, pool := range s.Pools {
		if created := pool.CreationTimestamp.Time; nodepool.IsController(pool) && created.After(newestPoolCreated) {
			newestPoolCreated = created
		}
	}
	age := now.Sub(newestPoolCreated)
	if age < 0 {
		return 0 // the API server's clock is ahead by an unknown amount
	}
	return controllerPoolWait - age
}

// reportPoolWait writes a condition that says why a new cluster waits. Without any condition, Flux would consider the Kafka
// healthy.
func (r *reconciliation) reportPoolWait(ctx context.Context) error {
	return r.replaceConditions(ctx, conditions.ReadyFalse(plan.ReasonClusterNotStarted,
		"waiting "+controllerPoolWait.String()+" for more controller pools before creating the cluster"))
}

// createServices creates the Services that give pods their DNS names, the NetworkPolicy, and then the external Services.
func (r *reconciliation) createServices(ctx context.Context) error {
	if err := objects.IgnoreNameTaken(r.objects.ChangeAll(ctx, r.changes.Cluster)); err != nil {
		return err
	}
	var errs []error
	for _, change := range r.changes.External {
		errs = append(errs, objects.IgnoreNameTaken(r.changeExternalService(ctx, change)))
	}
	return errors.Join(errs...)
}

// changeExternalService applies a change to an external Service. If the API server refuses the change, a second change with
// only the new source ranges and selector is tried, so that an invalid field does not delay a restriction of access.
func (r *reconciliation) changeExternalService(ctx context.Context, change plan.Change) error {
	err := r.objects.Change(ctx, change)
	live, exists := change.Live.(*corev1.Service)
	desired, _ := change.Object.(*corev1.Service)
	if !exists || live.DeletionTimestamp != nil || !objects.IsRefused(err) {
		return err
	}
	restricted := brokerpod.WithNewRestrictions(live, desired)
	if restricted == nil {
		return err
	}
	change.Object, change.Reason = restricted, "the full update was refused, so only the source ranges and the selector are updated"
	return errors.Join(err, r.objects.Change(ctx, change))
}

// createNodes creates the missing objects of all nodes, several nodes at a time. If one node fails, the other nodes are
// still created.
func (r *reconciliation) createNodes(ctx context.Context) error {
	for _, node := range r.plan.Nodes {
		if node.Err != nil && len(r.plan.Problems) == 0 {
			r.warn(plan.ReasonPodInvalid, "node %d: %v", node.ID, node.Err)
		}
	}
	indexes := slices.Sorted(maps.Keys(r.changes.Nodes))
	resizeRefusals, createdAsPlanned := make([][]string, len(indexes)), make([]bool, len(indexes))
	err := inParallel(ctx, len(indexes), func(i int) error {
		changes, node := r.changes.Nodes[indexes[i]], &r.plan.Nodes[indexes[i]]
		var resizeErr, createErr error
		resizeRefusals[i], resizeErr = r.resizePVCs(ctx, changes)
		createdAsPlanned[i], createErr = r.createNode(ctx, node, changes)
		return errors.Join(resizeErr, createErr)
	})
	for i, index := range indexes {
		r.reportEmptyDisks(&r.plan.Nodes[index], r.changes.Nodes[index])
		if !createdAsPlanned[i] {
			// Incomplete lists the nodes whose pod, or an object that the pod needs, could not be written as planned. Later
			// steps do not restart these nodes.
			r.outcome.Incomplete = append(r.outcome.Incomplete, r.plan.Nodes[index].ID)
		}
	}
	for _, text := range slices.Concat(resizeRefusals...) {
		r.warn(plan.ReasonClaimNotChanged, "%s", text)
	}
	return err
}

// createNode creates the missing objects of a node. It does not wait for existing PVCs to be resized: the pod runs with its
// disks as they are.
//
// If the pod is missing, and the API server refuses the pod or an object that the pod needs, the node must not stay down. A
// missing pod is normally recreated with the configuration that it last ran with, which may be older than the spec. After a
// refusal, createNode tries the node's stored configurations in turn. Last, it tries the configuration that the spec asks for,
// unless that was the refused configuration. createdAsPlanned is true if all planned changes were made, without any of these
// alternatives.
func (r *reconciliation) createNode(ctx context.Context, node *plan.Node, changes []plan.Change) (createdAsPlanned bool, err error) {
	createErr := r.objects.ChangeAll(ctx, withoutResizes(changes))
	if !objects.IsRefused(createErr) || r.state.Pods[node.Pod] != nil {
		return createErr == nil, objects.IgnoreNameTaken(createErr)
	}
	for _, changes := range node.Alternatives(r.state) {
		if r.objects.ChangeAll(ctx, withoutResizes(changes)) == nil {
			ctrl.LoggerFrom(ctx).Info("Created an alternative pod of a node because the first was refused",
				"pod", node.Pod, "refusal", createErr.Error())
			r.history.refusedPods.add(node.DesiredPod)
			return false, nil
		}
	}
	return false, createErr
}

// refusedPods remembers the pods that the API server refused to create. It maps each pod's name to its revision, which
// identifies the pod's configuration.
type refusedPods struct {
	mu        sync.Mutex // nodes are created concurrently
	revisions map[string]string
}

func (r *refusedPods) add(pod *corev1.Pod) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.revisions == nil {
		r.revisions = map[string]string{}
	}
	r.revisions[pod.Name] = brokerpod.Revision(pod)
}

func (r *refusedPods) has(pod *corev1.Pod) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.revisions[pod.Name] == brokerpod.Revision(pod)
}

// recordClusterID writes the cluster ID to the Kafka's status if the status has none. It uses the ID of the running nodes or
// of the existing disks, or else a new ID.
func (r *reconciliation) recordClusterID(ctx context.Context) error {
	if r.state.Kafka.Status.ClusterID != "" || len(r.plan.Problems) > 0 {
		return nil
	}
	id, isNew, err := r.plan.ClusterID(r.state, r.observed.Registration)
	if err != nil {
		return err
	}
	if isNew {
		ctrl.LoggerFrom(ctx).Info("Creating a Kafka cluster", "clusterId", id)
		r.recordEvent(nil, reasonClusterCreated, "Creating the Kafka cluster %s", id)
	} else if len(r.state.Pods) == 0 && len(r.state.Claims) > 0 {
		ctrl.LoggerFrom(ctx).Info("Starting a Kafka cluster from its existing disks", "clusterId", id)
		r.recordEvent(nil, reasonClusterRestored, "Starting the Kafka cluster %s from its existing disks", id)
	}
	changed := r.state.Kafka.DeepCopy()
	changed.Status.ClusterID = id
	if err := r.objects.PatchStatus(ctx, changed, r.state.Kafka); err != nil {
		return fmt.Errorf("writing the cluster's ID to Kafka %s: %w", r.key, err)
	}
	r.state.Kafka = changed
	return nil
}
