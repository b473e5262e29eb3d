package rulesdoc

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/words"
)

// existingResourcesAndClusterState separates the existing objects of an example into the resources that users write, and the
// ConfigMap in which the operator stores the observed state of the cluster. It returns the resources as YAML. The ConfigMap's
// format, which package facts defines, is internal, so its content is returned as English sentences instead.
func (e example) existingResourcesAndClusterState() (resources, clusterDescription string, err error) {
	for document := range strings.SplitSeq(e.existingYAML, "---\n") {
		if !strings.HasPrefix(document, "kind: ConfigMap\n") {
			appendDocument(&resources, document)
			continue
		}
		var cm corev1.ConfigMap
		var cluster facts.Cluster
		if err = yaml.Unmarshal([]byte(document), &cm); err == nil {
			cluster, err = facts.Decode(&cm)
		}
		if err != nil {
			return "", "", fmt.Errorf("reading the example of rule %s: %w", e.ruleName, err)
		}
		clusterDescription = describeCluster(cluster)
	}
	return resources, clusterDescription, nil
}

// describeCluster describes the observed state of a Kafka cluster in English sentences.
func describeCluster(c facts.Cluster) string {
	text := "In this example, the cluster has " + describeBrokers(c.Brokers) + "."
	for _, b := range c.Brokers {
		var volumes []string
		for _, v := range b.Volumes {
			volume := fmt.Sprintf("%s on volume %d", words.Count(v.Replicas, "replica"), v.ID)
			if v.Capacity > 0 {
				volume = fmt.Sprintf("%s on a disk of %s in rack `%s`", words.Size(v.Bytes), words.Size(v.Capacity), b.Rack)
			}
			volumes = append(volumes, volume)
		}
		if len(volumes) > 0 {
			text += fmt.Sprintf(" Broker %d holds %s.", b.ID, strings.Join(volumes, " and "))
		}
	}
	if f := c.HighestFactor; f != nil {
		text += fmt.Sprintf(" The topic `%s` has a replication factor of %d.", f.Topic, f.Factor)
	}
	for _, pool := range slices.Sorted(maps.Keys(c.MetadataVolumes)) {
		text += fmt.Sprintf(" The node pool `%s` keeps its metadata log on volume %s.", pool, words.Join(c.MetadataVolumes[pool], " or "))
	}
	return text
}

// describeBrokers groups the brokers that hold the same number of replicas.
func describeBrokers(brokers []facts.Broker) string {
	groups := map[string][]int32{}
	for _, b := range brokers {
		replicasText := ""
		if b.Replicas != nil {
			replicasText = " with " + words.Count(*b.Replicas, "replica") + " per broker"
		}
		groups[replicasText] = append(groups[replicasText], b.ID)
	}
	var parts []string
	for _, replicasText := range slices.Sorted(maps.Keys(groups)) {
		parts = append(parts, words.Brokers(groups[replicasText], len(brokers))+replicasText)
	}
	return strings.Join(parts, ", and ")
}
