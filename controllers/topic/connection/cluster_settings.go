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
	// Namespaces are the namespaces of the cluster's KafkaTopics.
	Namespaces []string
	// BootstrapServers are host:port pairs.
	BootstrapServers []string
	// Unlabelled is set if KafkaTopics need no label strimzi.io/cluster to belong to this cluster: all KafkaTopics in the
	// namespaces are selected, whatever that label says. The controller's label selector still applies.
	Unlabelled bool
	// Kafka is the resource that describes the cluster; nil if there is none.
	Kafka *types.NamespacedName
	// LeadsTo is set for an external cluster, and has the Kafka resources that the cluster leads to if they exist.
	LeadsTo []types.NamespacedName
	// UID is the UID of the Kafka resource.
	UID types.UID
	// ListenerNamed is set if the Kafka resource names a listener in the annotation sluice.dev/topics-listener. Only such a
	// listener may receive a password over an unencrypted connection.
	ListenerNamed bool
	// OwnCertificate is set if Sluice runs the Kafka (sluice.dev/managed), and the Kafka has neither of the annotations
	// sluice.dev/topics-listener and sluice.dev/topics-credentials. It allows the operator to authenticate with the operator's
	// own client certificate. Whether the brokers accept that certificate is checked later, when connecting.
	OwnCertificate bool
	// Security has the settings that are known without reading Secrets. The contents of the Secrets are added before dialing.
	Security security.Config
	// CA, if set, is the location of the certificates that verify the brokers.
	CA *SecretKey
	// Credentials, if set, names a Secret whose data security.Parse reads.
	Credentials *types.NamespacedName
	// Login, if set, is a function that loads the current TLS and SASL settings on each call. It is used instead of Security,
	// CA and Credentials. Its errors contain no secrets.
	Login func(ctx context.Context) (security.Config, error)
	// NoEngine is a message that tells the user why Sluice cannot change replication factors in this cluster, and how to enable
	// that; NoEngineExternal is an example. It is shown only if Clients.Engine, the component that changes replication factors,
	// is nil. The default is a general message.
	NoEngine string
	// Alterable lists the topic configs that may be altered in this cluster. If it is nil, the operator-wide list applies.
	Alterable *topicplan.Alterable
	// SkipReview skips, for this cluster, the check of the broker configs, which warns if auto.create.topics.enable is true.
	SkipReview bool
	// Distinct declares that this Kafka cluster is distinct from all other configured clusters, even if one of them reports the
	// same cluster ID.
	Distinct bool

	// listeners are the listeners of the Kafka resource. They are kept until its Secret and its CA have been read.
	listeners *adminlistener.Listeners
}

// SecretKey is a key of a Secret.
type SecretKey struct {
	types.NamespacedName
	Key string
}

// ID returns the name under which the cluster appears in metrics and logs: namespace/name of its Kafka resource, or Name if it
// has no such resource. It is not the cluster ID that Kafka reports.
func (c Cluster) ID() string {
	if c.Kafka != nil {
		return c.Kafka.String()
	}
	return c.Name
}

// Kafkas returns the Kafka resources that may describe the cluster: Kafka, or else LeadsTo.
func (c Cluster) Kafkas() []types.NamespacedName {
	if c.Kafka != nil {
		return []types.NamespacedName{*c.Kafka}
	}
	return c.LeadsTo
}

// Check returns an error if the cluster lacks a name, a namespace or a bootstrap server.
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

// Serves reports whether a KafkaTopic belongs to this cluster, given its namespace and its label strimzi.io/cluster.
func (c Cluster) Serves(namespace, label string) bool {
	return (c.Unlabelled || label == c.Name) && slices.Contains(c.Namespaces, namespace)
}

// Reference returns the object to which Events about the cluster are attached: its Kafka resource. An external cluster has no
// such resource, so its Events refer to a nonexistent Kafka with the cluster's name, in the cluster's first namespace.
func (c Cluster) Reference() *corev1.ObjectReference {
	return &corev1.ObjectReference{
		APIVersion: apiv1.GroupVersion.String(), Kind: apiv1.KindKafka,
		Namespace: c.Namespaces[0], Name: c.Name, UID: c.UID,
	}
}

// These are values of Cluster.NoEngine. Each completes the status message "the replication factor cannot be changed: it is 1
// instead of 3 on partitions 0-2, and …".
const (
	// NoEngineExternal is for a cluster in externalClusters.
	NoEngineExternal = "Sluice moves replicas in an external cluster only if its entry in the chart's externalClusters has replicasEngine: builtin"
	// NoEngineTopicOnly is for the standalone topic operator.
	NoEngineTopicOnly = "the standalone topic operator moves replicas only with STRIMZI_CRUISE_CONTROL_ENABLED=true"
)
