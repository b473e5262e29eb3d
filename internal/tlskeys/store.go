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

var errTooManyKeys = errors.New("has more than 100 private keys: use a store that has only the client's private key")

// Store has the entries of a key store or a trust store. Certificates are in DER form, and have not been parsed.
type Store struct {
	// Trusted lists the certificates that Java trusts if it uses this file as a trust store (TrustStoreUtil in the JDK). These
	// are the trusted certificate entries, and the first certificate in each key's chain.
	Trusted [][]byte
	// Keys are the private keys that have a certificate.
	Keys []Key
}

// Key is a private key in a store, with its certificate chain. Its password may differ from the store's password.
type Key struct {
	chain   [][]byte
	decrypt func(password string) ([]byte, error)
}

// OpenStore reads a JKS, PKCS #12 or PEM store, and detects the format from the contents. Like Java, it skips the integrity
// check if the password is empty. Its error messages have no subject, such as "has more than 100 private keys": the caller puts
// the name of the file in front. They never quote the file's contents.
func OpenStore(raw []byte, password string) (Store, error) {
	if bytes.HasPrefix(raw, jksMagic) {
		return openJKS(raw, password)
	}
	if file, ok := parsePKCS12(raw); ok {
		return file.open(password)
	}
	return openPEM(raw)
}

func (s *Store) addKey(k Key) error {
	if len(k.chain) == 0 {
		return nil
	}
	if len(s.Keys) == maxKeys {
		return errTooManyKeys
	}
	s.Keys, s.Trusted = append(s.Keys, k), append(s.Trusted, k.chain[0])
	return nil
}

// PEM decrypts the key, and returns its certificate chain and the key in PEM form, ready to be passed to Read. As with
// OpenStore, the caller puts the name of the file in front of an error message.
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
