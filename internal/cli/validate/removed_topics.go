package validate

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/loss"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

const ruleRemoved = "topic-removed"

// checkTopic returns the findings for a KafkaTopic whose manifest the change removes. Argo CD or Flux will then delete the
// resource. The result is a refusal if the admission webhook would refuse that deletion, a warning if it would delete the topic
// in Kafka, and empty if the topic is safe.
func (r *removals) checkTopic(removed removal, t *apiv1.KafkaTopic, s *set, req Request) []rule.Finding {
	if !effective.MayBeManaged(t) {
		return nil
	}
	related := removed.related(t, s, req)
	if refusals := removed.refusedDeletion(related); len(refusals) > 0 {
		return refusals
	}
	what, advice := removed.describe(), ""
	for _, other := range r.byTopic[t.EffectiveName()] {
		switch {
		case other.name == t.Name, other.clusterName() != removed.clusterName() || !sameNamespace(removed.manifest, other) || !r.together(removed.successor, other.file):
		case r.existedBefore(other) && related.TopicOperator() == effective.Sluice:
			return nil // another KafkaTopic already names this topic, so Sluice does not delete the topic
		case r.existedBefore(other):
			advice = fmt.Sprintf(`, because Strimzi's Topic Operator does not keep it for KafkaTopic %s (to keep it, first apply %s: "false")`, other.name, apiv1.AnnotationManaged)
		default:
			// A new KafkaTopic names the same topic, so the resource was renamed. The admission webhook refuses the new resource
			// for as long as the old one manages the topic.
			what, advice = "is renamed to "+other.name, fmt.Sprintf(` (to hand the topic over, first apply %s: "false")`, apiv1.AnnotationManaged)
		}
	}
	protected := slices.ContainsFunc(related.Topics, func(o apiv1.KafkaTopic) bool { return o.Protected() && o.ClaimedName() == t.ClaimedName() })
	switch operator := related.TopicOperator(); {
	case !t.Managed() && operator != effective.Sluice:
		advice += fmt.Sprintf(`, because Strimzi's Topic Operator accepts %s: "false" only in lowercase`, apiv1.AnnotationManaged)
	case !topicplan.OutlivesResource(t) && (!protected || what != removed.describe()):
	case operator != effective.Strimzi:
		return nil
	default:
		advice += ", because only Sluice would keep it, and Strimzi's topic operator manages it"
	}
	return []rule.Finding{{
		Rule: ruleRemoved, Path: field.NewPath("metadata", "name"), Value: t.Name, Losses: []loss.Change{{Cause: loss.TopicDeleted, Topic: t.EffectiveName()}},
		Message: fmt.Sprintf("the manifest %s: pruning the resource deletes the topic %s with all its records%s", what, t.EffectiveName(), advice),
	}}
}

// related finds, among the new files, the Kafka of a removed topic and the other KafkaTopics for the same topic.
func (r removal) related(t *apiv1.KafkaTopic, s *set, req Request) rule.Related {
	s.places.file(r.successor)
	l := &lookup{set: s, from: &manifest{key: r.key, file: r.successor}, external: req.ExternalClusters}
	related := rule.Related{External: slices.Contains(req.ExternalClusters, r.clusterName()), Topics: l.similarTopics(t)}
	related.Kafka, _ = l.Kafka(context.Background(), r.namespace, r.clusterName())
	return related
}

// deletedWithResource reports whether deleting a KafkaTopic may also delete the topic in Kafka.
func deletedWithResource(t *apiv1.KafkaTopic, operator effective.Operator) bool {
	return effective.MayBeManaged(t) && (operator == effective.Strimzi || !topicplan.OutlivesResource(t))
}
