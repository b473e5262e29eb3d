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

// KafkaVersion is the version of Kafka whose config definitions the fake cluster uses.
const KafkaVersion = "4.3.2"

// TieredStorage is the config of brokers without which topics cannot use tiered storage. Unlike in
// Kafka it is true until SetBrokerOption changes it.
const TieredStorage = "remote.log.storage.system.enable"

const minInSync = "min.insync.replicas"

// definitions are the configs of topics by name.
var definitions = sync.OnceValue(func() map[string]configdef.Option {
	all := map[string]configdef.Option{}
	for _, name := range configdef.TopicNames() {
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

// entries returns the effective configs of a topic whose overrides are in config. The overrides are always included. Of the
// other configs, only those in named are included, or all if named is empty.
func (a *Admin) entries(config map[string]string, named []string) map[string]kafka.ConfigEntry {
	if len(named) == 0 {
		named = slices.Collect(maps.Keys(definitions()))
	}
	entries := map[string]kafka.ConfigEntry{}
	for _, option := range named {
		if value, ok := a.defaultOf(option); ok {
			entries[option] = kafka.ConfigEntry{Value: value, Type: configTypes[definitions()[option].Type]}
		}
	}
	for option, value := range config {
		value = parsed(option, value)
		if byDefault, ok := a.defaultOf(option); !a.HidesDefaults || !ok || byDefault != value {
			entries[option] = kafka.ConfigEntry{Value: value, Type: configTypes[definitions()[option].Type], Dynamic: true}
		}
	}
	return entries
}

func (a *Admin) defaultOf(option string) (string, bool) {
	o := definitions()[option]
	for _, synonym := range o.Synonyms {
		if value, set := a.brokerOptions[synonym.Name]; set && option != minInSync {
			return parsed(option, synonym.Convert(value)), true
		}
	}
	switch {
	case o.Default == nil:
		return "", false
	case option == minInSync:
		return cmp.Or(a.MinInSync, *o.Default), true
	}
	return *o.Default, true
}

// parsed returns a value as Kafka describes it. Kafka stores the text that was written, but parses and formats it again for a
// description, so that " TRUE" becomes "true" (parseValue and convertToString in ConfigDef).
func parsed(option, value string) string {
	text := strings.TrimSpace(value)
	switch definitions()[option].Type {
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

// altered returns the configs of a topic after a change, or the error with which Kafka refuses the whole change.
func (a *Admin) altered(before map[string]string, ops []kafka.ConfigOp) (map[string]string, error) {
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
		after[op.Name] = a.Normalise(op.Name, op.Value)
	}
	return after, a.validateTogether(before, after)
}

func (a *Admin) validateValue(option, value string) error {
	o, known := definitions()[option]
	switch {
	case !known && slices.Contains(a.OwnOptions, option):
		return nil
	case !known:
		return invalidConfig("Unknown topic config name: %s", option)
	}
	if err := o.Check(parsed(option, value)); err != nil {
		return invalidConfig("Invalid value %s for configuration %s: %v", value, option, err)
	}
	return nil
}

// validateTogether checks the configs of a topic against each other, with the rules of validateTopicLogConfigValues in Kafka's
// LogConfig.
func (a *Admin) validateTogether(before, after map[string]string) error {
	was, is := inEffect{a, before}, inEffect{a, after}
	switch {
	case is.number("min.compaction.lag.ms") > is.number("max.compaction.lag.ms"):
		return invalidConfig("min.compaction.lag.ms is above max.compaction.lag.ms")
	case is.on("remote.storage.enable"):
		return a.validateTiered(is)
	case was.on("remote.storage.enable") && !is.on("remote.log.delete.on.disable"):
		return invalidConfig("It is invalid to disable remote storage without deleting remote data")
	}
	return nil
}

func (a *Admin) validateTiered(is inEffect) error {
	switch {
	case a.brokerOptions[TieredStorage] != "true":
		return invalidConfig("Tiered Storage functionality is disabled in the broker")
	case strings.Contains(is.value("cleanup.policy"), "compact"):
		return invalidConfig("Remote log storage is unsupported for the compacted topics")
	}
	const unlimited, asInTotal = -1, -2
	for _, option := range []string{"retention.ms", "retention.bytes"} {
		switch total, local := is.number(option), is.number("local."+option); {
		case local == asInTotal || local == total:
		case is.on("remote.log.copy.disable"):
			return invalidConfig("local.%s and %[1]s must be identical when remote.log.copy.disable is true", option)
		case total > unlimited && (local == unlimited || local > total):
			return invalidConfig("local.%s must not be more than %[1]s", option)
		}
	}
	return nil
}

// inEffect reads the configs of a topic, with the defaults for those that are not set.
type inEffect struct {
	cluster *Admin
	config  map[string]string
}

func (e inEffect) value(option string) string {
	if value, set := e.config[option]; set {
		return parsed(option, value)
	}
	value, _ := e.cluster.defaultOf(option)
	return value
}

func (e inEffect) on(option string) bool { return e.value(option) == "true" }

// number returns zero if a test has stored a value that is not a number.
func (e inEffect) number(option string) int64 {
	n, _ := strconv.ParseInt(e.value(option), 10, 64)
	return n
}

func invalidConfig(format string, args ...any) error {
	return &kafka.Error{Code: 40, Name: "INVALID_CONFIG", Message: fmt.Sprintf(format, args...)}
}
