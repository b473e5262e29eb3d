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

// poolArrivalTime is how long a new cluster waits after the creation of its latest controller pool, because users may apply
// several pools one after another.
const poolArrivalTime = 5 * time.Second

// poolDelay returns how much longer a new cluster waits for more node pools. Controllers whose pool is applied after the
// cluster was created cannot join the quorum.
func poolDelay(p *plan.Plan, s *plan.State, now time.Time) time.Duration {
	if s.Kafka.Status.ClusterID != "" || len(s.Pods) > 0 || len(p.Problems) > 0 {
		return 0
	}
	var last time.Time
	for _, pool := range s.Pools {
		if created := pool.CreationTimestamp.Time; nodepool.IsController(pool) && created.After(last) {
			last = created
		}
	}
	age := now.Sub(last)
	if age < 0 {
		return 0 // the API server's clock is ahead by an unknown amount
	}
	return poolArrivalTime - age
}

// reportPoolDelay writes a condition that says why a new cluster waits. Without any condition, Flux would consider the Kafka
// healthy.
func (r *reconciliation) reportPoolDelay(ctx context.Context) error {
	return r.writeCondition(ctx, conditions.Unready(plan.ReasonClusterNotStarted,
		"the cluster is created "+poolArrivalTime.String()+" after its last pool of controllers, in case more follow"))
}

// createServices creates the Services that give pods their DNS names, the NetworkPolicy, and then the external Services.
func (r *reconciliation) createServices(ctx context.Context) error {
	if err := objects.IgnoreNameTaken(r.objects.ChangeAll(ctx, r.changes.Cluster)); err != nil {
		return err
	}
	var failed []error
	for _, change := range r.changes.External {
		failed = append(failed, objects.IgnoreNameTaken(r.changeExternalService(ctx, change)))
	}
	return errors.Join(failed...)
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
	change.Object, change.Reason = restricted, "its source ranges and its selector do not wait for a refused field"
	return errors.Join(err, r.objects.Change(ctx, change))
}

// createNodes creates the missing objects of all nodes, several nodes at a time. If one node fails, the other nodes are
// still created.
func (r *reconciliation) createNodes(ctx context.Context) error {
	for _, m := range r.plan.Nodes {
		if m.Err != nil && len(r.plan.Problems) == 0 {
			r.warn(plan.ReasonPodInvalid, "node %d: %v", m.ID, m.Err)
		}
	}
	indexes := slices.Sorted(maps.Keys(r.changes.Nodes))
	refused, complete := make([][]string, len(indexes)), make([]bool, len(indexes))
	err := inParallel(ctx, len(indexes), func(i int) error {
		changes, m := r.changes.Nodes[indexes[i]], &r.plan.Nodes[indexes[i]]
		var resizeErr, createErr error
		refused[i], resizeErr = r.resizeClaims(ctx, changes)
		complete[i], createErr = r.createNode(ctx, m, changes)
		return errors.Join(resizeErr, createErr)
	})
	for i, index := range indexes {
		r.reportEmptyDisks(&r.plan.Nodes[index], r.changes.Nodes[index])
		if !complete[i] {
			r.outcome.Incomplete = append(r.outcome.Incomplete, r.plan.Nodes[index].ID)
		}
	}
	for _, text := range slices.Concat(refused...) {
		r.warn(plan.ReasonClaimNotChanged, "%s", text)
	}
	return err
}

// createNode creates the missing objects of a node. It does not wait for existing PVCs to be resized: the pod runs with its
// disks as they are. If the pod is missing, and the API server refuses the pod or an object that it needs, createNode falls
// back to the node's earlier configurations, and then to its desired configuration, so that the node does not stay down.
// complete reports that all planned changes were made, without a fallback.
func (r *reconciliation) createNode(ctx context.Context, m *plan.Node, changes []plan.Change) (complete bool, err error) {
	refusal := r.objects.ChangeAll(ctx, withoutResizes(changes))
	if !objects.IsRefused(refusal) || r.state.Pods[m.Pod] != nil {
		return refusal == nil, objects.IgnoreNameTaken(refusal)
	}
	for _, changes := range m.Alternatives(r.state) {
		if r.objects.ChangeAll(ctx, withoutResizes(changes)) == nil {
			ctrl.LoggerFrom(ctx).Info("Created an alternative pod of a node because the first was refused", "pod", m.Pod, "refusal", refusal.Error())
			r.history.refused.add(m.DesiredPod)
			return false, nil
		}
	}
	return false, refusal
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
		r.event(nil, reasonClusterCreated, "Creating the Kafka cluster %s", id)
	} else if len(r.state.Pods) == 0 && len(r.state.Claims) > 0 {
		ctrl.LoggerFrom(ctx).Info("Starting a Kafka cluster from its existing disks", "clusterId", id)
		r.event(nil, reasonClusterRestored, "Starting the Kafka cluster %s from its existing disks", id)
	}
	changed := r.state.Kafka.DeepCopy()
	changed.Status.ClusterID = id
	if err := r.objects.PatchStatus(ctx, changed, r.state.Kafka); err != nil {
		return fmt.Errorf("writing the cluster's ID to Kafka %s: %w", r.key, err)
	}
	r.state.Kafka = changed
	return nil
}
