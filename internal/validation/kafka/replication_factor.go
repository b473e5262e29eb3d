package kafka

import (
	"fmt"
	"strconv"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/kafkaoption"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/topic"
	"github.com/sluice-kafka/sluice/internal/words"
)

var minISRAboveFactor = rule.Rule[input]{
	Name:    "kafka-min-isr-above-factor",
	Summary: "`min.insync.replicas` is higher than `default.replication.factor`: writes with `acks=all` to new topics fail while any replica is down.",
	Check:   checkMinISRAboveFactor,
}

func checkMinISRAboveFactor(in input) []rule.Finding {
	isr, haveISR := kafkaoption.Int(in.kafka.Spec.Kafka.Config, topic.MinInsyncReplicas)
	factor, haveFactor := kafkaoption.Int(in.kafka.Spec.Kafka.Config, "default.replication.factor")
	if !haveISR || !haveFactor || isr <= factor {
		return nil
	}
	return []rule.Finding{topic.MinISRFinding(in.opts, ConfigPath(topic.MinInsyncReplicas), isr, factor, "default.replication.factor")}
}

// factorOptions are broker options that hold a replication factor.
var factorOptions = []string{
	"default.replication.factor",
	"offsets.topic.replication.factor",
	"share.coordinator.state.topic.replication.factor",
	"transaction.state.log.replication.factor",
	"cruise.control.metrics.topic.replication.factor",
}

// DesiredBrokers returns how many brokers pools ask for together. That is unknown if
// there is no pool of brokers, or one without spec.replicas.
func DesiredBrokers(pools []*apiv1.KafkaNodePool) (int64, bool) {
	var count int64
	for _, p := range pools {
		if !nodepool.IsBroker(p) {
			continue
		}
		n, ok := nodepool.DesiredReplicas(p)
		if !ok {
			return 0, false
		}
		count += min(n, nodepool.MaxNodes)
	}
	return count, count > 0
}

var replicationFactor = rule.Rule[input]{
	Name:    "join-replication-factor",
	Summary: "A replication factor is higher than the number of brokers.",
	Check:   checkReplicationFactor,
}

func checkReplicationFactor(in input) []rule.Finding {
	if in.related.PoolsUnclear {
		return nil
	}
	var pools []*apiv1.KafkaNodePool
	for i := range in.related.Pools {
		if p := &in.related.Pools[i]; p.DeletionTimestamp == nil {
			pools = append(pools, p)
		}
	}
	brokers, ok := DesiredBrokers(pools)
	if !ok {
		return nil
	}
	return FactorsAbove(brokers, in.kafka, func(option string, factor int64) rule.Finding {
		return rule.Finding{
			Path: ConfigPath(option), Value: strconv.FormatInt(factor, 10),
			Message: fmt.Sprintf("the node pools have %s, so no topic can have %s: set it to %d or less, or add brokers",
				words.Count(brokers, "broker"), words.Count(factor, "replica"), brokers),
		}
	})
}

// FactorsAbove finds the options of a Kafka with a replication factor above the number
// of brokers. describe returns the finding for one of them.
func FactorsAbove(brokers int64, k *apiv1.Kafka, describe func(option string, factor int64) rule.Finding) []rule.Finding {
	var found []rule.Finding
	for _, option := range factorOptions {
		factor, ok := kafkaoption.Int(k.Spec.Kafka.Config, option)
		if !ok || factor <= brokers {
			continue
		}
		f := describe(option, factor)
		f.Severity, f.Joining, f.Element = rule.Refuse, true, option
		found = append(found, f)
	}
	return found
}
