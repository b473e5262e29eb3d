package nodepool

import apiv1 "github.com/sluice-kafka/sluice/api/v1"

// PoolToAssign converts a KafkaNodePool to a Pool, from which Assign computes the node IDs. current lists the IDs of the pool's
// existing nodes, and wasBroker reports whether they are brokers. A pool that is being deleted needs no nodes, and a pool
// without spec.replicas keeps its current nodes.
func PoolToAssign(pool *apiv1.KafkaNodePool, current []int32, wasBroker bool) Pool {
	// The admission webhook rejects annotations that cannot be parsed. If one gets through, it counts as an empty list.
	next, _ := ParseIDs(pool.Annotations[apiv1.AnnotationNextNodeIDs])
	remove, _ := ParseIDs(pool.Annotations[apiv1.AnnotationRemoveNodeIDs])
	replicas := int64(len(current))
	switch {
	case pool.DeletionTimestamp != nil:
		replicas = 0
	case pool.Spec.Replicas != nil:
		// A pool cannot grow beyond MaxNodes, but a pool that is already larger is not forced to shrink.
		replicas = min(*pool.Spec.Replicas, max(MaxNodes, replicas))
	}
	return Pool{
		Name: pool.Name, Replicas: replicas, Current: current, Next: next, Remove: remove,
		Broker: IsBroker(pool), WasBroker: wasBroker,
	}
}

// MaxNodes is the maximum number of nodes in one pool, so that a typo in spec.replicas cannot create a million pods.
const MaxNodes = 1000

// DesiredReplicas returns how many nodes a pool asks for, and false if it has no spec.replicas.
func DesiredReplicas(pool *apiv1.KafkaNodePool) (int64, bool) {
	if pool.Spec.Replicas == nil {
		return 0, false
	}
	return max(*pool.Spec.Replicas, 0), true
}

// DesiredBrokers returns the total number of brokers that the pools ask for. It returns false if they ask for none, or if a
// broker pool has no spec.replicas.
func DesiredBrokers(pools []*apiv1.KafkaNodePool) (int64, bool) {
	var count int64
	for _, p := range pools {
		if !IsBroker(p) {
			continue
		}
		n, ok := DesiredReplicas(p)
		if !ok {
			return 0, false
		}
		count += min(n, MaxNodes)
	}
	return count, count > 0
}

// ValidIDs returns the IDs that are valid node IDs, which are not negative and fit into an int32.
func ValidIDs(ids []int64) []int32 {
	out := make([]int32, 0, len(ids))
	for _, id := range ids {
		if id >= 0 && id == int64(int32(id)) {
			out = append(out, int32(id))
		}
	}
	return out
}
