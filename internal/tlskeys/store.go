package tlskeys

import (
	"bytes"
	"encoding/pem"
	"errors"
)

// maxKeys is the maximum number of private keys in a store.
const maxKeys = 100

// ErrPassword is the error for a wrong password of a store or a key. A damaged file can cause it, too.
var ErrPassword = errors.New("cannot be opened with the given password")

// ErrFormat is the error for a store that is damaged, or in another format.
var ErrFormat = errors.New("must be a PKCS #12 file, a JKS file or in PEM form; if it is damaged, replace it, " +
	"and otherwise convert it with keytool -importkeystore -srckeystore OLD -destkeystore NEW -deststoretype PKCS12")

var errManyKeys = errors.New("has more than 100 private keys: use a store with only that of the client")

// Store has the entries of a key store or a trust store. Certificates are in DER form, and have not been parsed.
type Store struct {
	// Trusted lists the certificates that Java trusts if it uses this file as a trust store: the trusted certificate
	// entries, and the first certificate in each key's chain (TrustStoreUtil).
	Trusted [][]byte
	// Keys are the private keys that have a certificate.
	Keys []Key
}

// Key is a private key in a store. It may have another password than the store.
type Key struct {
	chain   [][]byte
	decrypt func(password string) ([]byte, error)
}

// OpenStore reads a JKS, PKCS #12 or PEM store, and detects the format from the contents. Like Java, it skips the integrity
// check if the password is empty. Error messages are written to follow the file's name in a sentence, and never quote the
// file's contents.
func OpenStore(raw []byte, password string) (Store, error) {
	if bytes.HasPrefix(raw, jksMagic) {
		return openJKS(raw, password)
	}
	if file, ok := asPKCS12(raw); ok {
		return file.open(password)
	}
	return openPEM(raw)
}

func (s *Store) addKey(k Key) error {
	if len(k.chain) == 0 {
		return nil
	}
	if len(s.Keys) == maxKeys {
		return errManyKeys
	}
	s.Keys, s.Trusted = append(s.Keys, k), append(s.Trusted, k.chain[0])
	return nil
}

// PEM returns the chain of certificates and the decrypted key in the form that Read takes. Errors are like those
// of OpenStore.
func (k Key) PEM(password string) (certificates, key []byte, err error) {
	der, err := k.decrypt(password)
	if err != nil {
		return nil, nil, err
	}
	for _, certificate := range k.chain {
		certificates = append(certificates, CertificatePEM(certificate)...)
	}
	return certificates, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}

// CertificatePEM converts a certificate from DER to PEM form.
func CertificatePEM(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}
