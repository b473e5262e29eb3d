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
	OptionsOfBrokers(ctx context.Context, names []string) (map[int32]observed.Value[map[string]string], error)
}

// ReadDefaults returns the config defaults that topics inherit on each broker. It reads the brokers' configs, which needs a
// permission on the cluster. The synonyms in a topic's description would need no such permission, but Kafka omits
// log.retention.hours from them (ConfigHelper.configSynonyms). fallback supplies the defaults that a broker does not show, so
// the result is never empty. The error says why the result may be incomplete.
func ReadDefaults(ctx context.Context, reader DefaultsReader, fallback effective.Values) (effective.Brokers, error) {
	var names []string
	for _, config := range Configs {
		option, _ := configdef.NewestTopic(config)
		for _, synonym := range option.Synonyms {
			names = append(names, synonym.Name)
		}
	}
	answers, err := reader.OptionsOfBrokers(ctx, names)
	var brokers effective.Brokers
	for _, id := range slices.Sorted(maps.Keys(answers)) {
		shown, _ := answers[id].Get()
		err = cmp.Or(err, answers[id].Err())
		defaults := defaultsOf(shown, fallback)
		if !slices.ContainsFunc(brokers, func(other effective.Values) bool { return agree(defaults, other) }) {
			brokers = append(brokers, defaults)
		}
	}
	if len(brokers) == 0 {
		brokers = effective.Brokers{fallback}
	}
	someAnswered := slices.ContainsFunc(slices.Collect(maps.Values(answers)), func(a observed.Value[map[string]string]) bool { return a.Err() == nil })
	switch {
	case slices.ContainsFunc(brokers, lacksDefault):
		return brokers, cmp.Or(err, errors.New("the brokers do not show their configs"))
	case someAnswered:
		return brokers, err // a broker that did not answer may differ from the others
	}
	return brokers, nil
}

// defaultsOf returns the topic defaults that follow from the configs that one broker shows. For a config that the broker omits,
// it uses fallback and does not assume Kafka's built-in default: Apache Kafka omits no config, so such a broker belongs to a
// hosted service, which has its own defaults.
func defaultsOf(shown map[string]string, fallback effective.Values) effective.Values {
	defaults := effective.DefaultsFrom(func(name string) (string, bool) {
		value, set := shown[name]
		return value, set
	})
	return func(config string) effective.Value {
		if v := defaults(config); v.BrokerConfig != "" {
			return v
		}
		return fallback(config)
	}
}

func agree(a, b effective.Values) bool {
	return !slices.ContainsFunc(Configs, func(config string) bool {
		return a(config).Text != b(config).Text || a(config).Known != b(config).Known
	})
}

// lacksDefault reports whether a cleanup or retention default is unknown. It ignores the compaction configs, which some hosted
// services do not have.
func lacksDefault(defaults effective.Values) bool {
	return !defaults(effective.CleanupPolicy).Known || !defaults(effective.RetentionMs).Known || !defaults(effective.RetentionBytes).Known
}
