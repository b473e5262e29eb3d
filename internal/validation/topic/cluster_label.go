package topic

import (
	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var clusterLabelMissing = rule.Rule[input]{
	Name:                   "topic-cluster-label-missing",
	Summary:                "Without the `strimzi.io/cluster` label, no operator creates the topic.",
	ChecksPartialManifests: rule.ExceptPatches,
	Check:                  checkClusterLabelMissing,
}

func checkClusterLabelMissing(in input) []rule.Finding {
	if in.topic.Labels[apiv1.LabelCluster] != "" {
		return nil
	}
	return []rule.Finding{{
		Path: rule.ClusterLabelPath(),
		Message: "without this label no operator creates the topic: set it to the name of the Kafka " +
			"that the topic belongs to",
	}}
}

var clusterLabelUnknown = rule.Rule[input]{
	Name:  rule.ClusterLabelUnknown, // package nodepool has a rule of the same name, which provides the Summary
	Check: func(in input) []rule.Finding { return rule.CheckClusterLabel(in.topic, in.related) },
}
