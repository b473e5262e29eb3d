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
	// listenerProblem is what prevents connecting through the Kafka's listeners, or nil. It is Temporary if the Kafka's status
	// has no address yet, and a temporary problem is reported in preference to an error from reading the pods.
	cluster, listenerProblem := c.Cluster()
	// OwnCertificate means that the operator may use the operator's client certificate for this cluster. c.pool is the pool of all
	// Kafka connections, and its field Live reads from the API server without a cache.
	if cluster.OwnCertificate && c.pool.RunsClusters {
		ctx, cancel := context.WithTimeout(ctx, RequestTimeout)
		defer cancel()
		encrypted, err := brokerhosts.Encrypted(ctx, c.pool.Live, *cluster.Kafka)
		switch {
		case encrypted:
			cluster.BootstrapServers, cluster.Security, cluster.listeners = []string{brokerhosts.Bootstrap(*cluster.Kafka)}, security.Config{}, nil
			return cluster, nil
		case err != nil && c.Connected():
			// The pods cannot be read, or none exists at the moment. The existing connection keeps its settings.
			return c.connectedWith, nil
		case err != nil && (listenerProblem == nil || !listenerProblem.Temporary):
			// It is unknown whether the brokers use TLS, for example because a new cluster has no pods yet. Return err even if
			// there is a permanent listenerProblem, such as a missing listener, because brokers with TLS need no listener.
			return cluster, err
		}
	}
	if listenerProblem != nil {
		return cluster, listenerProblem
	}
	return cluster, nil
}
