package brokerconfig

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// EncryptionStage is the stage that a node has reached in encrypting the connections between nodes. A new cluster starts at
// Encrypted if cert-manager is installed, and at Plain otherwise. A running cluster moves between these two one stage at a
// time, with a rolling restart for each stage. Nodes at adjacent stages can always connect to each other.
type EncryptionStage int

// The stages, in order. A port cannot use TLS for some nodes and plaintext for others. So the nodes move to temporary TLS
// ports while their usual ports, ControlPlanePort and ReplicationPort, are switched to TLS.
const (
	// Plain is the stage at which nodes connect to each other without TLS.
	Plain EncryptionStage = iota
	// TemporaryPortsOpen is the stage at which nodes also listen with TLS on temporary ports.
	TemporaryPortsOpen
	// ConnectsToTemporaryPorts is the stage at which nodes connect to the temporary ports.
	ConnectsToTemporaryPorts
	// UsualPortsEncrypted is the stage at which the usual ports have TLS too, but nodes still connect to the temporary ports.
	UsualPortsEncrypted
	// ConnectsToUsualPorts is the stage at which nodes connect to the usual ports again, with TLS.
	ConnectsToUsualPorts
	// Encrypted is the stage at which nodes have closed the temporary ports.
	Encrypted
)

// EnvEncryption is the environment variable that records a node's stage in its container. Unlike an annotation, it cannot be
// changed while the pod runs. Nodes at the stage Plain do not have the variable.
const EnvEncryption = "KAFKA_ENCRYPTION"

// encryptionNames are the values of EnvEncryption.
var encryptionNames = []string{"plain", "temporary-opened", "temporary-used", "ports-encrypted", "ports-used", "encrypted"}

// String is the value of EnvEncryption.
func (e EncryptionStage) String() string { return encryptionNames[e] }

// EncryptionOf is the stage of a node's pod.
func EncryptionOf(pod *corev1.Pod) EncryptionStage {
	for _, c := range pod.Spec.Containers {
		for _, e := range c.Env {
			if e.Name == EnvEncryption {
				return EncryptionStage(max(0, slices.Index(encryptionNames, e.Value)))
			}
		}
	}
	return Plain
}

// UsesCertificates reports whether the nodes of a Kafka need certificates, for TLS between the nodes or for a TLS listener.
func UsesCertificates(k *apiv1.Kafka, stage EncryptionStage) bool {
	return stage != Plain || slices.ContainsFunc(Listeners(k), func(l apiv1.KafkaListener) bool { return l.TLS })
}

// TLSDir is where a node's certificates are mounted. The constants below name the files in it.
const TLSDir = "/opt/kafka/tls"

const (
	// NodeCertificateFile has the key and the certificate of the node, signed by the cluster's CA.
	NodeCertificateFile = "node.pem"
	// ListenerCertificateFile has the key and the certificate that a broker presents to clients, if the user's own issuer signs them.
	ListenerCertificateFile = "listeners.pem"
	// ClusterCAFile has the CAs that are trusted on the listeners between nodes.
	ClusterCAFile = "cluster-ca.crt"
	// ClientsCAFile has the CAs that are trusted on listeners with the authentication type tls.
	ClientsCAFile = "clients-ca.crt"
	// ClientPropertiesFile has the client config with which Kafka's tools connect from inside the pod.
	ClientPropertiesFile = "client.properties"
)

// SSLEngineFactoryClassName is the name of Sluice's Java class that implements Kafka's SslEngineFactory. It reloads the files in TLSDir
// when they change.
const SSLEngineFactoryClassName = "ReloadingSslEngineFactory"

// ProvidedCertificateFile returns the name of the file with the key and the certificate of a listener that has brokerCertChainAndKey.
func ProvidedCertificateFile(l apiv1.KafkaListener) string {
	return fmt.Sprintf("listener-%d.pem", l.Port)
}
