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
// listeners, for example a new broker whose load balancer lacks an annotation that the others have. If the pool and the Kafka
// are validated from the same manifests, it returns nothing, because the Kafka then gets these warnings.
func checkListenerServices(in input) []rule.Finding {
	k := in.related.Kafka
	if k == nil || in.related.PoolsUnclear || in.related.SameSource || in.pool == in.old {
		return nil
	}
	changed := *in.pool
	changed.Status = in.observed()
	pools := in.related.PoolsWith(&changed)
	now := kafka.CheckListenerServices(k, pools, &in.related)
	if len(now) == 0 {
		return nil
	}
	path := field.NewPath("spec")
	if in.old == nil || !ptr.Equal(in.old.Spec.Replicas, in.pool.Spec.Replicas) {
		path = path.Child("replicas")
	}
	if pools[0] = in.old; in.old == nil {
		pools = pools[1:]
	}
	before := kafka.CheckListenerServices(k, pools, &in.related)
	now = slices.DeleteFunc(now, func(f rule.Finding) bool {
		return slices.ContainsFunc(before, func(b rule.Finding) bool { return b.Element == f.Element && b.Value == f.Value })
	})
	for i, f := range now {
		now[i].Path, now[i].Message = path, fmt.Sprintf("%s of the Kafka: %s", f.Path, f.Message)
	}
	return now
}
