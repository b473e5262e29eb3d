package effective

import (
	"strconv"
	"strings"

	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// BuiltIn returns Kafka's built-in default of a config, which is the same in all supported versions.
func BuiltIn(config string) Value {
	option, _ := configdef.NewestTopic(config)
	return Value{Text: ptr.Deref(option.Default, ""), Known: option.Default != nil}
}

// UnknownDefaults returns the default of a topic config in a cluster whose broker configs are unknown. The result is unknown
// too, unless no broker config can change this default, in which case it is Kafka's built-in default.
func UnknownDefaults(config string) Value {
	if option, _ := configdef.NewestTopic(config); len(option.Synonyms) > 0 {
		return Value{}
	}
	return BuiltIn(config)
}

// DefaultsOf returns the config defaults that the topics of a Kafka inherit. kafka may be nil.
func DefaultsOf(kafka *apiv1.Kafka) Values {
	if kafka == nil {
		return UnknownDefaults
	}
	return DefaultsFrom(func(name string) (string, bool) {
		raw, set := kafka.Spec.Kafka.Config[name]
		if !set {
			return "", false
		}
		text, err := configdef.RenderValue(raw.Raw)
		return text, err == nil
	})
}

// DefaultCount returns num.partitions or default.replication.factor of a Kafka, which may be nil. Both default to 1.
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

// DefaultsFrom returns the config defaults that topics inherit from a broker with these configs.
func DefaultsFrom(brokerConfig func(name string) (value string, set bool)) Values {
	return func(config string) Value {
		option, _ := configdef.NewestTopic(config)
		for _, synonym := range option.Synonyms {
			text, set := brokerConfig(synonym.Name)
			if !set {
				continue
			}
			var v Value
			if !configdef.HasPlaceholder(text) {
				v = parse(config, synonym.Convert(text), Inherited)
			}
			v.BrokerConfig = synonym.Name
			return v
		}
		return BuiltIn(config)
	}
}

// DefaultsAfter predicts the config defaults that topics inherit after the Kafka resource has been updated from old to kafka.
// running has the defaults that the brokers report now. If the update changes a default, the new manifest's value is returned.
// Otherwise the running value is returned, because someone may have set it as a dynamic broker config. old and kafka may be
// nil.
func DefaultsAfter(running Values, old, kafka *apiv1.Kafka) Values {
	return func(config string) Value {
		v, was, now := DefaultsOf(kafka)(config), DefaultsOf(old)(config), running(config)
		replaced := v.BrokerConfig != ""
		if old != nil {
			replaced = v.Text != was.Text
		}
		if !now.Known || v.Known && replaced {
			return v
		}
		return now
	}
}

// LastingDefaults is like DefaultsAfter, except where a running default differs from the old manifest. It assumes that a
// dynamic broker config is the cause. Such a config would override the new manifest too, so the running value is returned.
func LastingDefaults(running Values, old, kafka *apiv1.Kafka) Values {
	after := DefaultsAfter(running, old, kafka)
	return func(config string) Value {
		if now := running(config); now.Known && (old == nil || now.Text != DefaultsOf(old)(config).Text) {
			return now
		}
		return after(config)
	}
}
