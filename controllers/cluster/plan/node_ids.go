package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file assigns Kafka node IDs to node pools.
//
// A pool's nodes and roles are "committed" once they are written to the pool's status (nodeIds and roles). Pods are created and
// deleted only after that, so that an operator that crashes in between continues with the same decision.

// poolNodes are the desired nodes and roles of a pool.
type poolNodes struct {
	pool *apiv1.KafkaNodePool
	nodepool.Assignment
	// broker and controller are the desired roles.
	broker, controller bool
	// wasBroker reports that the nodes have been brokers until now. It differs from broker until a change of that role is
	// committed.
	wasBroker bool
	// wasController reports that the nodes have been controllers until now.
	wasController bool
	// refusal says why a change to the pool is refused because it would change the cluster's controllers. It is empty if
	// nothing is refused.
	refusal string
}

// nodeAssignment is the assignment of node IDs to pools that the specs ask for. It does not yet consider that a scale-down may
// have to wait for brokers to be emptied.
type nodeAssignment struct {
	pools []poolNodes
	// leaving are the nodes whose removal is committed (recorded in the pool's status) but not complete, by ID.
	leaving map[int32]leavingNode
	// poolsAwaitingIDs names the pools whose new nodes wait until Kafka reports which IDs are free.
	poolsAwaitingIDs []string
}

// currentIDs returns the IDs of each pool's existing nodes, by pool name. These are the IDs in the pool's status, and the IDs
// of its pods that are not being deleted.
//
// PVCs normally do not count, because they may have outlived their nodes. They do count for a pool whose status has neither
// node IDs nor a cluster ID, because the pool may have been applied again to reuse its old disks. Even then, a PVC is skipped
// if another pool has its node ID by now, because two nodes with the same ID would fence each other.
func (s *State) currentIDs() map[string][]int32 {
	current, poolByID := map[string][]int32{}, map[int32]string{}
	reserve := func(pool string, ids []int32) {
		for _, id := range ids {
			poolByID[id] = cmp.Or(poolByID[id], pool)
		}
	}
	for _, p := range s.Pools {
		current[p.Name] = append(nodepool.ValidIDs(p.Status.NodeIDs), idsOf(s.Pods, s.Kafka.Name, p.Name, IsLive)...)
		reserve(p.Name, current[p.Name])
	}
	for _, p := range s.Pools {
		// idsWithObjects returns the IDs of the nodes that still have a pod (even a terminating pod), a ConfigMap, or a PVC that
		// is deleted with its node. These IDs do not become current here. They are only reserved, so that no other pool claims
		// them through its old PVCs below.
		reserve(p.Name, s.idsWithObjects(p))
	}
	for _, c := range slices.SortedFunc(maps.Values(s.Claims), newestFirst) {
		p := s.Pool(c.Labels[apiv1.LabelPoolName])
		if p == nil || len(p.Status.NodeIDs) > 0 || p.Status.ClusterID != "" {
			continue
		}
		if id, ok := nodeIDOf(c, s.Kafka.Name, p.Name); ok {
			reserve(p.Name, []int32{id})
			if poolByID[id] == p.Name {
				current[p.Name] = append(current[p.Name], id)
			}
		}
	}
	return current
}

// newestFirst orders PVCs from the newest to the oldest. If two PVCs have the same node ID, the newer PVC was used last.
func newestFirst(a, b *corev1.PersistentVolumeClaim) int {
	return cmp.Or(b.CreationTimestamp.Compare(a.CreationTimestamp.Time), cmp.Compare(a.Name, b.Name))
}

