// Package effective finds the value that a topic config has in Kafka: the topic's own value, else the default of its
// cluster, else Kafka's built-in default. A value that cannot be determined is reported as unknown.
package effective

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Source says who decides the value of a config.
type Source int

// Sources of a value.
const (
	// Inherited means that the topic has the cluster's default.
	Inherited Source = iota
	// Own means that the config is set on the topic itself.
	Own
	// Unmanaged means that the operator leaves the config alone, so the topic keeps whatever value it has in Kafka.
	Unmanaged
)

// Value is the effective value of a topic config.
type Value struct {
	// Text is the value as Kafka reads it. It is empty unless the value is Known.
	Text string
	// Known is false for the default of an unknown cluster, for an unmanaged config, and for an invalid value.
	Known  bool
	Source Source
	// BrokerConfig is the broker config that an inherited value comes from; empty for a built-in default.
	BrokerConfig string
	// UnknownList has the sorted items of a list that Sluice cannot interpret, such as a cleanup policy of a newer Kafka.
	UnknownList string
}

// Values returns the effective value of each config of a topic.
type Values func(config string) Value

// Topic configs that decide which records Kafka deletes.
const (
	CleanupPolicy      = "cleanup.policy"
	RetentionMs        = "retention.ms"
	RetentionBytes     = "retention.bytes"
	RemoteStorage      = "remote.storage.enable"
	CompactionLag      = "min.compaction.lag.ms"
	TombstoneRetention = "delete.retention.ms"
)

// Items of CleanupPolicy.
const (
	Delete  = "delete"
	Compact = "compact"
)

// RetentionApplies reports whether Kafka is known to delete a topic's records by retention.ms and retention.bytes. Normally
// that requires delete in cleanup.policy. With tiered storage, retention applies even if cleanup.policy is empty
// (RemoteLogManager.cleanupExpiredRemoteLogSegments). The tiered storage setting is ignored for a compacted topic, because
// Kafka refuses that combination.
func (v Values) RetentionApplies() bool {
	policy := v(CleanupPolicy)
	return policy.Has(Delete) || v(RemoteStorage).True() && !policy.Has(Compact)
}

// Unlimited is the result of Value.Limit for a retention of -1.
const Unlimited = math.MaxInt64

// Limit returns the value of a config such as retention.ms as a number. It returns Unlimited for a negative or unknown value.
func (v Value) Limit() int64 {
	n, err := strconv.ParseInt(v.Text, 10, 64)
	if err != nil || n < 0 {
		return Unlimited
	}
	return n
}

// Has reports whether a list is known to contain an item.
func (v Value) Has(item string) bool { return slices.Contains(configdef.Items(v.Text), item) }

// True reports whether a boolean is known to be true.
func (v Value) True() bool { return strings.EqualFold(v.Text, "true") }

// parseValue converts the text of a config to a Value. The Value is unknown if Kafka could not parse the text, as with a
// placeholder such as ${env:RETENTION}. A number that is out of range is accepted, because hosted Kafka services have their own
// ranges.
func parseValue(config, text string, source Source) Value {
	if definition, ok := configdef.NewestTopicConfig(config); ok {
		if err := definition.Check(text); err != nil && definition.Type == configdef.List {
			return Value{Source: source, UnknownList: strings.Join(slices.Sorted(slices.Values(configdef.Items(text))), ",")}
		} else if errors.Is(err, configdef.ErrType) {
			return Value{Source: source}
		}
	}
	return Value{Text: strings.TrimSpace(text), Known: true, Source: source}
}

// Describe returns a value in the units that people use: "7 days" for a retention.ms of 604800000.
func Describe(config, text string) string {
	n, err := strconv.ParseInt(text, 10, 64)
	switch {
	case err != nil:
		return cmp.Or(text, `""`)
	case n == Unlimited, n < 0 && NegativeIsUnlimited(config):
		return "unlimited"
	case n >= 0 && strings.HasSuffix(config, ".ms"):
		return words.Milliseconds(n)
	case n >= 0 && strings.HasSuffix(config, ".bytes"):
		return words.ExactSize(n)
	}
	return text
}

// NegativeIsUnlimited reports whether -1 means "unlimited" for a config, and must therefore compare as its largest value.
func NegativeIsUnlimited(config string) bool {
	config = strings.TrimPrefix(config, "local.")
	return config == RetentionMs || config == RetentionBytes
}
