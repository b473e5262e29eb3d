package kafka

import (
	"fmt"
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// This file refuses a default that can delete records of protected topics, and says how to exempt these topics.

func checkDefaultChangeOnProtectedTopics(e effectOnTopics) []rule.Finding {
	var found []rule.Finding
	for _, c := range e.defaults {
		if len(c.protectedResources) == 0 {
			continue
		}
		f := c.finding()
		f.Severity, f.ShowAsForbiddenField = rule.Refuse, true
		f.Message = fmt.Sprintf("%s, so %s in %s: in a separate change, first %s, or remove the annotation %s",
			c.Transition(), c.describeConsequence(), rule.NameTopics("protected KafkaTopic", e.old.Namespace, c.protectedResources),
			e.howToExempt(c.Config, c.protectedResources), apiv1.AnnotationDeletionPolicy)
		found = append(found, f)
	}
	return found
}

// howToExempt lists the steps after which the topics are known to have their own value of a config. It names only the
// obstacles that at least one of the KafkaTopics has.
func (e effectOnTopics) howToExempt(config string, topics []*apiv1.KafkaTopic) string {
	steps, note := []string{"set " + config + " in spec.config there"}, ""
	if slices.ContainsFunc(topics, func(t *apiv1.KafkaTopic) bool { return slices.Contains(topicplan.UnmanagedOptions(t), config) }) {
		steps = append(steps, "remove it from the annotation "+apiv1.AnnotationUnmanagedConfig)
	}
	if slices.ContainsFunc(topics, func(t *apiv1.KafkaTopic) bool { return !t.Managed() }) {
		steps = append(steps, "remove the annotation "+apiv1.AnnotationManaged+" (or delete that resource if another one manages its topic)")
	}
	if slices.ContainsFunc(topics, func(t *apiv1.KafkaTopic) bool { return apiv1.Paused(t) }) {
		steps = append(steps, "remove the annotation "+apiv1.AnnotationPauseReconciliation)
	}
	waitFor := "the resource is ready"
	if slices.ContainsFunc(topics, func(t *apiv1.KafkaTopic) bool {
		return e.externalClusters.ClusterOf(t, e.old, topicplan.Alterable{}).Operator != effective.Sluice
	}) {
		note = " (Strimzi's Topic Operator applies only a value that differs from the default)"
		if isBeingRolledOut(e.old) {
			waitFor = "both the resource and this Kafka are ready"
		}
	}
	return strings.Join(steps, ", ") + " and wait until " + waitFor + note
}
