package options

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// This file reads the TLS environment variables of Strimzi's topic operator, which Sluice replaces in topic-only mode. A
// variable that is ignored or behaves differently in Sluice gets a note, which is a remark to the user and not an error.

// These are the names of environment variables. varKeySecret names the Secret with the client certificate, and
// varCertificateEntry and varPrivateKeyEntry name the keys in that Secret's data.
const (
	varProtocol         = "STRIMZI_SECURITY_PROTOCOL"
	varTLS              = "STRIMZI_TLS_ENABLED"
	varTLSAuth          = "STRIMZI_TLS_AUTH_ENABLED"
	varTrustSecret      = "STRIMZI_TLS_TRUSTED_CERTS_SECRET_NAME"
	varKeySecret        = "STRIMZI_TLS_SECRET_NAME"
	varCertificateEntry = "STRIMZI_TLS_CERT_NAME"
	varPrivateKeyEntry  = "STRIMZI_TLS_KEY_NAME"
	varSASL             = "STRIMZI_SASL_ENABLED"
	varSASLCustom       = "STRIMZI_SASL_CUSTOM_CONFIG_JSON"
)

// javaCACertsPath is the path of the system CAs for Java in Strimzi's image. Strimzi's documentation uses it as the trust
// store for a public CA.
const javaCACertsPath = "/etc/pki/java/cacerts"

// readTLSAndSASL fills s.tlsAndSASL, and validates the combined settings if each variable is valid by itself.
func (s *strimziEnv) readTLSAndSASL(namespace string) {
	s.tlsAndSASL.Data = Settings{}
	s.readSecretNames(namespace)
	protocol := s.readProtocol()
	s.tlsAndSASL.Data[security.KeySecurityProtocol] = security.Secret(protocol)
	s.tlsAndSASL.TLS = protocol == security.ProtocolTLS || protocol == security.ProtocolSASLTLS
	s.readTLS()
	s.readSASL(protocol)
	if len(s.failures) > 0 {
		return
	}
	if _, err := security.Parse(s.tlsAndSASL.Data.Bytes()); err != nil {
		s.failures = append(s.failures, fmt.Errorf("invalid TLS or SASL settings in the STRIMZI_ environment variables: %w", err))
	}
}

// readSecretNames reads the names of the Secrets that hold certificates. Strimzi 0.51 and earlier did not have these variables.
func (s *strimziEnv) readSecretNames(namespace string) {
	settings := s.tlsAndSASL
	secretNamespace := cmp.Or(s.value("STRIMZI_CLUSTER_NAMESPACE"), namespace)
	// An example in Strimzi's documentation uses this name in place of varTrustSecret.
	const varTrustSecretAlias = "STRIMZI_TRUSTSTORE_SECRET_NAME"
	trustSecret, aliasValue := s.value(varTrustSecret), s.value(varTrustSecretAlias)
	if trustSecret != "" && aliasValue != "" && trustSecret != aliasValue {
		s.addNote(varTrustSecretAlias, varTrustSecret+" is also set, and takes precedence")
	}
	if name := cmp.Or(trustSecret, aliasValue); name != "" {
		settings.TrustSecret = Secret{Namespace: secretNamespace, Name: name}
	}
	s.handledVariables[varCertificateEntry], s.handledVariables[varPrivateKeyEntry] = true, true
	if name := s.value(varKeySecret); name != "" {
		settings.KeySecret = Secret{Namespace: secretNamespace, Name: name}
		// CertificateKey and KeyKey are names of entries in the Secret's data: the entry with the certificate, such as
		// "user.crt", and the entry with the private key, such as "user.key".
		settings.CertificateKey = s.requiredValue(varCertificateEntry,
			fmt.Sprintf("name the key of the Secret %s that has the client certificate", name))
		settings.KeyKey = s.requiredValue(varPrivateKeyEntry, fmt.Sprintf("name the key of the Secret %s that has the private key", name))
	}
}

