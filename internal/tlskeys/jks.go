package tlskeys

import (
	"bytes"
	"crypto/sha1"
	"encoding/asn1"
	"errors"
	"slices"
	"strings"
	"unicode"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"golang.org/x/crypto/cryptobyte"
	"golang.org/x/text/encoding/charmap"
	utf16 "golang.org/x/text/encoding/unicode"
)

// jksMagic is the first bytes of a JKS file. The file ends with a SHA-1 digest of the password, the fixed text jksSalt and the
// contents (see JavaKeyStore in the JDK).
var (
	jksMagic = []byte{0xfe, 0xed, 0xfe, 0xed}
	jksSalt  = []byte("Mighty Aphrodite")
)

// ErrJKSPassword is the error for a JKS password that Java accepts but the keystore library cannot handle.
var ErrJKSPassword = errors.New("is a JKS file, and Sluice cannot open those with a password that has characters outside of ISO 8859-1: " +
	"convert it to PKCS #12 with keytool -importkeystore -srckeystore OLD -destkeystore NEW -deststoretype PKCS12, and choose an ASCII password")

func openJKS(raw []byte, password string) (Store, error) {
	end, whole := jksEntriesEnd(raw)
	if !whole {
		return Store{}, ErrFormat
	}
	if password == "" {
		// Java skips the integrity check without a password, but the library always checks the digest. So replace the digest
		// with the one for an empty password.
		digest := sha1.Sum(slices.Concat(jksSalt, raw[:end]))
		raw = slices.Concat(raw[:end], digest[:])
	}
	file := keystore.New(keystore.WithOrderedAliases(), keystore.WithCaseExactAliases())
	if err := file.Load(bytes.NewReader(raw), jksPassword(password)); err != nil {
		if !isLatin1(password) && jksDigestMatches(raw, end, password) {
			return Store{}, ErrJKSPassword
		}
		return Store{}, ErrPassword
	}
	var store Store
	for _, alias := range file.Aliases() {
		if entry, err := file.GetTrustedCertificateEntry(alias); err == nil {
			store.Trusted = append(store.Trusted, entry.Certificate.Content)
		} else if err := store.addKey(jksKey(file, alias)); err != nil {
			return Store{}, err
		}
	}
	return store, nil
}

func jksKey(file keystore.KeyStore, alias string) Key {
	key := Key{decrypt: func(password string) ([]byte, error) {
		entry, err := file.GetPrivateKeyEntry(alias, jksPassword(password))
		if err != nil && !isLatin1(password) {
			return nil, ErrJKSPassword
		}
		if err != nil {
			return nil, ErrPassword
		}
		return entry.PrivateKey, nil
	}}
	chain, _ := file.GetPrivateKeyEntryCertificateChain(alias) // an entry that is not a trusted certificate is always a key
	for _, certificate := range chain {
		key.chain = append(key.chain, certificate.Content)
	}
	return key
}

// jksPassword encodes a password with one byte per character, as the library expects. A password outside ISO 8859-1 cannot
// be encoded like this, and fails to open the file.
func jksPassword(password string) []byte {
	if encoded, err := charmap.ISO8859_1.NewEncoder().Bytes([]byte(password)); err == nil {
		return encoded
	}
	return []byte(password)
}

func isLatin1(password string) bool {
	return !strings.ContainsFunc(password, func(r rune) bool { return r > unicode.MaxLatin1 })
}

// jksDigestMatches reports whether Java accepts the password for a file whose digest begins at end.
func jksDigestMatches(raw []byte, end int, password string) bool {
	encoded, err := utf16.UTF16(utf16.BigEndian, utf16.IgnoreBOM).NewEncoder().Bytes([]byte(password))
	digest := sha1.Sum(slices.Concat(encoded, jksSalt, raw[:end]))
	return err == nil && bytes.HasPrefix(raw[end:], digest[:])
}

// jksEntriesEnd returns the offset at which the digest begins, and reports whether all lengths and counts fit within the
// file. This must be checked first, because the library allocates as much memory as those fields specify.
func jksEntriesEnd(raw []byte) (end int, whole bool) {
	r := jksReader{String: raw[len(jksMagic):]}
	var entries uint32
	if !r.ReadUint32(&r.version) || r.version != 1 && r.version != 2 || !r.ReadUint32(&entries) {
		return 0, false
	}
	for range entries {
		if !r.skipEntry() {
			return 0, false
		}
	}
	return len(raw) - len(r.String), len(r.String) >= sha1.Size
}

type jksReader struct {
	cryptobyte.String
	version uint32
}

func (r *jksReader) skipEntry() bool {
	const privateKey, trustedCertificate, sizeOfDate = 1, 2, 8
	var kind, certificates uint32
	if !r.ReadUint32(&kind) || !r.skipName() || !r.Skip(sizeOfDate) {
		return false
	}
	if kind == trustedCertificate {
		return r.skipCertificate()
	}
	if kind != privateKey || !r.skipKey() || !r.ReadUint32(&certificates) {
		return false
	}
	for range certificates {
		if !r.skipCertificate() {
			return false
		}
	}
	return true
}

func (r *jksReader) skipName() bool { return r.ReadUint16LengthPrefixed(new(cryptobyte.String)) }

func (r *jksReader) skipCertificate() bool {
	var size uint32
	return (r.version == 1 || r.skipName()) && r.ReadUint32(&size) && r.Skip(int(size))
}

// skipKey skips an encrypted private key. It returns false if the key is too short to hold the salt and the digest that JKS
// stores with it.
func (r *jksReader) skipKey() bool {
	var size uint32
	var der []byte
	if !r.ReadUint32(&size) || !r.ReadBytes(&der, int(size)) {
		return false
	}
	var key encrypted
	_, err := asn1.Unmarshal(der, &key)
	return err == nil && len(key.Data) >= 2*sha1.Size
}
