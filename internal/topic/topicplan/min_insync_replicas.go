package topicplan

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// MinInSync is the name of the config that says how many replicas must have a record before it is acknowledged to a producer
// with acks=all.
const MinInSync = "min.insync.replicas"

// minISRWarning warns if the replication factor is below the effective min.insync.replicas. Kafka accepts this, and then
// requires all replicas to be in the ISR (effectiveMinIsr in kafka.cluster.Partition), so writes with acks=all fail while any
// replica is down.
func minISRWarning(desired Desired, observed *Observed) []Problem {
	factor, minISR, source := int64(desired.Replicas), int64(0), ""
	if desired.Replicas == BrokerDefault {
		factor = fewestReplicas(observed)
	}
	if minISR, source = effectiveMinISR(desired, observed); minISR <= factor || factor < 1 {
		return nil
	}
	return []Problem{{apiv1.ReasonInvalidConfig, fmt.Sprintf(
		"spec.replicas: the replication factor %d is lower than %s, which is %d (%s): "+
			"writes with acks=all fail while any replica is down. Increase the replication factor or decrease min.insync.replicas",
		factor, MinInSync, minISR, source)}}
}

// fewestReplicas is the smallest number of replicas of any partition; 0 if not known.
func fewestReplicas(observed *Observed) int64 {
	if observed == nil || len(observed.Replicas) == 0 {
		return 0
	}
	return int64(slices.Min(observed.Replicas))
}

// effectiveMinISR returns the min.insync.replicas that will be in effect, or 0 if it is unknown. The second result says where
// the value comes from, for a message. If the config is not set on the topic, Kafka shows the cluster's default.
func effectiveMinISR(desired Desired, observed *Observed) (int64, string) {
	if value, set := desired.Config[MinInSync]; set {
		return parseCount(value), "in spec.config"
	}
	if observed == nil {
		return 0, ""
	}
	switch o, shown := observed.Options[MinInSync]; {
	case !shown, o.Dynamic && desired.removesIfNotInSpec(MinInSync):
		// Either Kafka does not show the config, or Sluice is about to remove it from the topic. The default that replaces it is
		// unknown until a later reconciliation describes the topic again.
		return 0, ""
	case o.Dynamic:
		return parseCount(o.Value), "set on the topic"
	default:
		return parseCount(o.Value), "the cluster's default"
	}
}

func parseCount(value string) int64 {
	n, err := strconv.ParseInt(strings.TrimSpace(value), 10, 32)
	if err != nil {
		return 0 // Kafka will refuse the value, and that error is reported instead
	}
	return n
}
