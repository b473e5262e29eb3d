package nodepool

import (
	"fmt"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// clusterLabelMissing refuses a pool that names no Kafka. ChecksPartialManifests says to which incomplete manifests `sluice
// validate` applies the rule. With ExceptPatches, it checks templates that have placeholders, such as Helm templates, but skips
// patches, which may simply omit the label.
var clusterLabelMissing = rule.Rule[input]{
	Name:                   "pool-cluster-label-missing",
	Summary:                "A node pool without the label `strimzi.io/cluster` belongs to no cluster and gets no nodes.",
	ChecksPartialManifests: rule.ExceptPatches,
	BlocksPodUpdates:       true,
	AlwaysEnforcedBecause:  "removing the label removes the pool from its cluster",
	Check:                  checkClusterLabelMissing,
}

func checkClusterLabelMissing(in input) []rule.Finding {
	if in.pool.Labels[apiv1.LabelCluster] != "" {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Path: rule.ClusterLabelPath(),
		Message: "a pool without this label belongs to no cluster and gets no nodes: set it to the name of the Kafka",
	}}
}

var clusterLabelUnknown = rule.Rule[input]{
	Name:    rule.ClusterLabelUnknown,
	Summary: "The `strimzi.io/cluster` label matches no Kafka, but a Kafka with a similar name exists.",
	Check:   func(in input) []rule.Finding { return rule.CheckClusterLabel(in.pool, in.related) },
}

var clusterChanged = rule.Rule[input]{
	Name:                  "pool-cluster-changed",
	Summary:               "Nodes cannot move to another cluster: their disks are formatted with the cluster's ID.",
	Needs:                 rule.NeedsLiveClusterState,
	AlwaysEnforcedBecause: "the nodes would leave their cluster with their data",
	Check:                 checkClusterChanged,
}

// checkClusterChanged refuses to move a pool to another cluster. A node keeps the cluster ID that its disks were formatted with,
// and does not start in another cluster.
func checkClusterChanged(in input) []rule.Finding {
	newCluster := in.pool.Labels[apiv1.LabelCluster]
	if in.old == nil || newCluster == "" || len(in.poolStatus().NodeIDs) == 0 {
		return nil
	}
	oldCluster := in.old.Labels[apiv1.LabelCluster]
	if oldCluster == "" || oldCluster == newCluster {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Path: rule.ClusterLabelPath(), Value: newCluster,
		Message: fmt.Sprintf("the pool has nodes that belong to Kafka %s, with their data, and they cannot move to another cluster: "+
			"set the label back, and create another pool for %s", words.Quote(oldCluster), words.Quote(newCluster)),
	}}
}
