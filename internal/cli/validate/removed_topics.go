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
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

const ruleTopicRemoved = "topic-removed"

// checkTopic returns the findings for a KafkaTopic whose manifest the change removes. Argo CD or Flux will then delete the
// resource. The result is a refusal if the admission webhook would refuse that deletion, a warning if it would delete the topic
// in Kafka, and empty if the topic is safe.
func (r *removalChecker) checkTopic(removed removal, t *apiv1.KafkaTopic, s *objectSet, req Request) []rule.Finding {
	// With strimzi.io/managed: "false" in lowercase, both Sluice and Strimzi leave the topic alone. It may lose its protection, though.
	if !effective.IsManageableByAnyOperator(t) {
		warnings := validation.ValidateDeletion(t, removed.findRelated(t, s, req)).Warnings
		for i := range warnings {
			warnings[i].Message = "the manifest " + removed.describe() + ", and " + warnings[i].Message
		}
		return warnings
	}
	related := removed.findRelated(t, s, req)
	if refusals := removed.deletionRefusals(related); len(refusals) > 0 {
		return refusals
	}
	whatHappened, advice := removed.describe(), ""
	// Look for other KafkaTopics whose manifests ask for the same topic name (EffectiveName).
	for _, other := range r.byTopic[t.EffectiveName()] {
		switch {
		case other.name == t.Name, other.clusterName() != removed.clusterName() || !mayShareNamespace(removed.manifest, other) ||
			!r.inSameEnvironment(removed.originalPath, other.file):
		case r.existedBefore(other) && related.TopicOperator() == effective.Sluice:
			return nil // another KafkaTopic already names this topic, so Sluice does not delete the topic
		case r.existedBefore(other):
			advice = fmt.Sprintf(`, because Strimzi's Topic Operator deletes the topic even though KafkaTopic %s also names it (to keep it, first apply %s: "false")`, other.name, apiv1.AnnotationManaged)
		default:
			// A new KafkaTopic names the same topic, so the resource was renamed. The admission webhook refuses the new resource
			// for as long as the old one manages the topic.
			whatHappened, advice = "is renamed to "+other.name, fmt.Sprintf(` (to hand the topic over, first apply %s: "false")`,
				apiv1.AnnotationManaged)
		}
	}
	// ClaimedName is the topic that a resource already manages (status.topicName), or else EffectiveName.
	hasProtectedDuplicate := slices.ContainsFunc(related.Topics,
		func(o apiv1.KafkaTopic) bool { return o.Protected() && o.ClaimedName() == t.ClaimedName() })
	// Decide whether the topic survives the deletion of its resource, which depends on the operator that manages it. Normally the
	// topic is deleted, and the warning needs no further explanation.
	switch operator := related.TopicOperator(); {
	case !t.Managed() && operator != effective.Sluice:
		// The annotation strimzi.io/managed has a value such as "False", which Sluice accepts but Strimzi does not.
		advice += fmt.Sprintf(`, because Strimzi's Topic Operator accepts %s: "false" only in lowercase`, apiv1.AnnotationManaged)
	case !topicplan.OutlivesResource(t) && (!hasProtectedDuplicate || whatHappened != removed.describe()):
		// This is the normal case: nothing keeps the topic. A protected duplicate does not count if the resource was renamed.
	case operator != effective.Strimzi:
		return nil // Sluice keeps the topic
	default:
		advice += ", because Strimzi's Topic Operator manages the topic and ignores Sluice's rules for keeping topics"
	}
	return []rule.Finding{{
		Rule: ruleTopicRemoved, Path: field.NewPath("metadata", "name"), Value: t.Name,
		RecordLosses: []loss.Change{{Cause: loss.TopicDeleted, Topic: t.EffectiveName()}},
		Message: fmt.Sprintf("the manifest %s: pruning the resource deletes the topic %s with all its records%s", whatHappened,
			t.EffectiveName(), advice),
	}}
}

// findRelated finds, among the new files, the Kafka of a removed topic and the other KafkaTopics whose topic has the same name,
// or a name that collides in Kafka's metrics, as a.b and a_b do.
func (r removal) findRelated(t *apiv1.KafkaTopic, s *objectSet, req Request) rule.Related {
	s.pathTree.getOrAddNode(r.originalPath) // the lookup starts from this path, which may have no file anymore
	l := &relatedLookup{set: s, subject: &manifest{objectKey: r.objectKey, file: r.originalPath}, externalClusters: req.ExternalClusters}
	related := rule.Related{External: slices.Contains(req.ExternalClusters, r.clusterName()),
		Topics: l.topicsWithSameOrCollidingName(t)}
	related.Kafka, _ = l.Kafka(context.Background(), r.namespace, r.clusterName())
	return related
}

// isDeletedWithResource reports whether deleting a KafkaTopic may also delete the topic in Kafka.
func isDeletedWithResource(t *apiv1.KafkaTopic, operator effective.Operator) bool {
	return effective.IsManageableByAnyOperator(t) && (operator == effective.Strimzi || !topicplan.OutlivesResource(t))
}
