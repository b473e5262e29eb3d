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

// Keys of the TLS settings in Kafka's clients (SslConfigs). The keys ssl.truststore.type and ssl.keystore.type are not read,
// because Java, too, opens both JKS and PKCS #12 files whichever of the two types is configured.
const (
	trustStoreFile     = "ssl.truststore.location"
	trustStorePassword = "ssl.truststore.password"
	trustStorePEM      = "ssl.truststore.certificates"
	keyStoreFile       = "ssl.keystore.location"
	keyStorePassword   = "ssl.keystore.password"
	keyStorePEM        = "ssl.keystore.certificate.chain"
	keyStoreKey        = "ssl.keystore.key"
	keyPassword        = "ssl.key.password"
	enabledProtocols   = "ssl.enabled.protocols"
	defaultProtocol    = "ssl.protocol"
	cipherSuites       = "ssl.cipher.suites"
)

func (f *clientFile) clientTLS() *TLS {
	t := &TLS{MatchCommonName: true, CA: f.trusted(f.value, func(key string) string { return key })}
	if f.given(KeyHostNameCheck) {
		t.SkipHostName = f.skipsHostName(f.value(KeyHostNameCheck))
	}
	if keys := f.clientKeys(); len(keys) > 0 {
		t.Certificate, t.Key, t.OtherKeys = keys[0].Certificate, keys[0].Key, append(t.OtherKeys, keys[1:]...)
	}
	f.restrict(t)
	return t
}

// trusted returns the CAs of the trust store, or nil if none is configured. get looks up a setting by Kafka's key, and where
// returns the key under which to report an error about that setting.
func (f *clientFile) trusted(get, where func(key string) string) []byte {
	from := storeSource{key: where(trustStoreFile), path: get(trustStoreFile)}
	if from.path == "" {
		if from.key, from.text = where(trustStorePEM), get(trustStorePEM); from.text == "" {
			return nil
		}
	}
	var bundle []byte
	var unreadable int
	raw, err := from.read()
	if err == nil {
		bundle, unreadable, err = trustedOf(raw, Secret(get(trustStorePassword)))
	}
	if err != nil {
		f.faultStore(from, withPasswordKey(err, trustStorePassword), trustStorePassword)
	}
	if unreadable > 0 {
		f.warn("key %q: Sluice does not trust %s that it cannot read", from.key, words.Count(unreadable, "certificate"))
	}
	return bundle
}

// faultStore records the error of a key store or trust store. passwords are the keys that hold the store's passwords.
func (f *clientFile) faultStore(from storeSource, err error, passwords ...string) {
	f.fault(from.key, "%s", from.explain(err))
	if errors.Is(err, tlskeys.ErrPassword) {
		f.suspects[from.key] = passwords
	}
}

// storeSource says where a key store or trust store comes from. key is the property that configures it, and the property's
// value is either the path of a file or PEM text.
type storeSource struct{ key, path, text string }

func (s storeSource) read() ([]byte, error) {
	if s.path == "" {
		return []byte(s.text), nil
	}
	return readFile(s.path)
}

// explain describes an error as the rest of a sentence that begins with the key.
func (s storeSource) explain(err error) string {
	switch {
	case s.path != "":
		return fmt.Sprintf("names a store, but %s %s", shownPath(s.path), err)
	case errors.Is(err, tlskeys.ErrFormat):
		return "must be in PEM form, from BEGIN to END: end each line but the last with a backslash"
	case errors.Is(err, errNoKey):
		return fmt.Sprintf("must be a private key in PEM form, and %s its certificates", keyStorePEM)
	}
	return err.Error()
}

func withPasswordKey(err error, key string) error {
	if errors.Is(err, tlskeys.ErrPassword) {
		return fmt.Errorf("%w: check %s", err, key)
	}
	return err
}

// clientKeys returns the client certificates and private keys of the key store, or nil if no key store is configured.
func (f *clientFile) clientKeys() []ClientKey {
	from := storeSource{key: keyStoreFile, path: f.value(keyStoreFile)}
	if from.path == "" {
		if from.key, from.text = keyStoreKey, f.value(keyStorePEM)+f.value(keyStoreKey); from.text == "" {
			return nil
		}
	}
	var keys []ClientKey
	raw, err := from.read()
	if err == nil {
		keys, err = f.openKeys(raw)
	}
	switch {
	case errors.Is(err, errNoKey) && from.path != "": // such as a trust store that is also configured as the key store
		f.warn("key %q %s, so Sluice connects without a client certificate", from.key, from.explain(err))
	case err != nil:
		f.faultStore(from, err, keyStorePassword, keyPassword)
	case len(keys) > 1:
		f.warn("key %q names a store with %d keys: Sluice uses the first whose CA the broker accepts, and Kafka's tools may choose another", from.key, len(keys))
	}
	return keys
}

