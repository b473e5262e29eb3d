package plan

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// The voters of a cluster, which are its KRaft controllers, are in the configuration of each node (controller.quorum.voters),
// and never change. If they did, new controllers could elect a leader without the metadata, and brokers would stop serving the
// partitions that this leader does not know. Admission refuses the change, and keepControllers prevents it if admission was
// off.

// controllersWithoutPool returns a fault for each deleted pool whose controllers were never removed, because a user removed
// the pool's finalizer. The controllers' ConfigMaps still exist in that case. Continuing without these controllers would
// change the voters.
func (s *State) controllersWithoutPool() []string {
	if s.Kafka.Status.ClusterID == "" {
		return nil
	}
	gone := map[string]bool{}
	for _, cm := range s.ConfigMaps {
		name := cm.Labels[apiv1.LabelPoolName]
		if cm.Labels[apiv1.LabelControllerRole] == "true" && s.Pool(name) == nil && s.hasControllers(name) {
			gone[name] = true
		}
	}
	var faults []string
	for _, name := range slices.Sorted(maps.Keys(gone)) {
		faults = append(faults, fmt.Sprintf("KafkaNodePool %s was deleted, but Kafka %s needs its controllers, which cannot change: "+
			"apply it again with the same name, roles and replicas", name, s.Kafka.Name))
	}
	return faults
}

// keepControllers refuses any change to a pool that would add or remove controllers. Such a pool keeps its current roles and
// controllers.
func (l *layout) keepControllers(s *State) {
	if s.Kafka.Status.ClusterID == "" || l.mayChooseVoters(s) {
		return
	}
	for i := range l.pools {
		n := &l.pools[i]
		added, removed := n.changedControllers()
		if added+removed == 0 && (n.controller == n.wasController || len(n.Current) == 0) {
			continue
		}
		n.refusal = n.controllerRefusal()
		n.broker, n.controller, n.UsedToBeBroker = n.wasBroker, n.wasController, nil
		if n.wasController || len(n.Current) == 0 {
			n.Desired, n.Added, n.Removed = n.Current, nil, nil
		}
	}
}

// mayChooseVoters reports whether the controllers that the pools ask for may become the voters:
//
//   - If a node's configuration already lists voters, the pools must ask for exactly those, and no existing node may gain or
//     lose the controller role.
//   - A new cluster may have any controllers.
//   - Otherwise the cluster is being restored from its disks, or its pools were applied again. No pool's status may list
//     controllers yet, all existing controller disks must be used, and if there are any, they must be a majority of the voters.
func (l *layout) mayChooseVoters(s *State) bool {
	if voters := s.voters(); len(voters) > 0 {
		return slices.Equal(voters, l.controllerIDs()) && !slices.ContainsFunc(l.pools, func(n poolNodes) bool {
			return n.controller != n.wasController && len(n.Current) > 0
		})
	}
	if s.isNew() {
		return true
	}
	var kept, added, removed int
	for i := range l.pools {
		n := &l.pools[i]
		if n.wasController && len(n.pool.Status.NodeIDs) > 0 {
			return false
		}
		more, fewer := n.changedControllers()
		added, removed = added+more, removed+fewer
		if n.wasController {
			kept += len(n.Current) - fewer
		}
	}
	return removed == 0 && (kept == 0 || added < kept)
}

// voters are the controllers that the configurations of nodes name, sorted; none if there is no configuration yet.
func (s *State) voters() []int32 {
	for _, pod := range slices.Sorted(maps.Keys(s.ConfigMaps)) {
		var ids []int32
		for voter := range strings.SplitSeq(s.optionsOf(pod)["controller.quorum.voters"], ",") {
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
func (l *layout) controllerIDs() []int32 {
	var ids []int32
	for _, n := range l.pools {
		if n.controller {
			ids = append(ids, n.Desired...)
		}
	}
	return slices.Sorted(slices.Values(ids))
}

// changedControllers counts the controllers that a pool would add and remove.
func (n *poolNodes) changedControllers() (added, removed int) {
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

// controllerRefusal says how the pool would change the controllers, and how to fix it.
func (n *poolNodes) controllerRefusal() string {
	const fixed = "the controllers of a running cluster cannot change"
	switch {
	case !n.wasController:
		return fmt.Sprintf("KafkaNodePool %s would add controllers, and %s: remove %s from its spec.roles, or delete the pool",
			n.pool.Name, fixed, apiv1.RoleController)
	case n.pool.DeletionTimestamp != nil:
		return fmt.Sprintf("KafkaNodePool %s is being deleted and has controllers, without which the cluster is lost, so its nodes stay. "+
			"To keep the cluster, remove the finalizer %s from the pool and apply the pool again; to remove the cluster, delete the Kafka",
			n.pool.Name, apiv1.FinalizerNodePool)
	case !n.controller:
		return fmt.Sprintf("KafkaNodePool %s would remove controllers, and %s: add %s to its spec.roles again", n.pool.Name, fixed, apiv1.RoleController)
	}
	return fmt.Sprintf("KafkaNodePool %s has %d controllers, and %s: set its spec.replicas to %[2]d again", n.pool.Name, len(n.Current), fixed)
}

// keptControllers says which pools would change the controllers; empty if none would.
func (p *Plan) keptControllers() string {
	var refusals []string
	for _, n := range p.layout.pools {
		if n.refusal != "" {
			refusals = append(refusals, n.refusal)
		}
	}
	return strings.Join(refusals, "; ")
}
