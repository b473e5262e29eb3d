package security

import (
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/tlskeys"
)

// This file parses certificates and keys, and reads the TLS settings from the data of a Kubernetes Secret. The secretReader
// methods are steps of Parse (see parse_secret.go).

// These constants name the TLS fields in the data of a Kubernetes Secret (the prefix Key means a key of that map): the
// brokers' CA, host name verification, and the client's certificate and private key.
const (
	KeyBrokerCA        = "broker-ca.crt"
	KeyHostNameCheck   = "ssl.endpoint.identification.algorithm"
	KeyTLSCertificate  = "tls.crt"
	KeyTLSKey          = "tls.key"
	KeyUserCertificate = "user.crt"
	KeyUserKey         = "user.key"
)

// maxRSAKeyBits is the maximum size of an RSA key in a certificate, the same as crypto/tls accepts from servers. crypto/tls has
// no such limit for trusted CAs, and verifying a signature from a huge key takes minutes.
const maxRSAKeyBits = 8192

// Certificates parses certificates in PEM form, and ignores everything else between them. Errors do not
// quote the contents.
func Certificates(bundle []byte) ([]*x509.Certificate, error) {
	var out []*x509.Certificate
	for rest := bundle; ; {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			break
		}
		if block.Type != "CERTIFICATE" {
			continue
		}
		certificate, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("has a certificate (number %d) that cannot be read", len(out)+1)
		}
		if key, ok := certificate.PublicKey.(*rsa.PublicKey); ok && key.N.BitLen() > maxRSAKeyBits {
			return nil, fmt.Errorf("has a certificate (number %d) with an RSA key of more than %d bits, which is not supported", len(out)+1, maxRSAKeyBits)
		}
		out = append(out, certificate)
	}
	if len(out) == 0 {
		return nil, errors.New("has no certificate in PEM form (-----BEGIN CERTIFICATE-----)")
	}
	return out, nil
}

// KeyPair parses the client's certificate and key. Errors do not quote them.
func (t *TLS) KeyPair() (*tls.Certificate, error) {
	return ClientKey{Certificate: t.Certificate, Key: t.Key}.KeyPair()
}

// KeyPair parses the certificate and the key. Errors do not quote them.
func (k ClientKey) KeyPair() (*tls.Certificate, error) {
	pair, err := tlskeys.Read(k.Certificate, []byte(k.Key))
	// With a RefusedError, tlskeys has rejected the input before parsing it, for example because it is too large. That
	// message is already clear and quotes nothing. Other errors come from the parser, and are reworded below.
	if err == nil || errors.As(err, new(tlskeys.RefusedError)) {
		return pair, err
	}
	if strings.Contains(string(k.Key), "ENCRYPTED") {
		return nil, errors.New("the key is encrypted with a password, which cannot be used; store it without one")
	}
	if _, err := Certificates(k.Certificate); err != nil {
		return nil, errors.New("the certificate is not one in PEM form") // the data holds no readable PEM certificate
	}
	if block, _ := pem.Decode([]byte(k.Key)); block == nil {
		return nil, errors.New("the key is not in PEM form")
	}
	return nil, errors.New("the key cannot be read, or it is not that of the certificate")
}

// readTLS reads the TLS settings. It returns nil if the data has none.
func (r *secretReader) readTLS() *TLS {
	t := TLS{CA: r.readCABundle(KeyBrokerCA)}
	if algorithm, isSet := r.data[KeyHostNameCheck]; isSet {
		t.SkipHostName = r.shouldSkipHostName(strings.TrimSpace(string(algorithm)))
	}
	t.Certificate, t.Key = r.readClientCertificate()
	if len(t.CA) == 0 && len(t.Certificate) == 0 && !t.SkipHostName {
		return nil
	}
	return &t
}

// shouldSkipHostName reports whether a value of KeyHostNameCheck disables host name verification. As in Kafka, an empty value
// disables it and "https" enables it. Any other value is recorded as an error.
func (r *secretReader) shouldSkipHostName(algorithm string) bool {
	if algorithm != "" && !strings.EqualFold(algorithm, "https") {
		r.recordError(KeyHostNameCheck, "must be https or empty")
	}
	return algorithm == ""
}

// readClientCertificate returns the client's certificate and private key. It reads them from the fields tls.crt and tls.key
// of the Kubernetes Secret, or from user.crt and user.key. Both results are empty if none of these fields is set.
//
// The Go type Secret is unrelated to Kubernetes: it is a string that holds confidential text.
func (r *secretReader) readClientCertificate() (certificate []byte, privateKey Secret) {
	certificateField, keyField := KeyTLSCertificate, KeyTLSKey
	if r.hasValue(KeyUserCertificate) || r.hasValue(KeyUserKey) {
		if r.hasValue(KeyTLSCertificate) || r.hasValue(KeyTLSKey) {
			r.recordError(KeyUserCertificate, "is a second client certificate besides %s; remove one", KeyTLSCertificate)
		}
		certificateField, keyField = KeyUserCertificate, KeyUserKey
	}
	switch {
	case !r.hasValue(certificateField) && !r.hasValue(keyField):
		return nil, ""
	case !r.hasValue(keyField):
		r.recordError(keyField, "is missing: %s needs it", certificateField)
		return nil, ""
	case !r.hasValue(certificateField):
		r.recordError(certificateField, "is missing: %s needs it", keyField)
		return nil, ""
	}
	t := TLS{Certificate: slices.Clone(r.data[certificateField]), Key: Secret(r.data[keyField])}
	if _, err := t.KeyPair(); err != nil {
		// recordError puts the name of the field in front, so the user reads: key "tls.key" and tls.crt: <problem>.
		r.recordError(keyField, "and %s: %s", certificateField, err)
	}
	return t.Certificate, t.Key
}

// readCABundle returns the PEM certificates under a key of the Secret, or nil if the key is absent. An empty value is an error
// rather than "no CA", because it may be a placeholder that is filled in later.
func (r *secretReader) readCABundle(key string) []byte {
	if _, isSet := r.data[key]; !isSet {
		return nil
	}
	if _, err := Certificates(r.data[key]); err != nil {
		r.recordError(key, "%s", err)
	}
	return slices.Clone(r.data[key])
}
