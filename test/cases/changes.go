package cases

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"
)

//go:embed changes.yaml
var changes []byte

// Change is a pair of old and new manifests, with the verdict that it must get. See changes.yaml.
type Change struct {
	Name     string         `json:"name"`
	Kafka    *ShortManifest `json:"kafka"`
	NewKafka *ShortManifest `json:"newKafka"`
	Old      ShortManifest  `json:"old"`
	New      *ShortManifest `json:"new"`
	// Errors and Warnings are names of rules, in the order of their fields.
	Errors   []string `json:"errors"`
	Warnings []string `json:"warnings"`
	// AdmissionWarnings follow Warnings, and are not reported for files.
	AdmissionWarnings []string `json:"admissionWarnings"`
}

// ShortManifest has the fields of a manifest without their nesting. A key that begins with label/ is a label, another
// key with a slash is an annotation, a key with a dot is a config, and any other key is a field of the spec.
type ShortManifest map[string]json.RawMessage

// Changes returns the pairs of manifests.
func Changes() ([]Change, error) {
	var all []Change
	if err := yaml.UnmarshalStrict(changes, &all); err != nil {
		return nil, fmt.Errorf("reading changes.yaml: %w", err)
	}
	return all, nil
}

// Manifests returns the objects before and after the change, in JSON. The one that changes is the last.
func (c Change) Manifests() (before, after []string) {
	if c.NewKafka != nil {
		return []string{c.Old.Topic("orders"), c.Kafka.Kafka()}, []string{c.Old.Topic("orders"), c.NewKafka.Kafka()}
	}
	if c.Kafka != nil {
		before, after = []string{c.Kafka.Kafka()}, []string{c.Kafka.Kafka()}
	}
	if c.New != nil {
		after = append(after, c.New.Topic("orders"))
	}
	return append(before, c.Old.Topic("orders")), after
}

// Topic returns a KafkaTopic of the cluster my-cluster.
func (m ShortManifest) Topic(name string) string {
	labels, annotations, config, spec := m.split()
	return fmt.Sprintf(`{"apiVersion": "kafka.strimzi.io/v1", "kind": "KafkaTopic", `+
		`"metadata": {"name": %q, "labels": {%s"strimzi.io/cluster": "my-cluster"}, "annotations": {%s}}, "spec": {%s"config": {%s}}}`,
		name, labels, annotations, spec, config)
}

// Kafka returns the Kafka my-cluster.
func (m ShortManifest) Kafka() string {
	_, annotations, config, spec := m.split()
	return fmt.Sprintf(`{"apiVersion": "kafka.strimzi.io/v1", "kind": "Kafka", "metadata": {"name": "my-cluster", "annotations": {%s}}, `+
		`"spec": {%s"kafka": {"listeners": [{"name": "plain", "port": 9092, "type": "internal", "tls": false}], "config": {%s}}}}`,
		annotations, spec, config)
}

func (m ShortManifest) split() (labels, annotations, config, spec string) {
	for _, key := range slices.Sorted(maps.Keys(m)) {
		switch field := fmt.Sprintf("%q: %s, ", key, m[key]); {
		case strings.HasPrefix(key, "label/"):
			labels += strings.Replace(field, "label/", "", 1)
		case strings.Contains(key, "/"):
			annotations += field
		case strings.Contains(key, "."):
			config += field
		default:
			spec += field
		}
	}
	return labels, strings.TrimSuffix(annotations, ", "), strings.TrimSuffix(config, ", "), spec
}

// Short reads the fields of a ShortManifest, such as "partitions: 3, retention.ms: 1000". It panics if they are no YAML.
func Short(fields string) ShortManifest {
	var m ShortManifest
	if err := yaml.Unmarshal([]byte("{"+fields+"}"), &m); err != nil {
		panic(err)
	}
	return m
}
