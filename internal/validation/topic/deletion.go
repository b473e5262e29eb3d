package topic

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/loss"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var deletionRules = []rule.Rule[input]{{
	Name: "topic-protected-deletion",
	Summary: "A KafkaTopic with `sluice.dev/deletion-policy: protect` cannot be deleted. Unless Sluice manages the topic, neither can another " +
		"resource for the same topic. To delete the topic, first remove the annotation. " +
		"To delete only the resource, first annotate it with `strimzi.io/managed: \"false\"`.",
	Needs:                 rule.NeedsDeleteRequest,
	AlwaysEnforcedBecause: "a deletion cannot be undone",
	Check:                 checkProtectedDeletion,
}, {
	Name: "topic-deletion-with-kafka",
	Summary: "The deletion of the topic's Kafka, or of a protected Kafka's controllers, was refused in the last ten minutes, so this deletion is " +
		"probably part of the same mistake. To delete the topic now, annotate it with `sluice.dev/deletion-policy: delete`, or lift the protection of the Kafka. " +
		"See [Protecting a cluster](../../guides/deleting-clusters.md#protecting-a-cluster).",
	Needs:                 rule.NeedsDeleteRequest,
	AlwaysEnforcedBecause: "the protection of the cluster would cost the records of its topics",
	Check:                 checkDeletionWithKafka,
}, topicKept}

// liftingRules are not described again, because they share the name of protectionLifted.
var liftingRules = []rule.Rule[input]{{Name: ruleProtectionLifted, Check: checkProtectionLiftedByDeletion}}

// ValidateDeletion returns the findings for the deletion of a KafkaTopic. If the KafkaTopic is managed and has
// sluice.dev/deletion-policy: protect, the result does not depend on related, which may then be empty.
func ValidateDeletion(topic *apiv1.KafkaTopic, related rule.Related) rule.Result {
	return rule.NewResult(rule.Run(slices.Concat(deletionRules, liftingRules), input{topic: topic, related: related}))
}

// MayBeHeld reports whether the deletion of a KafkaTopic depends on Related.DeletionHold. It does not if the deletion is refused
// anyway, cannot delete the topic, or is confirmed by sluice.dev/deletion-policy: delete.
func MayBeHeld(t *apiv1.KafkaTopic) bool {
	return effective.IsManageableByAnyOperator(t) && t.DeletionTimestamp == nil && !t.Protected() && !topicplan.ConfirmsDeletion(t)
}

func checkDeletionWithKafka(in input) []rule.Finding {
	t, hold := in.topic, in.related.DeletionHold
	if hold == nil || !MayBeHeld(t) {
		return nil
	}
	in.related.Kafka = hold.Kafka
	if in.related.SluiceIsOnlyTopicOperator() && topicplan.OutlivesResource(t) {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, ShowAsForbiddenField: true, Path: field.NewPath("metadata", "name"),
		RecordLosses: []loss.Change{{Cause: loss.TopicDeleted, Topic: t.ClaimedName()}},
		Message: fmt.Sprintf("the deletion of the cluster %s has just been refused, so this deletion may be part of the same mistake: to delete the topic %s "+
			"with all its records, wait until %s, or first annotate this resource %s: %s", hold.Kafka.Name, t.ClaimedName(),
			hold.Until.UTC().Format(time.TimeOnly+" MST"), apiv1.AnnotationDeletionPolicy, apiv1.DeletionPolicyDelete),
	}}
}

// checkProtectedDeletion refuses to delete a KafkaTopic if that could delete a protected topic in Kafka. Several KafkaTopics
// can name the same topic. The "protector" is the KafkaTopic among them that has sluice.dev/deletion-policy: protect.
// Deleting one of the other KafkaTopics is refused, too, if Strimzi may manage the topic.
//
// ClaimedName is the name of the topic that a KafkaTopic already manages (status.topicName), or else the name that its spec
// asks for.
func checkProtectedDeletion(in input) []rule.Finding {
	t := in.topic
	if !effective.IsManageableByAnyOperator(t) || t.DeletionTimestamp != nil {
		return nil
	}
	f := rule.Finding{Severity: rule.Refuse, ShowAsForbiddenField: true, RecordLosses: []loss.Change{{Cause: loss.TopicDeleted, Topic: t.ClaimedName()}}}
	switch protector := findProtector(t, duplicatesOf(t, in.related.Topics)); {
	case protector == t:
		f.Path, f.Value = rule.AnnotationPath(apiv1.AnnotationDeletionPolicy), apiv1.DeletionPolicyProtect
		f.Message = fmt.Sprintf("the topic %s is protected from deletion: to delete it with all its records, first remove this annotation in a separate change", t.ClaimedName())
		// The annotation has a spelling such as "False", which Sluice honors, but Strimzi does not, and would delete the
		// topic.
		if !t.Managed() {
			f.Message += fmt.Sprintf(`; to keep the topic, first write %s: "false" in lowercase`, apiv1.AnnotationManaged)
		}
	case protector == nil, in.related.SluiceIsOnlyTopicOperator():
		return nil // the topic is unprotected, or only Sluice's controller writes to it and enforces the protection itself
	case wasNeverManaged(t, protector):
		return nil
	default:
		// Another KafkaTopic protects the same topic, but Strimzi deletes the topic without looking for other KafkaTopics that
		// name it (BatchingTopicController.deleteInternal).
		f.Path, f.Value = field.NewPath("metadata", "name"), t.Name
		f.Message = fmt.Sprintf(`Strimzi's Topic Operator would delete the topic %s, which KafkaTopic %s protects: `+
			`to delete only this resource, first annotate it %s: "false" in a separate change`, t.ClaimedName(), qualifiedName(protector), apiv1.AnnotationManaged)
	}
	return []rule.Finding{f}
}

// wasNeverManaged reports whether the topic operator has never managed t, and so ignores its deletion. other is a second
// KafkaTopic for the same topic. If other has the topic finalizer, the operator uses finalizers, and would have added one to t
// too.
func wasNeverManaged(t, other *apiv1.KafkaTopic) bool {
	return len(t.Finalizers) == 0 && slices.Contains(other.Finalizers, apiv1.FinalizerTopic)
}
