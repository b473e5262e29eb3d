package controllers

import (
	"k8s.io/apimachinery/pkg/types"

	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/operator/options"
)

// externalClusters returns the Kafka clusters that have no Kafka resource, and are instead listed in the Helm value
// externalClusters. Their Secrets are in the operator's own namespace.
func externalClusters(opts options.Operator) ([]connection.Cluster, error) {
	clusters := make([]connection.Cluster, 0, len(opts.Topics.ExternalClusters))
	for _, c := range opts.Topics.ExternalClusters {
		alterableConfigs, err := c.Alterable()
		if err != nil {
			return nil, err
		}
		cluster := connection.Cluster{
			Name: c.Name, Namespaces: c.Namespaces, BootstrapServers: c.BootstrapServers, LeadsTo: opts.KafkasBehind(c),
			// Alterable has the topic configs that Sluice may change.
			Alterable: alterableConfigs,
			// SkipReview turns off the warning about brokers that have auto.create.topics.enable=true.
			SkipReview: c.SkipClusterConfigReview,
			// Distinct declares that this is a separate cluster, even if another cluster reports the same cluster ID.
			Distinct: c.DistinctCluster,
		}
		if c.ReplicasEngine == "" {
			// No engine for moving replicas is configured. NoEngine is the message that tells users why replication factors
			// cannot be changed.
			cluster.NoEngine = connection.NoEngineExternal
		}
		if c.TLS.Enabled {
			cluster.Security.TLS = &security.TLS{}
			if ca := c.TLS.CA; ca.Secret != "" {
				cluster.CA = &connection.SecretKey{Key: ca.Key}
				cluster.CA.Namespace, cluster.CA.Name = opts.Namespace, ca.Secret
			}
		}
		if c.Credentials.Secret != "" {
			cluster.Credentials = &types.NamespacedName{Namespace: opts.Namespace, Name: c.Credentials.Secret}
		}
		clusters = append(clusters, cluster)
	}
	return clusters, nil
}
