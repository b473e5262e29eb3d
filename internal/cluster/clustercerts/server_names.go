package clustercerts

import (
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

// clusterDomain is the default DNS domain of Kubernetes clusters.
const clusterDomain = ".cluster.local"

// serverNames are the DNS names by which clients connect to a node, the same as in the certificates of
// Strimzi (KafkaCluster.generateCertificatesSecret): those of its pod and, for brokers, of the Services.
func serverNames(kafka *apiv1.Kafka, n nodepool.Node) []string {
	pod := brokerconfig.PodHost(kafka.Name, kafka.Namespace, n.Pod)
	names := []string{pod, pod + clusterDomain}
	if !n.Broker {
		return names
	}
	for _, service := range []string{brokerpod.BootstrapServiceName(kafka.Name), brokerconfig.HeadlessService(kafka.Name)} {
		inNamespace := service + "." + kafka.Namespace
		names = append(names, inNamespace+".svc", inNamespace+".svc"+clusterDomain, inNamespace, service)
	}
	return names
}

// publicNames are the server names that the user's own issuer signs. Short ones mean another cluster in another
// namespace, whose clients may trust the same issuer.
func publicNames(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return !strings.HasSuffix(name, ".svc") && !strings.HasSuffix(name, ".svc"+clusterDomain)
	})
}
