package loss

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// This file checks a request to alter a topic's configs, before it is sent to Kafka, for changes that would delete records,
// such as a shorter retention.ms.

// ChangesCausedBy returns the changes that can delete records if ops are applied to a topic. ops are the operations of one request to
// alter the topic's configs. Brokers can have different defaults, so a change counts if it deletes records on any broker.
func ChangesCausedBy(topic string, currentConfigs observed.TopicConfigs, ops []topicplan.ConfigOp, brokers effective.DefaultsByBrokerGroup) []Change {
	alteredConfigs := observed.TopicConfigs{}
	for _, op := range ops {
		// Own means that the config is set on the topic itself. A deleted config is inherited from the broker instead.
		alteredConfigs[op.Name] = observed.TopicConfig{Value: op.Value, Own: !op.Delete}
	}
	var changes []Change
	// Check each group of brokers that have the same defaults. before has the topic's current config values on that group.
	for i, defaults := range brokers {
		before := brokers.TopicValuesOnGroup(i, currentConfigs)
		changes = Merge(changes, Compare(topic, before, func(config string) effective.Value {
			switch c, changed := alteredConfigs[config]; {
			case !changed:
				return before(config)
			case c.Own:
				return effective.ValuesFromKafka(alteredConfigs)(config)
			default:
				return defaults(config)
			}
		}))
	}
	return changes
}

// HoldBack splits a request to alter a topic's configs into the operations that are safe to send, and the changes that are held
// back because they can delete records.
//
// It repeats the check on the remaining operations, because an operation may be harmless only together with another that is
// held back. For example, a request lowers retention.ms and changes cleanup.policy from delete to compact. Once the change to
// compact is held back, the lower retention.ms would delete records too.
func HoldBack(
	topic string, currentConfigs observed.TopicConfigs, ops []topicplan.ConfigOp, brokers effective.DefaultsByBrokerGroup,
) (harmlessOps []topicplan.ConfigOp, heldBack []Change) {
	harmlessOps = slices.Clone(ops)
	for {
		changes := ChangesCausedBy(topic, currentConfigs, harmlessOps, brokers)
		if len(changes) == 0 {
			return harmlessOps, heldBack
		}
		heldBack = append(heldBack, changes...)
		harmlessOps = slices.DeleteFunc(harmlessOps, func(op topicplan.ConfigOp) bool {
			return slices.ContainsFunc(changes, func(c Change) bool { return c.Config == op.Name })
		})
	}
}
