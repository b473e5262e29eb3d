package topic

import (
	"fmt"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var topicKept = rule.Rule[input]{
	Name: "topic-kept",
	Summary: "The KafkaTopic is deleted, but [its topic stays in Kafka](../topics.md#topics-that-are-never-deleted). Without this warning, " +
		"expect the topic to be deleted.",
	Needs: rule.NeedsDeleteRequest,
	Check: checkTopicKept,
}

// checkTopicKept asks the topic controller's own decision. It is silent in doubt, because users rely on the warning in a dry run.
func checkTopicKept(in input) []rule.Finding {
	t, request := in.topic, in.related.TopicDeletion
	if request == nil || len(checkProtectedDeletion(in))+len(checkDeletionWithKafka(in)) > 0 {
		return nil
	}
	action := topicplan.ActionInput{
		Topic: t, Selected: true, Gone: true, Now: request.At, ProtectedBy: findProtector(t, duplicatesOf(t, in.related.Topics)),
	}
	for _, other := range duplicatesOf(t, in.related.TopicsOfSameRoute) {
		if claim, claims := topicplan.ClaimOf(other, ""); claims && topicplan.HasTopicStatus(other) {
			action.Claims = append(action.Claims, claim)
		}
	}
	why, isOnlySluice := topicplan.DecideAction(action).KeptBecause, in.related.SluiceIsOnlyTopicOperator()
	switch {
	case !effective.IsManageableByAnyOperator(t):
	case request.KafkaIsGone && isOnlySluice:
		why = "its Kafka has been deleted"
	case request.KafkaIsGone && in.related.Kafka == nil && topicplan.FinalizerAddedBySluice(t):
		why = "its Kafka does not exist, unless a standalone topic operator or another installation manages the topic"
	case why == "", !isOnlySluice:
		return nil
	case !topicplan.HasTopicStatus(t) && !topicplan.OutlivesResource(t):
		return nil // the controller may be taking the topic over right now
	}
	return []rule.Finding{{
		Path: field.NewPath("metadata", "name"), Message: fmt.Sprintf("the topic %s is not deleted from Kafka, because %s", t.ClaimedName(), why),
	}}
}

var adoptedByHelm = rule.Rule[topicUpdate]{
	Name:    "topic-adopted-by-helm",
	Summary: "A Helm release adopts an unprotected KafkaTopic. If the release fails, its rollback deletes the topic with all its records.",
	Needs:   rule.NeedsOldObject,
	Check: func(u topicUpdate) []rule.Finding {
		if u.old == nil || !effective.IsManageableByAnyOperator(u.topic) || findProtector(u.topic, u.duplicates) != nil ||
			(u.related.SluiceIsOnlyTopicOperator() && topicplan.OutlivesResource(u.topic)) {
			return nil
		}
		return rule.CheckHelmAdoption(u.topic.Annotations, u.old.Annotations, "the topic with all its records")
	},
}
