package connection

import (
	"context"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/kube/brokerhosts"
)

// target returns the cluster with the address to connect to. If Sluice runs the cluster and its brokers use TLS, they accept
// the operator's own certificate, whatever the Kafka's listeners require. A new cluster may turn out to be such a cluster, so a
// missing listener is not reported before its brokers exist.
func (c *Connection) target(ctx context.Context) (Cluster, error) {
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
			return c.connectedWith, nil
		case err != nil && (blocker == nil || !blocker.Temporary):
			return cluster, err
		}
	}
	if blocker != nil {
		return cluster, blocker
	}
	return cluster, nil
}
