package kafka

import (
	"fmt"

	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/apimachinery/pkg/util/version"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file has the rules for the annotation sluice.dev/cordon, which lists the brokers that should get no new replicas.

func cordonPath() *field.Path {
	return rule.AnnotationPath(apiv1.AnnotationCordon)
}

// cordonedBrokers returns the broker IDs in the annotation. It returns none if the annotation is invalid, or if Sluice does not
// run the cluster (HandedOver is false).
func (in input) cordonedBrokers() nodepool.IDs {
	ids, err := nodepool.ParseBrokerList(in.kafka.Annotations[apiv1.AnnotationCordon])
	if err != nil || !in.kafka.HandedOver() {
		return nodepool.IDs{}
	}
	return ids
}

var cordonUnreadableRule = rule.Rule[input]{
	Name:                   "kafka-cordon-unreadable",
	Summary:                "`sluice.dev/cordon` must be a list of broker IDs.",
	ChecksPartialManifests: rule.IncludingPatches,
	BlocksPodUpdates:       true,
	Check:                  checkCordonUnreadable,
}

func checkCordonUnreadable(in input) []rule.Finding {
	text := in.kafka.Annotations[apiv1.AnnotationCordon]
	_, err := nodepool.ParseBrokerList(text)
	if err == nil {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Path: cordonPath(), Value: text,
		Message: err.Error() + "; list the brokers as 3,4 or [3, 4-6]",
	}}
}

var cordonUnknownBrokerRule = rule.Rule[input]{
	Name:     "kafka-cordon-unknown-broker",
	Summary:  "`sluice.dev/cordon` lists a broker that does not exist.",
	Clusters: rule.RunBySluice,
	Needs:    rule.NeedsLiveClusterState,
	Check:    checkCordonUnknownBroker,
}

func checkCordonUnknownBroker(in input) []rule.Finding {
	known := in.related.Brokers()
	if known == nil {
		return nil
	}
	// maxUnknownIDs limits how many unknown IDs are collected for the message, because a range of IDs can be huge.
	const maxUnknownIDs = 6
	unknown := in.cordonedBrokers().FirstNotIn(known, maxUnknownIDs)
	if len(unknown) == 0 {
		return nil
	}
	return []rule.Finding{{
		Path: cordonPath(), Value: in.kafka.Annotations[apiv1.AnnotationCordon],
		Message: fmt.Sprintf("there is no %s: correct the list", words.Brokers(unknown, words.DefaultListLimit)),
	}}
}

var cordonTooManyRule = rule.Rule[input]{
	Name:     "kafka-cordon-too-many",
	Summary:  "So many brokers would be cordoned that Kafka could not create topics with the replication factor that is in use.",
	Clusters: rule.RunBySluice,
	Needs:    rule.NeedsLiveClusterState,
	Check:    checkCordonTooMany,
}

// checkCordonTooMany warns if too few brokers remain uncordoned. Kafka places each replica of a new partition on a different
// uncordoned broker.
func checkCordonTooMany(in input) []rule.Finding {
	observed, ids := in.related.SluiceClusterFacts, in.cordonedBrokers()
	// HighestFactor has the highest replication factor in the cluster (Factor), and the name of a topic with that factor
	// (Topic).
	if observed == nil || observed.HighestFactor == nil || ids.Empty() {
		return nil
	}
	var availableBrokers int64
	for _, b := range observed.Brokers {
		if !b.Draining && !ids.Contains(b.ID) {
			availableBrokers++
		}
	}
	if availableBrokers >= observed.HighestFactor.Factor {
		return nil
	}
	return []rule.Finding{{
		Path: cordonPath(), Value: in.kafka.Annotations[apiv1.AnnotationCordon],
		Message: fmt.Sprintf("only %s would take new replicas, and topic %s has replication factor %d: such topics cannot be created or get more partitions until brokers are uncordoned",
			words.Count(availableBrokers, "broker"), words.Quote(observed.HighestFactor.Topic), observed.HighestFactor.Factor),
	}}
}

var cordonWithoutEffectRule = rule.Rule[input]{
	Name:    "kafka-cordon-without-effect",
	Summary: "Cordoning works only in clusters that Sluice runs, and requires Kafka 4.3 or newer.",
	Check:   checkCordonWithoutEffect,
}

func checkCordonWithoutEffect(in input) []rule.Finding {
	text, exists := in.kafka.Annotations[apiv1.AnnotationCordon]
	if !exists {
		return nil
	}
	f := rule.Finding{Path: cordonPath(), Value: text}
	if !in.kafka.HandedOver() {
		f.Message = fmt.Sprintf("no effect, because Sluice does not run this Kafka: remove the annotation, or set %s: \"true\"",
			apiv1.AnnotationSluiceManaged)
		return []rule.Finding{f}
	}
	kafkaVersion := in.kafka.Spec.Kafka.Version
	if _, err := version.ParseGeneric(kafkaVersion); err != nil || brokerconfig.CanCordon(kafkaVersion) {
		return nil
	}
	f.DedupKey = kafkaVersion
	f.Message = fmt.Sprintf("no effect before an upgrade: Kafka %s cannot cordon brokers, which needs 4.3 or later", kafkaVersion)
	return []rule.Finding{f}
}
