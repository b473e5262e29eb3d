package nodepool

import (
	"fmt"
	"strconv"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/kafka"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// replicationFactorRule checks that the pools have enough brokers for the replication factors in the Kafka's broker configs.
// The prefix "join-" in the Name field marks the rules that check a Kafka together with its node pools.
var replicationFactorRule = rule.Rule[input]{
	Name:  "join-replication-factor", // the rule's summary and properties are in package kafka
	Check: checkReplicationFactor,
}

// checkReplicationFactor reports each replication factor or minimum ISR size in the Kafka's broker configs that exceeds the
// number of brokers in all pools. An update of a pool gets these findings only if it lowers the number of brokers. Any other
// update cannot have caused the fault, so the fault is left to the validation of the Kafka.
func checkReplicationFactor(in input) []rule.Finding {
	k := in.related.Kafka
	// The brokers cannot be counted if `sluice validate` cannot read some pool, such as one in a Helm template.
	if k == nil || in.related.HasPoolsOfUnknownContent {
		return nil
	}
	brokers, ok := nodepool.DesiredBrokers(in.related.PoolsWith(in.pool))
	if !ok || in.old == nil && !nodepool.IsBroker(in.pool) {
		return nil
	}
	if in.old != nil {
		before, ok := nodepool.DesiredBrokers(in.related.PoolsWith(in.old))
		if !ok || before <= brokers {
			return nil
		}
	}
	replicas, _ := nodepool.DesiredReplicas(in.pool)
	fix := "keep more brokers, or lower the config first"
	if in.morePoolsMayFollow() {
		fix = "unless more pools follow, add brokers or lower it"
	}
	return kafka.FactorsAbove(brokers, k, func(option string, factor int64) rule.Finding {
		return rule.Finding{
			Path: field.NewPath("spec", "replicas"), Value: strconv.FormatInt(replicas, 10),
			Message: fmt.Sprintf("the pools would have %s, and Kafka %s asks for %s in %s: %s",
				words.Count(brokers, "broker"), k.Name, words.Count(factor, "replica"), kafka.ConfigPath(option), fix),
		}
	})
}
