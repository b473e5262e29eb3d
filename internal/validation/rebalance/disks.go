package rebalance

import (
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

var volumesMissing = rule.Rule[input]{
	Name:    "rebalance-volumes-missing",
	Summary: "Mode `remove-disks` needs `spec.moveReplicasOffVolumes`.",
	Check:   checkVolumesMissing,
}

// checkVolumesMissing refuses mode remove-disks without the list of volumes that are to be emptied.
func checkVolumesMissing(in input) []rule.Finding {
	if in.mode() != apiv1.ModeRemoveDisks || len(in.rebalance.Spec.MoveReplicasOffVolumes) > 0 {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Path: field.NewPath("spec", "moveReplicasOffVolumes"),
		Message: "mode remove-disks needs the volumes to empty, as in [{brokerId: 0, volumeIds: [1]}]",
	}}
}

var diskWithGoals = rule.Rule[input]{
	Name:    "rebalance-disk-with-goals",
	Summary: "`rebalanceDisk` cannot be combined with `goals`.",
	Check:   checkDiskWithGoals,
}

// checkDiskWithGoals refuses spec.goals together with spec.rebalanceDisk. Cruise Control has fixed goals for balancing the
// disks within a broker, and rejects a request that lists goals too.
func checkDiskWithGoals(in input) []rule.Finding {
	if !in.rebalance.Spec.RebalanceDisk || len(in.rebalance.Spec.Goals) == 0 {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Path: field.NewPath("spec", "goals"), Value: words.List(in.rebalance.Spec.Goals, words.DefaultListLimit),
		Message: "rebalanceDisk uses goals of its own: remove the goals, or rebalanceDisk",
	}}
}
