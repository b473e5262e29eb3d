package brokerconfig

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Encryption is how the nodes of a cluster connect to each other. The nodes of a new cluster have the
// last stage if cert-manager is installed, and else the first one. A running cluster moves from one to
// the other in steps, with a rolling restart for each: nodes in neighbouring stages can connect to
// each other.
type Encryption int

// The stages, in their order. The temporary ports are needed because a port cannot be encrypted for
// some of the nodes only.
const (
	// Plain nodes connect without TLS.
	Plain Encryption = iota
	// TemporaryOpened nodes also listen with TLS on temporary ports.
	TemporaryOpened
	// TemporaryUsed nodes connect to these.
	TemporaryUsed
	// PortsEncrypted nodes use TLS on the usual ports, too.
	PortsEncrypted
	// PortsUsed nodes connect to the usual ports again, with TLS.
	PortsUsed
	// Encrypted nodes have closed the temporary ports.
	Encrypted
)

// EnvEncryption is the variable of the container that has the stage of its node. Unlike an annotation, nobody
// can change it while the pod runs. Plain nodes do not have it.
const EnvEncryption = "KAFKA_ENCRYPTION"

// encryptionNames are the values of EnvEncryption.
var encryptionNames = []string{"plain", "temporary-opened", "temporary-used", "ports-encrypted", "ports-used", "encrypted"}

// String is the value of EnvEncryption.
func (e Encryption) String() string { return encryptionNames[e] }

// EncryptionOf is the stage of a node's pod.
func EncryptionOf(pod *corev1.Pod) Encryption {
	for _, c := range pod.Spec.Containers {
		for _, e := range c.Env {
			if e.Name == EnvEncryption {
				return Encryption(max(0, slices.Index(encryptionNames, e.Value)))
			}
		}
	}
	return Plain
}

// UsesCertificates reports whether the nodes of a Kafka need certificates.
func UsesCertificates(k *apiv1.Kafka, e Encryption) bool {
	return e != Plain || slices.ContainsFunc(Listeners(k), func(l apiv1.KafkaListener) bool { return l.TLS })
}

// TLSDir is where a node's certificates are mounted. The files have the following names.
const TLSDir = "/opt/kafka/tls"

const (
	// FileNode has the key and the certificate of the node, signed by the cluster's CA.
	FileNode = "node.pem"
	// FileListeners has those that it shows to clients if the user's own issuer signs these.
	FileListeners = "listeners.pem"
	// FileClusterCA has the CAs whose certificates open the ports between nodes.
	FileClusterCA = "cluster-ca.crt"
	// FileClientsCA has the CAs whose certificates open listeners with the authentication tls.
	FileClientsCA = "clients-ca.crt"
	// FileClient has the options with which Kafka's tools connect from within the pod.
	FileClient = "client.properties"
	// EngineFactory is the class that reads these files again when they change.
	EngineFactory = "ReloadingSslEngineFactory"
)

// FileOfListener has the key and the certificate of a listener with brokerCertChainAndKey.
func FileOfListener(l apiv1.KafkaListener) string { return fmt.Sprintf("listener-%d.pem", l.Port) }
