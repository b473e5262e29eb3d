package loss

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
)

// DefaultsReader reads the configs of every broker.
type DefaultsReader interface {
	// OptionsOfBrokers returns the values of the named broker configs ("options"), by broker ID.
	OptionsOfBrokers(ctx context.Context, names []string) (map[int32]observed.Value[map[string]string], error)
}

// ReadDefaults returns the defaults that topics inherit for the configs that can delete records, such as retention.ms. The
// result has one element for each group of brokers with the same defaults, and is never empty. fallback supplies the defaults
// that a broker does not report. The error says why the result may be incomplete.
//
// ReadDefaults reads the brokers' configs, which needs a permission on the cluster. Describing a topic instead would need no
// such permission, but would not give all defaults: Kafka omits log.retention.hours from the broker configs (synonyms) that it
// lists for a topic config (ConfigHelper.configSynonyms).
func ReadDefaults(ctx context.Context, reader DefaultsReader, fallback effective.Values) (effective.DefaultsByBrokerGroup, error) {
	var names []string
	for _, config := range CleanupConfigNames {
		definition, _ := configdef.NewestTopicConfig(config)
		for _, synonym := range definition.Synonyms {
			names = append(names, synonym.Name)
		}
	}
	configsByBroker, err := reader.OptionsOfBrokers(ctx, names)
	var brokers effective.DefaultsByBrokerGroup
	for _, id := range slices.Sorted(maps.Keys(configsByBroker)) {
		brokerConfigs, _ := configsByBroker[id].Get()
		err = cmp.Or(err, configsByBroker[id].Err())
		defaults := defaultsOf(brokerConfigs, fallback)
		if !slices.ContainsFunc(brokers, func(other effective.Values) bool { return haveSameDefaults(defaults, other) }) {
			brokers = append(brokers, defaults)
		}
	}
	if len(brokers) == 0 {
		brokers = effective.DefaultsByBrokerGroup{fallback}
	}
	anyBrokerAnswered := slices.ContainsFunc(slices.Collect(maps.Values(configsByBroker)),
		func(a observed.Value[map[string]string]) bool { return a.Err() == nil })
	switch {
	case slices.ContainsFunc(brokers, hasUnknownDefault):
		return brokers, cmp.Or(err, errors.New("the brokers do not show their configs"))
	case anyBrokerAnswered:
		return brokers, err // a broker that did not answer may differ from the others
	}
	return brokers, nil // no broker answered, but fallback has all the defaults that matter
}

// defaultsOf returns the topic defaults that follow from the configs of one broker. If the broker omits a config, the value
// comes from fallback instead of Kafka's built-in default. Apache Kafka omits no config, so such a broker belongs to a hosted
// service, which has its own defaults.
func defaultsOf(brokerConfigs map[string]string, fallback effective.Values) effective.Values {
	defaults := effective.DefaultsFromBrokerConfigs(func(name string) (string, bool) {
		value, set := brokerConfigs[name]
		return value, set
	})
	return func(config string) effective.Value {
		if v := defaults(config); v.BrokerConfig != "" {
			return v
		}
		return fallback(config)
	}
}

func haveSameDefaults(a, b effective.Values) bool {
	return !slices.ContainsFunc(CleanupConfigNames, func(config string) bool {
		return a(config).Text != b(config).Text || a(config).Known != b(config).Known
	})
}

// hasUnknownDefault reports whether a cleanup or retention default is unknown. It ignores the compaction configs, which some
// hosted services do not have.
func hasUnknownDefault(defaults effective.Values) bool {
	return !defaults(effective.CleanupPolicy).Known || !defaults(effective.RetentionMs).Known || !defaults(effective.RetentionBytes).Known
}
