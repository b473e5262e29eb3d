package connection

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"k8s.io/utils/ptr"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/kube/reach"
)

// secretPollInterval is how often the Secrets of a connection are read again to notice changed credentials. A failed login or
// TLS handshake, or a change of the settings, causes an earlier read.
const secretPollInterval = time.Minute

// withRoute returns the cluster with its current address, CA and credentials. The result has no list of listeners: any change of
// a Cluster causes a reconnect, and a change to an unused listener should not cause one.
func (p *Pool) withRoute(ctx context.Context, cluster Cluster) (Cluster, error) {
	// Login is an optional function that loads the TLS and SASL settings. If it is set, it replaces the Secrets.
	if cluster.Login != nil {
		return cluster.withLoadedSecurity(ctx)
	}
	settings := reach.Settings{
		Name: cluster.ID(), Kafka: cluster.Kafka, UID: cluster.UID, Listeners: cluster.listeners, ListenerNamed: cluster.ListenerNamed,
		Credentials: cluster.Credentials, Fixed: reach.Route{BootstrapServers: cluster.BootstrapServers, Security: cluster.Security},
	}
	if cluster.CA != nil {
		data, err := settings.ReadSecret(ctx, p.Live, cluster.CA.NamespacedName)
		if err != nil {
			return cluster, err
		}
		tls := ptr.Deref(cluster.Security.TLS, security.TLS{})
		if tls.CA = data[cluster.CA.Key]; len(tls.CA) == 0 {
			return cluster, &BlockedError{Reason: ReasonTopicsCredentialsInvalid, Message: fmt.Sprintf(
				"the key %[2]s of the Secret %[1]s is missing or empty: set it to the CA certificates of the brokers of %[3]s, in PEM format",
				cluster.CA.NamespacedName, cluster.CA.Key, cluster.ID())}
		}
		settings.Fixed.Security.TLS = &tls
	}
	route, err := cmp.Or(p.Finder, reach.NewFinder(p.Live, nil, false)).Find(ctx, settings)
	cluster.BootstrapServers, cluster.Security, cluster.listeners = route.BootstrapServers, route.Security, nil
	return cluster, err
}

// withLoadedSecurity calls Cluster.Login, a function that loads the TLS and SASL settings, and stores the result in Security.
// It then clears Login, because changed settings are detected with reflect.DeepEqual, for which two non-nil functions are never
// equal.
func (c Cluster) withLoadedSecurity(ctx context.Context) (Cluster, error) {
	credentials, err := c.Login(ctx)
	if err != nil {
		return c, &BlockedError{Reason: ReasonTopicsCredentialsInvalid, Message: fmt.Sprintf(
			"the settings for connecting to the Kafka cluster %s cannot be read: %v", c.ID(), err)}
	}
	c.Security, c.Login = credentials, nil
	return c, nil
}
