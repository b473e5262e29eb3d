package paired

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/sequences"
)

// Retention is a number of days, or one of the constants.
type Retention string

// The retentions that are no number of days. Typo is a value of retention.ms that Kafka refuses.
const (
	Inherited Retention = ""
	Unlimited Retention = "-1"
	Typo      Retention = "7d"
)

// in returns the retention in a unit of which a day has perDay.
func (r Retention) in(perDay int64) string {
	if days, err := strconv.ParseInt(string(r), 10, 64); err == nil && days > 0 {
		return strconv.FormatInt(days*perDay, 10)
	}
	return string(r)
}

func (r Retention) minutes() string { return r.in(int64(day.Minutes())) }

func (r Retention) milliseconds() string { return r.in(day.Milliseconds()) }

// Resource identifies a manifest. Only a KafkaTopic has a Topic.
type Resource struct {
	Kind  string
	File  File
	Topic string
}

var (
	theKafka = Resource{Kind: apiv1.KindKafka, File: ClusterFile}
	thePool  = Resource{Kind: apiv1.KindKafkaNodePool, File: ClusterFile}
)

func topicIn(file File, topic string) Resource { return Resource{apiv1.KindKafkaTopic, file, topic} }

func (r Resource) name() string {
	switch r {
	case theKafka:
		return sequences.Cluster
	case thePool:
		return "nodes"
	}
	return string(r.File) + "-" + r.Topic
}

// Manifest has the fields of a resource that stories change. The Retention of the Kafka is the default of its topics.
type Manifest struct {
	Resource
	Retention Retention
	// Policy is the value of the annotation sluice.dev/deletion-policy.
	Policy string
}

// String returns the manifest as a part of a report.
func (m Manifest) String() string {
	return "{" + strings.Join(strings.Fields(fmt.Sprintln(m.Kind, m.name(), m.Retention, m.Policy)), " ") + "}"
}

// Field is the part of a manifest that an edit changes.
type Field string

// The fields of an edit. Drop removes the manifest from its file.
const (
	SetRetention Field = "retention"
	SetPolicy    Field = "deletion-policy"
	Drop         Field = "drop"
)

// Edit changes one field of a manifest, and adds the manifest if the file lacks it. The empty value removes the field.
type Edit struct {
	Resource
	Field Field
	Value string
}

// String returns the edit as a part of a report.
func (e Edit) String() string { return fmt.Sprintf("{%s %s=%q}", e.name(), e.Field, e.Value) }

// manifests is a list that is never changed in place.
type manifests []Manifest

func (all manifests) find(r Resource) (Manifest, bool) {
	if i := slices.IndexFunc(all, func(m Manifest) bool { return m.Resource == r }); i >= 0 {
		return all[i], true
	}
	return Manifest{Resource: r}, false
}

func (all manifests) has(r Resource) bool {
	_, found := all.find(r)
	return found
}

func (all manifests) where(keep func(Manifest) bool) manifests {
	return slices.DeleteFunc(slices.Clone(all), func(m Manifest) bool { return !keep(m) })
}

func (all manifests) in(file File) manifests {
	return all.where(func(m Manifest) bool { return m.File == file })
}

func (all manifests) without(r Resource) manifests {
	return all.where(func(m Manifest) bool { return m.Resource != r })
}

func (all manifests) notIn(others manifests) manifests {
	return all.where(func(m Manifest) bool { return !others.has(m.Resource) })
}

// with replaces or appends a manifest.
func (all manifests) with(changed Manifest) manifests {
	all = slices.Clone(all)
	if i := slices.IndexFunc(all, func(m Manifest) bool { return m.Resource == changed.Resource }); i >= 0 {
		all[i] = changed
		return all
	}
	return append(all, changed)
}

func (all manifests) edited(edits []Edit) manifests {
	for _, e := range edits {
		m, _ := all.find(e.Resource)
		switch e.Field {
		case SetRetention:
			m.Retention = Retention(e.Value)
		case SetPolicy:
			m.Policy = e.Value
		case Drop:
			all = all.without(e.Resource)
			continue
		}
		all = all.with(m)
	}
	return all
}
