package policy

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/words"
)

// value returns the effective value of a config.
func (c *checker) value(config string) effective.Value {
	v, ok := c.values[config]
	if ok {
		return v
	}
	// For local.retention.ms and local.retention.bytes, -2 means the value of retention.ms or retention.bytes
	// (LogConfig.localRetentionMs in Kafka).
	if v = c.effective(config); v.Text == "-2" && strings.HasPrefix(config, "local.retention.") {
		whole := c.value(strings.TrimPrefix(config, "local."))
		if v.Text, v.Known = whole.Text, whole.Known; !v.Known {
			v.Source = effective.Inherited
		}
	}
	c.values[config] = v
	return v
}

// hasEffect reports whether a config matters for the topic. For example, the compaction configs do not matter if the topic is
// not compacted. If that cannot be determined, the config is assumed to matter.
func (c *checker) hasEffect(config string) bool {
	switch config {
	case effective.RetentionMs, effective.RetentionBytes:
		return !c.value(effective.CleanupPolicy).Known || effective.Values(c.value).RetentionApplies()
	case "local.retention.ms", "local.retention.bytes":
		tiered := c.value(effective.RemoteStorage)
		return !tiered.Known || tiered.True()
	case "delete.retention.ms", "min.compaction.lag.ms", "max.compaction.lag.ms", "min.cleanable.dirty.ratio":
		cleanup := c.value(effective.CleanupPolicy)
		return !cleanup.Known || cleanup.Has(effective.Compact)
	}
	return true
}

func (c *checker) checkConfigs() {
	for _, b := range c.policy.configs {
		switch isRetention := b.Name == effective.RetentionMs || b.Name == effective.RetentionBytes; {
		case c.hasEffect(b.Name):
			c.checkBound(Config, b, c.value(b.Name))
		case isRetention && c.value(effective.CleanupPolicy).Text == "" && b.check("-1") != breach{}:
			c.add(Violation{
				Aspect: Config, Key: effective.CleanupPolicy, Suggestion: effective.Delete, breach: b.check("-1"),
				state: "an empty list makes " + b.Name + " unlimited", fix: "set it to " + effective.Delete,
			})
		}
	}
	if c.policy.onlyListedConfigs {
		c.checkOtherConfigs()
	}
}

func (c *checker) checkOtherConfigs() {
	listed := make([]string, len(c.policy.configs))
	for i, b := range c.policy.configs {
		listed[i] = b.Name
	}
	for config, raw := range c.topic.Spec.Config {
		if slices.Contains(listed, config) {
			continue
		}
		value, _ := configdef.RenderValue(raw.Raw)
		limit := "allows no configs"
		if len(listed) > 0 {
			limit = "allows only " + words.List(listed, maxListed)
		}
		c.add(Violation{Aspect: Config, Key: config, Value: cmp.Or(value, `""`), breach: breach{limit: limit, value: value}, state: "this config is set", fix: "remove it"})
	}
}

const maxListed = 10
