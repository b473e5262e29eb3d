package fake

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// This file makes Admin, the fake Kafka cluster, describe and validate topic configs as Kafka does.

// KafkaVersion is the version of Kafka whose config definitions the fake cluster uses.
const KafkaVersion = "4.3.2"

// TieredStorage is the broker config without which topics cannot use tiered storage. Kafka's default is false, but in the fake
// cluster it is true until SetBrokerOption changes it.
const TieredStorage = "remote.log.storage.system.enable"

const minInSyncReplicasConfig = "min.insync.replicas"

// topicConfigDefs returns Kafka's definitions of the topic configs, by name.
var topicConfigDefs = sync.OnceValue(func() map[string]configdef.Option {
	all := map[string]configdef.Option{}
	for _, name := range configdef.TopicConfigNames() {
		if o, ok := configdef.Topic(KafkaVersion, name); ok {
			all[name] = o
		}
	}
	return all
})

var configTypes = map[configdef.Type]kafka.ConfigType{
	configdef.Boolean: kafka.ConfigTypeBoolean,
	configdef.String:  kafka.ConfigTypeString,
	configdef.Int:     kafka.ConfigTypeInt,
	configdef.Long:    kafka.ConfigTypeLong,
	configdef.Double:  kafka.ConfigTypeDouble,
	configdef.List:    kafka.ConfigTypeList,
}

// configEntries returns the effective configs of a topic. overrides are the configs that are set on the topic, and are always
// included. The result also has the defaults of the requested configs, or of all configs if requested is empty.
func (a *Admin) configEntries(overrides map[string]string, requested []string) map[string]kafka.ConfigEntry {
	if len(requested) == 0 {
		requested = slices.Collect(maps.Keys(topicConfigDefs()))
	}
	entries := map[string]kafka.ConfigEntry{}
	for _, name := range requested {
		if value, ok := a.defaultOf(name); ok {
			entries[name] = kafka.ConfigEntry{Value: value, Type: configTypes[topicConfigDefs()[name].Type]}
		}
	}
	for name, value := range overrides {
		value = canonicalValue(name, value)
		// With HidesDefaults, an override that equals the default is not reported as set on the topic, as in Redpanda.
		if defaultValue, ok := a.defaultOf(name); !a.HidesDefaults || !ok || defaultValue != value {
			entries[name] = kafka.ConfigEntry{Value: value, Type: configTypes[topicConfigDefs()[name].Type], Dynamic: true}
		}
	}
	return entries
}

// defaultOf returns the value that a topic config has if it is not set on the topic: the value of the matching broker config,
// or else Kafka's built-in default. It returns false if there is neither.
func (a *Admin) defaultOf(name string) (string, bool) {
	o := topicConfigDefs()[name]
	for _, synonym := range o.Synonyms {
		if value, set := a.clusterWideConfigs[synonym.Name]; set && name != minInSyncReplicasConfig {
			return canonicalValue(name, synonym.Convert(value)), true
		}
	}
	switch {
	case o.Default == nil:
		return "", false
	case name == minInSyncReplicasConfig:
		return cmp.Or(a.MinInSync, *o.Default), true
	}
	return *o.Default, true
}

// canonicalValue returns a value as Kafka describes it. Kafka stores the text that was written, but parses and formats it again
// for a description, so that " TRUE" becomes "true" (parseValue and convertToString in ConfigDef).
func canonicalValue(name, value string) string {
	text := strings.TrimSpace(value)
	switch topicConfigDefs()[name].Type {
	case configdef.String:
		return text
	case configdef.Boolean:
		return strings.ToLower(text)
	case configdef.Int, configdef.Long:
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			return strconv.FormatInt(n, 10)
		}
	case configdef.Double:
		if n, err := strconv.ParseFloat(strings.TrimRight(text, "fFdD"), 64); err == nil {
			return javaDouble(n)
		}
	case configdef.List:
		return distinctItems(text)
	}
	return value
}

func distinctItems(list string) string {
	var items []string
	for item := range strings.SplitSeq(list, ",") {
		if item = strings.TrimSpace(item); !slices.Contains(items, item) {
			items = append(items, item)
		}
	}
	return strings.Join(items, ",")
}

// javaDouble formats a number like Java's Double.toString. It handles only numbers from 0 to 1, which is the range of all topic
// configs of the type double.
func javaDouble(n float64) string {
	digits, exponent := strconv.FormatFloat(n, 'f', -1, 64), ""
	if n > 0 && n < 0.001 {
		digits, exponent, _ = strings.Cut(strconv.FormatFloat(n, 'e', -1, 64), "e-")
		exponent = "E-" + strings.TrimLeft(exponent, "0")
	}
	if !strings.Contains(digits, ".") {
		digits += ".0"
	}
	return digits + exponent
}

