package loss

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// OfWrite returns the changes that can delete records in ops, which is one request to alter a topic's configs. present has the
// topic's current configs. Brokers can have different defaults, so a change counts if it deletes records on any broker.
func OfWrite(topic string, present observed.TopicConfigs, ops []topicplan.ConfigOp, brokers effective.Brokers) []Change {
	written := observed.TopicConfigs{}
	for _, op := range ops {
		written[op.Name] = observed.TopicConfig{Value: op.Value, Own: !op.Delete}
	}
	var changes []Change
	for i, defaults := range brokers {
		before := brokers.Observed(i, present)
		changes = Merge(changes, Compare(topic, before, func(config string) effective.Value {
			switch c, changed := written[config]; {
			case !changed:
				return before(config)
			case c.Own:
				return effective.Observed(written)(config)
			default:
				return defaults(config)
			}
		}))
	}
	return changes
}

// HoldBack divides a request to alter a topic's configs into the writes that cannot delete records, and the changes that can.
// It checks the remaining writes again, because a write may be harmless only together with another write that is held back.
func HoldBack(topic string, present observed.TopicConfigs, ops []topicplan.ConfigOp, brokers effective.Brokers) (harmless []topicplan.ConfigOp, held []Change) {
	harmless = slices.Clone(ops)
	for {
		changes := OfWrite(topic, present, harmless, brokers)
		if len(changes) == 0 {
			return harmless, held
		}
		held = append(held, changes...)
		harmless = slices.DeleteFunc(harmless, func(op topicplan.ConfigOp) bool {
			return slices.ContainsFunc(changes, func(c Change) bool { return c.Config == op.Name })
		})
	}
}
