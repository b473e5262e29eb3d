package rebalance

import (
	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// clusterLabelUnknown is shared by several kinds. Only one definition of a shared rule has the Summary for the documentation,
// and that definition is in package nodepool.
var clusterLabelUnknown = rule.Rule[input]{
	Name:  rule.ClusterLabelUnknown,
	Check: func(in input) []rule.Finding { return rule.CheckClusterLabel(in.rebalance, in.related) },
}

var clusterLabelMissing = rule.Rule[input]{
	Name:                   "rebalance-cluster-label-missing",
	Summary:                "Without the `strimzi.io/cluster` label, no replicas are moved.",
	ChecksPartialManifests: rule.ExceptPatches,
	Check:                  checkClusterLabelMissing,
}

func checkClusterLabelMissing(in input) []rule.Finding {
	if in.rebalance.Labels[apiv1.LabelCluster] != "" {
		return nil
	}
	return []rule.Finding{{
		Path:    rule.ClusterLabelPath(),
		Message: "without this label no replicas are moved: set it to the name of the Kafka whose replicas should move",
	}}
}
