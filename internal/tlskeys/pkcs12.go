package tlskeys

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"slices"
)

// This file parses PKCS #12 (RFC 7292) without a library, because go-pkcs12 reads only stores with a single key or with nothing
// but trusted certificates, does not say which certificates are trusted, and does not limit the iterations of key derivations.

// pkcs12File is the top-level structure of a PKCS #12 file (PFX).
type pkcs12File struct {
	Version  int
	Contents pkcs12Contents
	MAC      pkcs12MAC `asn1:"optional"`
}

// pkcs12Contents is a ContentInfo of PKCS #7.
type pkcs12Contents struct {
	Type  asn1.ObjectIdentifier
	Value asn1.RawValue `asn1:"tag:0,explicit"`
}

// pkcs12Bag is a SafeBag: a key, a certificate, or something that TLS does not need.
type pkcs12Bag struct {
	Type       asn1.ObjectIdentifier
	Value      asn1.RawValue `asn1:"tag:0,explicit"`
	Attributes []struct {
		Type   asn1.ObjectIdentifier
		Values asn1.RawValue
	} `asn1:"set,optional"`
}

// Types of contents, bags and attributes.
const (
	oidData          = "1.2.840.113549.1.7.1"
	oidEncryptedData = "1.2.840.113549.1.7.6"
	oidKeyBag        = "1.2.840.113549.1.12.10.1.1"
	oidEncryptedKey  = "1.2.840.113549.1.12.10.1.2"
	oidCertificate   = "1.2.840.113549.1.12.10.1.3"
	oidAlias         = "1.2.840.113549.1.9.20"
	oidKeyID         = "1.2.840.113549.1.9.21"
	oidJavaTrusts    = "2.16.840.1.113894.746875.1.1"
)

// maxChainLength is the maximum number of certificates that Java accepts from a client
// (jdk.tls.server.maxInboundCertificateChainLength).
const maxChainLength = 8

// decode reports whether der begins with a value of the type of out.
func decode(der []byte, out any) bool {
	_, err := asn1.Unmarshal(der, out)
	return err == nil
}

func asPKCS12(raw []byte) (file pkcs12File, ok bool) {
	ok = decode(raw, &file)
	return file, ok && file.Version == 3 && file.Contents.Type.String() == oidData
}

func (f pkcs12File) open(text string) (Store, error) {
	var signed []byte
	var parts []pkcs12Contents
	if !decode(f.Contents.Value.Bytes, &signed) || !decode(signed, &parts) {
		return Store{}, ErrFormat
	}
	r := &pkcs12Reader{password: newPassword(text)}
	if err := r.verify(f.MAC, signed); err != nil {
		return Store{}, err
	}
	for _, part := range parts {
		if err := r.read(part); err != nil {
			return Store{}, err
		}
	}
	return r.store()
}

// pkcs12Reader collects the keys and certificates of a file.
type pkcs12Reader struct {
	derivations
	password     password
	keys         []pkcs12Bag
	certificates []pkcs12Certificate
}

type pkcs12Certificate struct {
	der          []byte
	keyID, alias string
	trusted      bool
	// parsed is an empty certificate, not nil, if Go cannot read the certificate.
	parsed *x509.Certificate
}

func (r *pkcs12Reader) read(part pkcs12Contents) error {
	der, err := r.decryptedBags(part)
	if err != nil {
		return err
	}
	var bags []pkcs12Bag
	if !decode(der, &bags) {
		return ErrFormat
	}
	for _, bag := range bags {
		switch bag.Type.String() {
		case oidKeyBag, oidEncryptedKey:
			r.keys = append(r.keys, bag)
		case oidCertificate:
			certificate, ok := bag.certificate()
			if !ok {
				return ErrFormat
			}
			r.certificates = append(r.certificates, certificate)
		}
	}
	return nil
}

// decryptedBags returns the bags of a part, decrypted.
func (r *pkcs12Reader) decryptedBags(part pkcs12Contents) ([]byte, error) {
	var der []byte
	if part.Type.String() == oidData && decode(part.Value.Bytes, &der) {
		return der, nil
	}
	var sealed struct {
		Version  int
		Contents struct {
			Type      asn1.ObjectIdentifier
			Algorithm pkix.AlgorithmIdentifier
			Data      []byte `asn1:"tag:0"`
		}
	}
	if part.Type.String() != oidEncryptedData || !decode(part.Value.Bytes, &sealed) {
		return nil, ErrFormat
	}
	return r.decrypt(encrypted{Algorithm: sealed.Contents.Algorithm, Data: sealed.Contents.Data}, r.password)
}

