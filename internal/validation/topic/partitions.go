package topic

import (
	"fmt"
	"math"
	"strconv"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var partitionsRange = rule.Rule[input]{
	Name:                   "topic-partitions-range",
	Summary:                "The number of partitions must be at least 1.",
	ChecksPartialManifests: rule.IncludingPatches,
	Check:                  checkPartitionsRange,
}

// checkPartitionsRange requires a positive number that fits the INT32 of Kafka's CreateTopics request
// (clients/src/main/resources/common/message/CreateTopicsRequest.json).
func checkPartitionsRange(in input) []rule.Finding {
	p := in.topic.Spec.Partitions
	if p == nil || *p >= 1 && *p <= math.MaxInt32 {
		return nil
	}
	if *p > math.MaxInt32 {
		return []rule.Finding{{
			Severity: rule.Refuse, Path: field.NewPath("spec", "partitions"), Value: strconv.FormatInt(*p, 10),
			Message: fmt.Sprintf("must be at most %d; most topics need fewer than a hundred", math.MaxInt32),
		}}
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Path: field.NewPath("spec", "partitions"), Value: strconv.FormatInt(*p, 10),
		Message: "must be 1 or more; leave it out to use the broker's num.partitions",
	}}
}

var partitionsShrink = rule.Rule[input]{
	Name:    "topic-partitions-shrink",
	Summary: "The number of partitions cannot be decreased.",
	Needs:   rule.NeedsLiveClusterState,
	Check:   checkPartitionsShrink,
}

// checkPartitionsShrink refuses fewer partitions than the topic has. The current number comes from the status. A higher number
// in the old spec counts instead, but only if the Ready condition shows that the old spec was applied. A user can therefore
// revert an increase that Kafka never carried out.
func checkPartitionsShrink(in input) []rule.Finding {
	p := in.topic.Spec.Partitions
	if p == nil || *p < 1 {
		return nil
	}
	current := in.currentStatus().Partitions
	if old := in.old; old != nil && old.Spec.Partitions != nil &&
		rule.ReadyAtGeneration(old.Status.Conditions, old.Status.ObservedGeneration, old.Generation) {
		current = max(current, *old.Spec.Partitions)
	}
	if *p >= current {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Path: field.NewPath("spec", "partitions"), Value: strconv.FormatInt(*p, 10),
		Message: fmt.Sprintf("partitions cannot be decreased, and the topic has %d: set %d or more, "+
			"or create another topic", current, current) + rule.RollForward,
	}}
}
