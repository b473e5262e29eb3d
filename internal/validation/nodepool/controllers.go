package nodepool

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// controllersInSpec returns the number of controllers that a pool's spec asks for, and whether that number is known.
func controllersInSpec(p *apiv1.KafkaNodePool) (int64, bool) {
	if !nodepool.IsController(p) {
		return 0, true
	}
	return nodepool.DesiredReplicas(p)
}

// controllersInStatus returns the number of controllers that a pool has according to its status.
func controllersInStatus(p *apiv1.KafkaNodePool) int64 {
	if !slices.Contains(p.Status.Roles, apiv1.RoleController) {
		return 0
	}
	return int64(len(p.Status.NodeIDs))
}

// anotherPoolHasControllers reports whether another pool of the cluster has controllers.
func (in input) anotherPoolHasControllers() bool {
	return slices.ContainsFunc(in.related.Pools, func(p apiv1.KafkaNodePool) bool {
		return p.Name != in.pool.Name && controllersInStatus(&p) > 0
	})
}

// desiredControllers returns the number of controllers that the pool asks for. A pool without spec.replicas keeps its current
// nodes.
func (in input) desiredControllers() (int64, bool) {
	if nodepool.IsController(in.pool) && in.pool.Spec.Replicas == nil {
		n := int64(len(in.poolStatus().NodeIDs))
		return n, n > 0
	}
	return controllersInSpec(in.pool)
}

// currentControllers returns the number of controllers that the pool has before the change, and whether that number is known. If
// no pool's status lists controllers yet, it uses the pool's old spec.
func (in input) currentControllers() (int64, bool) {
	if in.old == nil {
		// If the Kafka's status already lists the new pool, the pool was force-deleted and is now being recreated. Its
		// controllers may still run, so their number is unknown.
		isRecreated := slices.ContainsFunc(in.related.Kafka.Status.KafkaNodePools,
			func(p apiv1.UsedNodePool) bool { return p.Name == in.pool.Name })
		return 0, !isRecreated
	}
	if n := controllersInStatus(in.old); n > 0 || in.anotherPoolHasControllers() {
		return n, true
	}
	return controllersInSpec(in.old)
}

// controllersChanged refuses if Sluice runs the cluster, even in the webhook's warn-only mode. If Strimzi runs the cluster, the
// rule only warns.
var controllersChanged = rule.Rule[input]{
	Name:                  "pool-controllers-changed",
	Summary:               "The controllers of a running cluster cannot change. If Sluice does not run the cluster, the rule only warns.",
	Needs:                 rule.NeedsLiveClusterState,
	AlwaysEnforcedBecause: "the cluster can lose its quorum and its metadata",
	Check:                 checkControllersChanged,
}

// checkControllersChanged reports a change in the number of controllers. The voters of a static quorum (controller.quorum.voters)
// can never change; only a dynamic quorum (KIP-853) allows that.
func checkControllersChanged(in input) []rule.Finding {
	k := in.related.Kafka
	if k == nil || k.Status.ClusterID == "" {
		return nil
	}
	desired, desiredKnown := in.desiredControllers()
	current, currentKnown := in.currentControllers()
	if !desiredKnown || !currentKnown || desired == current {
		return nil
	}
	f := rule.Finding{
		Path: field.NewPath("spec", "replicas"), Value: strconv.FormatInt(desired, 10),
		// While a cluster is being set up, its first pool of controllers may be applied after the Kafka already has a cluster
		// ID. That pool must not be refused. With this flag, the finding is only a warning until the operator has reconciled
		// the Kafka.
		DependsOnOtherObject: in.old == nil && !in.anotherPoolHasControllers(), HarmsAtOnce: true,
		Message: "the controllers of a running cluster cannot change, and this pool " + in.explainHowToKeepControllers(desired, current),
	}
	if in.old != nil && nodepool.IsController(in.old) != nodepool.IsController(in.pool) {
		f.Path, f.Value = field.NewPath("spec", "roles"), strings.Join(in.pool.Spec.Roles, ",")
	}
	if k.HandedOver() { // Sluice runs the cluster
		f.Severity = rule.Refuse
	}
	return []rule.Finding{f}
}

// explainHowToKeepControllers returns the end of the message, which says how to keep the pool's number of controllers unchanged.
func (in input) explainHowToKeepControllers(desired, current int64) string {
	switch {
	case current == 0:
		return fmt.Sprintf("would add %d: leave the role %s out of spec.roles", desired, apiv1.RoleController)
	case !nodepool.IsController(in.pool):
		return fmt.Sprintf("would remove %d: keep the role %s in spec.roles", current, apiv1.RoleController)
	}
	return fmt.Sprintf("has %d: set spec.replicas to %[1]d", current)
}

var evenControllerCount = rule.Rule[input]{
	Name:    "pool-controllers-even",
	Summary: "An even number of controllers tolerates no more failures than the next lower odd number.",
	Check:   checkEvenControllerCount,
}

// checkEvenControllerCount warns about an even number of controllers. A quorum needs a majority, so 4 voters tolerate one failure,
// just as 3 voters do.
func checkEvenControllerCount(in input) []rule.Finding {
	if !nodepool.IsController(in.pool) || in.related.HasPoolsOfUnknownContent {
		return nil
	}
	var total int64
	for _, p := range in.related.PoolsWith(in.pool) {
		n, ok := controllersInSpec(p)
		if !ok {
			return nil
		}
		total += min(n, nodepool.MaxNodes)
	}
	// With one controller in each of three pools, the second pool makes the number even for a moment.
	if own, _ := controllersInSpec(in.pool); total == 0 || total%2 == 1 || total == 2 && own == 1 && in.morePoolsMayFollow() {
		return nil
	}
	return []rule.Finding{{
		Path: field.NewPath("spec", "replicas"), DedupKey: strconv.FormatInt(total, 10), Value: strconv.FormatInt(total, 10),
		Message: fmt.Sprintf("the cluster would have %d controllers, which tolerate no more failures than %d: "+
			"use an odd number, usually 3", total, total-1),
	}}
}
