package security

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/tlskeys"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file reads the TLS settings from a Kafka client properties file: the trust store, the key store, TLS versions and cipher
// suites. A "store" is a key store or a trust store, given either as the path of a file or as PEM text.

// These are the names of the TLS properties in Kafka's clients (SslConfigs). The properties ssl.truststore.type and
// ssl.keystore.type are not read, because the type is detected from the contents. Java, too, opens a JKS or PKCS #12 file if
// the other type is configured.
const (
	propTrustStoreFile     = "ssl.truststore.location"
	propTrustStorePassword = "ssl.truststore.password"
	propTrustStorePEM      = "ssl.truststore.certificates"
	propKeyStoreFile       = "ssl.keystore.location"
	propKeyStorePassword   = "ssl.keystore.password"
	propCertificateChain   = "ssl.keystore.certificate.chain"
	propPrivateKey         = "ssl.keystore.key"
	propPrivateKeyPassword = "ssl.key.password"
	propEnabledProtocols   = "ssl.enabled.protocols"
	propSSLProtocol        = "ssl.protocol"
	propCipherSuites       = "ssl.cipher.suites"
)

func (f *propertiesReader) readClientTLS() *TLS {
	t := &TLS{MatchCommonName: true, CA: f.readTrustedCAs(f.value, func(key string) string { return key })}
	if f.hasKey(KeyHostNameCheck) {
		t.SkipHostName = f.shouldSkipHostName(f.value(KeyHostNameCheck))
	}
	if keys := f.readClientKeys(); len(keys) > 0 {
		t.Certificate, t.Key, t.OtherKeys = keys[0].Certificate, keys[0].Key, append(t.OtherKeys, keys[1:]...)
	}
	f.applyVersionsAndCipherSuites(t)
	return t
}

// readTrustedCAs returns the CAs of a trust store, or nil if none is configured. It is used for two trust stores: the store for
// the brokers, which is configured by keys of the file, and the store for the OAuth endpoint, which is configured by options in
// sasl.jaas.config. The caller therefore passes two functions: lookUp returns the value of a setting, and errorKey returns the
// key under which to report an error in that setting.
func (f *propertiesReader) readTrustedCAs(lookUp, errorKey func(key string) string) []byte {
	source := storeSource{property: errorKey(propTrustStoreFile), path: lookUp(propTrustStoreFile)}
	if source.path == "" {
		if source.property, source.text = errorKey(propTrustStorePEM), lookUp(propTrustStorePEM); source.text == "" {
			return nil
		}
	}
	var bundle []byte
	var unreadableCount int
	raw, err := source.read()
	if err == nil {
		bundle, unreadableCount, err = readTrustStore(raw, Secret(lookUp(propTrustStorePassword)))
	}
	if err != nil {
		f.recordStoreError(source, withPasswordHint(err, propTrustStorePassword), propTrustStorePassword)
	}
	if unreadableCount > 0 {
		f.warn("key %q: Sluice does not trust %s that it cannot read", source.property, words.Count(unreadableCount, "certificate"))
	}
	return bundle
}

// recordStoreError records the error of a key store or trust store. passwordKeys are the properties that hold the store's
// passwords. If a password was wrong, they are remembered, so that hints about their values, such as stray quotes, can be
// added to this error later.
func (f *propertiesReader) recordStoreError(source storeSource, err error, passwordKeys ...string) {
	f.recordError(source.property, "%s", source.describeError(err))
	if errors.Is(err, tlskeys.ErrPassword) {
		f.wrongPasswordKeysByStore[source.property] = passwordKeys
	}
}

// storeSource says where a key store or trust store comes from. property names the setting that configures the store, whose
// value is either the path of a file or PEM text.
type storeSource struct{ property, path, text string }

func (s storeSource) read() ([]byte, error) {
	if s.path == "" {
		return []byte(s.text), nil
	}
	return readFile(s.path)
}

// describeError returns the error message for a store. The message is printed after the name of the store's property, as in:
// key "ssl.truststore.location" names a store, but ca.p12 cannot be opened with the given password.
func (s storeSource) describeError(err error) string {
	switch {
	case s.path != "":
		return fmt.Sprintf("names a store, but %s %s", formatStorePath(s.path), err)
	case errors.Is(err, tlskeys.ErrFormat):
		return "must be in PEM form, from BEGIN to END: end each line but the last with a backslash"
	case errors.Is(err, errNoPrivateKey):
		return fmt.Sprintf("must be a private key in PEM form, and %s must contain its certificates", propCertificateChain)
	}
	return err.Error()
}

// withPasswordHint adds the name of the key to check to an error about a wrong password. Other errors stay as they are.
func withPasswordHint(err error, key string) error {
	if errors.Is(err, tlskeys.ErrPassword) {
		return fmt.Errorf("%w: check %s", err, key)
	}
	return err
}

