package tlskeys

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"slices"
)

// This file parses key stores in the PKCS #12 format (RFC 7292). Such a file has several parts, each of which may be encrypted.
// A part is a list of "bags", the RFC's term for an entry with one key or certificate and its attributes.
//
// The library go-pkcs12 is not used, for three reasons:
//   - It reads only stores with a single key, or with nothing but trusted certificates.
//   - It does not say which certificates are trusted.
//   - It does not limit the iterations of key derivations.

// pkcs12File is the top-level structure of a PKCS #12 file (PFX).
type pkcs12File struct {
	Version  int
	Contents pkcs12Contents
	MAC      pkcs12MAC `asn1:"optional"`
}

// pkcs12Contents is a typed container (ContentInfo of PKCS #7). It wraps the file's whole contents, and also each part.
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

// These OIDs identify the types of parts, bags and attributes. Java marks trusted certificates with oidJavaTrustedKeyUsage.
const (
	oidData                = "1.2.840.113549.1.7.1"
	oidEncryptedData       = "1.2.840.113549.1.7.6"
	oidKeyBag              = "1.2.840.113549.1.12.10.1.1"
	oidEncryptedKey        = "1.2.840.113549.1.12.10.1.2"
	oidCertificate         = "1.2.840.113549.1.12.10.1.3"
	oidAlias               = "1.2.840.113549.1.9.20"
	oidKeyID               = "1.2.840.113549.1.9.21"
	oidJavaTrustedKeyUsage = "2.16.840.1.113894.746875.1.1"
)

// maxChainLength is the maximum number of certificates that Java accepts from a client
// (jdk.tls.server.maxInboundCertificateChainLength).
const maxChainLength = 8

// decodeASN1 parses the ASN.1 value at the start of der into out, and reports whether that succeeded.
func decodeASN1(der []byte, out any) bool {
	_, err := asn1.Unmarshal(der, out)
	return err == nil
}

func parsePKCS12(raw []byte) (file pkcs12File, ok bool) {
	ok = decodeASN1(raw, &file)
	return file, ok && file.Version == 3 && file.Contents.Type.String() == oidData
}

func (f pkcs12File) open(passwordText string) (Store, error) {
	var authenticatedData []byte
	var parts []pkcs12Contents
	if !decodeASN1(f.Contents.Value.Bytes, &authenticatedData) || !decodeASN1(authenticatedData, &parts) {
		return Store{}, ErrFormat
	}
	r := &pkcs12Reader{password: newPassword(passwordText)}
	if err := r.verifyMAC(f.MAC, authenticatedData); err != nil {
		return Store{}, err
	}
	for _, part := range parts {
		if err := r.readPart(part); err != nil {
			return Store{}, err
		}
	}
	return r.buildStore()
}

