package nodepool

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/validation/kafka"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var strimziRejectsKafka = rule.Rule[input]{
	Name:  kafka.RuleStrimziRejectsKafkaWithPools, // the rule's summary and properties are in package kafka
	Check: checkStrimziRejectsKafka,
}

// checkStrimziRejectsKafka warns if this change of a pool makes Strimzi reject the running Kafka. It does not refuse, because a
// matching change of the Kafka may follow. If the pool and the Kafka are in the same manifests (FromSameManifests), the finding is
// reported for the Kafka instead.
func checkStrimziRejectsKafka(in input) []rule.Finding {
	k := in.related.Kafka
	// The rule needs a Kafka that Strimzi runs (HandedOver means that Sluice runs it) and has reconciled, and it needs to know
	// all of that Kafka's pools.
	if !rule.IsKafkaReconciled(k) || k.HandedOver() || in.related.HasPoolsOfUnknownContent || in.related.FromSameManifests {
		return nil
	}
	pools := in.related.PoolsWith(in.pool)
	newFindings := kafka.CheckPools(k, pools)
	if len(newFindings) == 0 {
		return nil
	}
	// Check again with the pools as they were before the change, and keep only the new findings. pools[0] is the validated
	// pool.
	if pools[0] = in.old; in.old == nil {
		pools = pools[1:]
	}
	oldFindings := kafka.CheckPools(k, pools)
	var found []rule.Finding
	for _, f := range newFindings {
		if !slices.ContainsFunc(oldFindings, func(b rule.Finding) bool { return b.DedupKey == f.DedupKey }) {
			found = append(found, rule.Finding{
				Path: field.NewPath("spec"), DedupKey: f.DedupKey, Value: f.Value,
				Message: fmt.Sprintf("Strimzi will reject Kafka %s: %s: %s", k.Name, f.Path, f.Message),
			})
		}
	}
	return found
}
