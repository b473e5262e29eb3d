package security

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/magiconair/properties"
)

// Keys of the stores of Kafka's clients (SslConfigs).
const (
	trustStoreFile     = "ssl.truststore.location"
	trustStorePassword = "ssl.truststore.password"
	trustStorePEM      = "ssl.truststore.certificates"
	keyStoreFile       = "ssl.keystore.location"
	keyStorePassword   = "ssl.keystore.password"
	keyStorePEM        = "ssl.keystore.certificate.chain"
	keyStoreKey        = "ssl.keystore.key"
)

// javaOnly are keys for Java's own TLS and logins, which are ignored.
var javaOnly = []string{
	"ssl.truststore.type", "ssl.keystore.type", "ssl.key.password", "ssl.protocol", "ssl.enabled.protocols",
	"ssl.cipher.suites", "ssl.provider", "ssl.keymanager.algorithm", "ssl.trustmanager.algorithm",
	"ssl.secure.random.implementation", "security.providers",
}

var javaOnlyFamilies = []string{"sasl.login.refresh.", "sasl.login.retry.", "sasl.login.connect.", "sasl.login.read.", "sasl.kerberos."}

// ParseFile reads how to connect from a properties file, like Kafka's own tools with --command-config. Stores may be
// PKCS #12 or PEM. Keys that are not about security are ignored.
func ParseFile(path string) (Config, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return Config{}, err
	}
	// java.util.Properties reads this encoding, and expands nothing.
	loader := properties.Loader{Encoding: properties.ISO_8859_1, DisableExpansion: true}
	read, err := loader.LoadBytes(text)
	if err != nil {
		return Config{}, fmt.Errorf("%s: not a properties file: %w", path, err)
	}
	given := read.Map()
	data, err := stores(given)
	for key, value := range given {
		if _, extension := extensionOf(key); extension || isSecurity(key) {
			data[key] = []byte(value)
		}
	}
	if _, there := data[KeySecurityProtocol]; !there {
		data[KeySecurityProtocol] = []byte(ProtocolPlain) // as in Kafka's own clients
	}
	var security Config
	if err == nil {
		security, err = Parse(data)
	}
	if err != nil {
		return Config{}, fmt.Errorf("%s: %w", path, err)
	}
	return security, nil
}

func isSecurity(key string) bool {
	begins := func(family string) bool { return strings.HasPrefix(key, family) }
	return slices.ContainsFunc(families, begins) && !slices.Contains(javaOnly, key) && !slices.ContainsFunc(javaOnlyFamilies, begins) &&
		!strings.HasPrefix(key, "ssl.truststore.") && !strings.HasPrefix(key, "ssl.keystore.")
}

// stores reads the certificates and keys that the properties name.
func stores(given map[string]string) (map[string][]byte, error) {
	data := map[string][]byte{}
	var errs []error
	if path := given[trustStoreFile]; path != "" {
		raw, err := os.ReadFile(path)
		if err == nil && !isPEM(raw) {
			if raw, err = TrustStore(raw, Secret(given[trustStorePassword])); err != nil {
				err = fmt.Errorf("%s: %s %w", trustStoreFile, path, err)
			}
		}
		data[KeyBrokerCA], errs = raw, append(errs, err)
	} else if pem := given[trustStorePEM]; pem != "" {
		data[KeyBrokerCA] = []byte(pem)
	}
	if path := given[keyStoreFile]; path != "" {
		raw, err := os.ReadFile(path)
		certificates, key := raw, raw
		if err == nil && !isPEM(raw) {
			if certificates, key, err = KeyStore(raw, Secret(given[keyStorePassword])); err != nil {
				err = fmt.Errorf("%s: %s %w", keyStoreFile, path, err)
			}
		}
		data[KeyTLSCertificate], data[KeyTLSKey], errs = certificates, key, append(errs, err)
	} else if given[keyStorePEM] != "" || given[keyStoreKey] != "" {
		data[KeyTLSCertificate], data[KeyTLSKey] = []byte(given[keyStorePEM]), []byte(given[keyStoreKey])
	}
	return data, errors.Join(errs...)
}

func isPEM(raw []byte) bool { return bytes.Contains(raw, []byte("-----BEGIN ")) }
