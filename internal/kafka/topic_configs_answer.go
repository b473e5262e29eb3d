package kafka

import (
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// configsRequest asks for the configs of topics, and is answered by a configsAnswer.
type configsRequest struct {
	*kmsg.DescribeConfigsRequest
	op   operation
	keep keptOptions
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
		patterns: map[string]map[string]ConfigEntry{},
	}
}

// keptOptions names the configs that are decoded even if they are not set on a topic. If it is empty, all configs are decoded.
type keptOptions map[string]struct{}

// configsAnswer decodes a DescribeConfigsResponse, but only the configs in keep and those that are set on a topic. kmsg's own
// decoder would allocate all configs, more than thirty per topic. That causes more runs of Go's garbage collector, each of
// which has to scan all the topics that the operator holds in memory.
type configsAnswer struct {
	kmsg.DescribeConfigsResponse
	op     operation
	keep   keptOptions
	topics map[string]TopicConfig
	// patterns caches decoded entries by their encoded bytes, because most topics have identical configs.
	patterns map[string]map[string]ConfigEntry
	// kept and pattern are scratch buffers for the topic that is being decoded.
	kept    []wireOption
	pattern []byte
}

// wireOption is a config whose name and value still point into the response buffer.
type wireOption struct {
	name, value []byte
	entry       ConfigEntry
}

// ReadFrom implements kmsg.Response.
func (a *configsAnswer) ReadFrom(src []byte) error {
	r := &wireReader{Reader: kbin.Reader{Src: src}, flexible: a.IsFlexible()}
	a.ThrottleMillis = r.Int32()
	for n := r.count(); n > 0 && r.Ok(); n-- {
		code, message := r.Int16(), string(r.text())
		r.Int8() // the type of the resource
		name := string(r.text())
		config := TopicConfig{Entries: a.readEntries(r)}
		if code != 0 {
			config = TopicConfig{Err: a.op.topicError(name, answer{code: code, message: new(message)})}
		}
		a.topics[name] = config
		r.skipTags()
	}
	r.skipTags()
	return r.Complete()
}

func (a *configsAnswer) readEntries(r *wireReader) map[string]ConfigEntry {
	a.kept, a.pattern = a.kept[:0], a.pattern[:0]
	for n := r.count(); n > 0 && r.Ok(); n-- {
		rest := r.Src
		o := wireOption{r.text(), r.text(), a.readProperties(r)}
		if _, named := a.keep[string(o.name)]; named || o.entry.Dynamic || len(a.keep) == 0 {
			a.kept, a.pattern = append(a.kept, o), append(a.pattern, rest[:len(rest)-len(r.Src)]...)
		}
	}
	entries, known := a.patterns[string(a.pattern)]
	if !known {
		entries = entriesOf(a.kept)
		a.patterns[string(a.pattern)] = entries
	}
	return entries
}

func entriesOf(options []wireOption) map[string]ConfigEntry {
	entries := make(map[string]ConfigEntry, len(options))
	for _, o := range options {
		if !o.entry.Sensitive {
			o.entry.Value = string(o.value)
		}
		entries[string(o.name)] = o.entry
	}
	return entries
}

// readProperties decodes the fields that follow a config's value.
func (a *configsAnswer) readProperties(r *wireReader) ConfigEntry {
	entry := ConfigEntry{ReadOnly: r.Bool()}
	source := kmsg.ConfigSource(r.Int8()) // in version 0, this byte only says whether the value is a default
	entry.Dynamic, entry.Sensitive = a.Version >= 1 && source == kmsg.ConfigSourceDynamicTopicConfig, r.Bool()
	if a.Version >= 1 {
		for synonyms := r.count(); synonyms > 0 && r.Ok(); synonyms-- {
			r.text()
			r.text()
			r.Int8()
			r.skipTags()
		}
	}
	if a.Version >= 3 {
		entry.Type = ConfigType(r.Int8())
		r.text() // the documentation
	}
	r.skipTags()
	return entry
}
