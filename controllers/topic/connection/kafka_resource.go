package connection

import (
	"context"

	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kube/reach"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

// ClusterOf returns the connection settings for a Kafka resource, and the problem that prevents connecting, if any. If the
// resource names a Secret, the choice of the listener is preliminary: it is repeated after the Secret has been read, because
// the listener must accept those credentials.
func ClusterOf(k *apiv1.Kafka) (Cluster, *BlockedError) {
	settings := reach.SettingsOf(k)
	cluster := Cluster{
		Name: k.Name, Namespaces: []string{k.Namespace}, Kafka: settings.Kafka, UID: k.UID,
		Credentials: settings.Credentials, ListenerNamed: settings.ListenerNamed, listeners: settings.Listeners,
	}
	// If the Kafka leaves reassignments to another tool, such as Cruise Control, Sluice's own reassignment engine is not used.
	// NoEngine then has the message that explains why Sluice cannot change replication factors.
	if blocker := moves.PolicyOf(k).Blocker(moves.ReplicationFactor); blocker.Cause == moves.OtherEngine {
		cluster.NoEngine = blocker.Message
	}
	// If Sluice runs the Kafka (HandedOver), and the user chose neither a listener nor credentials, the operator authenticates
	// with the operator's own client certificate.
	cluster.OwnCertificate = k.HandedOver() && !cluster.ListenerNamed && cluster.Credentials == nil
	route, blocker := settings.Preliminary()
	cluster.BootstrapServers, cluster.Security = route.BootstrapServers, route.Security
	return cluster, blocker
}

// ConfigOf returns the client configuration for a Kafka that another operator, such as Strimzi, runs. The configuration has the
// same listener and credentials that the topic controller uses. An error tells the user what to correct. live should bypass the
// cache.
func ConfigOf(ctx context.Context, live client.Reader, k *apiv1.Kafka) (kafka.Config, error) {
	route, err := reach.NewFinder(live, nil, false).Find(ctx, reach.SettingsOf(k))
	if err != nil {
		return kafka.Config{}, err
	}
	return route.Config(live, client.ObjectKeyFromObject(k)), nil
}
