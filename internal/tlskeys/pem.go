package tlskeys

import (
	"bytes"
	"encoding/asn1"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// pemBlockPattern matches a PEM block even if it has no line breaks, which encoding/pem refuses. PEM text loses its line breaks
// when it is written over several lines of a Java properties file, and Kafka accepts that (DefaultSslEngineFactory.PemParser).
var pemBlockPattern = regexp.MustCompile(`-BEGIN([^-]+)-+((?s:.*?))-+END[^-]+-`)

var errTraditionalKey = errors.New("has a key in OpenSSL's traditional encrypted format, which Kafka does not read either: convert it with openssl pkcs8 -topk8")

// openPEM reads a store in PEM form. All of its certificates count as trusted, and they also form the chain of its first
// private key.
func openPEM(raw []byte) (Store, error) {
	// The file may be encoded in UTF-16. PEM has only ASCII characters, so removing the zero bytes converts it.
	blocks := pemBlockPattern.FindAllSubmatch(bytes.ReplaceAll(raw, []byte{0}, nil), -1)
	if len(blocks) == 0 {
		return Store{}, ErrFormat
	}
	var store Store
	var key Key
	seenCertificates := map[string]bool{}
	for i, block := range blocks {
		label, body := strings.Join(strings.Fields(string(block[1])), " "), string(block[2])
		switch {
		case strings.HasSuffix(label, "CERTIFICATE"):
			der, err := decodePEMBody(body)
			if err != nil {
				return Store{}, fmt.Errorf("has a PEM block (number %d) that cannot be read", i+1)
			}
			if !seenCertificates[string(der)] {
				seenCertificates[string(der)], store.Trusted = true, append(store.Trusted, der)
			}
		case strings.HasSuffix(label, "PRIVATE KEY") && key.decrypt == nil:
			key.decrypt = func(password string) ([]byte, error) { return decodePEMKey(body, password) }
		}
	}
	if key.chain = store.Trusted; key.decrypt != nil && len(key.chain) > 0 {
		store.Keys = []Key{key}
	}
	return store, nil
}

// decodePEMBody decodes the Base64 body of a PEM block, and returns its first ASN.1 value. It skips header lines, and the trust
// settings that OpenSSL appends to a TRUSTED CERTIFICATE.
func decodePEMBody(body string) ([]byte, error) {
	var encoded strings.Builder
	for line := range strings.FieldsFuncSeq(body, func(r rune) bool { return r == '\n' || r == '\r' }) {
		if !strings.Contains(line, ":") {
			encoded.WriteString(strings.Join(strings.Fields(line), ""))
		}
	}
	der, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(encoded.String(), "="))
	if err != nil {
		return nil, err
	}
	var first asn1.RawValue
	_, err = asn1.Unmarshal(der, &first)
	return first.FullBytes, err
}

// decodePEMKey returns the private key in the body of a PEM block in DER form. It decrypts the key if it is encrypted.
func decodePEMKey(body, password string) ([]byte, error) {
	if strings.Contains(body, "DEK-Info:") {
		return nil, errTraditionalKey
	}
	der, err := decodePEMBody(body)
	if err != nil {
		return nil, errors.New("has a private key that cannot be read")
	}
	var key encryptedData
	if !decodeASN1(der, &key) {
		return der, nil
	}
	return new(keyDeriver).decrypt(key, newPassword(password))
}
