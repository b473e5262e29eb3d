package kafka

import (
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file has a hand-written decoder for DescribeConfigs responses about topics, which allocates less memory than the
// decoder of kmsg, franz-go's protocol package.

// configsRequest is a DescribeConfigs request for topics whose response is decoded as a configsAnswer. op describes the call
// in error messages.
type configsRequest struct {
	*kmsg.DescribeConfigsRequest
	op   operation
	keep configFilter
}

// lastConfigsVersion is the newest version of DescribeConfigs that configsAnswer can read.
const lastConfigsVersion = 4

// MaxVersion implements kmsg.Request.
func (configsRequest) MaxVersion() int16 { return lastConfigsVersion }

// ResponseKind implements kmsg.Request.
func (r configsRequest) ResponseKind() kmsg.Response {
	return &configsAnswer{
		DescribeConfigsResponse: kmsg.DescribeConfigsResponse{Version: r.Version},
		op:                      r.op, keep: r.keep, topics: make(map[string]TopicConfig, len(r.Resources)),
		entriesByEncoding: map[string]map[string]ConfigEntry{},
	}
}

// configFilter names the configs that are decoded even if they are not set on a topic. If it is empty, all configs are decoded.
type configFilter map[string]struct{}

// configsAnswer decodes a DescribeConfigsResponse, but only the configs in keep and those that are set on a topic. kmsg's own
// decoder would allocate all configs, more than thirty per topic. That causes more runs of Go's garbage collector, each of
// which has to scan all the topics that the operator holds in memory.
type configsAnswer struct {
	kmsg.DescribeConfigsResponse
	op     operation
	keep   configFilter
	topics map[string]TopicConfig
	// entriesByEncoding caches decoded entries by their encoded bytes, because most topics have identical configs.
	entriesByEncoding map[string]map[string]ConfigEntry
	// keptConfigs and keptBytes are scratch buffers for the topic that is being decoded: the configs that pass the filter,
	// and their encoded bytes, which are the key in entriesByEncoding.
	keptConfigs []wireConfig
	keptBytes   []byte
}

// wireConfig is a config whose name and value still point into the response buffer.
type wireConfig struct {
	name, value []byte
	entry       ConfigEntry
}

// ReadFrom implements kmsg.Response.
func (a *configsAnswer) ReadFrom(src []byte) error {
	r := &wireReader{Reader: kbin.Reader{Src: src}, flexible: a.IsFlexible()}
	a.ThrottleMillis = r.Int32()
	for n := r.arrayLen(); n > 0 && r.Ok(); n-- {
		code, message := r.Int16(), string(r.stringBytes())
		r.Int8() // the type of the resource
		name := string(r.stringBytes())
		config := TopicConfig{Entries: a.readEntries(r)}
		if code != 0 {
			config = TopicConfig{Err: a.op.itemError(name, status{code: code, message: new(message)})}
		}
		a.topics[name] = config
		r.skipTags()
	}
	r.skipTags()
	return r.Complete()
}

// readEntries decodes the configs of one topic. Topics with identical configs get the same map.
func (a *configsAnswer) readEntries(r *wireReader) map[string]ConfigEntry {
	a.keptConfigs, a.keptBytes = a.keptConfigs[:0], a.keptBytes[:0]
	for n := r.arrayLen(); n > 0 && r.Ok(); n-- {
		fromConfigStart := r.Src
		config := wireConfig{r.stringBytes(), r.stringBytes(), a.readProperties(r)}
		if _, named := a.keep[string(config.name)]; named || config.entry.Dynamic || len(a.keep) == 0 {
			a.keptConfigs, a.keptBytes = append(a.keptConfigs, config),
				append(a.keptBytes, fromConfigStart[:len(fromConfigStart)-len(r.Src)]...)
		}
	}
	entries, cached := a.entriesByEncoding[string(a.keptBytes)]
	if !cached {
		entries = entriesOf(a.keptConfigs)
		a.entriesByEncoding[string(a.keptBytes)] = entries
	}
	return entries
}

func entriesOf(configs []wireConfig) map[string]ConfigEntry {
	entries := make(map[string]ConfigEntry, len(configs))
	for _, config := range configs {
		if !config.entry.Sensitive {
			config.entry.Value = string(config.value)
		}
		entries[string(config.name)] = config.entry
	}
	return entries
}

// readProperties decodes the fields that follow a config's value.
func (a *configsAnswer) readProperties(r *wireReader) ConfigEntry {
	entry := ConfigEntry{ReadOnly: r.Bool()}
	source := kmsg.ConfigSource(r.Int8()) // in version 0, this byte only says whether the value is a default
	entry.Dynamic, entry.Sensitive = a.Version >= 1 && source == kmsg.ConfigSourceDynamicTopicConfig, r.Bool()
	if a.Version >= 1 {
		for synonyms := r.arrayLen(); synonyms > 0 && r.Ok(); synonyms-- {
			r.stringBytes() // the name
			r.stringBytes() // the value
			r.Int8()        // the source
			r.skipTags()
		}
	}
	if a.Version >= 3 {
		entry.Type = ConfigType(r.Int8())
		r.stringBytes() // the documentation
	}
	r.skipTags()
	return entry
}
