package policy

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file checks a topic's configs against the limits of a topic policy, which is an organization's own rule for topics.

// effectiveValue returns the value that Kafka applies for a config: the topic's own value, or else the cluster's default.
func (c *checker) effectiveValue(config string) effective.Value {
	v, ok := c.valueCache[config]
	if ok {
		return v
	}
	// For local.retention.ms and local.retention.bytes, -2 means the value of retention.ms or retention.bytes
	// (LogConfig.localRetentionMs in Kafka).
	if v = c.effectiveValues(config); v.Text == "-2" && strings.HasPrefix(config, "local.retention.") {
		totalRetention := c.effectiveValue(strings.TrimPrefix(config, "local."))
		if v.Text, v.Known = totalRetention.Text, totalRetention.Known; !v.Known {
			v.Source = effective.Inherited
		}
	}
	c.valueCache[config] = v
	return v
}

// hasEffect reports whether a config matters for the topic. For example, the compaction configs do not matter if the topic is
// not compacted. If that cannot be determined, the config is assumed to matter.
func (c *checker) hasEffect(config string) bool {
	switch config {
	case effective.RetentionMs, effective.RetentionBytes:
		return c.retentionMayApply
	case "local.retention.ms", "local.retention.bytes":
		tiered := c.effectiveValue(effective.RemoteStorage)
		return !tiered.Known || tiered.True()
	case "delete.retention.ms", "min.compaction.lag.ms", "max.compaction.lag.ms", "min.cleanable.dirty.ratio":
		cleanup := c.effectiveValue(effective.CleanupPolicy)
		return !cleanup.Known || cleanup.Has(effective.Compact)
	}
	return true
}

func (c *checker) checkConfigs() {
	for _, b := range c.policy.configs {
		switch isRetention := b.Name == effective.RetentionMs || b.Name == effective.RetentionBytes; {
		case c.hasEffect(b.Name):
			c.checkBound(Config, b, c.effectiveValue(b.Name))
		case isRetention && c.effectiveValue(effective.CleanupPolicy).Text == "" && b.findBreach("-1") != breach{}:
			// With an empty cleanup.policy, Kafka deletes nothing. That amounts to a retention of -1 (unlimited), which
			// this topic policy does not allow.
			c.add(Violation{
				Aspect: Config, Key: effective.CleanupPolicy, Suggestion: effective.Delete, breach: b.findBreach("-1"),
				problem: "an empty list makes " + b.Name + " unlimited", fix: "set it to " + effective.Delete,
			})
		}
	}
	if c.policy.onlyListedConfigs {
		c.checkUnlistedConfigs()
	}
}

// checkUnlistedConfigs adds a violation for each entry of spec.config that the policy does not list.
func (c *checker) checkUnlistedConfigs() {
	listed := make([]string, len(c.policy.configs))
	for i, b := range c.policy.configs {
		listed[i] = b.Name
	}
	for config, raw := range c.topic.Spec.Config {
		if slices.Contains(listed, config) {
			continue
		}
		value, _ := configdef.RenderValue(raw.Raw)
		requirement := "allows no configs"
		if len(listed) > 0 {
			requirement = "allows only " + words.List(listed, maxConfigsInMessage)
		}
		c.add(Violation{
			Aspect: Config, Key: config, Value: cmp.Or(value, `""`), breach: breach{requirement: requirement, offendingValue: value},
			problem: "this config is set", fix: "remove it",
		})
	}
}

const maxConfigsInMessage = 10
