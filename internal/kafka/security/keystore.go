package security

import (
	"errors"

	"github.com/sluice-kafka/sluice/internal/tlskeys"
)

var errNoPrivateKey = errors.New("has no private key with a certificate")

// TrustStore converts a Java trust store to a bundle of CA certificates in PEM form. Its error messages have no subject, such
// as "has no trusted certificate": the caller puts the name of the file in front.
func TrustStore(raw []byte, password Secret) ([]byte, error) {
	bundle, _, err := readTrustStore(raw, password)
	return bundle, err
}

// readTrustStore is like TrustStore, but also counts the certificates that it skips because Go cannot parse them. Such
// certificates are no error, because copies of Java's default trust store contain some.
func readTrustStore(raw []byte, password Secret) (bundle []byte, unreadableCount int, err error) {
	store, err := tlskeys.OpenStore(raw, string(password))
	if err != nil {
		return nil, 0, err
	}
	for _, der := range store.Trusted {
		certificate := tlskeys.CertificatePEM(der)
		if _, err = Certificates(certificate); err != nil {
			unreadableCount++
			continue
		}
		bundle = append(bundle, certificate...)
	}
	// An empty bundle must not be returned: the client would then trust the system's CAs instead.
	if len(bundle) == 0 {
		return nil, 0, errors.New("has no trusted certificate that can be read: add the CA with keytool -importcert, or use it in PEM form")
	}
	return bundle, unreadableCount, nil
}

// KeyStore converts a Java key store with exactly one private key to a certificate chain and a key in PEM form. As with
// TrustStore, the caller puts the name of the file in front of an error message.
func KeyStore(raw []byte, password Secret) (certificates, key []byte, err error) {
	store, err := tlskeys.OpenStore(raw, string(password))
	switch {
	case err != nil:
		return nil, nil, err
	case len(store.Keys) == 0:
		return nil, nil, errNoPrivateKey
	case len(store.Keys) > 1:
		return nil, nil, errors.New("has several private keys: use a store with only the client's key")
	}
	return store.Keys[0].PEM(string(password))
}
