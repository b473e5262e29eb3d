// Package topic has the rules for KafkaTopics.
package topic

import (
	"embed"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/validation/kafkaoption"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// input is what the rules for a topic read. old is nil on creation.
type input struct {
	topic, old *apiv1.KafkaTopic
	related    rule.Related
	opts       rule.Options
	// options are the sorted keys of spec.config, and versions are the Kafka versions that may read them.
	options  []string
	versions kafkaoption.Versions
}

func newInput(topic, old *apiv1.KafkaTopic, related rule.Related, opts rule.Options) input {
	if related.Alterable != nil {
		opts.Alterable = *related.Alterable
	}
	return input{
		topic: topic, old: old, related: related, opts: opts,
		options: kafkaoption.Keys(topic.Spec.Config), versions: versions(topic, related.Kafka, opts),
	}
}

var rules = []rule.Rule[input]{
	clusterLabelMissing,
	clusterLabelUnknown,
	annotationValue,
	nameIllegal,
	renamed,
	nameInternal,
	duplicate,
	metricCollision,
	partitionsRange,
	partitionsShrink,
	replicasRange,
	replicasAboveBrokers,
	configShape,
	optionValue,
	optionUnknown,
	optionLeftAlone,
	optionReset,
	minISRAboveReplicas,
	replicasWithoutEngine,
}

// Validate returns the findings for a topic; old is nil on creation. No operator applies a topic with strimzi.io/managed:
// "false", so its faults are only warnings. The exceptions are the rules that protect records, and the organization's topic
// policies.
func Validate(topic, old *apiv1.KafkaTopic, related rule.Related, opts rule.Options) rule.Result {
	whole := input{topic: topic, old: old, related: related, opts: opts}
	return rule.Changes(topic, old, old != nil, func(topic, old *apiv1.KafkaTopic) []rule.Finding {
		found := rule.Run(rules, newInput(topic, old, related, opts))
		if !effective.MayBeManaged(topic) {
			rule.OnlyWarn(found)
		}
		return found
	}).With(append(checkIrreversible(whole), checkPolicies(whole)...))
}

//go:embed examples
var examples embed.FS

// Rules describes the rules of this package.
func Rules() []rule.Description {
	const kind = apiv1.KindKafkaTopic
	return slices.Concat(rule.Describe(rules, examples, kind), rule.Describe(irreversibleRules, examples, kind),
		rule.Describe(deletionRules, examples, kind), rule.Describe(policyRules, examples, kind))
}

// NeedsKafka reports whether the findings for a topic depend on its Kafka. If they do not, callers can skip the lookup.
func NeedsKafka(topic, old *apiv1.KafkaTopic) bool {
	mayReset := old != nil && len(old.Spec.Config)+len(old.Annotations) > 0
	return len(topic.Spec.Config) > 0 || mayReset || changesReplicas(topic, old) || NeedsPools(topic, old)
}

// NeedsPools reports whether the findings for a topic depend on the node pools of its Kafka.
func NeedsPools(topic, old *apiv1.KafkaTopic) bool {
	r := topic.Spec.Replicas
	return r != nil && *r > 1 && (old == nil || old.Spec.Replicas == nil || *old.Spec.Replicas != *r)
}

// observed returns the stored status in an update. For a new object, it returns the object's own status, which the API server
// leaves empty but a file may set to anything.
func (in input) observed() apiv1.KafkaTopicStatus {
	if in.old != nil {
		return in.old.Status
	}
	return in.topic.Status
}

// namePath returns the path of the field that sets the topic's name in Kafka.
func (in input) namePath() *field.Path {
	if in.topic.Spec.TopicName != nil {
		return field.NewPath("spec", "topicName")
	}
	return field.NewPath("metadata", "name")
}

// versions returns the Kafka versions against which a topic's configs are checked.
func versions(topic *apiv1.KafkaTopic, kafka *apiv1.Kafka, opts rule.Options) kafkaoption.Versions {
	if kafka != nil {
		if version := kafkaoption.RunningVersion(kafka); version != "" {
			return kafkaoption.VersionsOf(version)
		}
	}
	if opts.KafkaVersion != "" {
		return kafkaoption.VersionsOf(opts.KafkaVersion)
	}
	return kafkaoption.DefaultVersions(topic.APIVersion)
}
