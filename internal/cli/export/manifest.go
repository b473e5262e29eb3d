package export

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// manifest is a KafkaTopic with its fields in the order in which people usually write them. It is encoded with the same YAML
// library that kubectl uses, so that names such as "on" or "1e3" are quoted.
type manifest struct {
	APIVersion string `yaml:"apiVersion"`
	Kind       string `yaml:"kind"`
	Metadata   struct {
		Name        string            `yaml:"name"`
		Namespace   string            `yaml:"namespace,omitempty"`
		Labels      map[string]string `yaml:"labels"`
		Annotations map[string]string `yaml:"annotations"`
	} `yaml:"metadata"`
	Spec struct {
		TopicName  string `yaml:"topicName,omitempty"`
		Partitions int    `yaml:"partitions"`
		Replicas   int    `yaml:"replicas,omitempty"`
		// Config has only strings, because tools that read YAML through JSON round large numbers.
		Config map[string]string `yaml:"config,omitempty"`
	} `yaml:"spec"`
}

func (e *exporter) manifestOf(topic string, partitions []observed.Partition, configs observed.TopicConfigs) manifest {
	m := manifest{APIVersion: apiv1.GroupVersion.String(), Kind: apiv1.KindKafkaTopic}
	m.Metadata.Name, m.Metadata.Namespace = resourceName(topic), e.Namespace
	m.Metadata.Labels = map[string]string{apiv1.LabelCluster: e.Cluster}
	m.Metadata.Annotations = map[string]string{apiv1.AnnotationDeletionPolicy: apiv1.DeletionPolicyProtect}
	if m.Metadata.Name != topic {
		m.Spec.TopicName = topic
	}
	m.Spec.Partitions, m.Spec.Replicas, m.Spec.Config = len(partitions), e.replicationFactor(partitions), map[string]string{}
	var sensitiveConfigs []string
	for name, config := range configs {
		switch {
		case !config.Own || topicplan.IsThrottle(name): // skip inherited values and replication throttles
		case config.Sensitive:
			sensitiveConfigs = append(sensitiveConfigs, name)
		default:
			m.Spec.Config[name] = config.Value
		}
	}
	if slices.Sort(sensitiveConfigs); len(sensitiveConfigs) > 0 {
		// Kafka does not reveal sensitive values. List these configs as unmanaged, so that applying the manifest keeps them.
		m.Metadata.Annotations[apiv1.AnnotationUnmanagedConfig] = strings.Join(sensitiveConfigs, ",")
	}
	return m
}

// replicationFactor returns the replication factor to write into a topic's manifest. It returns 0, which omits the field, if
// applying the manifest could move replicas. That is so in two cases:
//
//   - The partitions have different replication factors.
//   - Reassignments could not be listed, and a replica is outside the ISR. A reassignment may then be in flight, during which
//     Kafka lists both the old and the new replicas, so the replica count may be too high.
func (e *exporter) replicationFactor(partitions []observed.Partition) int {
	factor := len(partitions[0].Replicas) - len(partitions[0].Removing)
	for _, p := range partitions {
		if len(p.Replicas)-len(p.Removing) != factor || e.reassignmentsUnknown && len(p.InSync) < len(p.Replicas) {
			return 0
		}
	}
	return factor
}

var nonAlphanumeric = regexp.MustCompile(`[^a-z0-9]+`)

// resourceName returns the topic's name if that is a valid Kubernetes name. Otherwise it returns a sanitized name that ends with
// a hash of the topic's name. The hash gives Orders and ORDERS different resource names, and is the same in every export.
func resourceName(topic string) string {
	if len(validation.IsDNS1123Subdomain(topic)) == 0 {
		return topic
	}
	readable := nonAlphanumeric.ReplaceAllString(strings.ToLower(topic), "-")
	hash := sha256.Sum256([]byte(topic))
	return fmt.Sprintf("%s-%x", cmp.Or(strings.Trim(readable[:min(len(readable), 200)], "-"), "topic"), hash[:4])
}
