package observed

// Config is the configuration of one broker, or the cluster-wide default, by config name.
type Config map[string]ConfigEntry

// ConfigEntry is one config as Kafka reports it.
type ConfigEntry struct {
	// Value is the effective value. It is empty if the config is Sensitive.
	Value string
	// Sensitive configs have no readable value.
	Sensitive bool
	// ReadOnly reports that Kafka cannot change the config dynamically.
	ReadOnly bool
	// Synonyms are the config's values from all sources, in order of precedence: the effective value comes first.
	Synonyms []ConfigSynonym
	// Awaited is true while Sluice waits for the broker to confirm a change: Sluice has just changed the config, and the
	// broker still reports the old value. Value and Synonyms already include the change.
	Awaited bool
}

// Synonym returns the value that a source sets under exactly this name. Synonyms with other names, such as log.retention.hours
// for log.retention.ms, do not count.
func (e ConfigEntry) Synonym(name string, source ConfigSource) (string, bool) {
	for _, s := range e.Synonyms {
		if s.Source == source && s.Name == name {
			return s.Value, true
		}
	}
	return "", false
}

// ConfigSynonym is one value of a config and where it comes from.
type ConfigSynonym struct {
	Name   string
	Value  string
	Source ConfigSource
}

// ConfigSource is where a value comes from.
type ConfigSource int8

// Sources; the numbers are those of Kafka's DescribeConfigsResponse.ConfigSource.
const (
	// SourceBroker was set dynamically on this broker.
	SourceBroker ConfigSource = 2
	// SourceClusterWide was set dynamically for all brokers (the cluster-wide default).
	SourceClusterWide ConfigSource = 3
	// SourceStatic is from the config file that the broker read at startup.
	SourceStatic ConfigSource = 4
	// SourceKafkaDefault is Kafka's own default.
	SourceKafkaDefault ConfigSource = 5
)

// TopicConfigs are the configs of a topic, by name.
type TopicConfigs map[string]TopicConfig

// TopicConfig is the value in effect of one topic config.
type TopicConfig struct {
	// Value is empty if the config is Sensitive.
	Value string
	// Own reports that the value is set on the topic, and not inherited.
	Own       bool
	Sensitive bool
}
