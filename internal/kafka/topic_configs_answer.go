package kafka

import (
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// configsRequest asks for the options of topics, and is answered by a configsAnswer.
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
	}
}

// keptOptions has the names, each by itself, of the options that are read even if they are not set
// on a topic. If it is empty, all are read.
type keptOptions map[string]string

// configsAnswer reads a DescribeConfigsResponse of Kafka's protocol, but only the options that are
// kept. kmsg would allocate all of them, more than thirty for each topic, and each garbage collection
// visits all topics.
type configsAnswer struct {
	kmsg.DescribeConfigsResponse
	op     operation
	keep   keptOptions
	topics map[string]TopicConfig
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
	entries := map[string]ConfigEntry{}
	for n := r.count(); n > 0 && r.Ok(); n-- {
		rawName, value := r.text(), r.text()
		entry := a.readProperties(r)
		name, kept := a.keep[string(rawName)]
		if !kept && !entry.Dynamic && len(a.keep) > 0 {
			continue
		}
		if !kept {
			name = string(rawName)
		}
		if !entry.Sensitive {
			entry.Value = string(value)
		}
		entries[name] = entry
	}
	return entries
}

// readProperties reads what follows the value of an option.
func (a *configsAnswer) readProperties(r *wireReader) ConfigEntry {
	entry := ConfigEntry{ReadOnly: r.Bool()}
	source := kmsg.ConfigSource(r.Int8()) // in version 0 it only says whether the value is a default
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

// wireReader reads the types whose form differs in the flexible versions of the protocol (KIP-482).
type wireReader struct {
	kbin.Reader
	flexible bool
}

// count returns the length of an array.
func (r *wireReader) count() int32 {
	if r.flexible {
		return r.CompactArrayLen()
	}
	return r.ArrayLen()
}

// text returns a string without copying it; null is empty.
func (r *wireReader) text() []byte {
	if r.flexible {
		return r.Span(max(0, int(r.Uvarint())-1))
	}
	return r.Span(max(0, int(r.Int16())))
}

func (r *wireReader) skipTags() {
	if r.flexible {
		kmsg.SkipTags(&r.Reader)
	}
}
