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

// This file opens Java key stores in the JKS format with the keystore-go library. The library trusts the lengths in the file,
// so jksReader first walks through the file to check them.

// A JKS file begins with jksMagic. It ends with a SHA-1 digest, which is computed over the password, the fixed text jksSalt and
// the contents (see JavaKeyStore in the JDK).
var (
	jksMagic = []byte{0xfe, 0xed, 0xfe, 0xed}
	jksSalt  = []byte("Mighty Aphrodite")
)

// ErrJKSPassword is the error for a JKS password that Java accepts but the keystore library cannot handle.
var ErrJKSPassword = errors.New("is a JKS file, and Sluice cannot open those with a password that has characters outside of ISO 8859-1: " +
	"convert it to PKCS #12 with keytool -importkeystore -srckeystore OLD -destkeystore NEW -deststoretype PKCS12, and choose an ASCII password")

func openJKS(raw []byte, password string) (Store, error) {
	digestOffset, ok := findJKSDigestOffset(raw)
	if !ok {
		return Store{}, ErrFormat
	}
	if password == "" {
		// Java skips the integrity check without a password, but the library always checks the digest. To make that check pass,
		// replace the file's digest with a digest that is computed for the empty password.
		digest := sha1.Sum(slices.Concat(jksSalt, raw[:digestOffset]))
		raw = slices.Concat(raw[:digestOffset], digest[:])
	}
	file := keystore.New(keystore.WithOrderedAliases(), keystore.WithCaseExactAliases())
	if err := file.Load(bytes.NewReader(raw), encodeJKSPassword(password)); err != nil {
		if !isLatin1(password) && jksDigestMatches(raw, digestOffset, password) {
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
		entry, err := file.GetPrivateKeyEntry(alias, encodeJKSPassword(password))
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

// encodeJKSPassword encodes a password with one byte per character, as the library expects. A password outside ISO 8859-1 cannot
// be encoded like this, and fails to open the file.
func encodeJKSPassword(password string) []byte {
	if encoded, err := charmap.ISO8859_1.NewEncoder().Bytes([]byte(password)); err == nil {
		return encoded
	}
	return []byte(password)
}

func isLatin1(password string) bool {
	return !strings.ContainsFunc(password, func(r rune) bool { return r > unicode.MaxLatin1 })
}

// jksDigestMatches reports whether Java would accept the password for the file. digestOffset is where the file's digest begins.
func jksDigestMatches(raw []byte, digestOffset int, password string) bool {
	encoded, err := utf16.UTF16(utf16.BigEndian, utf16.IgnoreBOM).NewEncoder().Bytes([]byte(password))
	digest := sha1.Sum(slices.Concat(encoded, jksSalt, raw[:digestOffset]))
	return err == nil && bytes.HasPrefix(raw[digestOffset:], digest[:])
}

// findJKSDigestOffset returns the offset at which the entries end and the digest begins. ok is false if a length or a count in
// the file exceeds the file's size. This must be checked before the library reads the file, because the library allocates as
// much memory as those fields specify.
func findJKSDigestOffset(raw []byte) (digestOffset int, ok bool) {
	r := jksReader{String: raw[len(jksMagic):]}
	var entryCount uint32
	if !r.ReadUint32(&r.version) || r.version != 1 && r.version != 2 || !r.ReadUint32(&entryCount) {
		return 0, false
	}
	for range entryCount {
		if !r.skipEntry() {
			return 0, false
		}
	}
	return len(raw) - len(r.String), len(r.String) >= sha1.Size
}

// jksReader skips over the fields of a JKS file. Each method returns false if the field is truncated or invalid.
type jksReader struct {
	cryptobyte.String
	version uint32
}

func (r *jksReader) skipEntry() bool {
	const privateKey, trustedCertificate, sizeOfDate = 1, 2, 8
	var kind, certificateCount uint32
	if !r.ReadUint32(&kind) || !r.skipName() || !r.Skip(sizeOfDate) {
		return false
	}
	if kind == trustedCertificate {
		return r.skipCertificate()
	}
	if kind != privateKey || !r.skipKey() || !r.ReadUint32(&certificateCount) {
		return false
	}
	for range certificateCount {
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
	var key encryptedData
	_, err := asn1.Unmarshal(der, &key)
	return err == nil && len(key.Data) >= 2*sha1.Size
}
