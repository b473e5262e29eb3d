package loss

import (
	"maps"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// OfPlan returns the changes among a plan's config writes that can delete records.
func OfPlan(topic string, present *topicplan.Observed, plan topicplan.Plan) []Change {
	before := observed.TopicConfigs{}
	for name, option := range present.Options {
		before[name] = observed.TopicConfig{Value: option.Value, Own: option.Dynamic}
	}
	after := maps.Clone(before)
	for _, op := range plan.Ops {
		if op.Delete {
			delete(after, op.Name) // Kafka does not show which default applies then
		} else {
			after[op.Name] = observed.TopicConfig{Value: op.Value, Own: true}
		}
	}
	return Compare(topic, effective.Observed(before), effective.Observed(after))
}
