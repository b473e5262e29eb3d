package options

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// Variables of TLS and SASL that are named in more than one place.
const (
	varProtocol      = "STRIMZI_SECURITY_PROTOCOL"
	varTLS           = "STRIMZI_TLS_ENABLED"
	varTLSAuth       = "STRIMZI_TLS_AUTH_ENABLED"
	varTrustSecret   = "STRIMZI_TLS_TRUSTED_CERTS_SECRET_NAME"
	varKeySecret     = "STRIMZI_TLS_SECRET_NAME"
	varSecretCertKey = "STRIMZI_TLS_CERT_NAME"
	varSecretKeyKey  = "STRIMZI_TLS_KEY_NAME"
	varSASL          = "STRIMZI_SASL_ENABLED"
	varSASLCustom    = "STRIMZI_SASL_CUSTOM_CONFIG_JSON"
)

// javaCAs is the path of the system CAs for Java in Strimzi's image. Strimzi's documentation uses it as the trust store for a
// public CA.
const javaCAs = "/etc/pki/java/cacerts"

// readLogin reads the settings of TLS and SASL.
func (s *strimziEnv) readLogin(namespace string) {
	s.login.Data = Settings{}
	s.readSecrets(namespace)
	protocol := s.protocol()
	s.login.Data[security.KeySecurityProtocol] = security.Secret(protocol)
	s.login.TLS = protocol == security.ProtocolTLS || protocol == security.ProtocolSASLTLS
	s.readTLS()
	s.readSASL(protocol)
	if len(s.failures) > 0 {
		return
	}
	if _, err := security.Parse(s.login.Data.Bytes()); err != nil {
		s.failures = append(s.failures, fmt.Errorf("the login in the variables of Strimzi: %w", err))
	}
}

// readSecrets reads the names of the Secrets that hold certificates. Strimzi 0.51 and earlier did not have these variables.
func (s *strimziEnv) readSecrets(namespace string) {
	l := s.login
	at := cmp.Or(s.value("STRIMZI_CLUSTER_NAMESPACE"), namespace)
	// An example in Strimzi's documentation uses this name for the same setting.
	const other = "STRIMZI_TRUSTSTORE_SECRET_NAME"
	trust, second := s.value(varTrustSecret), s.value(other)
	if trust != "" && second != "" && trust != second {
		s.note(other, varTrustSecret+" is also set, and takes precedence")
	}
	if name := cmp.Or(trust, second); name != "" {
		l.TrustSecret = Secret{Namespace: at, Name: name}
	}
	s.known[varSecretCertKey], s.known[varSecretKeyKey] = true, true
	if name := s.value(varKeySecret); name != "" {
		l.KeySecret = Secret{Namespace: at, Name: name}
		l.CertificateKey = s.required(varSecretCertKey, fmt.Sprintf("name the key of the Secret %s that has the client certificate", name))
		l.KeyKey = s.required(varSecretKeyKey, fmt.Sprintf("name the key of the Secret %s that has the private key", name))
	}
}

// protocol returns STRIMZI_SECURITY_PROTOCOL, or else the protocol that the other variables imply. Up to Strimzi 0.51,
// STRIMZI_TLS_ENABLED turned TLS on. Since 1.0, naming a Secret is enough.
func (s *strimziEnv) protocol() string {
	switched := s.isTrue(varTLS)
	switch p := strings.ToUpper(s.value(varProtocol)); p {
	case "":
		if switched || s.login.TrustSecret.Name != "" || s.login.KeySecret.Name != "" {
			return security.ProtocolTLS
		}
		return security.ProtocolPlain
	case security.ProtocolTLS, security.ProtocolSASLTLS:
		return p
	case security.ProtocolPlain, security.ProtocolSASLPlain:
		if switched {
			s.wrong(varProtocol, fmt.Sprintf("is not encrypted, but %s=true: set %s or %s, or %s=false", varTLS, security.ProtocolTLS, security.ProtocolSASLTLS, varTLS))
		}
		return p
	default:
		s.wrong(varProtocol, fmt.Sprintf("must be %s, %s, %s or %s", security.ProtocolPlain, security.ProtocolTLS, security.ProtocolSASLPlain, security.ProtocolSASLTLS))
		return security.ProtocolPlain
	}
}

// readTLS reads the trusted CAs and the client certificate. The variables for the trust store and the key store may be unset
// even with TLS: up to Strimzi 0.51, the start script then created the stores from mounted certificate files
// (tls_prepare_certificates.sh).
func (s *strimziEnv) readTLS() {
	const (
		algorithm       = "STRIMZI_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM"
		trust, trustKey = "STRIMZI_TRUSTSTORE_LOCATION", "STRIMZI_TRUSTSTORE_PASSWORD"
		keys, keysKey   = "STRIMZI_KEYSTORE_LOCATION", "STRIMZI_KEYSTORE_PASSWORD"
	)
	l := s.login
	l.TrustStore = Store{Path: s.value(trust), Password: s.secret(trustKey)}
	l.KeyStore = Store{Path: s.value(keys), Password: s.secret(keysKey)}
	l.SystemCA = s.isTrue("STRIMZI_PUBLIC_CA")
	if auth := s.value(varTLSAuth); auth != "" {
		l.NeedsCertificate = s.isTrue(varTLSAuth)
		l.WithoutCertificate = !l.NeedsCertificate
	}
	value, given := s.env[algorithm]
	s.known[algorithm] = true
	if !l.TLS {
		s.noteUnencrypted()
		return
	}
	if given && strings.TrimSpace(value) == "" {
		l.Data[security.KeyHostNameCheck] = ""
		s.note(algorithm, "it is empty: the host names of brokers are not compared with their certificates; the chain is still verified")
	}
	if l.TrustStore.Path == javaCAs {
		s.note(trust, "the CAs of the system are trusted instead of those of Java in Strimzi's image")
		l.TrustStore, l.SystemCA = Store{}, true
	}
	if l.TrustStore.Path == "" && l.TrustStore.Password != "" && !l.SystemCA {
		s.missing(trust, fmt.Sprintf("name the PKCS #12 file that %s is for", trustKey))
	}
	if l.KeyStore.Path != "" && l.KeyStore.Password == "" {
		s.missing(keysKey, fmt.Sprintf("give the password of the PKCS #12 file that %s names", keys))
	}
}

// noteUnencrypted notes the variables that are ignored because connections are not encrypted.
func (s *strimziEnv) noteUnencrypted() {
	for _, name := range []string{varTrustSecret, varKeySecret, "STRIMZI_TRUSTSTORE_LOCATION", "STRIMZI_KEYSTORE_LOCATION"} {
		if s.value(name) != "" {
			s.note(name, fmt.Sprintf("connections are not encrypted: set %s=%s", varProtocol, security.ProtocolTLS))
		}
	}
}
