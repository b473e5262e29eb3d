package adminlistener

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// Login describes the kind of credentials that a Secret provides.
type Login struct {
	// Mechanism is the SASL mechanism in upper case, or empty without SASL.
	Mechanism string
	// Certificate reports whether the credentials include a client certificate.
	Certificate bool
	// TLS is true if the Secret asks for encrypted connections.
	TLS bool
}

// String describes the credentials for a message.
func (l Login) String() string {
	switch {
	case l.Mechanism != "" && l.TLS:
		return "credentials for " + l.Mechanism + " over TLS"
	case l.Mechanism != "":
		return "credentials for " + l.Mechanism
	case l.Certificate:
		return "a client certificate"
	}
	return "no credentials"
}

// Listener is a listener of a Kafka, with the address and the CA certificates from the Kafka's status.
type Listener struct {
	Name string
	TLS  bool
	// BootstrapServers is a comma-separated list of addresses. It is empty until the Kafka's status has them, or they
	// can be derived.
	BootstrapServers string
	// Certificates lists the CA certificates with which clients verify the brokers.
	Certificates []string
	// MayLoseStatus is set for an internal listener of a cluster that Strimzi has started. Strimzi removes status.listeners when a
	// reconciliation fails or is paused, although the brokers keep running.
	MayLoseStatus bool
	// IsDerived is set if the status lacks such a listener. The address then follows from the spec, and Certificates is empty.
	IsDerived bool

	isInternal bool
	// authentication is the listener's authentication type, or empty if it has no authentication.
	authentication string
	// requiresCertificate and requiresSASL say whether clients must present a certificate, and whether they must authenticate
	// with SASL.
	requiresCertificate, requiresSASL bool
	// mechanisms lists the enabled SASL mechanisms. It is nil if they are not known.
	mechanisms []string
}

func newListener(spec apiv1.KafkaListener, k *apiv1.Kafka) Listener {
	l := Listener{Name: spec.Name, TLS: spec.TLS, isInternal: spec.Type == apiv1.ListenerInternal,
		authentication: brokerconfig.AuthenticationType(spec)}
	l.MayLoseStatus = l.isInternal && !k.HandedOver() && k.Status.ClusterID != ""
	statuses := k.Status.Listeners
	if i := slices.IndexFunc(statuses, func(s apiv1.ListenerStatus) bool { return s.Name == l.Name && s.BootstrapServers != "" }); i >= 0 {
		l.BootstrapServers, l.Certificates = statuses[i].BootstrapServers, slices.Clone(statuses[i].Certificates)
	} else if l.MayLoseStatus {
		l.BootstrapServers, l.IsDerived = fmt.Sprintf("%s.%s.svc:%d", brokerpod.BootstrapServiceName(k.Name), k.Namespace, spec.Port), true
	}
	switch l.authentication {
	case "":
	case brokerconfig.AuthenticationTLS:
		l.requiresCertificate = true
	case brokerconfig.AuthenticationScram:
		l.requiresSASL, l.mechanisms = true, []string{"SCRAM-SHA-512"}
	case "custom":
		l.readCustomAuthentication(spec.Authentication.Raw)
	default: // the type oauth, which existed before Strimzi 1.0
		l.requiresSASL = true
	}
	return l
}

// readCustomAuthentication reads an authentication of type custom, whose configs Strimzi passes on to the listener
// (configureAuthentication in Strimzi's KafkaBrokerConfigurationBuilder).
func (l *Listener) readCustomAuthentication(authentication []byte) {
	var custom struct {
		SASL   bool `json:"sasl"`
		Config struct {
			Mechanisms string `json:"sasl.enabled.mechanisms"`
			ClientAuth string `json:"ssl.client.auth"`
		} `json:"listenerConfig"`
	}
	_ = json.Unmarshal(authentication, &custom) // a value of the wrong type counts as not set
	l.requiresSASL, l.requiresCertificate = custom.SASL, l.TLS && strings.EqualFold(custom.Config.ClientAuth, "required")
	if listed := strings.Fields(strings.ReplaceAll(strings.ToUpper(custom.Config.Mechanisms), ",", " ")); l.requiresSASL && len(listed) > 0 {
		l.mechanisms = listed
	}
}

// Authenticates reports whether the listener tells users apart.
func (l Listener) Authenticates() bool { return l.authentication != "" }

// isSatisfiedBy reports whether the credentials include everything that the listener requires.
func (l Listener) isSatisfiedBy(login Login) bool {
	if l.requiresCertificate && !login.Certificate {
		return false
	}
	return !l.requiresSASL || login.Mechanism != "" && (l.mechanisms == nil || slices.Contains(l.mechanisms, login.Mechanism))
}

// supportsTLSAndSASLUsedBy reports whether the listener has TLS if the credentials use TLS, and SASL if they use SASL. A broker
// closes the connection after an unexpected TLS or SASL handshake.
func (l Listener) supportsTLSAndSASLUsedBy(login Login) bool {
	return (l.TLS || !login.TLS) && (l.requiresSASL || login.Mechanism == "")
}

// describeRequirements describes, for a message, the credentials that the listener requires.
func (l Listener) describeRequirements() string {
	text := Login{Certificate: l.requiresCertificate}.String()
	switch {
	case l.mechanisms != nil:
		text = "credentials for " + strings.Join(l.mechanisms, " or ")
	case l.requiresSASL:
		text = "SASL credentials"
	}
	if l.requiresSASL && l.requiresCertificate {
		text += " and a client certificate"
	}
	if !l.TLS {
		text += " and no TLS"
	}
	return text
}

// describeUser describes, for a message, the kind of user that can authenticate to the listener.
func (l Listener) describeUser() string {
	if l.authentication == brokerconfig.AuthenticationTLS || l.authentication == brokerconfig.AuthenticationScram {
		return "a KafkaUser of type " + l.authentication
	}
	return "a user"
}