// readProtocol returns STRIMZI_SECURITY_PROTOCOL, or else the protocol that the other variables imply. Up to Strimzi 0.51,
// STRIMZI_TLS_ENABLED turned TLS on. Since 1.0, naming a Secret is enough.
func (s *strimziEnv) readProtocol() string {
	tlsEnabled := s.isTrue(varTLS)
	switch p := strings.ToUpper(s.value(varProtocol)); p {
	case "":
		if tlsEnabled || s.tlsAndSASL.TrustSecret.Name != "" || s.tlsAndSASL.KeySecret.Name != "" {
			return security.ProtocolTLS
		}
		return security.ProtocolPlaintext
	case security.ProtocolTLS, security.ProtocolSASLTLS:
		return p
	case security.ProtocolPlaintext, security.ProtocolSASLPlaintext:
		if tlsEnabled {
			s.reportInvalid(varProtocol, fmt.Sprintf("is not encrypted, but %s=true: set %s or %s, or %s=false", varTLS,
				security.ProtocolTLS, security.ProtocolSASLTLS, varTLS))
		}
		return p
	default:
		s.reportInvalid(varProtocol, fmt.Sprintf("must be %s, %s, %s or %s", security.ProtocolPlaintext, security.ProtocolTLS,
			security.ProtocolSASLPlaintext, security.ProtocolSASLTLS))
		return security.ProtocolPlaintext
	}
}

// readTLS reads the variables for the trust store, the key store and host name verification. The stores may be unset even
// with TLS, because up to Strimzi 0.51, the start script created them from mounted certificate files
// (tls_prepare_certificates.sh).
func (s *strimziEnv) readTLS() {
	const (
		varHostNameCheck                     = "STRIMZI_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM"
		varTrustStore, varTrustStorePassword = "STRIMZI_TRUSTSTORE_LOCATION", "STRIMZI_TRUSTSTORE_PASSWORD"
		varKeyStore, varKeyStorePassword     = "STRIMZI_KEYSTORE_LOCATION", "STRIMZI_KEYSTORE_PASSWORD"
	)
	settings := s.tlsAndSASL
	settings.TrustStore = Store{Path: s.value(varTrustStore), Password: s.secretValue(varTrustStorePassword)}
	settings.KeyStore = Store{Path: s.value(varKeyStore), Password: s.secretValue(varKeyStorePassword)}
	settings.SystemCA = s.isTrue("STRIMZI_PUBLIC_CA")
	// The variable has three states. If it is true, the mounted client certificate is required. If it is false, that
	// certificate is ignored. If it is unset, the certificate is used if it exists.
	if auth := s.value(varTLSAuth); auth != "" {
		settings.NeedsCertificate = s.isTrue(varTLSAuth)
		settings.WithoutCertificate = !settings.NeedsCertificate
	}
	hostNameCheck, isHostNameCheckSet := s.env[varHostNameCheck]
	s.handledVariables[varHostNameCheck] = true
	if !settings.TLS {
		s.noteIgnoredTLSVariables()
		return
	}
	if isHostNameCheckSet && strings.TrimSpace(hostNameCheck) == "" {
		settings.Data[security.KeyHostNameCheck] = ""
		s.addNote(varHostNameCheck,
			"it is empty: the host names of brokers are not compared with their certificates; the chain is still verified")
	}
	if settings.TrustStore.Path == javaCACertsPath {
		s.addNote(varTrustStore, "the CAs of the system are trusted instead of those of Java in Strimzi's image")
		settings.TrustStore, settings.SystemCA = Store{}, true
	}
	if settings.TrustStore.Path == "" && settings.TrustStore.Password != "" && !settings.SystemCA {
		s.reportWithoutValue(varTrustStore, fmt.Sprintf("name the PKCS #12 file that %s is for", varTrustStorePassword))
	}
	if settings.KeyStore.Path != "" && settings.KeyStore.Password == "" {
		s.reportWithoutValue(varKeyStorePassword, fmt.Sprintf("give the password of the PKCS #12 file that %s names", varKeyStore))
	}
}

// noteIgnoredTLSVariables notes the variables that are ignored because connections are not encrypted.
func (s *strimziEnv) noteIgnoredTLSVariables() {
	for _, name := range []string{varTrustSecret, varKeySecret, "STRIMZI_TRUSTSTORE_LOCATION", "STRIMZI_KEYSTORE_LOCATION"} {
		if s.value(name) != "" {
			s.addNote(name, fmt.Sprintf("connections are not encrypted: set %s=%s", varProtocol, security.ProtocolTLS))
		}
	}
}