// applyConfigOps returns the configs of a topic after a change, or the error with which Kafka refuses the whole change.
func (a *Admin) applyConfigOps(before map[string]string, ops []kafka.ConfigOp) (map[string]string, error) {
	after := make(map[string]string, len(before))
	maps.Copy(after, before)
	for i, op := range ops {
		switch {
		case op.Append || op.Subtract:
			panic("the fake Kafka only sets and deletes options")
		case slices.ContainsFunc(ops[:i], func(earlier kafka.ConfigOp) bool { return earlier.Name == op.Name }):
			return nil, ErrInvalidRequest
		case op.Delete:
			delete(after, op.Name)
			continue
		}
		if err := a.validateValue(op.Name, op.Value); err != nil {
			return nil, err
		}
		// Normalise is a hook with which a test changes the value that is stored; by default it changes nothing. canonicalValue,
		// in contrast, only formats a stored value when it is read.
		after[op.Name] = a.Normalise(op.Name, op.Value)
	}
	return after, a.validateCombination(before, after)
}

func (a *Admin) validateValue(name, value string) error {
	o, known := topicConfigDefs()[name]
	switch {
	// OwnOptions lists topic configs that Apache Kafka lacks, but that the simulated vendor's Kafka accepts with any value.
	case !known && slices.Contains(a.OwnOptions, name):
		return nil
	case !known:
		return invalidConfig("Unknown topic config name: %s", name)
	}
	if err := o.Check(canonicalValue(name, value)); err != nil {
		return invalidConfig("Invalid value %s for configuration %s: %v", value, name, err)
	}
	return nil
}

// validateCombination checks the configs of a topic against each other, with the rules of validateTopicLogConfigValues in Kafka's
// LogConfig.
func (a *Admin) validateCombination(before, after map[string]string) error {
	oldConfig, newConfig := effectiveConfig{a, before}, effectiveConfig{a, after}
	switch {
	case newConfig.number("min.compaction.lag.ms") > newConfig.number("max.compaction.lag.ms"):
		return invalidConfig("min.compaction.lag.ms is above max.compaction.lag.ms")
	case newConfig.isTrue("remote.storage.enable"):
		return a.validateTieredStorage(newConfig)
	case oldConfig.isTrue("remote.storage.enable") && !newConfig.isTrue("remote.log.delete.on.disable"):
		return invalidConfig("It is invalid to disable remote storage without deleting remote data")
	}
	return nil
}

func (a *Admin) validateTieredStorage(config effectiveConfig) error {
	switch {
	case a.clusterWideConfigs[TieredStorage] != "true":
		return invalidConfig("Tiered Storage functionality is disabled in the broker")
	case strings.Contains(config.value("cleanup.policy"), "compact"):
		return invalidConfig("Remote log storage is unsupported for the compacted topics")
	}
	const unlimited, sameAsTotal = -1, -2
	for _, name := range []string{"retention.ms", "retention.bytes"} {
		switch total, local := config.number(name), config.number("local."+name); {
		case local == sameAsTotal || local == total:
		case config.isTrue("remote.log.copy.disable"):
			return invalidConfig("local.%s and %[1]s must be identical when remote.log.copy.disable is true", name)
		case total > unlimited && (local == unlimited || local > total):
			return invalidConfig("local.%s must not be more than %[1]s", name)
		}
	}
	return nil
}

// effectiveConfig reads the configs of a topic, and falls back to the cluster's default for a config that is not set.
type effectiveConfig struct {
	cluster   *Admin
	overrides map[string]string
}

func (e effectiveConfig) value(name string) string {
	if value, set := e.overrides[name]; set {
		return canonicalValue(name, value)
	}
	value, _ := e.cluster.defaultOf(name)
	return value
}

func (e effectiveConfig) isTrue(name string) bool { return e.value(name) == "true" }

// number returns zero if a test has stored a value that is not a number.
func (e effectiveConfig) number(name string) int64 {
	n, _ := strconv.ParseInt(e.value(name), 10, 64)
	return n
}

func invalidConfig(format string, args ...any) error {
	return &kafka.Error{Code: 40, Name: "INVALID_CONFIG", Message: fmt.Sprintf(format, args...)}
}
