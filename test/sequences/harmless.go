package sequences

import (
	"fmt"
	"strconv"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// fieldsOf returns the fields of an edit. For a harmless edit of a resource that the operator is applying, it also sets
// the expectation that the edit reaches Kafka, so that refusing everything does not pass.
func (g *game) fieldsOf(q *sequence, step Step, t *apiv1.KafkaTopic) Fields {
	if step.Action == Edit || q.state.ID == "" {
		return step.Fields
	}
	fields, reason := Fields{}, mainCondition(t).Reason
	required := isReady(t) || reason == apiv1.ReasonConfigHeldBack && g.operator != Strimzi
	switch step.Action {
	case Raise:
		fields[retention] = longerRetention(q.state, t)
		// Kafka refuses tiered storage for a compacted topic, and the retention changes only together with it.
		required = required && (textsOf(t.Spec.Config)[tiered] != "true" || !strings.Contains(q.state.Effective[policy], "compact"))
	case Tune:
		fields[messageSize] = strconv.FormatInt(2_000_000+t.Generation, 10)
	default:
		for config := range configs {
			fields[config] = q.state.Effective[config]
		}
		// A refused takeover advises this too.
		required = g.operator != Strimzi && (required || reason == apiv1.ReasonInvalidConfig)
	}
	if required && g.applies(q, t, fields) {
		q.expect = func() string {
			for config, value := range fields {
				if got := q.state.Effective[config]; got != value {
					return fmt.Sprintf("a harmless edit did not reach Kafka: %s is %q, want %q", config, got, value)
				}
			}
			if now := g.stored[t.Name]; step.Action == Correct && !isReady(now) {
				return fmt.Sprintf("the resource is not ready with the values in Kafka: %+v", mainCondition(now))
			}
			return ""
		}
	}
	return fields
}

// applies reports whether an operator is running that should apply these configs of a resource, which is the only one of its topic.
func (g *game) applies(q *sequence, t *apiv1.KafkaTopic, fields Fields) bool {
	leftAlone := t.Annotations[unmanaged] + "," + t.Annotations[apiv1.AnnotationKeptConfig]
	for config := range fields {
		if strings.Contains(leftAlone, config) {
			return false
		}
	}
	return g.running() != "" && g.running() != nobody && len(q.resources) == 1 && g.names(t, q) && t.DeletionTimestamp == nil
}

// longerRetention doubles the longer of the retentions that the topic and its resource have.
func longerRetention(state TopicState, t *apiv1.KafkaTopic) string {
	longest := number(state.Effective[retention])
	if value, set := textsOf(t.Spec.Config)[retention]; set {
		longest = max(longest, number(value))
	}
	if longest == forever {
		return "-1"
	}
	return strconv.FormatInt(2*longest, 10)
}
