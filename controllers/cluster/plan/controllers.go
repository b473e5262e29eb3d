package plan

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// This file keeps the set of KRaft controllers of a cluster from changing. The controllers are the voters of a static quorum,
// and the configuration of each node lists them in controller.quorum.voters. If the voters changed, new controllers could elect
// a leader that lacks the metadata, and brokers would stop serving the partitions that this leader does not know. The admission
// webhook refuses such a change, and keepCurrentControllers prevents it if the webhook was off.

// describeDeletedControllerPools returns an error message for each pool of controllers that is gone because a user deleted it
// and removed its finalizer. Such a pool is recognized by its controllers' ConfigMaps, which still exist. Continuing without
// these controllers would change the voters.
func (s *State) describeDeletedControllerPools() []string {
	if s.Kafka.Status.ClusterID == "" {
		return nil
	}
	deletedPools := map[string]bool{}
	for _, cm := range s.ConfigMaps {
		name := cm.Labels[apiv1.LabelPoolName]
		if cm.Labels[apiv1.LabelControllerRole] == "true" && s.Pool(name) == nil && s.hasControllers(name) {
			deletedPools[name] = true
		}
	}
	var faults []string
	for _, name := range slices.Sorted(maps.Keys(deletedPools)) {
		faults = append(faults, fmt.Sprintf("KafkaNodePool %s was deleted, but Kafka %s needs its controllers, which cannot change: "+
			"apply it again with the same name, roles and replicas", name, s.Kafka.Name))
	}
	return faults
}

// keepCurrentControllers ignores each change to a pool's spec that would add or remove controllers: the pool keeps its current
// roles and controllers, and its field refusal tells the user why. The method edits only l, the planned assignment of node IDs
// to pools, and not the KafkaNodePool.
func (l *nodeAssignment) keepCurrentControllers(s *State) {
	if s.Kafka.Status.ClusterID == "" || l.canDesiredControllersBeVoters(s) {
		return
	}
	for i := range l.pools {
		n := &l.pools[i]
		added, removed := n.countControllerChanges()
		if added+removed == 0 && (n.controller == n.wasController || len(n.Current) == 0) {
			continue
		}
		n.refusal = n.explainControllerRefusal()
		n.broker, n.controller, n.LosingBrokerRole = n.wasBroker, n.wasController, nil
		if n.wasController || len(n.Current) == 0 {
			n.Desired, n.Added, n.Removed = n.Current, nil, nil
		}
	}
}

// canDesiredControllersBeVoters reports whether the controllers that the pools ask for may be the voters. There are three
// cases:
//
//   - Normally, the nodes' configuration already lists voters. The pools must ask for exactly these voters, and no existing
//     node may gain or lose the controller role.
//   - A new cluster may have any controllers.
//   - Otherwise the cluster is being restored from its disks, or its pools were deleted and applied again. The result is false
//     if a pool's status already lists controllers, or if an existing controller disk would be left unused. If such disks exist,
//     the controllers that have them must also be a majority: two old controllers may be joined by one new controller, but
//     not by two.
func (l *nodeAssignment) canDesiredControllersBeVoters(s *State) bool {
	if voters := s.voters(); len(voters) > 0 {
		return slices.Equal(voters, l.controllerIDs()) && !slices.ContainsFunc(l.pools, func(n poolNodes) bool {
			return n.controller != n.wasController && len(n.Current) > 0
		})
	}
	if s.isNewCluster() {
		return true
	}
	var kept, added, removed int
	for i := range l.pools {
		n := &l.pools[i]
		if n.wasController && len(n.pool.Status.NodeIDs) > 0 {
			return false
		}
		addedInPool, removedInPool := n.countControllerChanges()
		added, removed = added+addedInPool, removed+removedInPool
		if n.wasController {
			kept += len(n.Current) - removedInPool
		}
	}
	return removed == 0 && (kept == 0 || added < kept)
}

// voters returns the sorted IDs in controller.quorum.voters of the nodes' ConfigMaps; nil if there is no configuration yet.
func (s *State) voters() []int32 {
	for _, pod := range slices.Sorted(maps.Keys(s.ConfigMaps)) {
		var ids []int32
		for voter := range strings.SplitSeq(s.configsOf(pod)["controller.quorum.voters"], ",") {
			id, _, _ := strings.Cut(voter, "@")
			if n, err := strconv.ParseInt(id, 10, 32); err == nil {
				ids = append(ids, int32(n))
			}
		}
		if len(ids) > 0 {
			slices.Sort(ids)
			return ids
		}
	}
	return nil
}

// controllerIDs returns the sorted IDs of the desired controllers.
func (l *nodeAssignment) controllerIDs() []int32 {
	var ids []int32
	for _, n := range l.pools {
		if n.controller {
			ids = append(ids, n.Desired...)
		}
	}
	return slices.Sorted(slices.Values(ids))
}

// countControllerChanges counts the controllers that a pool would add and remove.
func (n *poolNodes) countControllerChanges() (added, removed int) {
	switch {
	case n.controller && n.wasController:
		return len(n.Added), len(n.Removed)
	case n.controller:
		return len(n.Desired), 0
	case n.wasController:
		return 0, len(n.Current)
	}
	return 0, 0
}

// explainControllerRefusal says how the pool would change the controllers, and how to fix it.
func (n *poolNodes) explainControllerRefusal() string {
	const cannotChange = "the controllers of a running cluster cannot change"
	switch {
	case !n.wasController:
		return fmt.Sprintf("KafkaNodePool %s would add controllers, and %s: remove %s from its spec.roles, or delete the pool",
			n.pool.Name, cannotChange, apiv1.RoleController)
	case n.pool.DeletionTimestamp != nil:
		return fmt.Sprintf("KafkaNodePool %s is being deleted and has controllers, without which the cluster is lost, so its nodes stay. "+
			"Kubernetes cannot cancel a deletion, so to keep the cluster, let the deletion finish: remove the finalizer %s from the pool, "+
			"then apply the pool again. To remove the cluster, delete the Kafka",
			n.pool.Name, apiv1.FinalizerNodePool)
	case !n.controller:
		return fmt.Sprintf("KafkaNodePool %s would remove controllers, and %s: add %s to its spec.roles again",
			n.pool.Name, cannotChange, apiv1.RoleController)
	}
	return fmt.Sprintf("KafkaNodePool %s has %d controllers, and %s: set its spec.replicas to %[2]d again",
		n.pool.Name, len(n.Current), cannotChange)
}

// describeRefusedControllerChanges returns a warning about the pools that would change the controllers; empty if there are
// none.
func (p *Plan) describeRefusedControllerChanges() string {
	var refusals []string
	for _, n := range p.nodeAssignment.pools {
		if n.refusal != "" {
			refusals = append(refusals, n.refusal)
		}
	}
	return strings.Join(refusals, "; ")
}