// pkcs12Reader collects the keys and certificates of a file.
type pkcs12Reader struct {
	keyDeriver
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

func (r *pkcs12Reader) readPart(part pkcs12Contents) error {
	der, err := r.decryptedBags(part)
	if err != nil {
		return err
	}
	var bags []pkcs12Bag
	if !decodeASN1(der, &bags) {
		return ErrFormat
	}
	for _, bag := range bags {
		switch bag.Type.String() {
		case oidKeyBag, oidEncryptedKey:
			r.keys = append(r.keys, bag)
		case oidCertificate:
			certificate, ok := bag.parseCertificate()
			if !ok {
				return ErrFormat
			}
			r.certificates = append(r.certificates, certificate)
		}
	}
	return nil
}

// decryptedBags returns the list of bags in a part of the file, in DER form. It decrypts the part if it is encrypted.
func (r *pkcs12Reader) decryptedBags(part pkcs12Contents) ([]byte, error) {
	var der []byte
	if part.Type.String() == oidData && decodeASN1(part.Value.Bytes, &der) {
		return der, nil
	}
	var encryptedPart struct {
		Version  int
		Contents struct {
			Type      asn1.ObjectIdentifier
			Algorithm pkix.AlgorithmIdentifier
			Data      []byte `asn1:"tag:0"`
		}
	}
	if part.Type.String() != oidEncryptedData || !decodeASN1(part.Value.Bytes, &encryptedPart) {
		return nil, ErrFormat
	}
	return r.decrypt(encryptedData{Algorithm: encryptedPart.Contents.Algorithm, Data: encryptedPart.Contents.Data}, r.password)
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

func (b pkcs12Bag) parseCertificate() (c pkcs12Certificate, ok bool) {
	var value struct {
		Type asn1.ObjectIdentifier
		DER  []byte `asn1:"tag:0,explicit"`
	}
	if !decodeASN1(b.Value.Bytes, &value) {
		return c, false
	}
	parsed, err := x509.ParseCertificate(value.DER)
	if err != nil {
		parsed = &x509.Certificate{}
	}
	return pkcs12Certificate{
		der: value.DER, parsed: parsed,
		keyID: b.attribute(oidKeyID), alias: b.attribute(oidAlias), trusted: b.attribute(oidJavaTrustedKeyUsage) != "",
	}, true
}

func (r *pkcs12Reader) buildStore() (Store, error) {
	if len(r.keys) > maxKeys {
		return Store{}, errTooManyKeys
	}
	var store Store
	for _, c := range r.certificates {
		if c.trusted {
			store.Trusted = append(store.Trusted, c.der)
		}
	}
	for _, bag := range r.keys {
		decrypt := func(password string) ([]byte, error) { return r.decryptKey(bag, password) }
		if err := store.addKey(Key{chain: r.buildChain(bag), decrypt: decrypt}); err != nil {
			return Store{}, err
		}
	}
	return store, nil
}

func (r *pkcs12Reader) decryptKey(bag pkcs12Bag, passwordText string) ([]byte, error) {
	if bag.Type.String() == oidKeyBag {
		return bag.Value.Bytes, nil
	}
	var key encryptedData
	if !decodeASN1(bag.Value.Bytes, &key) {
		return nil, ErrFormat
	}
	if passwordText == r.password.text {
		return r.decrypt(key, r.password)
	}
	return r.decrypt(key, newPassword(passwordText))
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

// certificateOf returns the certificate that belongs to a private key, or nil. It looks for a certificate with the same key ID
// and alias, then with the same key ID, and then with the same alias. If the file has only one key, it falls back to the first
// certificate that is not marked as trusted.
func (r *pkcs12Reader) certificateOf(key pkcs12Bag) *pkcs12Certificate {
	id, alias := key.attribute(oidKeyID), key.attribute(oidAlias)
	return r.findCertificate(
		func(c pkcs12Certificate) bool { return id != "" && c.keyID == id && c.alias == alias },
		func(c pkcs12Certificate) bool { return id != "" && c.keyID == id },
		func(c pkcs12Certificate) bool { return alias != "" && c.alias == alias },
		func(c pkcs12Certificate) bool { return len(r.keys) == 1 && !c.trusted },
	)
}

// findIssuer returns the certificate that issued the child certificate. It returns nil if child is a root, or if the file does
// not have the issuer.
func (r *pkcs12Reader) findIssuer(child *x509.Certificate) *pkcs12Certificate {
	if bytes.Equal(child.RawIssuer, child.RawSubject) {
		return nil
	}
	hasIssuerName := func(c pkcs12Certificate) bool { return bytes.Equal(c.parsed.RawSubject, child.RawIssuer) }
	return r.findCertificate(func(c pkcs12Certificate) bool {
		return hasIssuerName(c) && bytes.Equal(c.parsed.SubjectKeyId, child.AuthorityKeyId)
	}, hasIssuerName)
}

// buildChain returns a key's certificate followed by its issuers. It has to search for them, because the file does not record
// which certificates form a chain.
func (r *pkcs12Reader) buildChain(key pkcs12Bag) (chain [][]byte) {
	add := func(c *pkcs12Certificate) bool {
		if c == nil || len(chain) == maxChainLength || slices.ContainsFunc(chain, func(der []byte) bool { return bytes.Equal(der, c.der) }) {
			return false
		}
		chain = append(chain, c.der)
		return true
	}
	for next := r.certificateOf(key); add(next); {
		next = r.findIssuer(next.parsed)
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
