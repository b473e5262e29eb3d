// Package releases searches for valid releases that admission refuses because of the order in which their objects are
// applied, or that cannot be undone although they never took effect. It calls the real webhooks and the real `sluice validate`.
package releases

import (
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/template"
)

const namespace, kafkaName, controllerPool = "kafka", "shop", "controllers"

// values describe a cluster, as the values of a Helm chart do.
type values struct {
	RunBySluice, CruiseControl bool
	Version                    string
	Factor, RetentionHours     int
	// IngressHosts is the number of brokers for which an ingress listener has a host. With 0, there is no such listener.
	IngressHosts int
	// HasVolume and HasMount say whether the Kafka defines and mounts a templated volume.
	HasVolume, HasMount bool
	// Pools are the pools of brokers.
	Pools  []pool
	Topics []topic
}

type pool struct {
	Name                  string
	Nodes, Disks, SizeGiB int
	HasVolume, HasMount   bool
}

type topic struct {
	Name                                 string
	Partitions, Replicas, RetentionHours int
	Protected, NeedsNewKafka             bool
}

func (v values) clone() values {
	v.Pools, v.Topics = slices.Clone(v.Pools), slices.Clone(v.Topics)
	return v
}

func (v values) brokers() (count int) {
	for _, p := range v.Pools {
		count += p.Nodes
	}
	return count
}

//go:embed manifests.tmpl
var templateText string

var templates = template.Must(template.New("").Funcs(template.FuncMap{
	"hoursInMs": func(hours int) int { return hours * 3_600_000 },
}).Parse(templateText))

// manifests are YAML documents by KIND/NAME.
type manifests map[string]string

func (v values) render() (manifests, error) {
	inputs := map[string]any{"Kafka/" + kafkaName: v, "KafkaNodePool/" + controllerPool: pool{Name: controllerPool, Nodes: 3, Disks: 1, SizeGiB: 1, HasVolume: true}}
	for _, p := range v.Pools {
		inputs["KafkaNodePool/"+p.Name] = p
	}
	for _, t := range v.Topics {
		inputs["KafkaTopic/"+t.Name] = t
	}
	all := manifests{}
	for id, input := range inputs {
		kind, _, _ := strings.Cut(id, "/")
		var text strings.Builder
		if err := templates.ExecuteTemplate(&text, kind, input); err != nil {
			return nil, fmt.Errorf("rendering %s: %w", id, err)
		}
		all[id] = text.String()
	}
	return all, nil
}

// changedFrom returns the sorted IDs of the objects that are added, changed or removed.
func (m manifests) changedFrom(old manifests) []string {
	both := maps.Clone(old)
	maps.Copy(both, m)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(both)), func(id string) bool { return m[id] == old[id] })
}
