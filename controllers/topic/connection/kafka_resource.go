package connection

import (
	"context"

	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/adminlistener"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kube/brokerhosts"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

// ClusterOf returns the connection settings for a Kafka resource, and the problem that prevents connecting, if any. If the
// resource names a Secret, the choice of the listener is preliminary: it is repeated after the Secret has been read, because
// the listener must accept those credentials.
func ClusterOf(k *apiv1.Kafka) (Cluster, *BlockedError) {
	name := client.ObjectKeyFromObject(k)
	cluster := Cluster{Name: k.Name, Namespaces: []string{k.Namespace}, Kafka: &name, UID: k.UID}
	// If the Kafka leaves reassignments to another tool, such as Cruise Control, Sluice's own reassignment engine is not used.
	// NoEngine then has the message that explains why Sluice cannot change replication factors.
	if blocker := moves.PolicyOf(k).Blocker(moves.ReplicationFactor); blocker.Cause == moves.OtherEngine {
		cluster.NoEngine = blocker.Message
	}
	if secret := k.Annotations[apiv1.AnnotationTopicsCredentials]; secret != "" {
		cluster.Credentials = &client.ObjectKey{Namespace: k.Namespace, Name: secret}
	}
	// ListenerNamed records whether the user chose the listener, instead of leaving the choice to Sluice.
	cluster.ListenerNamed = k.Annotations[apiv1.AnnotationTopicsListener] != ""
	// If Sluice runs the Kafka (HandedOver), and the user chose neither a listener nor credentials, the operator authenticates
	// with the operator's own client certificate.
	cluster.OwnCertificate = k.HandedOver() && !cluster.ListenerNamed && cluster.Credentials == nil
	listeners := adminlistener.Of(k)
	if cluster.Credentials != nil {
		cluster.listeners = &listeners
	}
	return cluster.withListener(listeners, nil)
}

// ConfigOf returns the client configuration for a Kafka that another operator, such as Strimzi, runs. The configuration has the
// same listener and credentials that the topic controller uses. An error tells the user what to correct. live should bypass the
// cache.
func ConfigOf(ctx context.Context, live client.Reader, k *apiv1.Kafka) (kafka.Config, error) {
	cluster, blocker := ClusterOf(k)
	if blocker != nil {
		return kafka.Config{}, blocker
	}
	cluster, err := withSecrets(ctx, live, cluster)
	if err != nil {
		return kafka.Config{}, err
	}
	return kafka.Config{
		BootstrapServers: cluster.BootstrapServers, Security: cluster.Security, Hosts: brokerhosts.Of(live, client.ObjectKeyFromObject(k)),
	}, nil
}
