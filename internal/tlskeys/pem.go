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

// pemBlock matches a PEM block even without line breaks, unlike encoding/pem. PEM text loses its line breaks in the
// continuation lines of a properties file, and Kafka accepts that (DefaultSslEngineFactory.PemParser).
var pemBlock = regexp.MustCompile(`-BEGIN([^-]+)-+((?s:.*?))-+END[^-]+-`)

var errTraditionalKey = errors.New("has a key in OpenSSL's traditional encrypted format, which Kafka does not read either: convert it with openssl pkcs8 -topk8")

// openPEM reads a store in PEM form. All of its certificates count as trusted, and they also form the chain of its first
// private key.
func openPEM(raw []byte) (Store, error) {
	// The file may be encoded in UTF-16. PEM has only ASCII characters, so removing the zero bytes converts it.
	blocks := pemBlock.FindAllSubmatch(bytes.ReplaceAll(raw, []byte{0}, nil), -1)
	if len(blocks) == 0 {
		return Store{}, ErrFormat
	}
	var store Store
	var key Key
	found := map[string]bool{}
	for i, block := range blocks {
		label, body := strings.Join(strings.Fields(string(block[1])), " "), string(block[2])
		switch {
		case strings.HasSuffix(label, "CERTIFICATE"):
			der, err := pemContents(body)
			if err != nil {
				return Store{}, fmt.Errorf("has a PEM block (number %d) that cannot be read", i+1)
			}
			if !found[string(der)] {
				found[string(der)], store.Trusted = true, append(store.Trusted, der)
			}
		case strings.HasSuffix(label, "PRIVATE KEY") && key.decrypt == nil:
			key.decrypt = func(password string) ([]byte, error) { return pemKey(body, password) }
		}
	}
	if key.chain = store.Trusted; key.decrypt != nil && len(key.chain) > 0 {
		store.Keys = []Key{key}
	}
	return store, nil
}

// pemContents decodes the Base64 body of a PEM block, and returns its first ASN.1 value. It skips header lines, and the trust
// settings that OpenSSL appends to a TRUSTED CERTIFICATE.
func pemContents(body string) ([]byte, error) {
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

func pemKey(body, password string) ([]byte, error) {
	if strings.Contains(body, "DEK-Info:") {
		return nil, errTraditionalKey
	}
	der, err := pemContents(body)
	if err != nil {
		return nil, errors.New("has a private key that cannot be read")
	}
	var key encrypted
	if !decode(der, &key) {
		return der, nil
	}
	return new(derivations).decrypt(key, newPassword(password))
}
