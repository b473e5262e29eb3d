package brokerconfig

import (
	"cmp"
	"encoding/json"
	"maps"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Types of authentication that Sluice supports.
const (
	AuthenticationTLS   = "tls"
	AuthenticationScram = "scram-sha-512"
)

// AuthenticationType returns the type of authentication that a listener has: empty if clients need none,
// and "unknown" if the field is set and has no type.
func AuthenticationType(l apiv1.KafkaListener) string {
	if l.Authentication == nil {
		return ""
	}
	var authentication struct {
		Type string `json:"type"`
	}
	_ = json.Unmarshal(l.Authentication.Raw, &authentication)
	return cmp.Or(authentication.Type, "unknown")
}

// isAuthenticationSupported reports whether Sluice supports a listener's authentication. The type tls requires tls: true.
func isAuthenticationSupported(l apiv1.KafkaListener) bool {
	switch AuthenticationType(l) {
	case "", AuthenticationScram:
		return true
	case AuthenticationTLS:
		return l.TLS
	default:
		return false
	}
}

// renderUserListener converts a listener from the Kafka's spec to its form in the config file, and returns its TLS and SASL
// configs.
func (in Input) renderUserListener(l apiv1.KafkaListener) (listener, map[string]string) {
	rendered := listener{in.listenerName(l), l.Port, "PLAINTEXT"}
	configs := map[string]string{}
	authentication := AuthenticationType(l)
	if l.TLS {
		rendered.protocol = "SSL"
		// The listener presents the node's certificate from the cluster CA by default. A certificate from the user's
		// cert-manager issuer takes precedence, and the listener's brokerCertChainAndKey takes precedence over both.
		certificateFile, clientAuth := NodeCertificateFile, "none"
		if issuer, _ := IssuerOf(in.Kafka); issuer != nil {
			certificateFile = ListenerCertificateFile
		}
		if ConfigurationOf(l).Certificate != nil {
			certificateFile = ProvidedCertificateFile(l)
		}
		if authentication == AuthenticationTLS {
			clientAuth = "required"
		}
		configs = tlsConfigs(rendered.name, certificateFile, ClientsCAFile, clientAuth)
	}
	if authentication == AuthenticationScram {
		rendered.protocol = "SASL_" + rendered.protocol
		maps.Copy(configs, withListenerPrefix(rendered.name, map[string]string{
			"sasl.enabled.mechanisms":        "SCRAM-SHA-512",
			"scram-sha-512.sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required;",
		}))
	}
	return rendered, configs
}

// tlsConfigs returns the TLS configs of the listener with the given name. certificateFile and trustedCAsFile are the names of
// files in TLSDir. clientAuth is the value of ssl.client.auth: required or none.
func tlsConfigs(name, certificateFile, trustedCAsFile, clientAuth string) map[string]string {
	return withListenerPrefix(name, map[string]string{
		"ssl.client.auth":          clientAuth,
		"ssl.engine.factory.class": SSLEngineFactoryClassName,
		"ssl.keystore.location":    TLSDir + "/" + certificateFile,
		"ssl.keystore.type":        "PEM",
		"ssl.truststore.location":  TLSDir + "/" + trustedCAsFile,
		"ssl.truststore.type":      "PEM",
	})
}

// withListenerPrefix adds the prefix of a listener, "listener.name.<name>.", to the name of each config.
func withListenerPrefix(listenerName string, configs map[string]string) map[string]string {
	prefix := listenerPrefix(listenerName)
	prefixed := make(map[string]string, len(configs))
	for name, value := range configs {
		prefixed[prefix+name] = value
	}
	return prefixed
}
