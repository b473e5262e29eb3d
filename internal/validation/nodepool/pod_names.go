package nodepool

import (
	"fmt"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// PodPrefix returns the part of a pool's pod names before the node ID. It is empty if the pool has no cluster label.
func PodPrefix(pool *apiv1.KafkaNodePool) string {
	cluster := pool.Labels[apiv1.LabelCluster]
	if cluster == "" {
		return ""
	}
	return cluster + "-" + pool.Name
}

var podNamesTaken = rule.Rule[input]{
	Name:                  "pool-pod-names-taken",
	Summary:               "The pool's pods would have the names of another cluster's pods. Pods are named `<cluster>-<pool>-<node ID>`.",
	BlocksPodUpdates:      true,
	AlwaysEnforcedBecause: "the pool would take over another cluster's pods and PVCs",
	Check:                 checkPodNamesTaken,
}

// checkPodNamesTaken refuses a pool whose pod names collide with those of another cluster. For example, the pool eu-brokers of
// the Kafka shop and the pool brokers of the Kafka shop-eu would both have a pod named shop-eu-brokers-0.
func checkPodNamesTaken(in input) []rule.Finding {
	prefix := PodPrefix(in.pool)
	if prefix == "" {
		return nil
	}
	for i := range in.related.PoolsWithSamePodPrefix {
		other := &in.related.PoolsWithSamePodPrefix[i]
		cluster := other.Labels[apiv1.LabelCluster]
		if cluster == in.pool.Labels[apiv1.LabelCluster] || PodPrefix(other) != prefix || other.DeletionTimestamp != nil {
			continue
		}
		return []rule.Finding{{
			Severity: rule.Refuse, Path: field.NewPath("metadata", "name"), DedupKey: cluster, Value: in.pool.Name,
			Message: fmt.Sprintf("its pods would have the same names as those of pool %s of Kafka %s, such as %s-0: give this pool another name",
				other.Name, cluster, prefix),
		}}
	}
	return nil
}
