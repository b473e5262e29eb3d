package brokerpod

import (
	_ "embed"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Keys of a node's ConfigMap.
const (
	// KeyServerConfig holds the configuration file.
	KeyServerConfig = "server.config"
	// KeyMetadataVersion holds the metadata version that new log directories are
	// formatted at.
	KeyMetadataVersion = "metadata.version"
	// KeyRack holds a broker's rack, if the Kafka has spec.kafka.rack. The operator adds the key after the pod is scheduled.
	// An environment variable of the Kafka container refers to the key, so the kubelet does not start the container until the
	// key exists.
	KeyRack = "rack"
	// KeyAdvertised holds the advertised listeners of a broker that advertises the address of its Kubernetes node. Like
	// KeyRack, it is added after scheduling, and the container does not start without it.
	KeyAdvertised = "advertised.listeners"
	// KeyMetricsRules holds a copy of the rules for the metrics exporter.
	KeyMetricsRules = "metrics.yaml"
	// keyLogging holds the configuration of Kafka's logs.
	keyLogging = "log4j2.properties"
)

//go:embed log4j2.properties
var log4jConfig string

// ConfigMap returns a node's ConfigMap, which has the same name as its pod. file is the content of the node's config file,
// and metadataVersion is used to format new log directories. rack is nil while the node's rack is not known, and the key is
// then left out.
func ConfigMap(in Input, file, metadataVersion string, rack *string) *corev1.ConfigMap {
	data := map[string]string{
		KeyServerConfig:    file,
		KeyMetadataVersion: metadataVersion + "\n",
		keyLogging:         log4jConfig,
	}
	if in.MetricsRules != "" {
		data[KeyMetricsRules] = in.MetricsRules
	}
	if rack != nil {
		data[KeyRack] = *rack
	}
	return &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{
			Name:            in.Node.Pod,
			Namespace:       in.Kafka.Namespace,
			Labels:          merge(nodeLabels(in), roleLabels(in)),
			OwnerReferences: []metav1.OwnerReference{ownerReference(in.Kafka)},
		},
		Data: data,
	}
}

// RackKey returns the label of Kubernetes nodes from which a broker gets its rack, or an empty string if racks are not used.
// A controller-only node has no rack, because racks matter only for replicas. Only in.Kafka and the roles in in.Node need to
// be set.
func RackKey(in Input) string {
	r := in.Kafka.Spec.Kafka.Rack
	onlyController := in.Node.Controller && !in.Node.Broker
	if r == nil || onlyController || r.Type != "" && r.Type != apiv1.RackTopologyLabel {
		return ""
	}
	return r.TopologyKey
}
