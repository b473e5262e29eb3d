package effective

import (
	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// This file finds the effective config values of one topic, which are the values that Kafka applies to it. They are either
// predicted from the KafkaTopic resource, or taken from what Kafka reports.

// Cluster has the properties of a Kafka cluster that affect the config values of its topics.
type Cluster struct {
	// Defaults are the values that a topic inherits for the configs that it does not set.
	Defaults Values
	// Operator applies the cluster's KafkaTopics: Sluice, Strimzi, or NoKnownOperator if no operator is known to do so.
	Operator Operator
	// Alterable are the configs that Sluice may change.
	Alterable topicplan.Alterable
}

// Of returns the config values that a topic will have once its KafkaTopic t is applied.
func (c Cluster) Of(t *apiv1.KafkaTopic) Values {
	if c.Operator != Sluice {
		c.Alterable = topicplan.Alterable{}
	}
	return func(config string) Value {
		if c.Operator != Strimzi && topicplan.NeitherSetsNorResets(t, config, c.Alterable) {
			return Value{Source: Unmanaged}
		}
		raw, set := t.Spec.Config[config]
		if !set {
			return c.Defaults(config)
		}
		text, err := configdef.RenderValue(raw.Raw)
		if err != nil {
			return Value{Source: Own}
		}
		return parseValue(config, text, Own)
	}
}

// CurrentValues returns the current config values of a topic, as far as its resource reveals them. Unlike Of, it also reads the
// warnings in the status, which name the configs that Sluice has found in Kafka and left unchanged. The values of those configs
// are unknown.
func (c Cluster) CurrentValues(t *apiv1.KafkaTopic) Values {
	values := c.Of(t)
	return func(config string) Value {
		if c.Operator == Sluice && topicplan.StatusSaysLeftUnchanged(t, config) {
			return Value{Source: Unmanaged}
		}
		return values(config)
	}
}

// Update predicts the effect of an update of a KafkaTopic: it returns the topic's config values before and after that update.
// old is the resource before the update, and may be nil. t is the resource after the update. currentValues are the values that
// the topic has now. For a config that the update does not affect, before and after are equal.
//
// If the cluster's default changes at the same time, a config that stays inherited has the new default in both results, because
// the Kafka resource causes that change, and this update does not.
func (c Cluster) Update(currentValues Values, old, t *apiv1.KafkaTopic) (before, after Values) {
	currentValues, desired := withCache(currentValues), withCache(c.Of(t))
	before = func(config string) Value {
		current := currentValues(config)
		if wanted := desired(config); current.Source == Inherited && wanted.Source == Inherited && wanted.Known {
			return wanted
		}
		return current
	}
	return before, func(config string) Value {
		current, wanted := before(config), desired(config)
		isInvalid := wanted.Source == Own && !wanted.Known && wanted.UnknownList == "" // a newer Kafka may accept the list
		// A config that the spec does not set is normally reset to the default. The reset is skipped in three cases:
		//   - The config is already inherited.
		//   - The config controls tiered storage, which Sluice never resets (NeverReset).
		//   - The update removes the whole annotation sluice.dev/unmanaged-config or sluice.dev/kept-config, which listed
		//     the config. Sluice then adds the config's name to an annotation again (WillRestoreToAnnotation).
		skipsReset := current.Source == Inherited || c.Operator == Sluice && topicplan.NeverReset(config) ||
			c.Operator != Strimzi && topicplan.WillRestoreToAnnotation(old, t, config)
		if wanted.Source == Unmanaged || isInvalid || wanted.Source == Inherited && skipsReset {
			return current
		}
		return wanted
	}
}

// withCache returns Values that look up each config only once, because a comparison of two sets of values asks for the same few
// configs dozens of times. The result is not safe for concurrent use.
func withCache(values Values) Values {
	known := make(map[string]Value)
	return func(config string) Value {
		v, found := known[config]
		if !found {
			v = values(config)
			known[config] = v
		}
		return v
	}
}

// ValuesFromKafka returns the values of a topic as Kafka reports them.
func ValuesFromKafka(configs observed.TopicConfigs) Values {
	return func(config string) Value {
		switch c, reported := configs[config]; {
		case !reported:
			return DefaultWithoutBrokerConfigs(config)
		case c.Own:
			return parseValue(config, c.Value, Own)
		default:
			return parseValue(config, c.Value, Inherited)
		}
	}
}

// DefaultsByBrokerGroup has the topic defaults of a running cluster, with one element for each group of brokers that have the same
// defaults. Normally there is only one group. Each broker applies its own defaults to its replicas, so a config change is harmless
// only if it is harmless in every group.
type DefaultsByBrokerGroup []Values

// TopicValuesOnGroup returns the values of a topic on the group of brokers b[i]. configs is Kafka's description of the topic, whose
// inherited values are the defaults of whichever broker answered. These values are replaced with the defaults of b[i] if there
// are several groups of brokers, or if the description lacks a value.
func (b DefaultsByBrokerGroup) TopicValuesOnGroup(i int, configs observed.TopicConfigs) Values {
	described := ValuesFromKafka(configs)
	return func(config string) Value {
		v := described(config)
		if v.Source == Inherited && (len(b) > 1 || !v.Known) {
			if brokerDefault := b[i](config); brokerDefault.Known {
				return Value{Text: brokerDefault.Text, Known: true}
			}
		}
		return v
	}
}
