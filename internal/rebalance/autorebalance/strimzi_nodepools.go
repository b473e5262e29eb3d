package autorebalance

import (
	"slices"

	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
)

// ScalingOf derives from the node pools of a cluster how Strimzi is scaling it. known lists the brokers that already have
// their share of the replicas, and the other staying brokers count as Gained. If known is nil, no broker is Gained. ScalingOf
// does not set Drained, because only Kafka knows whether the leaving brokers are empty.
func ScalingOf(pools []*apiv1.KafkaNodePool, known []int32) Scaling {
	var s Scaling
	var all []nodepool.Pool
	for _, p := range pools {
		pool := strimziPool(p)
		brokers := 0
		if pool.WasBroker {
			all = append(all, pool)
			brokers = len(pool.Current)
			s.Staying = append(s.Staying, pool.Current...)
		}
		if isAheadOfStrimzi(p) {
			s.Unconfirmed = brokerids.Union(s.Unconfirmed, pool.Current)
		}
		s.Unnamed = s.Unnamed || pool.Broker && ptr.Deref(p.Spec.Replicas, 0) > int64(brokers)
	}
	for _, a := range nodepool.Assign(all, nil) {
		s.Leaving = brokerids.Union(s.Leaving, a.Removed, a.UsedToBeBroker)
	}
	s.Staying = brokerids.Without(brokerids.Union(s.Staying), s.Leaving)
	s.Unconfirmed = brokerids.Both(s.Unconfirmed, s.Staying)
	if known != nil {
		s.Gained = brokerids.Without(s.Staying, known)
	}
	return s
}

// isAheadOfStrimzi reports whether Strimzi may still be acting on an earlier spec of a node pool. Strimzi runs one
// reconciliation of a Kafka at a time. It writes observedGeneration after it has removed brokers and before it changes
// cordons (reconcile in its KafkaReconciler.java).
func isAheadOfStrimzi(p *apiv1.KafkaNodePool) bool {
	return p.Status.ObservedGeneration > 0 && p.Status.ObservedGeneration < p.Generation
}

// strimziPool converts a node pool for nodepool.Assign. It leaves out nodes to which Strimzi has not given an ID yet.
func strimziPool(p *apiv1.KafkaNodePool) nodepool.Pool {
	current := brokerIDs(p.Status.NodeIDs)
	// An invalid list of IDs to remove is ignored, as Strimzi does.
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
