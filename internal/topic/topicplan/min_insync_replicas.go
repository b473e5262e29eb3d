package topicplan

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// MinInSync is the option for how many replicas must have a record before it is
// acknowledged to a producer with acks=all.
const MinInSync = "min.insync.replicas"

// inSyncWarning warns of a replication factor below min.insync.replicas, the
// topic's own or the cluster's. Kafka takes it, and then asks for as many replicas
// in sync as there are (effectiveMinIsr in kafka.cluster.Partition): whoever raised
// the option to stay able to write with a broker down is not.
func inSyncWarning(w Desired, observed *Observed) []Problem {
	factor, least, whose := int64(w.Replicas), int64(0), ""
	if w.Replicas == BrokerDefault {
		factor = lowest(observed)
	}
	if least, whose = minInSync(w, observed); least <= factor || factor < 1 {
		return nil
	}
	return []Problem{{apiv1.ReasonInvalidConfig, fmt.Sprintf(
		"spec.replicas: the replication factor %d is lower than %s, which is %d (%s): "+
			"writes with acks=all fail while any replica is down. Increase the replication factor or decrease the option",
		factor, MinInSync, least, whose)}}
}

// lowest is the smallest number of replicas of any partition; 0 if not known.
func lowest(observed *Observed) int64 {
	if observed == nil || len(observed.Replicas) == 0 {
		return 0
	}
	return int64(slices.Min(observed.Replicas))
}

// minInSync is the value that will be in effect and whose it is; 0 if not known. A
// description shows what is in effect, the cluster's value where the topic has none.
func minInSync(w Desired, observed *Observed) (int64, string) {
	if value, set := w.Config[MinInSync]; set {
		return parseCount(value), "in spec.config"
	}
	if observed == nil {
		return 0, ""
	}
	switch o, shown := observed.Options[MinInSync]; {
	case !shown, o.Dynamic && w.removes(MinInSync):
		return 0, "" // the value that applies after its removal is checked then
	case o.Dynamic:
		return parseCount(o.Value), "set on the topic"
	default:
		return parseCount(o.Value), "the cluster's default"
	}
}

func parseCount(value string) int64 {
	n, err := strconv.ParseInt(strings.TrimSpace(value), 10, 32)
	if err != nil {
		return 0 // Kafka refuses it and says so
	}
	return n
}
