package autorebalance

import (
	"slices"

	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
)

// ScalingOf finds out from the node pools of a cluster how Strimzi is scaling it. known are the brokers that
// have their share; if nil, all have. Whether the leaving ones are drained is for Kafka to say.
func ScalingOf(pools []*apiv1.KafkaNodePool, known []int32) Scaling {
	var s Scaling
	var all []nodepool.Pool
	for _, p := range pools {
		pool, brokers := strimziPool(p), 0
		if pool.WasBroker {
			all, brokers = append(all, pool), len(pool.Current)
			s.Staying = append(s.Staying, pool.Current...)
		}
		s.Unnamed = s.Unnamed || pool.Broker && ptr.Deref(p.Spec.Replicas, 0) > int64(brokers)
	}
	for _, a := range nodepool.Assign(all, nil) {
		s.Leaving = brokerids.Union(s.Leaving, a.Removed, a.UsedToBeBroker)
	}
	s.Staying = brokerids.Without(brokerids.Union(s.Staying), s.Leaving)
	if known != nil {
		s.Gained = brokerids.Without(s.Staying, known)
	}
	return s
}

// strimziPool ignores nodes that do not exist yet: they have no ID.
func strimziPool(p *apiv1.KafkaNodePool) nodepool.Pool {
	current := brokerIDs(p.Status.NodeIDs)
	// Strimzi ignores an invalid list, too.
	remove, _ := nodepool.ParseIDs(p.Annotations[apiv1.AnnotationRemoveNodeIDs])
	replicas := int64(len(current))
	if p.Spec.Replicas != nil {
		replicas = min(replicas, *p.Spec.Replicas)
	}
	return nodepool.Pool{
		Name: p.Name, Replicas: replicas, Current: current, Remove: remove,
		Broker: slices.Contains(p.Spec.Roles, apiv1.RoleBroker), WasBroker: slices.Contains(p.Status.Roles, apiv1.RoleBroker),
	}
}
