package connection

import (
	"context"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/kube/brokerhosts"
)

// resolveAddress returns the cluster's settings with the address to connect to. Normally, that is the address of the listener
// that was chosen from the Kafka resource.
//
// The exception is a cluster that Sluice runs itself and whose brokers use TLS. These brokers accept the operator's own client
// certificate at a separate address, whatever the Kafka's listeners require, so resolveAddress returns that address. Whether
// the brokers use TLS is read from their pods.
func (c *Connection) resolveAddress(ctx context.Context) (Cluster, error) {
	cluster, blocker := c.Cluster()
	if cluster.OwnCertificate && c.pool.RunsClusters {
		ctx, cancel := context.WithTimeout(ctx, RequestTimeout)
		defer cancel()
		encrypted, err := brokerhosts.Encrypted(ctx, c.pool.Live, *cluster.Kafka)
		switch {
		case encrypted:
			cluster.BootstrapServers, cluster.Security = []string{brokerhosts.Bootstrap(*cluster.Kafka)}, security.Config{}
			return cluster, nil
		case err != nil && c.Connected():
			// The pods cannot be read, or none exists at the moment. The existing connection keeps its settings.
			return c.connectedWith, nil
		case err != nil && (blocker == nil || !blocker.Temporary):
			// For example, a new cluster has no pods yet. This error is returned even if no listener is suitable (blocker),
			// because no listener is needed if the brokers turn out to use TLS.
			return cluster, err
		}
	}
	if blocker != nil {
		return cluster, blocker
	}
	return cluster, nil
}
