package connection

import (
	"context"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/kube/brokerhosts"
)

// target returns the cluster's settings with the address to connect to. Normally, that is the listener which was chosen from
// the Kafka resource.
//
// If Sluice runs the cluster and its brokers use TLS, target returns the address at which the brokers accept the operator's own
// client certificate, whatever the Kafka's listeners require. Whether they use TLS is read from the broker pods. If that fails,
// for example because a new cluster has no pods yet, an existing connection keeps its settings. Without a connection, the
// failure is returned in place of an error about an unsuitable listener, because no listener may be needed in the end.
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
