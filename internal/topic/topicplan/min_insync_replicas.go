package topicplan

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// MinInSync is the config for how many replicas must have a record before it is
// acknowledged to a producer with acks=all.
const MinInSync = "min.insync.replicas"

// inSyncWarning warns if the replication factor is below the effective min.insync.replicas. Kafka accepts this, and then
// requires all replicas to be in the ISR (effectiveMinIsr in kafka.cluster.Partition), so writes with acks=all fail while any
// replica is down.
func inSyncWarning(w Desired, observed *Observed) []Problem {
	factor, least, whose := int64(w.Replicas), int64(0), ""
	if w.Replicas == BrokerDefault {
		factor = fewestReplicas(observed)
	}
	if least, whose = minInSync(w, observed); least <= factor || factor < 1 {
		return nil
	}
	return []Problem{{apiv1.ReasonInvalidConfig, fmt.Sprintf(
		"spec.replicas: the replication factor %d is lower than %s, which is %d (%s): "+
			"writes with acks=all fail while any replica is down. Increase the replication factor or decrease the option",
		factor, MinInSync, least, whose)}}
}

// fewestReplicas is the smallest number of replicas of any partition; 0 if not known.
func fewestReplicas(observed *Observed) int64 {
	if observed == nil || len(observed.Replicas) == 0 {
		return 0
	}
	return int64(slices.Min(observed.Replicas))
}

// minInSync returns the min.insync.replicas that will be in effect, or 0 if it is unknown, and where the value comes from.
// Kafka describes the cluster's default if the topic has no override.
func minInSync(w Desired, observed *Observed) (int64, string) {
	if value, set := w.Config[MinInSync]; set {
		return parseCount(value), "in spec.config"
	}
	if observed == nil {
		return 0, ""
	}
	switch o, shown := observed.Options[MinInSync]; {
	case !shown, o.Dynamic && w.removes(MinInSync):
		return 0, "" // not shown, or about to be removed; the default is checked once it applies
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
