package security

import (
	"errors"

	"github.com/sluice-kafka/sluice/internal/tlskeys"
)

var errNoKey = errors.New("has no private key with a certificate")

// TrustStore returns the trusted CAs of a store in PEM form. Errors continue a sentence that begins with the name of
// the file.
func TrustStore(raw []byte, password Secret) ([]byte, error) {
	bundle, _, err := trustedOf(raw, password)
	return bundle, err
}

// trustedOf is like TrustStore, but also counts the certificates that it skips because Go cannot parse them. Copies of Java's
// default trust store contain such certificates.
func trustedOf(raw []byte, password Secret) (bundle []byte, unreadable int, err error) {
	store, err := tlskeys.OpenStore(raw, string(password))
	if err != nil {
		return nil, 0, err
	}
	for _, der := range store.Trusted {
		certificate := tlskeys.CertificatePEM(der)
		if _, err = Certificates(certificate); err != nil {
			unreadable++
			continue
		}
		bundle = append(bundle, certificate...)
	}
	// An empty bundle would stand for the system's CAs.
	if len(bundle) == 0 {
		return nil, 0, errors.New("has no trusted certificate that can be read: add the CA with keytool -importcert, or use it in PEM form")
	}
	return bundle, unreadable, nil
}

// KeyStore returns the certificates and the private key of a store with one key, in PEM form. Its errors are like
// those of TrustStore.
func KeyStore(raw []byte, password Secret) (certificates, key []byte, err error) {
	store, err := tlskeys.OpenStore(raw, string(password))
	switch {
	case err != nil:
		return nil, nil, err
	case len(store.Keys) == 0:
		return nil, nil, errNoKey
	case len(store.Keys) > 1:
		return nil, nil, errors.New("has several private keys: use a store with only that of the client")
	}
	return store.Keys[0].PEM(string(password))
}
