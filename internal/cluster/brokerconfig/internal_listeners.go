package brokerconfig

import (
	"fmt"
	"maps"
	"regexp"
	"strings"
)

// Ports of the listeners between nodes. Those that every cluster has are the same as Strimzi's.
const (
	// ControlPlanePort is where controllers listen.
	ControlPlanePort = 9090
	// ReplicationPort is where brokers listen for each other and for operators.
	ReplicationPort = 9091
	// TemporaryControlPlanePort and TemporaryReplicationPort are open while a running cluster is
	// being encrypted.
	TemporaryControlPlanePort = 9088
	TemporaryReplicationPort  = 9089
)

// InternalPorts returns the ports that only nodes and operators may connect to: also the temporary ones
// while a running cluster is being encrypted.
func InternalPorts(temporary bool) []int32 {
	if temporary {
		return []int32{TemporaryControlPlanePort, TemporaryReplicationPort, ControlPlanePort, ReplicationPort}
	}
	return []int32{ControlPlanePort, ReplicationPort}
}

// listener of a node, as Kafka has it.
type listener struct {
	name     string
	port     int64
	protocol string
}

// controlPlane returns the listeners that controllers open, first the one that nodes connect to.
func (e Encryption) controlPlane() []listener {
	return e.internal("CONTROLPLANE", ControlPlanePort, TemporaryControlPlanePort)
}

// replication returns the listeners that brokers open for each other, first the one that they connect to.
func (e Encryption) replication() []listener {
	return e.internal("REPLICATION", ReplicationPort, TemporaryReplicationPort)
}

func (e Encryption) internal(name string, usualPort, temporaryPort int64) []listener {
	usual := listener{fmt.Sprintf("%s-%d", name, usualPort), usualPort, "PLAINTEXT"}
	temporary := listener{fmt.Sprintf("%s-%d", name, temporaryPort), temporaryPort, "SSL"}
	if e >= PortsEncrypted {
		usual.protocol = "SSL"
	}
	switch e {
	case Plain, Encrypted:
		return []listener{usual}
	case TemporaryUsed, PortsEncrypted:
		return []listener{temporary, usual}
	default:
		return []listener{usual, temporary}
	}
}

// internalClients are the common names of the certificates that open the listeners between nodes.
var internalClients = []string{"node", "operator", "user-operator"}

// internalPrincipal is the name in Kafka of one of them. No other client can have it: the subject of a
// certificate has a "=", and users with a password log in with ASCII names only (ScramMessages in Kafka).
func internalPrincipal(client string) string { return "sluice·" + client }

// principalRule lets in only the certificates of this cluster, because no other rule follows
// (SslPrincipalMapper in Kafka).
func (in Input) principalRule() string {
	return fmt.Sprintf("RULE:^CN=(%s),OU=%s,O=%s$/%s/", strings.Join(internalClients, "|"),
		regexp.QuoteMeta(in.Kafka.Name), regexp.QuoteMeta(in.Kafka.Namespace), internalPrincipal("$1"))
}

// internalTLS returns the TLS options of a listener between nodes, which also apply to connections to it.
// The user's options for all listeners must neither weaken these nor keep the nodes from connecting:
// principal.builder.class would replace the rule, and protocols or ciphers may not suit the certificates.
func (in Input) internalTLS(l listener) map[string]string {
	if l.protocol != "SSL" {
		return nil
	}
	options := tlsOptions(l.name, FileNode, FileClusterCA, "required")
	maps.Copy(options, prefixed(l.name, map[string]string{
		"principal.builder.class":     "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder",
		"ssl.cipher.suites":           "",
		"ssl.enabled.protocols":       "TLSv1.3",
		"ssl.principal.mapping.rules": in.principalRule(),
		"ssl.protocol":                "TLSv1.3",
	}))
	return options
}
