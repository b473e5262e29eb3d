package configdef

import (
	"math"
	"strconv"
)

// Synonym is a broker config that provides the default of a topic config, such as log.retention.hours for retention.ms
// (ServerTopicConfigSynonyms in Kafka).
type Synonym struct {
	Name string `json:"name"`
	// Factor converts a value to the unit of the topic config. For example, it is 3,600,000 from hours to milliseconds.
	Factor int64 `json:"factor"`
}

// Convert returns a value of the broker config in the unit of the topic config. A value that is not a number is only trimmed.
func (s Synonym) Convert(value string) string {
	n, ok := parseInteger(Long, value)
	switch {
	case !ok || s.Factor == 1:
		return trimLikeJava(value)
	case n < 0: // unlimited, in any unit
		return "-1"
	}
	return strconv.FormatInt(min(n, math.MaxInt64/s.Factor)*s.Factor, 10)
}

// NewestTopicConfig returns the definition of a topic config from the newest Kafka version that has the config.
func NewestTopicConfig(name string) (Option, bool) {
	var newest versionedOption
	for _, v := range loadTable().topic[name] {
		// releaseMask has a bit for each Kafka release, with higher bits for newer releases, so the largest mask wins.
		if v.releaseMask > newest.releaseMask {
			newest = v
		}
	}
	if newest.option == nil {
		return Option{}, false
	}
	return *newest.option, true
}

// TopicConfigOfSynonym returns the topic config whose default a broker config provides.
func TopicConfigOfSynonym(brokerConfig string) (Option, bool) {
	for _, name := range loadTable().topicNames {
		option, _ := NewestTopicConfig(name)
		for _, s := range option.Synonyms {
			if s.Name == brokerConfig {
				return option, true
			}
		}
	}
	return Option{}, false
}