// openKeys returns the usable keys of a store. Keys whose certificate has expired come last.
func (f *clientFile) openKeys(raw []byte) ([]ClientKey, error) {
	storePassword, entryPassword := f.value(keyStorePassword), f.value(keyPassword)
	store, err := tlskeys.OpenStore(raw, storePassword)
	if err != nil {
		return nil, withPasswordKey(err, keyStorePassword)
	}
	var valid, expired []ClientKey
	unusable := errNoKey
	for _, entry := range store.Keys {
		key, err := openKey(entry, entryPassword, storePassword)
		if err != nil {
			return nil, err
		}
		switch pair, err := key.KeyPair(); {
		case err != nil:
			unusable = fmt.Errorf("cannot be used: %w", err)
		case time.Now().After(pair.Leaf.NotAfter):
			expired = append(expired, key)
		default:
			valid = append(valid, key)
		}
	}
	if valid = append(valid, expired...); len(valid) == 0 {
		return nil, unusable
	}
	return valid, nil
}

func openKey(entry tlskeys.Key, entryPassword, storePassword string) (ClientKey, error) {
	certificates, key, err := entry.PEM(cmp.Or(entryPassword, storePassword))
	if (errors.Is(err, tlskeys.ErrPassword) || errors.Is(err, tlskeys.ErrJKSPassword)) && entryPassword != "" && storePassword != "" {
		// Try the store's password too: when keytool writes PKCS #12, it ignores a separate key password.
		if chain, opened, again := entry.PEM(storePassword); again == nil {
			certificates, key, err = chain, opened, nil
		}
	}
	if errors.Is(err, tlskeys.ErrPassword) {
		err = withPasswordKey(fmt.Errorf("has a key that %w", err), keyPassword)
	}
	return ClientKey{Certificate: certificates, Key: Secret(key)}, err
}

// restrict applies the file's TLS versions and cipher suites, and warns about restrictions that Go cannot apply.
func (f *clientFile) restrict(t *TLS) {
	f.used[defaultProtocol] = true // ignored silently: it only caps the TLS version, and a newer one is no weaker
	if versions := splitList(f.value(enabledProtocols)); len(versions) > 0 && !slices.Contains(versions, "TLSv1.2") {
		if t.OnlyTLS13 = slices.Contains(versions, "TLSv1.3"); !t.OnlyTLS13 {
			f.warn("key %q is ignored: Sluice uses only TLS 1.2 and 1.3", enabledProtocols)
		}
	}
	names := splitList(f.value(cipherSuites))
	if len(names) == 0 {
		return
	}
	var ofTLS13 int
	t.CipherSuites, ofTLS13 = suitesOf(names)
	if len(t.CipherSuites) == 0 && ofTLS13 == 0 {
		f.warn("key %q is ignored: Sluice has none of these cipher suites, and uses its own", cipherSuites)
		return
	}
	t.OnlyTLS13 = t.OnlyTLS13 || len(t.CipherSuites) == 0
	if ofTLS13 < suitesOfTLS13 {
		f.warn("key %q only restricts TLS 1.2: with TLS 1.3, Sluice offers AES-GCM with 128 and 256 bits, and ChaCha20", cipherSuites)
	}
}

// suitesOfTLS13 is the number of suites that Go always offers with TLS 1.3.
const suitesOfTLS13 = 3

// suitesOf returns the named suites that Go has for TLS 1.2, and counts those for TLS 1.3.
func suitesOf(names []string) (ofTLS12 []uint16, ofTLS13 int) {
	for _, suite := range tls.CipherSuites() {
		switch {
		case !slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, suite.Name) }):
		case slices.Contains(suite.SupportedVersions, tls.VersionTLS13):
			ofTLS13++
		default:
			ofTLS12 = append(ofTLS12, suite.ID)
		}
	}
	return ofTLS12, ofTLS13
}
