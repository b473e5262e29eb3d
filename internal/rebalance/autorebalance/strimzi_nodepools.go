package autorebalance

import (
	"slices"

	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
)

// ScalingOf returns the brokers that stay, leave and await replicas in a cluster that Strimzi runs, according to its node
// pools. filledBrokers are the brokers that already have their share of the replicas, and all other staying brokers are
// returned in Scaling.AwaitingReplicas. As a special case, a nil filledBrokers means that no broker awaits replicas.
// Scaling.Drained is not set, because only Kafka knows whether the leaving brokers are empty.
func ScalingOf(pools []*apiv1.KafkaNodePool, filledBrokers []int32) Scaling {
	var s Scaling
	var brokerPools []nodepool.Pool
	for _, p := range pools {
		pool := convertStrimziPool(p)
		brokerCount := 0
		if pool.WasBroker {
			brokerPools = append(brokerPools, pool)
			brokerCount = len(pool.Current)
			s.Staying = append(s.Staying, pool.Current...)
		}
		if hasUnreconciledSpec(p) {
			s.InUnreconciledPools = brokerids.Union(s.InUnreconciledPools, pool.Current)
		}
		s.AwaitsNodeIDs = s.AwaitsNodeIDs || pool.Broker && ptr.Deref(p.Spec.Replicas, 0) > int64(brokerCount)
	}
	for _, a := range nodepool.Assign(brokerPools, nil) {
		s.Leaving = brokerids.Union(s.Leaving, a.Removed, a.LosingBrokerRole)
	}
	s.Staying = brokerids.Without(brokerids.Union(s.Staying), s.Leaving)
	s.InUnreconciledPools = brokerids.Intersection(s.InUnreconciledPools, s.Staying)
	if filledBrokers != nil {
		s.AwaitingReplicas = brokerids.Without(s.Staying, filledBrokers)
	}
	return s
}

// hasUnreconciledSpec reports whether Strimzi may still be acting on an earlier spec of a node pool. Strimzi runs one
// reconciliation of a Kafka at a time. Within a reconciliation it first removes brokers, then writes the pool's
// observedGeneration, and then changes cordons (see reconcile in Strimzi's KafkaReconciler.java).
func hasUnreconciledSpec(p *apiv1.KafkaNodePool) bool {
	return p.Status.ObservedGeneration > 0 && p.Status.ObservedGeneration < p.Generation
}

// convertStrimziPool converts a node pool for nodepool.Assign. It leaves out nodes to which Strimzi has not given an ID yet.
func convertStrimziPool(p *apiv1.KafkaNodePool) nodepool.Pool {
	current := brokerIDs(p.Status.NodeIDs)
	// An invalid list of IDs to remove is ignored, as Strimzi does.
	idsToRemove, _ := nodepool.ParseIDs(p.Annotations[apiv1.AnnotationRemoveNodeIDs])
	replicas := int64(len(current))
	if p.Spec.Replicas != nil {
		replicas = min(replicas, *p.Spec.Replicas)
	}
	return nodepool.Pool{
		Name: p.Name, Replicas: replicas, Current: current, Remove: idsToRemove,
		Broker: slices.Contains(p.Spec.Roles, apiv1.RoleBroker), WasBroker: slices.Contains(p.Status.Roles, apiv1.RoleBroker),
	}
}
