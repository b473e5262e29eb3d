package nodepool

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/utils/ptr"

	"github.com/sluice-kafka/sluice/internal/validation/kafka"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var listenerServices = rule.Rule[input]{
	Name:  kafka.RuleListenerServices, // the rule's summary and properties are in package kafka
	Check: checkListenerServices,
}

// checkListenerServices warns if this change of a pool causes a new problem with the Services of the Kafka's external
// listeners. An example is a new broker whose load balancer lacks an annotation that the other load balancers have. If the pool
// and the Kafka are validated from the same manifests (FromSameManifests), the warnings are reported for the Kafka instead.
func checkListenerServices(in input) []rule.Finding {
	k := in.related.Kafka
	// HasPoolsOfUnknownContent means that `sluice validate` cannot tell which brokers the cluster has, for example because
	// another pool is in a Helm template that it cannot read.
	//
	// For an update, the rules run a second time with the old pool as both in.pool and in.old, to find its existing faults.
	// That run is skipped, because this function compares with the old pool itself.
	if k == nil || in.related.HasPoolsOfUnknownContent || in.related.FromSameManifests || in.pool == in.old {
		return nil
	}
	updatedPool := *in.pool
	updatedPool.Status = in.poolStatus()
	pools := in.related.PoolsWith(&updatedPool)
	found := kafka.CheckListenerServices(k, pools, &in.related)
	if len(found) == 0 {
		return nil
	}
	path := field.NewPath("spec")
	if in.old == nil || !ptr.Equal(in.old.Spec.Replicas, in.pool.Spec.Replicas) {
		path = path.Child("replicas")
	}
	// Check again with the pools as they were before the change, and keep only the new findings. pools[0] is the validated
	// pool.
	if pools[0] = in.old; in.old == nil {
		pools = pools[1:]
	}
	oldFindings := kafka.CheckListenerServices(k, pools, &in.related)
	found = slices.DeleteFunc(found, func(f rule.Finding) bool {
		return slices.ContainsFunc(oldFindings, func(b rule.Finding) bool { return b.DedupKey == f.DedupKey && b.Value == f.Value })
	})
	for i, f := range found {
		found[i].Path, found[i].Message = path, fmt.Sprintf("%s of the Kafka: %s", f.Path, f.Message)
	}
	return found
}
