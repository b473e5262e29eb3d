package kafka

import (
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/validation/kafkaoption"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// This file has the rules for the names and values of the broker configs in spec.kafka.config.

// brokerVersions returns the Kafka versions against which the broker configs are checked.
func brokerVersions(kafka *apiv1.Kafka, opts rule.Options) kafkaoption.Versions {
	switch {
	case kafka.Spec.Kafka.Version != "":
		return kafkaoption.VersionsOf(kafka.Spec.Kafka.Version)
	case !kafka.HandedOver() && kafkaoption.VersionsOf(kafka.Status.KafkaVersion).MayBeUnknownVersion:
		return kafkaoption.VersionsOf(kafka.Status.KafkaVersion) // a known version is not used, because Strimzi may be upgrading it
	case opts.KafkaVersion != "":
		return kafkaoption.VersionsOf(opts.KafkaVersion)
	case kafka.HandedOver(): // Sluice runs the cluster, and defaults to the latest version
		return kafkaoption.VersionsOf(configdef.Latest())
	default:
		// Strimzi has its own default version, which Sluice does not know.
		return kafkaoption.DefaultVersions(kafka.APIVersion)
	}
}

// userConfigsOf returns the entries of spec.kafka.config that reach the brokers, sorted by key. It leaves out the configs that
// the operator sets itself, because the user's values for them are ignored. The rule kafka-option-owned reports those.
func userConfigsOf(kafka *apiv1.Kafka) []userConfig {
	config := kafka.Spec.Kafka.Config
	list := make([]userConfig, 0, len(config))
	reserved := brokerconfig.ReservedConfigsOf(kafka)
	for _, key := range kafkaoption.Keys(config) {
		if reserved.MatchingPrefix(key) != "" {
			continue
		}
		o := userConfig{key: key, name: brokerconfig.TrimConfigName(key)}
		if _, option, ok := configdef.SplitListenerConfigName(o.name); ok {
			o.name, o.isPerListener = option, true
		}
		list = append(list, o)
	}
	return list
}

// userConfig is an entry of spec.kafka.config. key is the key as the user wrote it, and name is the broker config that it sets,
// without any listener prefix.
type userConfig struct {
	key, name string
	// isPerListener reports that the key sets the config for a single listener.
	isPerListener bool
}

var optionValueRule = rule.Rule[input]{
	Name:                   "kafka-option-value",
	Summary:                "A broker config has an invalid value that would prevent the brokers from starting. Config provider placeholders are not checked.",
	ChecksPartialManifests: rule.IncludingPatches,
	BlocksPodUpdates:       true,
	Check:                  checkOptionValue,
}

func checkOptionValue(in input) []rule.Finding {
	config := in.kafka.Spec.Kafka.Config
	var found []rule.Finding
	for _, o := range in.userConfigs {
		value, err := kafkaoption.Render(config[o.key])
		if err == nil && !configdef.HasPlaceholder(value) {
			err = in.versions.Check(kafkaoption.BrokerOptions, o.name, value)
		}
		if err != nil {
			found = append(found, rule.Finding{
				Severity: rule.Refuse, Path: ConfigPath(o.key), DedupKey: o.key, Value: kafkaoption.Text(config[o.key]), Message: err.Error(),
			})
		}
	}
	return found
}

// pluginPrefixes are the config prefixes of the plugins that ship with Kafka or Strimzi: config providers (KIP-297), the JMX
// reporter (KIP-606), Kafka's authorizer, Cruise Control's reporter, and Strimzi's plugins.
var pluginPrefixes = []string{brokerconfig.AllowWithoutACL, "config.providers", "metrics.jmx.", "cruise.control.metrics.", "client.quota.callback.", "strimzi."}

// tieredStoragePrefixes describes the config prefixes of the tiered storage plugins. Each key is the broker config with which a
// user can choose a plugin's prefix, and its value is the default prefix (RemoteLogManagerConfig in Kafka).
var tieredStoragePrefixes = map[string]string{
	"remote.log.storage.manager.impl.prefix":  "rsm.config.",
	"remote.log.metadata.manager.impl.prefix": "rlmm.config.",
}

var optionUnknownRule = rule.Rule[input]{
	Name:                   "kafka-option-unknown",
	Summary:                "Kafka has no broker config with this name.",
	ChecksPartialManifests: rule.IncludingPatches,
	Check:                  checkOptionUnknown,
}

func checkOptionUnknown(in input) []rule.Finding {
	config := in.kafka.Spec.Kafka.Config
	var unknown []userConfig
	for _, o := range in.userConfigs {
		if !o.isPerListener && in.versions.LacksConfig(kafkaoption.BrokerOptions, o.name) {
			unknown = append(unknown, o)
		}
	}
	if len(unknown) == 0 {
		return nil
	}
	prefixes := allPluginPrefixes(config)
	mayHaveOtherConfigs := in.versions.MayBeUnknownVersion || hasPlugins(in.kafka)
	var found []rule.Finding
	suggestionAttempts := 0
	for _, o := range unknown {
		if hasAnyPrefix(o.name, prefixes) {
			continue
		}
		fix := ""
		if suggestionAttempts++; suggestionAttempts <= kafkaoption.MaxSuggestions {
			fix = kafkaoption.AdviceForUnknownName(kafkaoption.BrokerOptions, kafkaoption.TopicOptions, o.name)
		}
		if mayHaveOtherConfigs && fix == "" {
			continue // probably not a typo: a plugin, or a Kafka version that Sluice does not know, may have this config
		}
		found = append(found, rule.Finding{
			Path: ConfigPath(o.key), DedupKey: o.key, Value: kafkaoption.Text(config[o.key]),
			Message: in.versions.ExplainUnknown(kafkaoption.BrokerOptions, o.name, fix),
		})
	}
	return found
}

// allPluginPrefixes returns the prefixes under which plugins have their own configs, so that any name with such a prefix is
// accepted.
func allPluginPrefixes(config apiv1.Config) []string {
	prefixes := slices.Clone(pluginPrefixes)
	for option, prefix := range tieredStoragePrefixes {
		if v, ok := config[option]; ok {
			if text, err := kafkaoption.Render(v); err == nil && strings.TrimSpace(text) != "" {
				prefix = strings.TrimSpace(text)
			}
		}
		prefixes = append(prefixes, prefix)
	}
	return prefixes
}

func hasAnyPrefix(name string, prefixes []string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(name, p) })
}

// hasPlugins reports whether the brokers load third-party classes. Such classes receive all broker configs, and may read any key.
func hasPlugins(k *apiv1.Kafka) bool {
	// A custom authorizer is named in spec.kafka.authorization, but reads its settings from the broker configs.
	if brokerconfig.AuthorizationOf(k).Type == "custom" {
		return true
	}
	for key, v := range k.Spec.Kafka.Config {
		option, ok := configdef.Broker(configdef.Latest(), brokerconfig.TrimConfigName(key))
		if !ok {
			continue
		}
		holdsClassNames := option.Type == configdef.Class ||
			strings.HasSuffix(option.Name, ".class.name") || strings.HasSuffix(option.Name, ".class") ||
			slices.Contains([]string{"metric.reporters", "kafka.metrics.reporters", "security.providers"}, option.Name)
		if text, err := kafkaoption.Render(v); holdsClassNames && err == nil && hasThirdPartyClass(text) {
			return true
		}
	}
	return false
}

func hasThirdPartyClass(list string) bool {
	for class := range strings.SplitSeq(list, ",") {
		class = strings.TrimSpace(class)
		if class != "" && !strings.HasPrefix(class, "org.apache.kafka.") {
			return true
		}
	}
	return false
}
