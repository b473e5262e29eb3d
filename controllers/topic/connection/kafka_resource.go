package connection

import (
	"context"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/kube/brokerhosts"
)

// ClusterOf returns how to connect to the cluster of a Kafka resource, and what prevents it.
func ClusterOf(k *apiv1.Kafka) (Cluster, *BlockedError) {
	name := client.ObjectKeyFromObject(k)
	cluster := Cluster{Name: k.Name, Namespaces: []string{k.Namespace}, Kafka: &name, UID: k.UID}
	if k.TopicsEngine() == "" {
		cluster.NoEngine = noEngineCruiseControl
	}
	if secret := k.Annotations[apiv1.AnnotationTopicsCredentials]; secret != "" {
		cluster.Credentials = &client.ObjectKey{Namespace: k.Namespace, Name: secret}
	}
	cluster.ListenerNamed = k.Annotations[apiv1.AnnotationTopicsListener] != ""
	cluster.OwnCertificate = k.HandedOver() && !cluster.ListenerNamed && cluster.Credentials == nil
	listener, status, blocker := listenerOf(k)
	if blocker != nil {
		return cluster, blocker
	}
	cluster.BootstrapServers = strings.Split(status.BootstrapServers, ",")
	if listener.TLS {
		cluster.Security.TLS = &security.TLS{CA: []byte(strings.Join(status.Certificates, "\n"))}
	}
	return cluster, nil
}

// ConfigOf returns the client configuration of a Kafka that somebody else runs: the
// listener and the credentials that its topics are reconciled with. An error says what to
// correct. live should read from the API server itself.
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
