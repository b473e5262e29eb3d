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

// portForMigrationStage returns the port at which the operator reaches a node's control plane or replication listener, and
// reports whether the connection uses mutual TLS. Any other port belongs to a user-defined listener, and is returned
// unchanged.
//
// A cluster migrates from plaintext to TLS in stages, with a rolling restart for each stage. The values of
// brokerconfig.EncryptionStage are these stages, in order. In the middle, at the stage ConnectsToTemporaryPorts, the nodes connect to each
// other on temporary TLS ports. The result depends on the node's stage:
//   - Before ConnectsToTemporaryPorts: the usual port without TLS. The operator needs no certificate, because ACLs are not enforced yet.
//   - At ConnectsToTemporaryPorts: the temporary port with TLS.
//   - After ConnectsToTemporaryPorts: the usual port with TLS.
//
// A broker's metadata lists only the brokers that also have the listener on which the request arrived (KRaftMetadataCache in
// Kafka). During a rolling restart, the other brokers may be one stage behind or ahead. So the operator may use a temporary
// port only if it is open in both neighboring stages too. That is true only at ConnectsToTemporaryPorts.
func portForMigrationStage(port string, stage brokerconfig.EncryptionStage) (actual string, encrypted bool) {
	for usual, temporary := range map[int]int{
		brokerconfig.ControlPlanePort: brokerconfig.TemporaryControlPlanePort,
		brokerconfig.ReplicationPort:  brokerconfig.TemporaryReplicationPort,
	} {
		switch {
		case port != strconv.Itoa(usual) && port != strconv.Itoa(temporary):
			continue
		case stage == brokerconfig.ConnectsToTemporaryPorts:
			return strconv.Itoa(temporary), true
		default:
			return strconv.Itoa(usual), stage > brokerconfig.ConnectsToTemporaryPorts
		}
	}
	return port, false
}

// Encrypted reports whether all brokers of a Kafka accept TLS connections with the operator's certificate, at the address
// that Bootstrap returns. It returns ErrNoPod if the Kafka has no broker pod. apiReader should read from the API server, not
// a cache.
func Encrypted(ctx context.Context, apiReader client.Reader, kafka types.NamespacedName) (bool, error) {
	var pods corev1.PodList
	err := apiReader.List(ctx, &pods, client.InNamespace(kafka.Namespace), client.MatchingLabels{
		apiv1.LabelCluster: kafka.Name, apiv1.LabelComponentType: apiv1.ComponentKafka, apiv1.LabelBrokerRole: "true",
	})
	if err != nil {
		return false, fmt.Errorf("listing the brokers of Kafka %s: %w", kafka, err)
	}
	if len(pods.Items) == 0 {
		return false, fmt.Errorf("%w: the Kafka %s has no brokers", ErrNoPod, kafka)
	}
	return !slices.ContainsFunc(pods.Items, func(p corev1.Pod) bool {
		return brokerconfig.EncryptionOf(&p) < brokerconfig.ConnectsToTemporaryPorts
	}), nil
}

// Bootstrap returns the address at which the operator reaches any broker of a Kafka that Sluice runs.
func Bootstrap(kafka types.NamespacedName) string {
	return net.JoinHostPort(brokerpod.BootstrapServiceName(kafka.Name)+"."+kafka.Namespace+".svc", strconv.Itoa(brokerconfig.ReplicationPort))
}
