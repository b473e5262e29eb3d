package brokerhosts

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// portOf returns the port at which the operator reaches a node's control plane or replication listener, and reports whether
// the connection uses mutual TLS. Any other port belongs to a user-defined listener, and is returned unchanged.
//
// The result depends on the node's stage in the migration from plaintext to TLS, which goes through temporary TLS ports:
//   - Before the stage TemporaryUsed, it is the usual port without TLS. Nodes still authorize every client then.
//   - At TemporaryUsed, it is the temporary port with TLS.
//   - After TemporaryUsed, it is the usual port with TLS.
//
// During a rolling restart, the other nodes may be one stage behind or ahead, and a broker reports only those brokers that
// also have the listener on which it was asked (KRaftMetadataCache in Kafka). The temporary ports are therefore used only at
// TemporaryUsed, where nodes in both adjacent stages have them open too.
func portOf(port string, stage brokerconfig.Encryption) (actual string, encrypted bool) {
	for usual, temporary := range map[int]int{
		brokerconfig.ControlPlanePort: brokerconfig.TemporaryControlPlanePort,
		brokerconfig.ReplicationPort:  brokerconfig.TemporaryReplicationPort,
	} {
		switch {
		case port != strconv.Itoa(usual) && port != strconv.Itoa(temporary):
			continue
		case stage == brokerconfig.TemporaryUsed:
			return strconv.Itoa(temporary), true
		default:
			return strconv.Itoa(usual), stage > brokerconfig.TemporaryUsed
		}
	}
	return port, false
}

// Encrypted reports whether all brokers of a Kafka accept the operator's certificate, at the address that
// Bootstrap returns. ErrNoPod means that there is no broker. The reader should ask the API server.
func Encrypted(ctx context.Context, live client.Reader, kafka types.NamespacedName) (bool, error) {
	var pods corev1.PodList
	err := live.List(ctx, &pods, client.InNamespace(kafka.Namespace), client.MatchingLabels{
		apiv1.LabelCluster: kafka.Name, apiv1.LabelComponentType: apiv1.ComponentKafka, apiv1.LabelBrokerRole: "true",
	})
	if err != nil {
		return false, fmt.Errorf("listing the brokers of Kafka %s: %w", kafka, err)
	}
	if len(pods.Items) == 0 {
		return false, fmt.Errorf("%w: the Kafka %s has no brokers", ErrNoPod, kafka)
	}
	return !slices.ContainsFunc(pods.Items, func(p corev1.Pod) bool {
		return brokerconfig.EncryptionOf(&p) < brokerconfig.TemporaryUsed
	}), nil
}

// Bootstrap returns the address at which the operator reaches any broker of a Kafka that Sluice runs.
func Bootstrap(kafka types.NamespacedName) string {
	return net.JoinHostPort(brokerpod.BootstrapServiceName(kafka.Name)+"."+kafka.Namespace+".svc", strconv.Itoa(brokerconfig.ReplicationPort))
}
