package configdef

import (
	_ "embed" // the table
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
)

//go:embed options.json
var data []byte

// Release is a version of Kafka whose configs are known.
type Release struct {
	// Kafka is its version, such as "4.3.2": the newest patch release when the table was generated.
	Kafka string `json:"kafka"`
	// OldestLevel is the feature level of the first of MetadataVersions. Each later entry is one level higher.
	OldestLevel int16 `json:"oldestLevel"`
	// MetadataVersions are the metadata versions that the release supports, in ascending order, such as "4.3-IV0"
	// (org.apache.kafka.server.common.MetadataVersion, up to the newest for production).
	MetadataVersions []string `json:"metadataVersions"`
}

// Table is the stored form of the generated config definitions.
type Table struct {
	// Releases in ascending order.
	Releases []Release `json:"releases"`
	// Topic and Broker hold the definitions of topic configs and broker configs. They are sorted by name, and definitions of
	// the same name by their oldest release.
	Topic  []Definition `json:"topic"`
	Broker []Definition `json:"broker"`
}

// Definition is a config definition together with the releases that share it.
type Definition struct {
	// In lists the Kafka versions of those releases.
	In []string `json:"in"`
	Option
}

// variant is a config definition with its releases as a bit mask. The lowest bit is the oldest release.
type variant struct {
	releases uint64
	option   *Option
}

type index map[string][]variant

type tables struct {
	releases      []Release
	minors        []string // of the releases, such as 4.3
	topic, broker index
	topicNames    []string
	brokerNames   []string
}

// load parses the embedded table on first use, so that a process that never validates a config saves half a megabyte of
// memory.
var load = sync.OnceValue(func() tables {
	t, err := parseTable(data)
	if err != nil {
		panic(err) // the tests load the same data
	}
	return t
})

func parseTable(data []byte) (tables, error) {
	var stored Table
	if err := json.Unmarshal(data, &stored); err != nil {
		return tables{}, fmt.Errorf("reading the table of kafka's options: %w", err)
	}
	t := tables{releases: stored.Releases}
	bits := make(map[string]uint64, len(stored.Releases))
	for i, r := range stored.Releases {
		bits[r.Kafka] = 1 << i
		minor, _, ok := splitVersion(r.Kafka)
		if !ok || len(r.MetadataVersions) == 0 || r.OldestLevel < 1 {
			return tables{}, fmt.Errorf("the table of kafka's options has an invalid release %q: it needs a version, its metadata versions, and the level of the oldest", r.Kafka)
		}
		t.minors = append(t.minors, minor)
	}
	var err error
	if t.topic, err = indexOf(stored.Topic, bits); err != nil {
		return tables{}, err
	}
	if t.broker, err = indexOf(stored.Broker, bits); err != nil {
		return tables{}, err
	}
	t.topicNames, t.brokerNames = slices.Sorted(maps.Keys(t.topic)), slices.Sorted(maps.Keys(t.broker))
	return t, nil
}

func indexOf(definitions []Definition, bits map[string]uint64) (index, error) {
	x := make(index, len(definitions))
	for i := range definitions {
		d := &definitions[i]
		v := variant{option: &d.Option}
		for _, version := range d.In {
			bit, ok := bits[version]
			if !ok {
				return nil, fmt.Errorf("option %s is listed for kafka %s, which is not a release in the table", d.Name, version)
			}
			v.releases |= bit
		}
		x[d.Name] = append(x[d.Name], v)
	}
	return x, nil
}

// Topic returns the definition of a topic config in a Kafka version, whose patch number is ignored. It returns false if the
// version is unsupported or does not have the config.
func Topic(version, name string) (Option, bool) {
	return load().topic.find(version, name)
}

// Broker is like Topic, for a broker config. For a per-listener config, first remove the prefix with OfListener.
func Broker(version, name string) (Option, bool) {
	return load().broker.find(version, name)
}

// TopicNames are the names of all topic configs in any known version, sorted.
func TopicNames() []string { return slices.Clone(load().topicNames) }

// BrokerNames are the names of all broker configs in any known version, sorted.
func BrokerNames() []string { return slices.Clone(load().brokerNames) }

func (x index) find(version, name string) (Option, bool) {
	release := position(version)
	if release < 0 {
		return Option{}, false
	}
	for _, v := range x[name] {
		if v.releases&(1<<release) != 0 {
			return *v.option, true
		}
	}
	return Option{}, false
}

// OfListener splits the name of a per-listener config, such as listener.name.plain-9092.max.connections (LISTENER_CONFIG_REGEX
// in Kafka's org.apache.kafka.server.config.DynamicBrokerConfig).
func OfListener(name string) (listener, option string, ok bool) {
	rest, ok := strings.CutPrefix(name, "listener.name.")
	if !ok {
		return "", "", false
	}
	return strings.Cut(rest, ".")
}
