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

// brokerVersions returns the Kafka versions against which the broker configs are checked.
func brokerVersions(kafka *apiv1.Kafka, opts rule.Options) kafkaoption.Versions {
	switch {
	case kafka.Spec.Kafka.Version != "":
		return kafkaoption.VersionsOf(kafka.Spec.Kafka.Version)
	case opts.KafkaVersion != "":
		return kafkaoption.VersionsOf(opts.KafkaVersion)
	case kafka.HandedOver():
		return kafkaoption.VersionsOf(configdef.Latest())
	default:
		// Strimzi has its own default version, which Sluice does not know.
		return kafkaoption.DefaultVersions(kafka.APIVersion)
	}
}

// userOptions returns the broker configs that reach the brokers, sorted by key. The operator ignores the configs that it sets
// itself, so they are left out here, and the rule optionOwned reports them.
func userOptions(kafka *apiv1.Kafka) []userOption {
	config := kafka.Spec.Kafka.Config
	list := make([]userOption, 0, len(config))
	owned := brokerconfig.OwnedIn(kafka)
	for _, key := range kafkaoption.Keys(config) {
		if owned.Prefix(key) != "" {
			continue
		}
		o := userOption{key: key, name: brokerconfig.OptionName(key)}
		if _, option, ok := configdef.OfListener(o.name); ok {
			o.name, o.ofListener = option, true
		}
		list = append(list, o)
	}
	return list
}

// userOption is an entry of spec.kafka.config. key is the key as the user wrote it, and name is the broker config that it sets,
// without any listener prefix.
type userOption struct {
	key, name string
	// ofListener reports that the key sets the config for a single listener.
	ofListener bool
}

var optionValue = rule.Rule[input]{
	Name:         "kafka-option-value",
	Summary:      "A broker config has an invalid value that would prevent the brokers from starting. Config provider placeholders are not checked.",
	Reads:        rule.ReadsValue,
	StopsCluster: true,
	Check:        checkOptionValue,
}

func checkOptionValue(in input) []rule.Finding {
	config := in.kafka.Spec.Kafka.Config
	var found []rule.Finding
	for _, o := range in.options {
		value, err := kafkaoption.Render(config[o.key])
		if err == nil && !configdef.HasPlaceholder(value) {
			err = in.versions.Check(kafkaoption.BrokerOptions, o.name, value)
		}
		if err != nil {
			found = append(found, rule.Finding{
				Severity: rule.Refuse, Path: ConfigPath(o.key), Element: o.key, Value: kafkaoption.Text(config[o.key]), Message: err.Error(),
			})
		}
	}
	return found
}

// pluginPrefixes are the config prefixes of the plugins that ship with Kafka or Strimzi: config providers (KIP-297), the JMX
// reporter (KIP-606), Kafka's authorizer, Cruise Control's reporter, and Strimzi's plugins.
var pluginPrefixes = []string{brokerconfig.AllowWithoutACL, "config.providers", "metrics.jmx.", "cruise.control.metrics.", "client.quota.callback.", "strimzi."}

// remotePrefixes describes the config prefixes of the tiered storage plugins. Each key is the broker config with which a user
// can choose a plugin's prefix, and its value is the default prefix (RemoteLogManagerConfig in Kafka).
var remotePrefixes = map[string]string{
	"remote.log.storage.manager.impl.prefix":  "rsm.config.",
	"remote.log.metadata.manager.impl.prefix": "rlmm.config.",
}

var optionUnknown = rule.Rule[input]{
	Name:    "kafka-option-unknown",
	Summary: "Kafka has no broker config with this name.",
	Reads:   rule.ReadsValue,
	Check:   checkOptionUnknown,
}

func checkOptionUnknown(in input) []rule.Finding {
	config := in.kafka.Spec.Kafka.Config
	var unknown []userOption
	for _, o := range in.options {
		if !o.ofListener && in.versions.Unknown(kafkaoption.BrokerOptions, o.name) {
			unknown = append(unknown, o)
		}
	}
	if len(unknown) == 0 {
		return nil
	}
	prefixes := openPrefixes(config)
	open := in.versions.Open || hasPlugins(in.kafka)
	var found []rule.Finding
	compared := 0
	for _, o := range unknown {
		if hasPrefix(o.name, prefixes) {
			continue
		}
		fix := ""
		if compared++; compared <= kafkaoption.MaxFixes {
			fix = kafkaoption.Fix(kafkaoption.BrokerOptions, kafkaoption.TopicOptions, o.name)
		}
		if open && fix == "" {
			continue // probably not a typo: a plugin, or a Kafka version that Sluice does not know, may have this config
		}
		found = append(found, rule.Finding{
			Path: ConfigPath(o.key), Element: o.key, Value: kafkaoption.Text(config[o.key]),
			Message: in.versions.ExplainUnknown(kafkaoption.BrokerOptions, o.name, fix),
		})
	}
	return found
}

// openPrefixes returns the prefixes under which plugins have their own configs, so that any name with such a prefix is
// accepted.
func openPrefixes(config apiv1.Config) []string {
	open := slices.Clone(pluginPrefixes)
	for option, prefix := range remotePrefixes {
		if v, ok := config[option]; ok {
			if text, err := kafkaoption.Render(v); err == nil && strings.TrimSpace(text) != "" {
				prefix = strings.TrimSpace(text)
			}
		}
		open = append(open, prefix)
	}
	return open
}

func hasPrefix(name string, prefixes []string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(name, p) })
}

// hasPlugins reports whether the brokers load third-party classes. Such classes receive all broker configs, and may read any key.
func hasPlugins(k *apiv1.Kafka) bool {
	// A custom authorizer is named in spec.kafka.authorization, but reads its settings from the broker configs.
	if brokerconfig.AuthorizationOf(k).Type == "custom" {
		return true
	}
	for key, v := range k.Spec.Kafka.Config {
		option, ok := configdef.Broker(configdef.Latest(), brokerconfig.OptionName(key))
		if !ok {
			continue
		}
		names := option.Type == configdef.Class || strings.HasSuffix(option.Name, ".class.name") || strings.HasSuffix(option.Name, ".class") ||
			slices.Contains([]string{"metric.reporters", "kafka.metrics.reporters", "security.providers"}, option.Name)
		if text, err := kafkaoption.Render(v); names && err == nil && foreignClass(text) {
			return true
		}
	}
	return false
}

func foreignClass(list string) bool {
	for class := range strings.SplitSeq(list, ",") {
		class = strings.TrimSpace(class)
		if class != "" && !strings.HasPrefix(class, "org.apache.kafka.") {
			return true
		}
	}
	return false
}
