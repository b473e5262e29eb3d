package nodepool

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/validation/kafka"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var poolsRejected = rule.Rule[input]{
	Name:  kafka.RulePoolsRejected, // the rule's summary and properties are in package kafka
	Check: checkPoolsRejected,
}

// checkPoolsRejected warns if this change of a pool makes Strimzi reject the running Kafka. It does not refuse, because a
// matching change of the Kafka may follow. If the pool and the Kafka are in the same manifests, the finding is reported for the
// Kafka instead.
func checkPoolsRejected(in input) []rule.Finding {
	k := in.related.Kafka
	if !rule.Settled(k) || k.HandedOver() || in.related.PoolsUnclear || in.related.SameSource {
		return nil
	}
	pools := in.related.PoolsWith(in.pool)
	now := kafka.CheckPools(k, pools)
	if len(now) == 0 {
		return nil
	}
	if pools[0] = in.old; in.old == nil {
		pools = pools[1:]
	}
	before := kafka.CheckPools(k, pools)
	var found []rule.Finding
	for _, f := range now {
		if !slices.ContainsFunc(before, func(b rule.Finding) bool { return b.Element == f.Element }) {
			found = append(found, rule.Finding{
				Path: field.NewPath("spec"), Element: f.Element, Value: f.Value,
				Message: fmt.Sprintf("Strimzi will reject Kafka %s: %s: %s", k.Name, f.Path, f.Message),
			})
		}
	}
	return found
}