// assignNodes assigns node IDs to the pools. registration has the brokers that are registered with Kafka. restored has the
// brokers whose committed removal must be undone because they got replicas again, as a map from broker ID to pool name.
func assignNodes(s *State, registration observed.Value[observed.Registration], restored map[int32]string) nodeAssignment {
	var pools []nodepool.Pool
	registered, answered := registration.Get()
	out := nodeAssignment{leaving: map[int32]leavingNode{}}
	current := map[int32]bool{}
	currentIDs := s.currentIDs()
	for _, pool := range s.Pools {
		n := poolNodes{
			pool: pool, broker: nodepool.IsBroker(pool), controller: nodepool.IsController(pool),
			wasBroker: s.wasBroker(pool), wasController: s.wasController(pool),
		}
		ids := currentIDs[pool.Name]
		for id, name := range restored {
			if name == pool.Name {
				n.wasBroker = true
				ids = append(ids, id)
			}
		}
		ids = slices.Compact(slices.Sorted(slices.Values(ids)))
		for _, id := range ids {
			current[id] = true
		}
		out.pools = append(out.pools, n)
		want := nodepool.PoolToAssign(n.pool, ids, n.wasBroker)
		if have := int64(len(ids)); want.Replicas > have && !answered && s.hasBrokersToAsk(currentIDs) {
			want.Replicas = have
			out.poolsAwaitingIDs = append(out.poolsAwaitingIDs, pool.Name)
		}
		pools = append(pools, want)
	}
	assigned := nodepool.Assign(pools, s.takenIDs(registered))
	for i := range out.pools {
		out.pools[i].Assignment = assigned[out.pools[i].pool.Name]
	}
	out.keepCurrentControllers(s)
	s.findLeavingNodes(&out, current)
	if answered {
		s.findStaleRegistrations(&out, current, registered)
	}
	return out
}

// takenIDs returns the node IDs that no new node may get, in addition to the IDs of the pools' current nodes.
func (s *State) takenIDs(registered observed.Registration) []int32 {
	var taken []int32
	for _, b := range registered.Brokers {
		taken = append(taken, b.ID)
	}
	for _, pool := range s.Pools {
		taken = append(taken, s.idsWithObjects(pool)...)
	}
	// A deleted pool may be applied again to use its retained PVCs.
	for _, c := range s.Claims {
		if name := c.Labels[apiv1.LabelPoolName]; s.Pool(name) == nil {
			if id, ok := nodeIDOf(c, s.Kafka.Name, name); ok {
				taken = append(taken, id)
			}
		}
	}
	return taken
}

// hasBrokersToAsk reports whether the cluster has brokers that can be asked which broker IDs are registered. If so, new nodes
// wait for the answer. A registered broker may be gone from Kubernetes but still have replicas assigned. A new broker with the
// same ID would take its place with an empty disk.
func (s *State) hasBrokersToAsk(currentIDs map[string][]int32) bool {
	return s.Kafka.Status.KafkaMetadataVersion != "" && slices.ContainsFunc(s.Pools, func(p *apiv1.KafkaNodePool) bool {
		return s.wasBroker(p) && len(currentIDs[p.Name]) > 0
	})
}

// desiredBrokers returns the IDs of all desired brokers. added has the IDs of those that are not brokers yet: new nodes, and
// existing nodes that gain the broker role.
func (l nodeAssignment) desiredBrokers() (desired, added []int32) {
	for _, poolNodes := range l.pools {
		switch {
		case !poolNodes.broker:
			continue
		case poolNodes.wasBroker:
			added = append(added, poolNodes.Added...)
		default:
			added = append(added, poolNodes.Desired...)
		}
		desired = append(desired, poolNodes.Desired...)
	}
	return desired, added
}

// PoolsToKeep returns the pools that lack the finalizer and must get it. If a pool is deleted later, the finalizer keeps the pool
// until its brokers are empty.
func (p *Plan) PoolsToKeep(s *State) []*apiv1.KafkaNodePool {
	var pools []*apiv1.KafkaNodePool
	for _, pool := range s.Pools {
		if pool.DeletionTimestamp == nil && !controllerutil.ContainsFinalizer(pool, apiv1.FinalizerNodePool) {
			pools = append(pools, pool)
		}
	}
	return pools
}