// readClientKeys returns the client certificates and private keys of the key store, or nil if no key store is configured.
func (f *propertiesReader) readClientKeys() []ClientKey {
	source := storeSource{property: propKeyStoreFile, path: f.value(propKeyStoreFile)}
	if source.path == "" {
		if source.property, source.text = propPrivateKey, f.value(propCertificateChain)+f.value(propPrivateKey); source.text == "" {
			return nil
		}
	}
	var keys []ClientKey
	raw, err := source.read()
	if err == nil {
		keys, err = f.openKeyStore(raw)
	}
	switch {
	case errors.Is(err, errNoPrivateKey) && source.path != "": // such as a trust store that is also configured as the key store
		f.warn("key %q %s, so Sluice connects without a client certificate", source.property, source.describeError(err))
	case err != nil:
		f.recordStoreError(source, err, propKeyStorePassword, propPrivateKeyPassword)
	case len(keys) > 1:
		f.warn("key %q names a store with %d private keys: Sluice uses the first whose CA the broker accepts, and Kafka's tools may choose another", source.property, len(keys))
	}
	return keys
}

// openKeyStore returns the usable private keys of a key store, with their certificates. Keys whose certificate has expired come
// last.
func (f *propertiesReader) openKeyStore(raw []byte) ([]ClientKey, error) {
	storePassword, entryPassword := f.value(propKeyStorePassword), f.value(propPrivateKeyPassword)
	store, err := tlskeys.OpenStore(raw, storePassword)
	if err != nil {
		return nil, withPasswordHint(err, propKeyStorePassword)
	}
	var valid, expired []ClientKey
	noUsableKeyErr := errNoPrivateKey
	for _, entry := range store.Keys {
		key, err := decryptClientKey(entry, entryPassword, storePassword)
		if err != nil {
			return nil, err
		}
		switch pair, err := key.KeyPair(); {
		case err != nil:
			noUsableKeyErr = fmt.Errorf("cannot be used: %w", err)
		case time.Now().After(pair.Leaf.NotAfter):
			expired = append(expired, key)
		default:
			valid = append(valid, key)
		}
	}
	if valid = append(valid, expired...); len(valid) == 0 {
		return nil, noUsableKeyErr
	}
	return valid, nil
}

func decryptClientKey(entry tlskeys.Key, entryPassword, storePassword string) (ClientKey, error) {
	certificates, key, err := entry.PEM(cmp.Or(entryPassword, storePassword))
	if (errors.Is(err, tlskeys.ErrPassword) || errors.Is(err, tlskeys.ErrJKSPassword)) && entryPassword != "" && storePassword != "" {
		// Try the store's password too: when keytool writes PKCS #12, it ignores a separate key password.
		if chain, decryptedKey, retryErr := entry.PEM(storePassword); retryErr == nil {
			certificates, key, err = chain, decryptedKey, nil
		}
	}
	if errors.Is(err, tlskeys.ErrPassword) {
		// The user reads: "... has a private key that cannot be opened with the given password: check ssl.key.password".
		err = withPasswordHint(fmt.Errorf("has a private key that %w", err), propPrivateKeyPassword)
	}
	return ClientKey{Certificate: certificates, Key: Secret(key)}, err
}

// applyVersionsAndCipherSuites applies the file's TLS versions and cipher suites, and warns about restrictions that Go cannot
// apply.
func (f *propertiesReader) applyVersionsAndCipherSuites(t *TLS) {
	f.usedKeys[propSSLProtocol] = true // ignored silently: it only caps the TLS version, and a newer one is no weaker
	if versions := splitList(f.value(propEnabledProtocols)); len(versions) > 0 && !slices.Contains(versions, "TLSv1.2") {
		if t.OnlyTLS13 = slices.Contains(versions, "TLSv1.3"); !t.OnlyTLS13 {
			f.warn("key %q is ignored: Sluice uses only TLS 1.2 and 1.3", propEnabledProtocols)
		}
	}
	names := splitList(f.value(propCipherSuites))
	if len(names) == 0 {
		return
	}
	var tls13Count int
	t.CipherSuites, tls13Count = lookUpCipherSuites(names)
	if len(t.CipherSuites) == 0 && tls13Count == 0 {
		f.warn("key %q is ignored: Sluice has none of these cipher suites, and uses its own", propCipherSuites)
		return
	}
	// If the only usable suites in the list belong to TLS 1.3, TLS 1.2 is ruled out.
	t.OnlyTLS13 = t.OnlyTLS13 || len(t.CipherSuites) == 0
	if tls13Count < goTLS13SuiteCount {
		f.warn("key %q only restricts TLS 1.2: with TLS 1.3, Sluice offers AES-GCM with 128 and 256 bits, and ChaCha20", propCipherSuites)
	}
}

// goTLS13SuiteCount is the number of suites that Go always offers with TLS 1.3.
const goTLS13SuiteCount = 3

// lookUpCipherSuites returns the IDs of the named TLS 1.2 cipher suites that Go supports. It only counts the named TLS 1.3
// suites, because Go does not allow restricting those.
func lookUpCipherSuites(names []string) (tls12IDs []uint16, tls13Count int) {
	for _, suite := range tls.CipherSuites() {
		switch {
		case !slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, suite.Name) }):
		case slices.Contains(suite.SupportedVersions, tls.VersionTLS13):
			tls13Count++
		default:
			tls12IDs = append(tls12IDs, suite.ID)
		}
	}
	return tls12IDs, tls13Count
}
