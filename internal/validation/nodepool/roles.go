package nodepool

import (
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var roleMissing = rule.Rule[input]{
	Name:                   "pool-role-missing",
	Summary:                "A node pool needs at least one role.",
	ChecksPartialManifests: rule.ExceptPatches,
	BlocksPodUpdates:       true,
	AlwaysEnforcedBecause:  "all brokers in the pool could be drained",
	Check:                  checkRoleMissing,
}

func checkRoleMissing(in input) []rule.Finding {
	if len(in.pool.Spec.Roles) > 0 {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Path: field.NewPath("spec", "roles"),
		Message: "the nodes need a role: set broker, controller or both",
	}}
}

var roleUnknown = rule.Rule[input]{
	Name:                   "pool-role-unknown",
	Summary:                "A role must be `broker` or `controller`.",
	ChecksPartialManifests: rule.IncludingPatches,
	BlocksPodUpdates:       true,
	AlwaysEnforcedBecause:  "all brokers in the pool could be drained",
	Check:                  checkRoleUnknown,
}

func checkRoleUnknown(in input) []rule.Finding {
	var found []rule.Finding
	for i, role := range in.pool.Spec.Roles {
		found = append(found, rule.CheckSupported(field.NewPath("spec", "roles").Index(i), role, role, apiv1.RoleBroker, apiv1.RoleController)...)
	}
	return found
}

var brokerRoleRemoved = rule.Rule[input]{
	Name:    "pool-broker-role-removed",
	Summary: "The update removes the broker role from the pool's nodes. The warning has the same figures as that of `pool-scale-down`.",
	Needs:   rule.NeedsOldObject,
	Check:   checkBrokerRoleRemoved,
}

// checkBrokerRoleRemoved warns if an update removes the broker role from a pool. If the pool's status lists its nodes, the
// warning names them and says what happens to their replicas. Like the warning about a scale-down, it gives the number and size
// of the replicas, the time to move them, and the resulting disk usage.
func checkBrokerRoleRemoved(in input) []rule.Finding {
	if !in.losesBrokerRole() {
		return nil
	}
	f := in.newRemovalWarning()
	f.Message = "the pool's nodes would stop being brokers"
	// A full message reads "broker 3 would stop being a broker; it holds 12 replicas, which have to move first".
	switch ids := nodepool.ValidIDs(in.poolStatus().NodeIDs); {
	case len(ids) == 1:
		f.Message = in.describeBrokerRemoval(ids, "stop being a broker")
	case len(ids) > 1:
		f.Message = in.describeBrokerRemoval(ids, "stop being brokers")
	}
	return []rule.Finding{f}
}
