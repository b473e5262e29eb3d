package brokerconfig

import (
	"fmt"
	"maps"
	"regexp"
	"strings"
)

// This file renders the listeners on which the nodes connect to each other: the control plane listener of controllers, and
// the replication listener of brokers. A running cluster switches these listeners from plaintext to TLS in several stages,
// with a rolling restart for each. In the order of the stages, the nodes open temporary TLS ports, connect to these, switch
// the usual ports to TLS, connect to the usual ports again, and close the temporary ports.

// Ports of the listeners between nodes. The two permanent ports are the same as in Strimzi.
const (
	// ControlPlanePort is where controllers listen.
	ControlPlanePort = 9090
	// ReplicationPort is where brokers listen for each other, for Sluice and for Strimzi's user operator.
	ReplicationPort = 9091
	// TemporaryControlPlanePort and TemporaryReplicationPort are open while a running cluster is
	// being encrypted.
	TemporaryControlPlanePort = 9088
	TemporaryReplicationPort  = 9089
)

// InternalPorts returns the ports that only nodes and operators may connect to. With includeTemporary, it includes the ports
// that are open while a running cluster is being encrypted.
func InternalPorts(includeTemporary bool) []int32 {
	if includeTemporary {
		return []int32{TemporaryControlPlanePort, TemporaryReplicationPort, ControlPlanePort, ReplicationPort}
	}
	return []int32{ControlPlanePort, ReplicationPort}
}

// listener is a listener as it appears in a node's config file.
type listener struct {
	name     string
	port     int64
	protocol string
}

// controlPlaneListeners returns the listeners that controllers open at this stage of the switch to TLS. Nodes connect to the
// first of them.
func (e EncryptionStage) controlPlaneListeners() []listener {
	return e.internalListeners("CONTROLPLANE", ControlPlanePort, TemporaryControlPlanePort)
}

// replicationListeners returns the listeners that brokers open for each other at this stage. Brokers connect to the first of
// them.
func (e EncryptionStage) replicationListeners() []listener {
	return e.internalListeners("REPLICATION", ReplicationPort, TemporaryReplicationPort)
}

// internalListeners returns the listeners between nodes that are open at this stage of encryption. While a running cluster is
// switched to TLS, a temporary TLS listener is open beside the usual one. The listener that nodes connect to comes first.
func (e EncryptionStage) internalListeners(name string, usualPort, temporaryPort int64) []listener {
	usual := listener{fmt.Sprintf("%s-%d", name, usualPort), usualPort, "PLAINTEXT"}
	temporary := listener{fmt.Sprintf("%s-%d", name, temporaryPort), temporaryPort, "SSL"}
	if e >= UsualPortsEncrypted {
		usual.protocol = "SSL"
	}
	switch e {
	case Plain, Encrypted:
		return []listener{usual}
	case ConnectsToTemporaryPorts, UsualPortsEncrypted:
		return []listener{temporary, usual}
	default:
		return []listener{usual, temporary}
	}
}

// internalClients are the common names of the certificates that may connect to the listeners between nodes.
var internalClients = []string{"node", "operator", "user-operator"}

// internalPrincipal returns the Kafka principal of one of the internalClients, such as "sluice·node". No other client can get
// such a principal:
//
//   - The principal of a user's certificate is its subject, which always contains "=".
//   - A SCRAM user name is limited to ASCII (ScramMessages in Kafka), and the middle dot is not ASCII.
func internalPrincipal(client string) string { return "sluice·" + client }

// principalRule returns the ssl.principal.mapping.rules that match only this cluster's certificates. Kafka rejects any other
// certificate, because there is no fallback rule (SslPrincipalMapper in Kafka).
func (in Input) principalRule() string {
	return fmt.Sprintf("RULE:^CN=(%s),OU=%s,O=%s$/%s/", strings.Join(internalClients, "|"),
		regexp.QuoteMeta(in.Kafka.Name), regexp.QuoteMeta(in.Kafka.Namespace), internalPrincipal("$1"))
}

// internalTLSConfigs returns the TLS configs of a listener between nodes, which also apply to outgoing connections to that
// listener.
//
// These configs override the TLS configs that the user has set for all listeners. Otherwise, a custom principal.builder.class
// would bypass principalRule, and protocols or ciphers that do not suit the certificates would keep the nodes from
// connecting.
func (in Input) internalTLSConfigs(l listener) map[string]string {
	if l.protocol != "SSL" {
		return nil
	}
	configs := tlsConfigs(l.name, NodeCertificateFile, ClusterCAFile, "required")
	maps.Copy(configs, withListenerPrefix(l.name, map[string]string{
		"principal.builder.class":     "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder",
		"ssl.cipher.suites":           "",
		"ssl.enabled.protocols":       "TLSv1.3",
		"ssl.principal.mapping.rules": in.principalRule(),
		"ssl.protocol":                "TLSv1.3",
	}))
	return configs
}
