package effective

import (
	"strconv"
	"strings"

	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/conditions"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// This file finds the value that a topic inherits for a config that the topic does not set. That default comes from a broker
// config, which Kafka calls a synonym: log.retention.hours is a synonym of retention.ms, for example. If no synonym is set, the
// topic inherits Kafka's built-in default.

// BuiltIn returns Kafka's built-in default of a config, which is the same in all supported versions.
func BuiltIn(config string) Value {
	definition, _ := configdef.NewestTopicConfig(config)
	return Value{Text: ptr.Deref(definition.Default, ""), Known: definition.Default != nil}
}

// DefaultWithoutBrokerConfigs returns the default of a topic config in a cluster whose broker configs are unknown. If the config has a
// synonym, its default is unknown too. Otherwise the result is Kafka's built-in default, which no broker config can change.
func DefaultWithoutBrokerConfigs(config string) Value {
	if definition, _ := configdef.NewestTopicConfig(config); len(definition.Synonyms) > 0 {
		return Value{}
	}
	return BuiltIn(config)
}

// DefaultsFromKafkaSpec returns the defaults that topics inherit from spec.kafka.config of a Kafka resource. kafka may be nil.
func DefaultsFromKafkaSpec(kafka *apiv1.Kafka) Values {
	if kafka == nil {
		return DefaultWithoutBrokerConfigs
	}
	return DefaultsFromBrokerConfigs(func(name string) (string, bool) {
		raw, set := kafka.Spec.Kafka.Config[name]
		if !set {
			return "", false
		}
		text, err := configdef.RenderValue(raw.Raw)
		return text, err == nil
	})
}

// DefaultsMayBePending reports whether the brokers may have other defaults than the spec of a stored Kafka, because a default
// reaches them only with a rolling restart. It is false for nil and for a manifest, which has no generation. It is also false
// for a Kafka that was never changed and that no operator has reconciled, because it has no brokers with other defaults.
func DefaultsMayBePending(kafka *apiv1.Kafka) bool {
	return kafka != nil && (kafka.Generation > 1 || kafka.Generation == 1 && len(kafka.Status.Conditions) > 0) &&
		(kafka.Status.ObservedGeneration != kafka.Generation || !conditions.Ready(kafka.Status.Conditions))
}

// DefaultCount returns the default number of partitions or replicas of a new topic. brokerConfig is either num.partitions or
// default.replication.factor, both of which default to 1. If kafka is nil, the result is unknown.
func DefaultCount(kafka *apiv1.Kafka, brokerConfig string) Value {
	if kafka == nil {
		return Value{}
	}
	raw, set := kafka.Spec.Kafka.Config[brokerConfig]
	if !set {
		return Value{Text: "1", Known: true}
	}
	text, _ := configdef.RenderValue(raw.Raw)
	n, err := strconv.Atoi(strings.TrimSpace(text))
	if err != nil {
		return Value{BrokerConfig: brokerConfig}
	}
	return Value{Text: strconv.Itoa(n), Known: true, BrokerConfig: brokerConfig}
}

// DefaultsFromBrokerConfigs returns the defaults that topics inherit from a broker. brokerConfig looks up one config of that broker.
func DefaultsFromBrokerConfigs(brokerConfig func(name string) (value string, set bool)) Values {
	return func(config string) Value {
		definition, _ := configdef.NewestTopicConfig(config)
		for _, synonym := range definition.Synonyms {
			text, set := brokerConfig(synonym.Name)
			if !set {
				continue
			}
			var v Value
			if !configdef.HasPlaceholder(text) {
				v = parseValue(config, synonym.Convert(text), Inherited)
			}
			v.BrokerConfig = synonym.Name
			return v
		}
		return BuiltIn(config)
	}
}

// DefaultsAfterUpdate predicts the defaults that topics inherit after the Kafka resource has been updated from old to kafka, either
// of which may be nil. running has the defaults that the brokers currently report.
//
// If the update changes a default, the value in the new manifest is returned. Otherwise the running value is returned, because
// someone may have set it as a dynamic broker config. If one of these two values is unknown, the other is returned.
func DefaultsAfterUpdate(running Values, old, kafka *apiv1.Kafka) Values {
	return func(config string) Value {
		newDefault, oldDefault, runningDefault := DefaultsFromKafkaSpec(kafka)(config), DefaultsFromKafkaSpec(old)(config), running(config)
		updateChangesDefault := newDefault.BrokerConfig != ""
		if old != nil {
			updateChangesDefault = newDefault.Text != oldDefault.Text
		}
		if !runningDefault.Known || newDefault.Known && updateChangesDefault || newDefault.UnknownList != "" {
			return newDefault
		}
		return runningDefault
	}
}

// DefaultsAfterUpdateWithOverrides predicts the defaults after an update as DefaultsAfterUpdate does, but assumes that dynamic
// broker configs outlast the update. If a running default differs from the old manifest, a dynamic broker config is taken to be the
// cause. That config would override the new manifest too, so the running value is returned.
//
// For example, the brokers report a retention of 30 days, and the manifest changes from 7 days to 1 day. DefaultsAfterUpdate predicts
// 1 day, and DefaultsAfterUpdateWithOverrides predicts 30 days.
func DefaultsAfterUpdateWithOverrides(running Values, old, kafka *apiv1.Kafka) Values {
	afterUpdate := DefaultsAfterUpdate(running, old, kafka)
	return func(config string) Value {
		if runningDefault := running(config); runningDefault.Known &&
			(old == nil || runningDefault.Text != DefaultsFromKafkaSpec(old)(config).Text) {
			return runningDefault
		}
		return afterUpdate(config)
	}
}
