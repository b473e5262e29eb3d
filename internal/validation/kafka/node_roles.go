package kafka

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/untyped"
)

// RuleRoleMissing is the name of the rule that a cluster needs brokers and controllers. The prefix "join-" marks the rules
// that check a Kafka together with its node pools.
const RuleRoleMissing = "join-role-missing"

// roleMissingRule can report a missing role at admission only if node pools already exist. Otherwise, the cluster controller
// reports the missing role later, in the Kafka's status.
var roleMissingRule = rule.Rule[input]{
	Name: RuleRoleMissing,
	Summary: "A Kafka needs nodes with the role `controller` and nodes with the role `broker`. " +
		"If the node pools are created before the Kafka, `kubectl apply` succeeds with a warning. Otherwise, the missing role is reported in the Kafka's status.",
	BlocksPodUpdates: true,
	Check:            checkRoleMissing,
}

// checkRoleMissing runs only for a Kafka and not for a pool, because the pool with the missing role may be the next one to be created.
func checkRoleMissing(in input) []rule.Finding {
	related := in.related
	if related.HasPoolsOfUnknownContent || !related.HasAllPools && len(related.Pools) == 0 {
		return nil
	}
	if untyped.HasAPIVersionBeforeV1(in.kafka.TypeMeta) {
		return nil // with an API version before v1, a cluster can have ZooKeeper instead of controllers
	}
	var found []rule.Finding
	for _, role := range []string{apiv1.RoleBroker, apiv1.RoleController} {
		rolePools := poolsWithRole(related.Pools, role)
		// A role normally needs a pool with nodes. In a cluster that Sluice runs (HandedOver), a broker pool is enough even if
		// it is scaled to zero.
		if role == apiv1.RoleBroker && in.kafka.HandedOver() && len(rolePools) > 0 || slices.ContainsFunc(rolePools, hasNodes) {
			continue
		}
		f := rule.Finding{
			Severity: rule.Refuse, DependsOnOtherObject: true, Path: field.NewPath("spec"), DedupKey: role,
			Message: fmt.Sprintf("the cluster needs a node pool with the role %s: add it to spec.roles of a pool, or apply another pool", role),
		}
		if len(rolePools) > 0 {
			f.Message = fmt.Sprintf("the cluster needs a node with the role %s: increase spec.replicas of KafkaNodePool %s",
				role, rolePools[0].Name)
		}
		found = append(found, f)
	}
	return found
}

func poolsWithRole(pools []apiv1.KafkaNodePool, role string) []*apiv1.KafkaNodePool {
	var rolePools []*apiv1.KafkaNodePool
	for i := range pools {
		if slices.Contains(pools[i].Spec.Roles, role) {
			rolePools = append(rolePools, &pools[i])
		}
	}
	return rolePools
}

// hasNodes reports whether a pool has nodes or will get some. The nodes in the status count even if spec.replicas is 0, because
// the controllers of a running cluster are never removed.
func hasNodes(p *apiv1.KafkaNodePool) bool {
	return p.Spec.Replicas == nil || *p.Spec.Replicas > 0 || len(p.Status.NodeIDs) > 0
}
