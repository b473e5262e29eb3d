package connection

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/adminlistener"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// Cluster is a Kafka cluster whose topics are reconciled.
type Cluster struct {
	// Name is the value of the label strimzi.io/cluster on the cluster's KafkaTopics.
	Name string
	// Namespaces whose resources are reconciled.
	Namespaces []string
	// BootstrapServers are host:port pairs.
	BootstrapServers []string
	// Unlabelled selects all resources in the namespaces, whatever their label. Only the
	// controller's selector applies.
	Unlabelled bool
	// Kafka is the resource that describes the cluster; nil if there is none.
	Kafka *types.NamespacedName
	// UID of that resource.
	UID types.UID
	// ListenerNamed is set if the Kafka resource explicitly names a listener, which permits sending a password to it
	// unencrypted.
	ListenerNamed bool
	// OwnCertificate is set if Sluice may run the cluster, and the resource names neither a listener
	// nor credentials: the operator's own certificate is used if the brokers accept it.
	OwnCertificate bool
	// Security has the settings that are known without reading Secrets. The contents of the Secrets are added before dialing.
	Security security.Config
	// CA, if set, is the location of the certificates that verify the brokers.
	CA *SecretKey
	// Credentials, if set, names a Secret whose data security.Parse reads.
	Credentials *types.NamespacedName
	// Login, if set, replaces Security, CA and Credentials. It reads the current settings on each call. Its errors contain no
	// secrets.
	Login func(ctx context.Context) (security.Config, error)
	// NoEngine says why no engine changes replication factors, and how to get one: see
	// NoEngineExternal. If it is empty, a general message is used.
	NoEngine string
	// Alterable lists the topic configs that may be altered in this cluster. If it is nil, the operator-wide list applies.
	Alterable *topicplan.Alterable
	// SkipReview leaves out the check of the brokers' own configs for this cluster.
	SkipReview bool
	// Distinct declares that this is a separate Kafka cluster, even if another configured cluster has the same cluster ID.
	Distinct bool

	// listeners are the listeners of the Kafka resource. They are kept until its Secret has been read and a listener can be
	// chosen.
	listeners *adminlistener.Listeners
}

// SecretKey is a key of a Secret.
type SecretKey struct {
	types.NamespacedName
	Key string
}

// ID identifies a cluster, also in metrics and logs: namespace/name of its Kafka resource, or else
// its name.
func (c Cluster) ID() string {
	if c.Kafka != nil {
		return c.Kafka.String()
	}
	return c.Name
}

// Check returns an error if the cluster cannot be served.
func (c Cluster) Check() error {
	switch {
	case c.Name == "":
		return errors.New("a kafka cluster has no name: set it to the value of the label strimzi.io/cluster of its topics")
	case len(c.Namespaces) == 0:
		return fmt.Errorf("kafka cluster %q has no namespaces: list those with its KafkaTopics", c.Name)
	case len(c.BootstrapServers) == 0:
		return fmt.Errorf("kafka cluster %q has no bootstrap servers: add at least one as host:port", c.Name)
	}
	return nil
}

// Serves reports whether resources with this cluster label in this namespace belong to the
// cluster.
func (c Cluster) Serves(namespace, label string) bool {
	return (c.Unlabelled || label == c.Name) && slices.Contains(c.Namespaces, namespace)
}

// Reference is the object of Events about the cluster itself. Without a resource, it is an object
// with the cluster's name in its first namespace.
func (c Cluster) Reference() *corev1.ObjectReference {
	return &corev1.ObjectReference{
		APIVersion: apiv1.GroupVersion.String(), Kind: apiv1.KindKafka,
		Namespace: c.Namespaces[0], Name: c.Name, UID: c.UID,
	}
}

// Reasons why a cluster has no engine that changes replication factors, for Cluster.NoEngine. Each
// continues "… on partitions 0-2, and".
const (
	// NoEngineExternal is for a cluster in externalClusters.
	NoEngineExternal = "Sluice moves replicas in an external cluster only if its entry in the chart's externalClusters has replicasEngine: builtin"
	// NoEngineTopicOnly is for the topic-only mode.
	NoEngineTopicOnly = "the standalone topic operator moves replicas only with STRIMZI_CRUISE_CONTROL_ENABLED=true"
)