// attribute returns the encoded values of an attribute; they are empty if the bag does not have it.
func (b pkcs12Bag) attribute(oid string) string {
	for _, a := range b.Attributes {
		if a.Type.String() == oid {
			return string(a.Values.FullBytes)
		}
	}
	return ""
}

func (b pkcs12Bag) certificate() (c pkcs12Certificate, ok bool) {
	var value struct {
		Type asn1.ObjectIdentifier
		DER  []byte `asn1:"tag:0,explicit"`
	}
	if !decode(b.Value.Bytes, &value) {
		return c, false
	}
	parsed, err := x509.ParseCertificate(value.DER)
	if err != nil {
		parsed = &x509.Certificate{}
	}
	return pkcs12Certificate{
		der: value.DER, parsed: parsed,
		keyID: b.attribute(oidKeyID), alias: b.attribute(oidAlias), trusted: b.attribute(oidJavaTrusts) != "",
	}, true
}

func (r *pkcs12Reader) store() (Store, error) {
	if len(r.keys) > maxKeys {
		return Store{}, errManyKeys
	}
	var store Store
	for _, c := range r.certificates {
		if c.trusted {
			store.Trusted = append(store.Trusted, c.der)
		}
	}
	for _, bag := range r.keys {
		decrypt := func(password string) ([]byte, error) { return r.key(bag, password) }
		if err := store.addKey(Key{chain: r.chain(bag), decrypt: decrypt}); err != nil {
			return Store{}, err
		}
	}
	return store, nil
}

func (r *pkcs12Reader) key(bag pkcs12Bag, text string) ([]byte, error) {
	if bag.Type.String() == oidKeyBag {
		return bag.Value.Bytes, nil
	}
	var key encrypted
	if !decode(bag.Value.Bytes, &key) {
		return nil, ErrFormat
	}
	if text == r.password.text {
		return r.decrypt(key, r.password)
	}
	return r.decrypt(key, newPassword(text))
}

// findCertificate tries the conditions in order, and returns the first certificate that meets one of them, or nil.
func (r *pkcs12Reader) findCertificate(conditions ...func(pkcs12Certificate) bool) *pkcs12Certificate {
	for _, condition := range conditions {
		if i := slices.IndexFunc(r.certificates, condition); i >= 0 {
			return &r.certificates[i]
		}
	}
	return nil
}

// certificateOf returns the certificate of a key, or nil. It prefers a match of both key ID and alias, then of the key ID, then
// of the alias. If the file has only one key, it falls back to the first certificate that is not marked as trusted.
func (r *pkcs12Reader) certificateOf(key pkcs12Bag) *pkcs12Certificate {
	id, alias := key.attribute(oidKeyID), key.attribute(oidAlias)
	return r.findCertificate(
		func(c pkcs12Certificate) bool { return id != "" && c.keyID == id && c.alias == alias },
		func(c pkcs12Certificate) bool { return id != "" && c.keyID == id },
		func(c pkcs12Certificate) bool { return alias != "" && c.alias == alias },
		func(c pkcs12Certificate) bool { return len(r.keys) == 1 && !c.trusted },
	)
}

// issuer returns the certificate that issued another certificate. It returns nil for a root, or if the file does not have the
// issuer.
func (r *pkcs12Reader) issuer(of *x509.Certificate) *pkcs12Certificate {
	if bytes.Equal(of.RawIssuer, of.RawSubject) {
		return nil
	}
	named := func(c pkcs12Certificate) bool { return bytes.Equal(c.parsed.RawSubject, of.RawIssuer) }
	return r.findCertificate(func(c pkcs12Certificate) bool {
		return named(c) && bytes.Equal(c.parsed.SubjectKeyId, of.AuthorityKeyId)
	}, named)
}

// chain returns a key's certificate followed by its issuers. It has to search for them, because the file does not record
// which certificates form a chain.
func (r *pkcs12Reader) chain(key pkcs12Bag) (chain [][]byte) {
	add := func(c *pkcs12Certificate) bool {
		if c == nil || len(chain) == maxChainLength || slices.ContainsFunc(chain, func(der []byte) bool { return bytes.Equal(der, c.der) }) {
			return false
		}
		chain = append(chain, c.der)
		return true
	}
	for next := r.certificateOf(key); add(next); {
		next = r.issuer(next.parsed)
	}
	// If there is only one key, the other certificates that were exported with it are added too, because they may lead to
	// another root.
	for _, c := range r.certificates {
		if len(r.keys) == 1 && !c.trusted {
			add(&c)
		}
	}
	return chain
}
