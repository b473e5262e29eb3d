package clustercerts

import (
	"cmp"
	"slices"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

// defaultDomain is the DNS domain of most Kubernetes clusters. Certificates include it even if another domain is configured,
// because DNS may serve both.
const defaultDomain = "cluster.local"

// serverNames returns the DNS names by which clients connect to a node: the names of its pod and, for a broker, of the
// Services. Strimzi's certificates have the same names (KafkaCluster.generateCertificatesSecret).
//
// qualified has only the names that include ".svc". These are the names to request from a cert-manager issuer that the user
// has named in the Kafka. A short name, such as shop-kafka-bootstrap, could also refer to a cluster in another namespace,
// whose clients may trust the same issuer.
func (c *cluster) serverNames(n nodepool.Node) (all, qualified []string) {
	add := func(host string, short ...string) {
		full := slices.Compact([]string{host, host + "." + defaultDomain, host + "." + cmp.Or(c.Domain, defaultDomain)})
		all, qualified = slices.Concat(all, full, short), append(qualified, full...)
	}
	add(brokerconfig.PodHost(c.Kafka.Name, c.Kafka.Namespace, n.Pod))
	if n.Broker {
		for _, service := range []string{brokerpod.BootstrapServiceName(c.Kafka.Name), brokerconfig.HeadlessService(c.Kafka.Name)} {
			inNamespace := service + "." + c.Kafka.Namespace
			add(inNamespace+".svc", inNamespace, service)
		}
	}
	return all, qualified
}
