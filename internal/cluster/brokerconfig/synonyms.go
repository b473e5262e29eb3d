package brokerconfig

import (
	"k8s.io/utils/ptr"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// valueFromSynonym returns the effective value of a broker config that is not set and has no default of its own. Kafka takes
// such a value from a synonym. For example, log.retention.ms comes from log.retention.minutes, or else from
// log.retention.hours.
//
// The result is the first synonym that is set in the file, converted to the config's unit. If none is set, it is the default
// of the corresponding topic config, here retention.ms. Looking at the file is enough, because none of these synonyms can be
// set dynamically.
func (f File) valueFromSynonym(name string) (string, bool) {
	topicConfig, ok := configdef.TopicConfigOfSynonym(name)
	if !ok || topicConfig.Synonyms[0].Name != name || len(topicConfig.Synonyms) == 1 {
		return "", false
	}
	for _, s := range topicConfig.Synonyms[1:] {
		if value, set := f.Configs[s.Name]; set {
			return s.Convert(value), true
		}
	}
	return ptr.Deref(topicConfig.Default, ""), topicConfig.Default != nil
}
