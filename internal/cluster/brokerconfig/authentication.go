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

// canAuthenticate reports whether Sluice supports a listener's authentication. The type tls requires tls: true.
func canAuthenticate(l apiv1.KafkaListener) bool {
	switch AuthenticationType(l) {
	case "", AuthenticationScram:
		return true
	case AuthenticationTLS:
		return l.TLS
	default:
		return false
	}
}

// userListener converts a listener from the Kafka's spec to its form in the config file, and returns its TLS and SASL
// configs.
func (in Input) userListener(l apiv1.KafkaListener) (listener, map[string]string) {
	open := listener{in.listenerName(l), l.Port, "PLAINTEXT"}
	options := map[string]string{}
	authentication := AuthenticationType(l)
	if l.TLS {
		open.protocol = "SSL"
		certificate, clients := FileNode, "none"
		if issuer, _ := IssuerOf(in.Kafka); issuer != nil {
			certificate = FileListeners
		}
		if ConfigurationOf(l).Certificate != nil {
			certificate = FileOfListener(l)
		}
		if authentication == AuthenticationTLS {
			clients = "required"
		}
		options = tlsOptions(open.name, certificate, FileClientsCA, clients)
	}
	if authentication == AuthenticationScram {
		open.protocol = "SASL_" + open.protocol
		maps.Copy(options, prefixed(open.name, map[string]string{
			"sasl.enabled.mechanisms":        "SCRAM-SHA-512",
			"scram-sha-512.sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required;",
		}))
	}
	return open, options
}

// tlsOptions returns the TLS configs of a listener. certificate and trusted name the files in TLSDir with the listener's
// certificate and the trusted CAs. clients is the value of ssl.client.auth: required or none.
func tlsOptions(name, certificate, trusted, clients string) map[string]string {
	return prefixed(name, map[string]string{
		"ssl.client.auth":          clients,
		"ssl.engine.factory.class": EngineFactory,
		"ssl.keystore.location":    TLSDir + "/" + certificate,
		"ssl.keystore.type":        "PEM",
		"ssl.truststore.location":  TLSDir + "/" + trusted,
		"ssl.truststore.type":      "PEM",
	})
}

// prefixed adds the prefix of a listener, "listener.name.<name>.", to the name of each config.
func prefixed(name string, options map[string]string) map[string]string {
	prefix := listenerPrefix(name)
	named := make(map[string]string, len(options))
	for option, value := range options {
		named[prefix+option] = value
	}
	return named
}
