package configdef

import (
	"math"
	"strconv"
)

// Synonym is a broker config that provides the default of a topic config (ServerTopicConfigSynonyms in Kafka).
type Synonym struct {
	Name string `json:"name"`
	// Factor converts a value to the unit of the topic config, such as hours to milliseconds.
	Factor int64 `json:"factor"`
}

// Convert returns a value of the broker config in the unit of the topic config. A value that is not a number is only trimmed.
func (s Synonym) Convert(value string) string {
	n, ok := parseInteger(Long, value)
	switch {
	case !ok || s.Factor == 1:
		return trim(value)
	case n < 0: // unlimited, in any unit
		return "-1"
	}
	return strconv.FormatInt(min(n, math.MaxInt64/s.Factor)*s.Factor, 10)
}

// NewestTopic returns the definition of a topic config from the newest Kafka version that has the config.
func NewestTopic(name string) (Option, bool) {
	var newest variant
	for _, v := range load().topic[name] {
		if v.releases > newest.releases {
			newest = v
		}
	}
	if newest.option == nil {
		return Option{}, false
	}
	return *newest.option, true
}

// TopicOfSynonym returns the topic config whose default a broker config provides.
func TopicOfSynonym(brokerConfig string) (Option, bool) {
	for _, name := range load().topicNames {
		option, _ := NewestTopic(name)
		for _, s := range option.Synonyms {
			if s.Name == brokerConfig {
				return option, true
			}
		}
	}
	return Option{}, false
}
