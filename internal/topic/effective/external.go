package effective

import (
	"net"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// An entry in the chart's externalClusters usually leads to a cluster outside of Kubernetes. But it is also the way to manage
// the topics of a Kafka resource from several namespaces, and these topics then belong to that Kafka. This file makes the
// link. It uses only the entry, which an administrator writes, because a tenant can choose the cluster ID and the published
// addresses of a Kafka.

// ExternalCluster is an entry in externalClusters.
type ExternalCluster struct {
	// Name is the value of the label strimzi.io/cluster on the entry's KafkaTopics, which are in Namespaces.
	Name       string
	Namespaces []string
	// Kafkas is the result of KafkasBehind.
	Kafkas []types.NamespacedName
	// Alterable, if set, replaces the operator's list of the configs that Sluice may change.
	Alterable *topicplan.Alterable
}

// kafkaService matches the name of a Service that Strimzi or Sluice creates for a Kafka, and captures the Kafka's name.
var kafkaService = regexp.MustCompile(`^(.+)-kafka-(?:brokers|bootstrap|[a-z0-9]{1,11}-bootstrap)$`)

// KafkasBehind returns the Kafkas that an entry leads to, if they exist. If a bootstrap server is the Service of a Kafka, the
// entry leads to that Kafka. Any other address says nothing, so the entry is then taken to lead to a Kafka that has its name
// and is in one of its namespaces.
func KafkasBehind(name string, namespaces, bootstrapServers []string, operatorNamespace string) (kafkas []types.NamespacedName) {
	for _, server := range bootstrapServers {
		if k, found := kafkaOfAddress(server, operatorNamespace); found && !slices.Contains(kafkas, k) {
			kafkas = append(kafkas, k)
		}
	}
	if len(kafkas) == 0 {
		for _, namespace := range namespaces {
			kafkas = append(kafkas, types.NamespacedName{Namespace: namespace, Name: name})
		}
	}
	return kafkas
}

// kafkaOfAddress reads an address of the form [POD.]SERVICE[.NAMESPACE[.svc[.DOMAIN]]]:PORT.
func kafkaOfAddress(address, operatorNamespace string) (types.NamespacedName, bool) {
	host, _, _ := net.SplitHostPort(strings.TrimSpace(address))
	parts := strings.Split(strings.ToLower(host), ".")
	if len(parts) > 1 && strings.HasSuffix(parts[1], "-kafka-brokers") {
		parts = parts[1:]
	}
	match := kafkaService.FindStringSubmatch(parts[0])
	switch {
	case match == nil, len(parts) > 2 && parts[2] != "svc":
		return types.NamespacedName{}, false
	case len(parts) == 1:
		return types.NamespacedName{Namespace: operatorNamespace, Name: match[1]}, true
	}
	return types.NamespacedName{Namespace: parts[1], Name: match[1]}, true
}

// LeadsTo reports whether the entry leads to a Kafka.
func (c *ExternalCluster) LeadsTo(kafka *apiv1.Kafka) bool {
	return slices.Contains(c.Kafkas, types.NamespacedName{Namespace: kafka.Namespace, Name: kafka.Name})
}

// ExternalClusters are all entries in externalClusters.
type ExternalClusters []ExternalCluster

// Serving returns the entry through which Sluice reaches the topic of a KafkaTopic, or nil.
func (all ExternalClusters) Serving(t *apiv1.KafkaTopic) *ExternalCluster {
	for i := range all {
		if c := &all[i]; c.Name == t.Labels[apiv1.LabelCluster] && slices.Contains(c.Namespaces, t.Namespace) {
			return c
		}
	}
	return nil
}

// IsTopicOf reports whether a KafkaTopic belongs to a Kafka. If an entry serves the KafkaTopic, the entry decides. Otherwise,
// the KafkaTopic must be beside the Kafka.
func (all ExternalClusters) IsTopicOf(t *apiv1.KafkaTopic, kafka *apiv1.Kafka) bool {
	if c := all.Serving(t); c != nil {
		return c.LeadsTo(kafka)
	}
	return IsTopicOf(t, kafka)
}

// ClusterOf returns what decides the configs of a topic of a Kafka. alterable is the operator's list of the configs that
// Sluice may change.
func (all ExternalClusters) ClusterOf(t *apiv1.KafkaTopic, kafka *apiv1.Kafka, alterable topicplan.Alterable) Cluster {
	cluster := Cluster{Defaults: DefaultsFromKafkaSpec(kafka), Operator: AssumedOperator(kafka), Alterable: alterable}
	if c := all.Serving(t); c != nil && (cluster.Operator != Strimzi || !IsTopicOf(t, kafka)) {
		cluster.Operator, cluster.Alterable = Sluice, ptr.Deref(c.Alterable, alterable)
	}
	return cluster
}

// KafkasOf returns those of kafkas that a KafkaTopic belongs to, which is normally one. A tenant can let a Topic Operator
// watch any namespace, so such a Kafka does not count if the KafkaTopic has a Kafka in its own namespace.
func (all ExternalClusters) KafkasOf(t *apiv1.KafkaTopic, kafkas []apiv1.Kafka) (owners []*apiv1.Kafka) {
	for i := range kafkas {
		switch k := &kafkas[i]; {
		case !all.IsTopicOf(t, k):
		case k.Namespace == t.Namespace && all.Serving(t) == nil:
			return []*apiv1.Kafka{k}
		default:
			owners = append(owners, k)
		}
	}
	return owners
}