// PoolsToRelease returns the deleted pools whose finalizer can be removed, because their nodes are gone.
func (p *Plan) PoolsToRelease(s *State) []*apiv1.KafkaNodePool {
	var pools []*apiv1.KafkaNodePool
	for _, poolNodes := range p.nodeAssignment.pools {
		pool := s.Pool(poolNodes.pool.Name)
		if pool.DeletionTimestamp != nil && len(poolNodes.Current) == 0 && len(s.idsWithObjects(pool)) == 0 && controllerutil.ContainsFinalizer(pool, apiv1.FinalizerNodePool) {
			pools = append(pools, pool)
		}
	}
	return pools
}

// UncommittedPools returns updated copies of the pools whose status does not yet have the plan's node IDs, roles and cluster
// ID.
func (p *Plan) UncommittedPools(s *State) []*apiv1.KafkaNodePool {
	var pools []*apiv1.KafkaNodePool
	for _, pool := range s.Pools {
		c, status := p.desiredPoolStatuses[pool.Name], pool.Status
		if slices.Equal(status.NodeIDs, c.nodeIDs) && slices.Equal(status.Roles, c.roles) && status.ClusterID == s.Kafka.Status.ClusterID {
			continue
		}
		changed := pool.DeepCopy()
		changed.Status.NodeIDs, changed.Status.Roles, changed.Status.ClusterID = c.nodeIDs, c.roles, s.Kafka.Status.ClusterID
		pools = append(pools, changed)
	}
	return pools
}

// SkipPool is called when a pool's status or finalizer cannot be written. It removes the pool's uncommitted node changes from
// the plan, so that the other pools can go ahead. It returns false if these changes involve controllers. The pool cannot be
// skipped then, because every node's configuration lists the controllers.
func (p *Plan) SkipPool(s *State, pool *apiv1.KafkaNodePool, changes *Changes) bool {
	isInPool := func(n nodepool.Node) bool { return n.Pool == pool.Name }
	if slices.ContainsFunc(p.Removed, func(n nodepool.Node) bool { return isInPool(n) && n.Controller }) {
		return false
	}
	sameRoles := slices.Equal(pool.Status.Roles, p.desiredPoolStatuses[pool.Name].roles) && pool.Status.ClusterID == s.Kafka.Status.ClusterID
	for i := range p.Nodes {
		n := &p.Nodes[i]
		if !isInPool(n.Node) || sameRoles && slices.Contains(pool.Status.NodeIDs, int64(n.ID)) {
			continue
		}
		if n.Controller {
			return false
		}
		n.Incomplete = true // no pod is created or restarted for this node in this reconciliation
		delete(changes.Nodes, i)
	}
	p.Removed = slices.DeleteFunc(p.Removed, isInPool)
	return true
}

// desiredPoolStatus is the part of a pool's status that commits its nodes and their roles.
type desiredPoolStatus struct {
	nodeIDs []int64
	roles   []string
}

func desiredStatusOf(n poolNodes, ids []int32, broker bool) desiredPoolStatus {
	var c desiredPoolStatus
	for _, id := range ids {
		c.nodeIDs = append(c.nodeIDs, int64(id))
	}
	if n.controller {
		c.roles = append(c.roles, apiv1.RoleController)
	}
	if broker {
		c.roles = append(c.roles, apiv1.RoleBroker)
	}
	return c
}

// describePoolsAwaitingIDs says which pools get no new nodes while Kafka does not answer; empty if there are none.
func (p *Plan) describePoolsAwaitingIDs(observation observed.Cluster) string {
	if len(p.nodeAssignment.poolsAwaitingIDs) == 0 {
		return ""
	}
	return fmt.Sprintf("new nodes of the node pools %s are created when a broker answers: only Kafka knows which node IDs are in use (%v)",
		strings.Join(p.nodeAssignment.poolsAwaitingIDs, ", "), observation.Registration.Err())
}

// describeIgnoredPools names s.OtherPools, the pools that have this cluster's label but the cluster ID of another Kafka in their
// status. The result is empty if there are none.
func (s *State) describeIgnoredPools() string {
	if len(s.OtherPools) == 0 {
		return ""
	}
	return fmt.Sprintf("these node pools have nodes of another Kafka cluster, and are ignored: %s. Restore their label %s",
		words.List(s.OtherPools, words.DefaultListLimit), apiv1.LabelCluster)
}
