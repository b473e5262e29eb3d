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
	"github.com/sluice-kafka/sluice/internal/words"
)

var topicHandover = rule.Rule[effectOnTopics]{
	Name: "kafka-topic-handover",
	Summary: "Strimzi's Topic Operator may manage the topics after this change. It resets the configs that Sluice has kept or left unmanaged, " +
		"and applies the changes that Sluice holds back, which can delete records. First add the topics' values in Kafka to their `spec.config`.",
	Needs:    rule.NeedsOldObject,
	Clusters: rule.OfStrimzi,
	Check:    func(e effectOnTopics) []rule.Finding { return checkHandover(e.handover) },
}

// handover describes an update of a Kafka after which Strimzi's Topic Operator may manage the topics. That operator makes every
// topic match its spec.config, even if that deletes records. The maps protected and ordinary have the names of the KafkaTopics
// that are at risk, keyed by the text from riskOfHandover. protected is for the topics with sluice.dev/deletion-policy:
// protect, and ordinary for all others.
type handover struct {
	// toStrimzi reports that the new Kafka enables Strimzi's Topic Operator. If it is false, Sluice merely stops managing the
	// topics, and they are at risk only if a standalone Topic Operator runs.
	toStrimzi           bool
	protected, ordinary map[string][]string
}

// handsTopicsOver reports whether an update hands the topics to Strimzi, or takes them from Sluice. old may be nil.
func handsTopicsOver(kafka, old *apiv1.Kafka) bool {
	was, is := effective.AssumedOperator(old), effective.AssumedOperator(kafka)
	return old != nil && kafka.DeletionTimestamp == nil && was != is && (is == effective.Strimzi || was == effective.Sluice)
}

func handoverOf(kafka, old *apiv1.Kafka, related rule.Related, opts rule.Options) handover {
	if !handsTopicsOver(kafka, old) {
		return handover{}
	}
	h := handover{toStrimzi: effective.AssumedOperator(kafka) == effective.Strimzi, protected: map[string][]string{}, ordinary: map[string][]string{}}
	cluster := effective.Cluster{Defaults: effective.DefaultsOf(kafka), Operator: effective.Sluice, Alterable: opts.Alterable}
	protected := protectedNames(related.AllTopics)
	for i := range related.AllTopics {
		t := &related.AllTopics[i]
		switch why := riskOfHandover(t, cluster, protected[t.ClaimedName()]); {
		case why == "":
		case protected[t.ClaimedName()]:
			h.protected[why] = append(h.protected[why], t.Name)
		default:
			h.ordinary[why] = append(h.ordinary[why], t.Name)
		}
	}
	return h
}

// riskOfHandover returns a part of a message that says what Strimzi would do to a topic, and how to prevent it. The text is a
// format string with a %s for the names of the KafkaTopics. It is empty if no records are at risk.
func riskOfHandover(t *apiv1.KafkaTopic, bySluice effective.Cluster, protected bool) string {
	byStrimzi := bySluice
	byStrimzi.Operator = effective.Strimzi
	before, after := byStrimzi.Update(bySluice.Present(t), t, t)
	changes := loss.Compare(t.ClaimedName(), before, after)
	unconfirmed := topicplan.HasReport(t) && !topicplan.ReadyNow(t)
	switch {
	case !effective.MayBeManaged(t) && !t.Protected():
	case len(changes) > 0:
		return fmt.Sprintf("overwrite %s, which Sluice leaves alone in %%s: first add the value that Kafka has to spec.config, and remove its name "+
			"from any annotation that lists it", changes[0].Config)
	case !protected || !effective.MayBeManaged(t):
	case t.DeletionTimestamp != nil:
		return "delete the topic of %s, whose deletion is not finished: first wait until the resource is gone"
	case !t.Managed():
		return `manage %s, because it accepts ` + apiv1.AnnotationManaged + `: "false" only in lowercase: first correct the annotation`
	case unconfirmed:
		return "apply %s, which is paused or not ready, so a change may be pending or held back: first make the resource ready"
	}
	return ""
}

func checkHandover(h handover) []rule.Finding {
	if h.toStrimzi {
		return h.findings(h.ordinary, "KafkaTopic")
	}
	return h.findings(h.protected, "protected KafkaTopic")
}

func checkHandoverOfProtected(h handover) []rule.Finding {
	if !h.toStrimzi {
		return nil
	}
	found := h.findings(h.protected, "protected KafkaTopic")
	for i := range found {
		found[i].Severity, found[i].Forbidden = rule.Refuse, true
		found[i].Message += ", or remove the annotation " + apiv1.AnnotationDeletionPolicy
	}
	return found
}

func (h handover) findings(risks map[string][]string, noun string) (found []rule.Finding) {
	path, operator := field.NewPath("spec", "entityOperator", "topicOperator"), "Strimzi's Topic Operator would "
	if !h.toStrimzi {
		path, operator = field.NewPath("metadata", "annotations"), "Sluice stops managing the topics, and Strimzi's Topic Operator would "
	}
	for _, why := range slices.Sorted(maps.Keys(risks)) {
		names := "the " + words.Named(noun, slices.Sorted(slices.Values(risks[why])), words.Few)
		found = append(found, rule.Finding{Path: path, Message: "records can be lost: " + operator + fmt.Sprintf(why, names)})
	}
	return found
}
