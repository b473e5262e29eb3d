package kafka

import (
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/loss"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// topicHandoverRule asks the user to copy the config values that the topics currently have in Kafka into spec.config.
var topicHandoverRule = rule.Rule[effectOnTopics]{
	Name: "kafka-topic-handover",
	Summary: "Strimzi's Topic Operator may manage the topics after this change. It resets the configs that Sluice has kept or left unmanaged, " +
		"and applies the changes that Sluice holds back, which can delete records. First add the topics' values in Kafka to their `spec.config`.",
	Needs:    rule.NeedsOldObject,
	Clusters: rule.RunByStrimzi,
	Check:    func(e effectOnTopics) []rule.Finding { return checkHandover(e.handover) },
}

// handover describes an update of a Kafka after which Strimzi's Topic Operator may manage the topics. That operator makes every
// topic match its spec.config, even if that deletes records.
type handover struct {
	// toStrimzi reports that the new Kafka enables Strimzi's Topic Operator. If it is false, Sluice merely stops managing the
	// topics, and they are at risk only if a standalone Topic Operator runs.
	toStrimzi bool
	// namespace is that of the Kafka.
	namespace string
	// These maps have the KafkaTopics that may lose records, grouped by the text from describeHandoverRisk. A
	// topic is protected if it has sluice.dev/deletion-policy: protect.
	protectedByRisk, unprotectedByRisk map[string][]*apiv1.KafkaTopic
}

// handsTopicsOver reports whether an update hands the topics to Strimzi, or takes them from Sluice. old may be nil.
func handsTopicsOver(kafka, old *apiv1.Kafka) bool {
	oldOperator, newOperator := effective.AssumedOperator(old), effective.AssumedOperator(kafka)
	return old != nil && kafka.DeletionTimestamp == nil && oldOperator != newOperator &&
		(newOperator == effective.Strimzi || oldOperator == effective.Sluice)
}

func handoverOf(kafka, old *apiv1.Kafka, related rule.Related, opts rule.Options) handover {
	if !handsTopicsOver(kafka, old) {
		return handover{}
	}
	h := handover{namespace: kafka.Namespace, toStrimzi: effective.AssumedOperator(kafka) == effective.Strimzi, protectedByRisk: map[string][]*apiv1.KafkaTopic{},
		unprotectedByRisk: map[string][]*apiv1.KafkaTopic{}}
	cluster := effective.Cluster{Defaults: effective.DefaultsFromKafkaSpec(kafka), Operator: effective.Sluice, Alterable: opts.AlterableConfigs}
	protected := protectedTopicNames(related.AllTopics)
	for i := range related.AllTopics {
		t := &related.AllTopics[i]
		switch risk := describeHandoverRisk(t, cluster, protected[t.ClaimedName()]); {
		case risk == "", !effective.IsTopicOf(t, kafka): // Strimzi does not see the KafkaTopics in the namespaces of teams
		case protected[t.ClaimedName()]:
			h.protectedByRisk[risk] = append(h.protectedByRisk[risk], t)
		default:
			h.unprotectedByRisk[risk] = append(h.unprotectedByRisk[risk], t)
		}
	}
	return h
}

// describeHandoverRisk returns a part of a message that says what Strimzi would do to a topic, and how to prevent it. The text
// is a format string with a %s for the names of the KafkaTopics. It is empty if no records are at risk.
func describeHandoverRisk(t *apiv1.KafkaTopic, underSluice effective.Cluster, isProtected bool) string {
	underStrimzi := underSluice
	underStrimzi.Operator = effective.Strimzi
	// Start from the configs that the topic has under Sluice, and let Strimzi apply the same KafkaTopic. The resource does not
	// change, so t is both its old and its new version.
	before, after := underStrimzi.Update(underSluice.CurrentValues(t), t, t)
	changes := loss.Compare(t.ClaimedName(), before, after)
	mayHavePendingChange := topicplan.HasTopicStatus(t) && !topicplan.ReadyAtCurrentGeneration(t)
	// Sluice and Strimzi read the annotation strimzi.io/managed differently. t.Managed is Sluice's view, and is false for
	// "false" in any letter case. IsManageableByAnyOperator means that at least one of the two operators may apply the
	// KafkaTopic, and is false only for the lowercase "false". So with "False", Sluice leaves the topic alone, but Strimzi
	// would manage it.
	switch {
	case !effective.IsManageableByAnyOperator(t) && !t.Protected(): // no operator applies this KafkaTopic
	case len(changes) > 0:
		// The config's name may be listed in sluice.dev/unmanaged-config or sluice.dev/kept-config.
		return fmt.Sprintf("overwrite %s, which Sluice leaves alone in %%s: first add the value that Kafka has to spec.config, and remove its name "+
			"from any annotation that lists it", changes[0].Config)
	case !isProtected || !effective.IsManageableByAnyOperator(t): // the risks below are reported only for protected topics
	case t.DeletionTimestamp != nil:
		return "delete the topic of %s, whose deletion is not finished: first wait until the resource is gone"
	case !t.Managed():
		return `manage %s, because Strimzi accepts ` + apiv1.AnnotationManaged + `: "false" only in lowercase: first correct the annotation`
	case mayHavePendingChange:
		return "apply %s, which is paused or not ready, so a change may be pending or held back: first make the resource ready"
	}
	return ""
}

// checkHandover returns the warnings for a handover. If the update enables Strimzi's Topic Operator, the warnings cover the
// unprotected topics, and checkHandoverOfProtectedTopics refuses the update for the protected topics. If Sluice merely stops
// managing the topics, only the protected topics get a warning.
func checkHandover(h handover) []rule.Finding {
	if h.toStrimzi {
		return h.findings(h.unprotectedByRisk, "KafkaTopic")
	}
	return h.findings(h.protectedByRisk, "protected KafkaTopic")
}

func checkHandoverOfProtectedTopics(h handover) []rule.Finding {
	if !h.toStrimzi {
		return nil
	}
	found := h.findings(h.protectedByRisk, "protected KafkaTopic")
	for i := range found {
		found[i].Severity, found[i].ShowAsForbiddenField = rule.Refuse, true
		found[i].Message += ", or remove the annotation " + apiv1.AnnotationDeletionPolicy
	}
	return found
}

func (h handover) findings(topicsByRisk map[string][]*apiv1.KafkaTopic, noun string) (found []rule.Finding) {
	path, messageStart := field.NewPath("spec", "entityOperator", "topicOperator"), "Strimzi's Topic Operator would "
	if !h.toStrimzi {
		path, messageStart = field.NewPath("metadata", "annotations"),
			"Sluice stops managing the topics, and Strimzi's Topic Operator would "
	}
	for _, risk := range slices.Sorted(maps.Keys(topicsByRisk)) {
		names := rule.NameTopics(noun, h.namespace, topicsByRisk[risk])
		found = append(found, rule.Finding{Path: path, Message: "records can be lost: " + messageStart + fmt.Sprintf(risk, names)})
	}
	return found
}
