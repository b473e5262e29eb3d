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
	// KeyRack holds a broker's rack, if the Kafka has spec.kafka.rack. The kubelet does not
	// start the container before it exists.
	KeyRack = "rack"
	// KeyAdvertised holds the advertised listeners of a broker that needs the address of its Kubernetes node. The
	// container waits for it, too.
	KeyAdvertised = "advertised.listeners"
	// KeyMetricsRules holds a copy of the rules for the metrics exporter.
	KeyMetricsRules = "metrics.yaml"
	// keyLogging holds the configuration of Kafka's logs.
	keyLogging = "log4j2.properties"
)

//go:embed log4j2.properties
var logging string

// ConfigMap returns the ConfigMap of a node, which has the name of its pod. file is the content of
// its configuration file, metadataVersion the one for formatting new log directories, and rack the
// node's rack; nil, if it is not known yet, leaves the key out.
func ConfigMap(in Input, file, metadataVersion string, rack *string) *corev1.ConfigMap {
	data := map[string]string{
		KeyServerConfig:    file,
		KeyMetadataVersion: metadataVersion + "\n",
		keyLogging:         logging,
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
			OwnerReferences: []metav1.OwnerReference{owner(in.Kafka)},
		},
		Data: data,
	}
}

// RackKey is the label of Kubernetes nodes that has a node's rack; empty if there is none. A node
// that is only a controller has none, because racks only matter for replicas. Only the Kafka and
// the node's roles are read from the input.
func RackKey(in Input) string {
	r := in.Kafka.Spec.Kafka.Rack
	onlyController := in.Node.Controller && !in.Node.Broker
	if r == nil || onlyController || r.Type != "" && r.Type != apiv1.RackTopologyLabel {
		return ""
	}
	return r.TopologyKey
}
